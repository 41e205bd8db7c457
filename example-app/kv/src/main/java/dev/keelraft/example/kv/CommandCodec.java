package dev.keelraft.example.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.keelraft.example.kv.wire.Command;

/** Converts commands to and from the data of log entries. */
public final class CommandCodec {
    /**
     * The maximum depth of a message that contains a transaction. Each nested transaction adds two levels, and up to
     * {@link RequestValidator#MAX_OPERATIONS} nested transactions are valid. protobuf's default limit of 100 would
     * refuse some valid transactions. In the log, such a transaction would stop every member.
     */
    public static final int RECURSION_LIMIT = 2 * RequestValidator.MAX_OPERATIONS + 16;

    private CommandCodec() {}

    /** Returns the command as bytes. The caller owns the array. */
    public static byte[] encode(Command command) {
        return command.toByteArray();
    }

    /**
     * Parses a command. Does not keep the array.
     *
     * @throws InvalidProtocolBufferException if the bytes are not a command: the log is damaged, or another program has
     *     written to it
     */
    public static Command decode(byte[] bytes) throws InvalidProtocolBufferException {
        return parse(Command.parser(), bytes, bytes.length);
    }

    /** Parses a message from the first {@code length} bytes of the array. Allows the depth of nested transactions. */
    static <M extends MessageLite> M parse(Parser<M> parser, byte[] bytes, int length)
            throws InvalidProtocolBufferException {
        CodedInputStream in = CodedInputStream.newInstance(bytes, 0, length);
        in.setRecursionLimit(RECURSION_LIMIT);
        M message = parser.parseFrom(in);
        in.checkLastTagWas(0);
        return message;
    }
}

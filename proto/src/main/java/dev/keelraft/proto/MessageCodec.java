package dev.keelraft.proto;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import dev.keelraft.proto.MalformedMessageException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes messages in the format of etcd's {@code Message}. The description of the package has a table of the
 * kinds of messages and their fields.
 *
 * <p><b>Encoding</b> writes the fields in the order of their numbers, and omits fields that are 0, false or empty. So each
 * message has exactly one encoding. Each payload is copied once, into the output. The encoder does not check the bodies of
 * messages. The kernel creates no message that the decoder refuses; if a host creates an invalid message itself, only the
 * receiver notices.
 *
 * <p><b>Decoding</b> accepts everything that a protobuf library may write for a valid message: fields in any order, unknown
 * fields, zeros that could have been omitted, and packed lists. If a number, a flag or a byte string occurs more than once,
 * the last one counts. A second snapshot is refused (see {@link SnapshotCodec}). Each payload is copied once, out of the
 * input. So the log keeps neither the caller's buffer nor the rest of a frame in memory.
 *
 * <p>The decoder checks the kind of a message as soon as it reads that field, and every protobuf library writes the field
 * first. If the kind is unknown or local, the decoder does not read the rest, because the meaning of the other fields is
 * unknown.
 *
 * <p>All methods are static, and may be called from any thread.
 */
public final class MessageCodec {
    private static final int TYPE = 1 << 3 | WireInput.VARINT;
    private static final int TO = 2 << 3 | WireInput.VARINT;
    private static final int FROM = 3 << 3 | WireInput.VARINT;
    private static final int TERM = 4 << 3 | WireInput.VARINT;
    private static final int LOG_TERM = 5 << 3 | WireInput.VARINT;
    private static final int INDEX = 6 << 3 | WireInput.VARINT;
    private static final int ENTRIES = 7 << 3 | WireInput.DELIMITED;
    private static final int COMMIT = 8 << 3 | WireInput.VARINT;
    private static final int SNAPSHOT = 9 << 3 | WireInput.DELIMITED;
    private static final int REJECT = 10 << 3 | WireInput.VARINT;
    private static final int REJECT_HINT = 11 << 3 | WireInput.VARINT;
    private static final int CONTEXT = 12 << 3 | WireInput.DELIMITED;

    // Fields that only Keel has.
    private static final int KNOWN_COMMIT = 1000 << 3 | WireInput.VARINT;
    private static final int KNOWN_COMMIT_TERM = 1001 << 3 | WireInput.VARINT;
    private static final int PRIORITY = 1002 << 3 | WireInput.VARINT;
    private static final int INCARNATION = 1003 << 3 | WireInput.VARINT;

    // Fields 13 (vote) and 14 (responses) belong to local kinds, and are skipped like unknown fields. Responses are
    // messages within a message. They are never parsed, so the decoder is not recursive.

    private MessageCodec() {}

    /**
     * Returns the length of the encoded message, in bytes. The time for this depends on the number of entries, not on their
     * length.
     *
     * @throws IllegalArgumentException if the length is 2 GiB or more
     */
    public static int encodedBytes(Message message) {
        return WireOutput.checkedBytes(bytes(MessageFields.of(message)));
    }

    /**
     * Encodes a message into a new array, which belongs to the caller.
     *
     * @throws IllegalArgumentException if the encoded message would have 2 GiB or more
     */
    public static byte[] encode(Message message) {
        MessageFields fields = MessageFields.of(message);
        return WireOutput.toArray(fields, WireOutput.checkedBytes(bytes(fields)), MessageCodec::write);
    }

    /**
     * Writes a message to a stream. This writes {@link #encodedBytes} bytes, without a length before them, so that the
     * caller can choose its own frame. The stream is not flushed.
     *
     * @throws IOException if the stream cannot be written; a part of the message may have been written
     * @throws IllegalArgumentException if the encoded message would have 2 GiB or more; nothing has been written
     */
    public static void encode(Message message, CodedOutputStream out) throws IOException {
        MessageFields fields = MessageFields.of(message);
        WireOutput.checkedBytes(bytes(fields));
        write(fields, out);
    }

    /**
     * Decodes a message from an array.
     *
     * @param bytes exactly one encoded message, from the first byte to the last. The array is only read, and not kept
     * @throws MalformedMessageException if the bytes are not exactly one valid message, or exceed a limit
     */
    public static Message decode(byte[] bytes, DecodeLimits limits) throws MalformedMessageException {
        return WireInput.parse(bytes, limits, MessageCodec::read);
    }

    /**
     * Decodes a message from a buffer.
     *
     * @param bytes exactly one encoded message, from the buffer's position to its limit. Both stay unchanged. The buffer is
     *     only read, and not kept. A buffer that is backed by an array is fastest: for other buffers, protobuf may have to
     *     copy the whole content first
     * @throws MalformedMessageException if the bytes are not exactly one valid message, or exceed a limit
     */
    public static Message decode(ByteBuffer bytes, DecodeLimits limits) throws MalformedMessageException {
        return WireInput.parseInMemory(
                CodedInputStream.newInstance(bytes), bytes.remaining(), limits, MessageCodec::read);
    }

    /**
     * Decodes the next message of a stream.
     *
     * <p>Afterwards, the position of the stream is after the message. This is also true after an exception that
     * {@linkplain MalformedMessageException.Reason#dropsMessageOnly() drops only the message}. After any other exception,
     * the position and the limits of the stream are undefined, and the stream must not be used again.
     *
     * <p>The stream may have any length. Protobuf counts only up to 2 GiB, so this method resets {@code getTotalBytesRead}
     * when fewer than 64 MiB would remain after the message. It never does so under a limit of {@code pushLimit} or
     * {@code setSizeLimit}. If you use these, or read more than 64 MiB between two messages, call
     * {@link CodedInputStream#resetSizeCounter} before each frame.
     *
     * @param in the stream; its limits are kept
     * @param messageBytes the length of the message, which the caller knows from its own frame
     * @throws MalformedMessageException if the bytes are not a valid message, end early, or exceed a limit
     * @throws IOException if the stream cannot be read
     * @throws IllegalArgumentException if {@code messageBytes} is negative
     */
    public static Message decode(CodedInputStream in, int messageBytes, DecodeLimits limits)
            throws IOException, MalformedMessageException {
        return WireInput.parse(in, messageBytes, limits, MessageCodec::read);
    }

    private static long bytes(MessageFields fields) {
        return WireOutput.numberBytes(TYPE, fields.type)
                + WireOutput.numberBytes(TO, fields.to)
                + WireOutput.numberBytes(FROM, fields.from)
                + WireOutput.numberBytes(TERM, fields.term)
                + WireOutput.numberBytes(LOG_TERM, fields.logTerm)
                + WireOutput.numberBytes(INDEX, fields.index)
                + entriesBytes(fields.entries)
                + WireOutput.numberBytes(COMMIT, fields.commit)
                + snapshotBytes(fields)
                + WireOutput.flagBytes(REJECT, fields.reject)
                + WireOutput.numberBytes(REJECT_HINT, fields.rejectHint)
                + WireOutput.bytesBytes(CONTEXT, fields.context)
                + WireOutput.numberBytes(KNOWN_COMMIT, fields.knownCommit)
                + WireOutput.numberBytes(KNOWN_COMMIT_TERM, fields.knownCommitTerm)
                + WireOutput.numberBytes(PRIORITY, fields.priority)
                + WireOutput.numberBytes(INCARNATION, fields.incarnation);
    }

    private static long entriesBytes(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += WireOutput.nestedBytes(ENTRIES, entries.get(i).wireBytes());
        }
        return sum;
    }

    private static long snapshotBytes(MessageFields fields) {
        return fields.snapshot == null ? 0 : WireOutput.nestedBytes(SNAPSHOT, SnapshotCodec.bytes(fields.snapshot));
    }

    private static void write(MessageFields fields, CodedOutputStream out) throws IOException {
        WireOutput.number(TYPE, fields.type, out);
        WireOutput.number(TO, fields.to, out);
        WireOutput.number(FROM, fields.from, out);
        WireOutput.number(TERM, fields.term, out);
        WireOutput.number(LOG_TERM, fields.logTerm, out);
        WireOutput.number(INDEX, fields.index, out);
        for (int i = 0; i < fields.entries.size(); i++) {
            Entry entry = fields.entries.get(i);
            WireOutput.nested(ENTRIES, entry, (int) entry.wireBytes(), EntryCodec::write, out);
        }
        WireOutput.number(COMMIT, fields.commit, out);
        if (fields.snapshot != null) {
            Snapshot snapshot = fields.snapshot;
            WireOutput.nested(SNAPSHOT, snapshot, (int) SnapshotCodec.bytes(snapshot), SnapshotCodec::write, out);
        }
        WireOutput.flag(REJECT, fields.reject, out);
        WireOutput.number(REJECT_HINT, fields.rejectHint, out);
        WireOutput.bytes(CONTEXT, fields.context, out);
        WireOutput.number(KNOWN_COMMIT, fields.knownCommit, out);
        WireOutput.number(KNOWN_COMMIT_TERM, fields.knownCommitTerm, out);
        WireOutput.number(PRIORITY, fields.priority, out);
        WireOutput.number(INCARNATION, fields.incarnation, out);
    }

    private static Message read(WireInput in) throws IOException, MalformedMessageException {
        MessageFields fields = new MessageFields();
        for (int tag = in.nextTag(); tag != 0; tag = in.nextTag()) {
            switch (tag) {
                case TYPE -> fields.type = knownType(in.enumNumber());
                case TO -> fields.to = in.id();
                case FROM -> fields.from = in.id();
                case TERM -> fields.term = in.number("the term");
                case LOG_TERM -> fields.logTerm = in.number("the log term");
                case INDEX -> fields.index = in.number("the index");
                case ENTRIES -> addEntry(in, fields);
                case COMMIT -> fields.commit = in.number("the commit index");
                case SNAPSHOT -> fields.snapshot = in.once("snapshot", fields.snapshot, SnapshotCodec::read);
                case REJECT -> fields.reject = in.flag();
                case REJECT_HINT -> fields.rejectHint = in.number("the hint");
                case CONTEXT -> fields.context = in.bytes();
                case KNOWN_COMMIT -> fields.knownCommit = in.number("the known commit index");
                case KNOWN_COMMIT_TERM -> fields.knownCommitTerm = in.number("the term at the known commit index");
                case PRIORITY -> fields.priority = in.number("the priority");
                case INCARNATION -> fields.incarnation = in.id();
                default -> in.skip(tag);
            }
        }
        return fields.toMessage();
    }

    private static int knownType(int number) throws MalformedMessageException {
        MessageFields.type(number);
        return number;
    }

    private static void addEntry(WireInput in, MessageFields fields) throws IOException, MalformedMessageException {
        if (fields.entries.size() == in.limits().maxEntries()) {
            throw in.malformed(
                    Reason.TOO_LARGE,
                    "more entries than maxEntries, " + in.limits().maxEntries());
        }
        if (fields.entries.isEmpty()) {
            fields.entries = new ArrayList<>();
        }
        fields.entries.add(in.nested(EntryCodec::read));
    }
}

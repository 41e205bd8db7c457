package dev.keelraft.host.tcp;

import com.google.protobuf.CodedOutputStream;
import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.model.ConfChangeRefusal;
import dev.keelraft.model.Message;
import dev.keelraft.proto.MessageCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;

/** A frame that waits to be sent. */
sealed interface Frame {
    /** The longest text of a failure, in bytes. */
    int TEXT_BYTES_MAX = 2000;

    /** Returns the {@link FrameType}. */
    byte type();

    /** Returns the group that the frame belongs to. */
    long group();

    /** Returns the length of the content. */
    int bytes();

    /** Puts exactly {@link #bytes} bytes into a buffer that is backed by an array. */
    void write(ByteBuffer content) throws IOException;

    /** Returns a text for a frame, cut where it is too long. */
    static byte[] encodeText(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return bytes.length <= TEXT_BYTES_MAX ? bytes : Arrays.copyOf(bytes, TEXT_BYTES_MAX);
    }

    /** Reads a text up to the end of a frame. Control characters are replaced, because the text goes to logs. */
    static String decodeText(ByteBuffer content) {
        byte[] bytes = new byte[Math.min(content.remaining(), TEXT_BYTES_MAX)];
        content.get(bytes);
        String text = new String(bytes, StandardCharsets.UTF_8);
        // Every answer to a proposal has a text, and an expression is slow.
        return text.chars().anyMatch(Character::isISOControl) ? text.replaceAll("\\p{Cc}", "?") : text;
    }

    /** A request of a client, or its answer. */
    record OfClient(byte type, long group, int bytes, Consumer<ByteBuffer> writer) implements Frame {

        @Override
        public void write(ByteBuffer content) {
            writer.accept(content);
        }
    }

    /** See {@link FrameType#GREETING}. */
    record OfGreeting(byte[] greeting) implements Frame {
        @Override
        public byte type() {
            return FrameType.GREETING;
        }

        @Override
        public long group() {
            return 0;
        }

        @Override
        public int bytes() {
            return greeting.length;
        }

        @Override
        public void write(ByteBuffer content) {
            content.put(greeting);
        }

        static byte[] read(ByteBuffer content) throws MalformedFrameException {
            if (content.remaining() > Hello.BYTES_MAX) {
                throw new MalformedFrameException("a greeting has " + content.remaining() + " bytes");
            }
            byte[] greeting = new byte[content.remaining()];
            content.get(greeting);
            return greeting;
        }
    }

    /** A message: 8 bytes for the group, then the message. */
    record OfMessage(long group, Message message, int messageBytes) implements Frame {
        OfMessage(long group, Message message) {
            this(group, message, MessageCodec.encodedBytes(message));
        }

        @Override
        public byte type() {
            return FrameType.MESSAGE;
        }

        @Override
        public int bytes() {
            return 8 + messageBytes;
        }

        @Override
        public void write(ByteBuffer content) throws IOException {
            content.putLong(group);
            CodedOutputStream out = CodedOutputStream.newInstance(
                    content.array(), content.arrayOffset() + content.position(), messageBytes);
            MessageCodec.encode(message, out);
            out.checkNoSpaceLeft();
            content.position(content.position() + messageBytes);
        }
    }

    /**
     * Asks a member to propose: group, number of the proposal, milliseconds that the sender waits (8 bytes each), then
     * the data.
     */
    record OfProposal(long group, long number, long timeoutMillis, byte[] data) implements Frame {
        static final int HEAD_BYTES = 24;

        @Override
        public byte type() {
            return FrameType.PROPOSE;
        }

        @Override
        public int bytes() {
            return HEAD_BYTES + data.length;
        }

        @Override
        public void write(ByteBuffer content) {
            content.putLong(group).putLong(number).putLong(timeoutMillis).put(data);
        }

        static OfProposal read(ByteBuffer content) {
            long group = content.getLong();
            long number = content.getLong();
            long timeoutMillis = content.getLong();
            byte[] data = new byte[content.remaining()];
            content.get(data);
            return new OfProposal(group, number, timeoutMillis, data);
        }
    }

    /**
     * The result of a proposal: its number, term, index and leader (8 bytes each), then the names of the outcome and of
     * the refusal, if there is one, with a space between them.
     */
    record OfResult(long group, long number, ProposalResult result, byte[] names) implements Frame {
        private static final int HEAD_BYTES = 32;

        OfResult(long group, long number, ProposalResult result) {
            this(group, number, result, encodeText(names(result)));
        }

        private static String names(ProposalResult result) {
            return result.outcome().name()
                    + result.refusal().map(refusal -> " " + refusal.name()).orElse("");
        }

        @Override
        public byte type() {
            return FrameType.RESULT;
        }

        @Override
        public int bytes() {
            return HEAD_BYTES + names.length;
        }

        @Override
        public void write(ByteBuffer content) {
            content.putLong(number)
                    .putLong(result.term())
                    .putLong(result.index())
                    .putLong(result.leader())
                    .put(names);
        }

        /**
         * Reads the result, after its number.
         *
         * @throws IOException if this version does not know the outcome. The proposal may be in the log, so no other
         *     outcome must take its place
         */
        static ProposalResult read(ByteBuffer content) throws IOException {
            long term = content.getLong();
            long index = content.getLong();
            long leader = content.getLong();
            String[] names = decodeText(content).split(" ", 2);
            for (Outcome outcome : Outcome.values()) {
                if (outcome.name().equals(names[0])) {
                    return new ProposalResult(
                            outcome, term, index, leader, names.length == 1 ? Optional.empty() : refusal(names[1]));
                }
            }
            throw new IOException("the result of the proposal is unknown to this version: " + names[0]);
        }

        private static Optional<ConfChangeRefusal> refusal(String name) {
            return Arrays.stream(ConfChangeRefusal.values())
                    .filter(refusal -> refusal.name().equals(name))
                    .findFirst();
        }
    }

    /** The failure of a proposal: its number (8 bytes), then a text. */
    record OfFailure(long group, long number, byte[] text) implements Frame {
        @Override
        public byte type() {
            return FrameType.FAILURE;
        }

        @Override
        public int bytes() {
            return 8 + text.length;
        }

        @Override
        public void write(ByteBuffer content) {
            content.putLong(number).put(text);
        }
    }
}

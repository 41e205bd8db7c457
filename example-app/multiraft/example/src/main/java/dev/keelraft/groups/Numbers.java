package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.multiraft.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/** The state machine: a set of numbers. A command adds one number, so a client may repeat it, and can check each write. */
final class Numbers implements StateMachine {
    /** How far a number may be above the lowest missing one. This bounds the state. */
    static final int MAX_GAP = 1 << 14;

    /** The set has all numbers below this one. Bit {@code i} of {@code above} stands for {@code next + i}. */
    private long next;

    private BitSet above = new BitSet(0);

    /** Returns a command. The note only makes the entry larger. */
    static byte[] add(long number, String note) {
        byte[] text = note.getBytes(UTF_8);
        return ByteBuffer.allocate(Long.BYTES + text.length)
                .putLong(number)
                .put(text)
                .array();
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        long number = ByteBuffer.wrap(Arrays.copyOf(command, Long.BYTES)).getLong();
        if (number >= next + MAX_GAP) {
            return ("not added: add " + next + " first").getBytes(UTF_8);
        }
        if (number >= next) {
            above.set((int) (number - next));
            int complete = above.nextClearBit(0);
            above = above.get(complete, above.length());
            next += complete;
        }
        return "added".getBytes(UTF_8);
    }

    @Override
    public byte[] query(byte[] question) {
        return ("all below " + next + ", and " + above.cardinality() + " more").getBytes(UTF_8);
    }

    @Override
    public Capture capture() {
        long below = next;
        BitSet bits = (BitSet) above.clone();
        return out -> {
            out.write(ByteBuffer.allocate(Long.BYTES).putLong(below).array());
            out.write(bits.toByteArray());
        };
    }

    @Override
    public Staged stage(InputStream snapshot) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(snapshot.readAllBytes());
        long below = in.getLong();
        BitSet bits = BitSet.valueOf(in);
        return () -> {
            next = below;
            above = bits;
        };
    }
}

package dev.keelraft.host.internal.state;

import dev.keelraft.host.CommandName;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * One entry with many commands. It only carries them: each command keeps its own name, its own result in the session,
 * and its own index. So a command that is proposed again may travel alone, or in another batch.
 */
/*
 *   kind 10, and the name of the first command    see Proposal. The others have the next sequences
 *   how many commands                             4 bytes
 *   for each command                              its kind (1), a length (2), and what would follow its name
 */
public final class Batch {
    /** The format of the host with which batches begin. */
    public static final int FORMAT = 4;

    /** A larger batch saves no more work, and the other members would wait longer for its beginning. */
    public static final int MAX_BYTES = 128 << 10;

    public static final int HEAD_BYTES = Proposal.NAME_BYTES + Integer.BYTES;

    /** For a larger command, one more copy costs more than an entry. */
    private static final int MAX_COMMAND_BYTES = 4 << 10;

    private static final int ITEM_HEAD_BYTES = 1 + Short.BYTES;

    private final ByteBuffer out;

    /**
     * Begins a batch.
     *
     * @param bytes its whole size, with {@link #HEAD_BYTES}
     */
    public Batch(CommandName first, int count, int bytes) {
        out = Proposal.put(first, ByteBuffer.allocate(bytes).put(Proposal.BATCH))
                .putInt(count);
    }

    /** See {@link Command#bytesInBatch}. */
    static int itemBytes(byte kind, int bytes) {
        return isItem(kind) && bytes <= MAX_COMMAND_BYTES ? ITEM_HEAD_BYTES + bytes : 0;
    }

    private static boolean isItem(byte kind) {
        return kind == Proposal.COMMAND || kind == Proposal.CLIENT_COMMAND || kind == Proposal.ONE_OF_MANY;
    }

    void add(byte kind, byte[] data, int from) {
        out.put(kind).putShort((short) (data.length - from)).put(data, from, data.length - from);
    }

    /** Returns the data of the entry, after the last command. */
    public byte[] data() {
        return out.array();
    }

    /** Returns how many commands some data of an entry has. */
    static int countIn(byte[] data) {
        int from = TimedEntry.headOf(data);
        return data.length - from >= HEAD_BYTES && data[from] == Proposal.BATCH
                ? ByteBuffer.wrap(data).getInt(from + Proposal.NAME_BYTES)
                : 1;
    }

    /** Returns the data of a batch that has only the first commands of another one. */
    public static byte[] first(int count, byte[] data) {
        int from = TimedEntry.headOf(data);
        Reader commands = new Reader(TimedEntry.withoutTime(data), new CommandName(0, 0, 0));
        for (int i = 0; i < count; i++) {
            commands.next();
        }
        return ByteBuffer.wrap(Arrays.copyOf(data, from + commands.place))
                .putInt(from + Proposal.NAME_BYTES, count)
                .array();
    }

    static boolean isWellFormed(byte[] data) {
        int place = HEAD_BYTES;
        int count = 0;
        for (; data.length - place >= ITEM_HEAD_BYTES; count++) {
            int length = lengthAt(data, place);
            if (!isItem(data[place]) || !Proposal.fits(data[place], length)) {
                return false;
            }
            place += ITEM_HEAD_BYTES + length;
        }
        return place == data.length && count > 0 && count == countIn(data);
    }

    private static int lengthAt(byte[] data, int place) {
        return (Byte.toUnsignedInt(data[place + 1]) << Byte.SIZE) | Byte.toUnsignedInt(data[place + 2]);
    }

    /** Reads the commands of a batch that is well-formed. */
    static final class Reader {
        private final ByteBuffer in;
        private final CommandName first;
        private int place = HEAD_BYTES;
        private int position = -1;
        private byte kind;

        Reader(byte[] data, CommandName first) {
            this.in = ByteBuffer.wrap(data);
            this.first = first;
        }

        boolean hasNext() {
            return place < in.capacity();
        }

        /** Moves to the next command, and returns what would follow its name. */
        ByteBuffer next() {
            int from = place + ITEM_HEAD_BYTES;
            kind = in.array()[place];
            place = from + lengthAt(in.array(), place);
            position++;
            return in.limit(place).position(from);
        }

        byte kind() {
            return kind;
        }

        CommandName name() {
            return new CommandName(first.session(), first.sequence() + position, first.acknowledgedBelow());
        }
    }
}

package dev.keelraft.testkit;

import java.nio.ByteBuffer;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A state machine of registers. Each command writes a value and returns the previous one, so the answers show the order
 * of the commands, and a command that took effect twice. A command carries the client's name and a number, and takes
 * effect once, however often it is repeated.
 */
public final class Registers implements StateMachine {
    private static final int COMMAND_BYTES = 8 + 8 + 4 + 8;

    private final TreeMap<Integer, Long> values = new TreeMap<>();

    /** The number and the result of each client's last command. */
    private final TreeMap<Long, long[]> sessions = new TreeMap<>();

    /** Takes all calls, if the simulator watches them. Hosts may cast their state machine to this final class. */
    private final @Nullable StateMachine watched;

    /** Creates empty registers. */
    public Registers() {
        this(null);
    }

    Registers(@Nullable StateMachine watched) {
        this.watched = watched;
    }

    static byte[] command(long client, long number, int key, long value) {
        return ByteBuffer.allocate(COMMAND_BYTES)
                .putLong(client)
                .putLong(number)
                .putInt(key)
                .putLong(value)
                .array();
    }

    static byte[] question(int key) {
        return ByteBuffer.allocate(4).putInt(key).array();
    }

    static long value(byte[] answer) {
        return ByteBuffer.wrap(answer).getLong();
    }

    /** Returns a command as short text: {@code a=7}. */
    static String text(byte[] command) {
        if (command.length != COMMAND_BYTES) {
            return command.length + " B";
        }
        ByteBuffer in = ByteBuffer.wrap(command, 16, 12);
        return (char) ('a' + in.getInt() % 26) + "=" + in.getLong();
    }

    private static byte[] answer(long value) {
        return ByteBuffer.allocate(8).putLong(value).array();
    }

    /** Returns whether a command would have no effect, because its client has already sent it or a later one. */
    boolean isRepetition(byte[] command) {
        ByteBuffer in = ByteBuffer.wrap(command);
        long[] last = command.length < COMMAND_BYTES ? null : sessions.get(in.getLong());
        return last != null && in.getLong() <= last[0];
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        if (watched != null) {
            return watched.apply(index, command);
        }
        ByteBuffer in = ByteBuffer.wrap(command);
        long client = in.getLong();
        long number = in.getLong();
        long[] last = sessions.get(client);
        if (last != null && number <= last[0]) {
            return answer(last[1]);
        }
        Long before = values.put(in.getInt(), in.getLong());
        long result = before == null ? 0 : before;
        sessions.put(client, new long[] {number, result});
        return answer(result);
    }

    @Override
    public byte[] query(byte[] question) {
        if (watched != null) {
            return watched.query(question);
        }
        return answer(values.getOrDefault(ByteBuffer.wrap(question).getInt(), 0L));
    }

    @Override
    public byte[] snapshot() {
        if (watched != null) {
            return watched.snapshot();
        }
        ByteBuffer out = ByteBuffer.allocate(8 + 12 * values.size() + 24 * sessions.size());
        out.putInt(values.size());
        values.forEach((key, value) -> out.putInt(key).putLong(value));
        out.putInt(sessions.size());
        sessions.forEach((client, last) -> out.putLong(client).putLong(last[0]).putLong(last[1]));
        return out.array();
    }

    @Override
    public void restore(byte[] snapshot) {
        if (watched != null) {
            watched.restore(snapshot);
            return;
        }
        values.clear();
        sessions.clear();
        ByteBuffer in = ByteBuffer.wrap(snapshot);
        for (int i = in.getInt(); i > 0; i--) {
            values.put(in.getInt(), in.getLong());
        }
        for (int i = in.getInt(); i > 0; i--) {
            sessions.put(in.getLong(), new long[] {in.getLong(), in.getLong()});
        }
    }
}

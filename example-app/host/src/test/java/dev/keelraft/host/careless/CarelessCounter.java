package dev.keelraft.host.careless;

import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.Set;

/** Counts commands, reports each one to the {@link History}, and has the habits of its run. */
final class CarelessCounter implements StateMachine {
    /** A command of this length gets null as its answer. */
    static final int SILENT_BYTES = Long.BYTES + 1;

    private final History history;
    private final Set<Mistake> habits;
    private final Traps traps;
    private final byte[] reused = new byte[Long.BYTES];
    private int count;

    /** What the state machines of one group on one member do before their next call of each kind. */
    static final class Traps {
        final Queue<Runnable> inApply = new ArrayDeque<>();
        final Queue<Runnable> inSnapshot = new ArrayDeque<>();
        final Queue<Runnable> inWriter = new ArrayDeque<>();
        final Queue<Runnable> inRestore = new ArrayDeque<>();

        static void spring(Queue<Runnable> traps) {
            if (!traps.isEmpty()) {
                traps.remove().run();
            }
        }
    }

    CarelessCounter(History history, Set<Mistake> habits, Traps traps) {
        this.history = history;
        this.habits = habits;
        this.traps = traps;
    }

    long count() {
        return count;
    }

    @Override
    @SuppressWarnings("NullAway") // That is the mistake.
    public byte[] apply(long index, byte[] command) {
        if (Thread.currentThread().isInterrupted()) {
            throw new IllegalStateException("a state machine meets the interrupt that other code has left");
        }
        Traps.spring(traps.inApply);
        history.executes(++count, ByteBuffer.wrap(command).getLong());
        Arrays.fill(command, (byte) 0);
        leaveInterrupt();
        byte[] answer = habits.contains(Mistake.REUSES_ANSWER_ARRAY) ? reused : new byte[Long.BYTES];
        return command.length == SILENT_BYTES
                ? null
                : ByteBuffer.wrap(answer).putLong(count).array();
    }

    @Override
    public SnapshotWriter snapshot() {
        Traps.spring(traps.inSnapshot);
        int copy = count;
        return stream -> {
            Traps.spring(traps.inWriter);
            leaveInterrupt();
            DataOutputStream out = new DataOutputStream(stream);
            out.writeInt(copy);
            if (habits.contains(Mistake.WRITER_CLOSES_STREAM)) {
                out.close();
            }
        };
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        Traps.spring(traps.inRestore);
        try (DataInputStream in = new DataInputStream(stream)) {
            count = in.readInt();
        }
    }

    private void leaveInterrupt() {
        if (habits.contains(Mistake.LEAVES_INTERRUPT)) {
            Thread.currentThread().interrupt();
        }
    }
}

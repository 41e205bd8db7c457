package dev.keelraft.host.careless;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.VersionedStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;

/** Counts commands, reports each one to the {@link History}, and has the habits of its run. */
class CarelessCounter implements VersionedStateMachine {
    /** A command of this length gets null as its answer. */
    static final int SILENT_BYTES = Long.BYTES + 1;

    final History history;
    private final Set<Mistake> habits;
    final Traps traps;
    private final byte[] reused = new byte[Long.BYTES];
    int count;
    int migrations;
    private int version;

    /** How many writers are not released. */
    int writers;

    /** What the state machines of one group on one member do before their next call of each kind. */
    static final class Traps {
        final Queue<Runnable> inApply = new ArrayDeque<>();
        final Queue<Runnable> inSnapshot = new ArrayDeque<>();
        final Queue<Runnable> inWriter = new ArrayDeque<>();
        final Queue<Runnable> inRestore = new ArrayDeque<>();
        final Queue<Runnable> inRelease = new ArrayDeque<>();
        final Queue<Runnable> inDigest = new ArrayDeque<>();
        final Queue<Runnable> inMigration = new ArrayDeque<>();
        final Queue<Runnable> inOpener = new ArrayDeque<>();
        final Queue<Runnable> inRows = new ArrayDeque<>();
        final Queue<Runnable> inCommit = new ArrayDeque<>();
        final Queue<Runnable> inSync = new ArrayDeque<>();
        final Queue<Runnable> inClose = new ArrayDeque<>();

        int highestVersion = 2;

        /** The stores of this start that are not closed. */
        final Set<CarelessCounter> open = new HashSet<>();

        static void spring(Queue<Runnable> traps) {
            if (!traps.isEmpty()) {
                traps.remove().run();
            }
        }
    }

    /** A digest of its own would replace that of keel-sqlite, so not each counter declares one. */
    static class Digesting extends CarelessCounter implements DigestingStateMachine {
        Digesting(History history, Set<Mistake> habits, Traps traps) {
            super(history, habits, traps);
        }

        @Override
        public long digest() {
            Traps.spring(traps.inDigest);
            return 10L * count + migrations;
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
        history.executes(++count, ByteBuffer.wrap(command).getLong());
        Traps.spring(traps.inApply);
        Arrays.fill(command, (byte) 0);
        history.require(version == 1 + migrations, "version " + version + " after " + migrations + " migrations");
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
        int migrated = migrations;
        writers++;
        return new SnapshotWriter() {
            @Override
            public void writeTo(OutputStream stream) throws IOException {
                Traps.spring(traps.inWriter);
                leaveInterrupt();
                DataOutputStream out = new DataOutputStream(stream);
                out.writeInt(copy);
                out.writeInt(migrated);
                if (habits.contains(Mistake.WRITER_CLOSES_STREAM)) {
                    out.close();
                }
            }

            @Override
            public void release() {
                history.require(--writers >= 0, "a writer is released twice");
                leaveInterrupt();
                Traps.spring(traps.inRelease);
            }
        };
    }

    @Override
    public void restore(InputStream stream) throws IOException {
        Traps.spring(traps.inRestore);
        try (DataInputStream in = new DataInputStream(stream)) {
            count = in.readInt();
            migrations = in.readInt();
        }
    }

    @Override
    public int highestVersion() {
        return traps.highestVersion;
    }

    @Override
    public void useVersion(int next) {
        version = next;
    }

    @Override
    public void migrateTo(int next) {
        migrations++;
        Traps.spring(traps.inMigration);
    }

    void leaveInterrupt() {
        if (habits.contains(Mistake.LEAVES_INTERRUPT)) {
            Thread.currentThread().interrupt();
        }
    }
}

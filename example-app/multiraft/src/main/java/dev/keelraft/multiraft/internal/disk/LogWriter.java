package dev.keelraft.multiraft.internal.disk;

import dev.keelraft.Ready;
import dev.keelraft.model.Entry;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalAppendRefused;
import dev.keelraft.wal.WalSpaceExhausted;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/** Group commit: the writes of all groups that arrive during one sync share the next one. */
public final class LogWriter {
    /** Above this, the host takes no entries from other leaders. Above twice as much, it takes no input at all. */
    static final long MAX_BYTES = 48 << 20;

    private static final long WRITE_OVERHEAD_BYTES = 256;

    /** A call of the log. */
    public interface Write {
        /** Runs on the thread of the log. It is repeated if the disk is full. */
        void store();

        /** Runs on the loop, after the sync. */
        void stored();
    }

    /** The time from the begin of a write until the end of its sync. */
    public final Delay syncs = new Delay();

    private final Wal wal;
    private final Clock clock;
    private final long stallTicks;
    private final Executor onLog;
    private final Executor onLoop;
    private final Events events;

    private List<Write> waiting = new ArrayList<>();
    private long waitingBytes;
    private boolean waitingMustSync;
    /** The writes in the queue that may pass the others. */
    private final Set<Freeing> freeing = new LinkedHashSet<>();

    /* The thread of the log owns the batch and its count while a write runs. */
    private List<Write> batch = List.of();
    private int written;
    private long batchBytes;
    private boolean mustSync;

    private boolean isWriting;
    private boolean isFull;
    private String fullCause = "";
    private boolean lacksFiles;
    private long fullTick;
    private long beginTick;

    /** After a write that has stalled, the next one may stall too. That is unknown until this tick, unless one is fast. */
    private long doubtEndTick;

    /** When the present write began, or the highest number. Any thread may read it. */
    private volatile long beginMicros = Long.MAX_VALUE;

    private long promises;
    private Marks.Synced lastEntry = Marks.Synced.NONE;

    public LogWriter(Wal wal, Clock clock, long stallTicks, Executor onLog, Executor onLoop, Events events) {
        this.wal = wal;
        this.clock = clock;
        this.stallTicks = stallTicks;
        this.onLog = onLog;
        this.onLoop = onLoop;
        this.events = events;
    }

    public static Write of(Runnable store, Runnable stored) {
        return new Write() {
            @Override
            public void store() {
                store.run();
            }

            @Override
            public void stored() {
                stored.run();
            }
        };
    }

    /** Queues a write after all earlier ones. */
    public void add(Write write, boolean needsSync, long payloadBytes) {
        waiting.add(write);
        waitingBytes += WRITE_OVERHEAD_BYTES + payloadBytes;
        waitingMustSync |= needsSync;
    }

    /** Queues a removal or a compaction. On a full disk it passes the other writes: the log has a reserve for it. */
    public void addFreeing(Write write) {
        Freeing marked = new Freeing(write);
        freeing.add(marked);
        add(marked, true, 0);
    }

    /** Keeps its place in the queue, and does nothing there if it has passed. */
    private final class Freeing implements Write {
        private final Write write;
        private boolean isStored;

        Freeing(Write write) {
            this.write = write;
        }

        @Override
        public void store() {
            if (!isStored) {
                write.store();
                isStored = true;
            }
        }

        @Override
        public void stored() {
            if (freeing.remove(this)) {
                write.stored();
            }
        }
    }

    /** Notes a Ready that is {@link Write#stored}. */
    public void noteStored(long key, Ready ready) {
        promises += ready.mustSync() ? 1 : 0;
        if (!ready.entries().isEmpty()) {
            Entry last = ready.entries().get(ready.entries().size() - 1);
            lastEntry = new Marks.Synced(key, last.term(), last.index());
        }
    }

    public Marks.Synced lastEntry() {
        return lastEntry;
    }

    /** Returns how often a member has stored what it must not forget, since this start. */
    public long promises() {
        return promises;
    }

    public boolean isBusy() {
        return waitingBytes + batchBytes >= MAX_BYTES;
    }

    /** Returns whether the log refuses writes, because it lacks space or a file descriptor. */
    public boolean isFull() {
        return isFull;
    }

    public boolean lacksSpace() {
        return isFull && !lacksFiles;
    }

    public boolean lacksFiles() {
        return isFull && lacksFiles;
    }

    /** Returns why it {@link #isFailing}. */
    public String problem() {
        return lacksFiles()
                ? "the process has no file descriptor left for its log. Raise the limit on open files, or mend the leak"
                : "the disk is " + (isFull ? "full" : "too slow");
    }

    /** Returns whether the disk has been full for an election timeout, and no attempt to write runs now. */
    public boolean staysFull() {
        return isFull && !isWriting && clock.now() - fullTick >= clock.timeout;
    }

    /** Returns whether the process cannot serve. It then falls silent, so that its peers take over its groups. */
    public boolean isStuck() {
        return isFull || writeTicks() > stallTicks || waitingBytes + batchBytes >= 2 * MAX_BYTES;
    }

    /** Returns whether it {@link #isStuck}, or has just been so for a write that no faster one has followed. */
    public boolean isFailing() {
        return isStuck() || clock.now() < doubtEndTick;
    }

    /** Returns what the log has said when it last refused a write. */
    public String fullCause() {
        return fullCause;
    }

    /** Returns for how long the disk has worked on the present write, on any thread. */
    public long pendingMicros() {
        long begin = beginMicros;
        return begin == Long.MAX_VALUE ? 0 : Math.max(0, clock.micros() - begin);
    }

    private long writeTicks() {
        return isWriting ? clock.now() - beginTick : 0;
    }

    public void tick() {
        if (!isWriting) {
            begin(); // Tries a full disk again. An idle log frees its space in this sync.
        }
    }

    public void flush() {
        if (!isWriting && !isFull && !waiting.isEmpty()) {
            begin();
        }
    }

    private void begin() {
        if (!isFull) {
            batch = waiting;
            batchBytes = waitingBytes;
            mustSync = waitingMustSync;
            written = 0;
            waiting = new ArrayList<>(batch.size());
            waitingBytes = 0;
            waitingMustSync = false;
        }
        isWriting = true;
        beginTick = clock.now();
        beginMicros = clock.micros();
        List<Freeing> first = isFull ? List.copyOf(freeing) : List.of();
        onLog.execute(() -> {
            try {
                free(first);
                write();
                long micros = pendingMicros(); // A busy loop must not look like a slow disk.
                beginMicros = Long.MAX_VALUE;
                onLoop.execute(() -> finish(micros));
            } catch (WalSpaceExhausted full) {
                wal.sync(); // This may free segments that were released before.
                beginMicros = Long.MAX_VALUE;
                onLoop.execute(() -> refused(full));
            }
        });
    }

    private void free(List<Freeing> first) {
        List<Write> passed = new ArrayList<>();
        for (Write write : first) {
            try {
                write.store();
                passed.add(write);
            } catch (WalAppendRefused needsEarlierWrites) {
                // A snapshot may be after the stored commit index. It is stored at its own place.
            }
        }
        if (!passed.isEmpty()) {
            wal.sync();
            onLoop.execute(() -> passed.forEach(Write::stored));
        }
    }

    private void write() {
        for (; written < batch.size(); written++) {
            batch.get(written).store();
        }
        if (mustSync || batch.isEmpty()) {
            wal.sync();
            events.synced();
        }
    }

    private void finish(long micros) {
        if (mustSync) {
            syncs.add(micros, 1, clock.micros());
            doubtEndTick = 0;
        }
        if (writeTicks() > stallTicks) {
            doubtEndTick = clock.deadline() + stallTicks;
        }
        isWriting = false;
        isFull = false;
        batchBytes = 0;
        batch.forEach(Write::stored);
    }

    private void refused(WalSpaceExhausted cause) {
        fullTick = isFull ? fullTick : clock.now();
        fullCause = String.valueOf(cause.getMessage());
        lacksFiles = cause.lacksFileDescriptor();
        isWriting = false;
        isFull = true;
    }
}

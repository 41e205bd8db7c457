package dev.keelraft.loop;

import dev.keelraft.Ready;
import dev.keelraft.loop.Jobs.Job;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.wal.Wal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes to the log in order, one batch at a time. What arrives during a sync shares the next one: a group commit. */
final class Writes {
    /** With this many writes in the queue, the loop drops packets, and refuses requests. */
    static final int MAX_WAITING = 10_000;

    /** With entries of this many bytes in the queue, the loop drops appends, and refuses proposals. */
    static final long MAX_WAITING_BYTES = 64 << 20;

    private record Write(
            long bytes,
            Job onDisk,
            boolean mustSync,
            @Nullable Ready ready,
            Job then) {
        /**
         * Returns whether this write has only a commit index. Call this only when the earlier writes are durable: until then,
         * {@code messagesAfterPersist} is empty. A Ready without a hard state has the node's messages to itself.
         */
        boolean hasOnlyCommit() {
            return !mustSync
                    && ready != null
                    && !ready.hardState().isEmpty()
                    && ready.messagesAfterPersist().isEmpty();
        }
    }

    private final List<Write> waiting = new ArrayList<>();
    private final Wal wal;
    private final Jobs jobs;
    private final Observer observer;
    private long waitingBytes;
    private boolean isWriting;
    private boolean isHurried;
    private long ticksOfOpenWrite;

    Writes(Wal wal, Jobs jobs, Observer observer) {
        this.wal = wal;
        this.jobs = jobs;
        this.observer = observer;
    }

    /** Queues a job for the disk, and what the loop does when that is done and synced. */
    void add(long bytes, Job onDisk, boolean mustSync, Job then) {
        waitingBytes += bytes;
        waiting.add(new Write(bytes, onDisk, mustSync, null, then));
    }

    /** A commit index alone waits for the next write or tick. A job of its own would delay the entries that follow it. */
    void add(Ready ready, Job onDisk, Job then) {
        long bytes = Snapshots.bytesOf(ready.entries());
        waitingBytes += bytes;
        waiting.add(new Write(bytes, onDisk, ready.mustSync(), ready, then));
    }

    /** Lets no commit index in the queue wait. */
    void hurry() {
        isHurried = !waiting.isEmpty();
    }

    boolean isFull() {
        return waiting.size() >= MAX_WAITING;
    }

    boolean takesEntries() {
        return waitingBytes < MAX_WAITING_BYTES;
    }

    void tick() {
        ticksOfOpenWrite += isWriting ? 1 : 0;
        hurry();
    }

    long ticksOfOpenWrite() {
        return ticksOfOpenWrite;
    }

    void maybeWrite() {
        if (isWriting || waiting.isEmpty()) {
            return;
        } else if (!isHurried && waiting.stream().allMatch(Write::hasOnlyCommit)) {
            return;
        }
        isHurried = false;
        isWriting = true;
        List<Write> batch = List.copyOf(waiting);
        waiting.clear();
        jobs.onDisk(() -> {
            for (Write write : batch) {
                write.onDisk().run();
            }
            if (batch.stream().anyMatch(Write::mustSync)) {
                wal.sync();
                observer.synced();
            }
            jobs.onLoop(() -> {
                wal.storage().catchUp(); // Before persisted: the node then reads these entries from the log.
                for (Write write : batch) {
                    waitingBytes -= write.bytes();
                    write.then().run();
                }
                isWriting = false;
                ticksOfOpenWrite = 0;
            });
        });
    }
}

package dev.keelraft.loop;

import dev.keelraft.loop.Jobs.Job;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.wal.Wal;
import java.util.ArrayList;
import java.util.List;

/** Writes to the log in order, one batch at a time. What arrives during a sync shares the next one: a group commit. */
final class Writes {
    /** With this many writes in the queue, the loop drops packets, and refuses requests. */
    static final int MAX_WAITING = 10_000;

    /** With entries of this many bytes in the queue, the loop drops appends, and refuses proposals. */
    static final long MAX_WAITING_BYTES = 64 << 20;

    private record Write(long bytes, Job onDisk, boolean mustSync, Job then) {}

    private final List<Write> waiting = new ArrayList<>();
    private final Wal wal;
    private final Jobs jobs;
    private final Observer observer;
    private long waitingBytes;
    private boolean isWriting;
    private long ticksOfOpenWrite;

    Writes(Wal wal, Jobs jobs, Observer observer) {
        this.wal = wal;
        this.jobs = jobs;
        this.observer = observer;
    }

    /** Queues a job for the disk, and what the loop does when that is done and synced. */
    void add(long bytes, Job onDisk, boolean mustSync, Job then) {
        waitingBytes += bytes;
        waiting.add(new Write(bytes, onDisk, mustSync, then));
    }

    boolean isFull() {
        return waiting.size() >= MAX_WAITING;
    }

    boolean takesEntries() {
        return waitingBytes < MAX_WAITING_BYTES;
    }

    void tick() {
        ticksOfOpenWrite += isWriting ? 1 : 0;
    }

    long ticksOfOpenWrite() {
        return ticksOfOpenWrite;
    }

    void maybeWrite() {
        if (isWriting || waiting.isEmpty()) {
            return;
        }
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

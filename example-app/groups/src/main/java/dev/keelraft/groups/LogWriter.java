package dev.keelraft.groups;

import dev.keelraft.wal.WalSpaceExhausted;
import java.util.ArrayList;
import java.util.List;

/** Group commit: the writes of all groups that arrive during one sync share the next one. */
final class LogWriter {
    /** Above this, the host takes no entries from other leaders. Above twice as much, it takes no input at all. */
    static final long MAX_BYTES = 16 << 20;

    private static final long WRITE_OVERHEAD_BYTES = 256;

    private record Write(Runnable onLog, boolean mustSync, long bytes, Runnable then) {}

    private final Host host;
    private List<Write> waiting = new ArrayList<>();
    private long bytes;

    /* The thread of the log owns the batch and its count while a write runs. */
    private List<Write> batch = List.of();
    private int written;

    private boolean isWriting;
    private boolean isFull;
    private long writeTicks;

    LogWriter(Host host) {
        this.host = host;
    }

    /**
     * Queues a call of the log.
     *
     * @param onLog is repeated if the disk is full
     * @param then runs on the loop after this write and all earlier ones, and after their sync
     */
    void add(Runnable onLog, boolean mustSync, long payloadBytes, Runnable then) {
        waiting.add(new Write(onLog, mustSync, WRITE_OVERHEAD_BYTES + payloadBytes, then));
        bytes += WRITE_OVERHEAD_BYTES + payloadBytes;
    }

    /** Queues an event for the {@link Environment}, which must not be repeated with its write. */
    void announce(Runnable event) {
        add(event, false, 0, () -> {});
    }

    boolean isBusy() {
        return bytes >= MAX_BYTES;
    }

    boolean isFull() {
        return isFull;
    }

    /** Returns whether the process cannot serve. It then falls silent, so that its peers take over its groups. */
    boolean isStuck() {
        return isFull || writeTicks > host.timeouts.diskStallTicks() || bytes >= 2 * MAX_BYTES;
    }

    void tick() {
        if (isWriting) {
            writeTicks++;
        } else {
            begin(); // Tries a full disk again. An idle log frees its space in this sync.
        }
    }

    void flush() {
        if (!isWriting && !isFull && !waiting.isEmpty()) {
            begin();
        }
    }

    private void begin() {
        if (!isFull) {
            batch = waiting;
            waiting = new ArrayList<>();
            written = 0;
        }
        isWriting = true;
        host.environment.onLog(() -> {
            try {
                write();
                host.post(this::finish);
            } catch (WalSpaceExhausted full) {
                host.wal.sync(); // This may free segments that were released before.
                host.post(() -> refused(full));
            }
        });
    }

    private void write() {
        for (; written < batch.size(); written++) {
            batch.get(written).onLog().run();
        }
        if (batch.isEmpty() || batch.stream().anyMatch(Write::mustSync)) {
            host.wal.sync();
            host.environment.synced();
        }
    }

    private void finish() {
        isWriting = false;
        isFull = false;
        writeTicks = 0;
        bytes -= batch.stream().mapToLong(Write::bytes).sum();
        batch.forEach(write -> write.then().run());
    }

    private void refused(WalSpaceExhausted cause) {
        if (!isFull) {
            host.environment.warn("serves nothing until its disk has space again: " + cause.getMessage());
        }
        isWriting = false;
        isFull = true;
    }
}

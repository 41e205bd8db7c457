package dev.keelraft.map;

import dev.keelraft.wal.WalStorage;
import java.util.ArrayDeque;
import java.util.Queue;

/** Decides when to save a snapshot, and which entries to release. */
final class Compaction {
    static final long MIN_KEPT_BYTES = 16 << 20;

    private static final long ENTRY_OVERHEAD_BYTES = 64;
    private static final long BYTES_PER_SMALL_SNAPSHOT = 1 << 20;

    private record Position(long index, long appliedBytes) {}

    /** The positions up to which the log can be released later, oldest first. */
    private final Queue<Position> unreleased = new ArrayDeque<>();

    private final int entriesPerSnapshot;
    private final long minKeptBytes;
    private Position lastSnapshot = new Position(0, 0);
    private long snapshotBytes;
    private long appliedBytes;

    Compaction(int entriesPerSnapshot, long minKeptBytes) {
        this.entriesPerSnapshot = entriesPerSnapshot;
        this.minKeptBytes = minKeptBytes;
    }

    /** Counts the entries that the snapshot covers, at the start. Otherwise frequent restarts would let the log grow. */
    void countKeptEntries(WalStorage log, long snapshotIndex) {
        for (long index = log.firstIndex() - 1; index < snapshotIndex; ) {
            long next = Math.min(snapshotIndex, index + entriesPerSnapshot);
            appliedBytes += log.storedBytes(index + 1, next + 1);
            index = next;
            unreleased.add(new Position(index, appliedBytes));
        }
    }

    void entryApplied(long payloadBytes) {
        appliedBytes += ENTRY_OVERHEAD_BYTES + payloadBytes;
    }

    /** Notes a snapshot of the present state: one that was saved, received, or found at the start. */
    void snapshotAt(long index, long bytes) {
        lastSnapshot = new Position(index, appliedBytes);
        snapshotBytes = bytes;
        unreleased.add(lastSnapshot);
    }

    /** Returns whether the log has grown by the size of the last snapshot, and by enough to justify some syncs. */
    boolean isSnapshotDue(long appliedIndex) {
        long growth = bytesAfter(lastSnapshot);
        boolean hasManyEntries = appliedIndex - lastSnapshot.index() >= entriesPerSnapshot;
        return growth >= snapshotBytes && (hasManyEntries || growth >= BYTES_PER_SMALL_SNAPSHOT);
    }

    /**
     * Returns the index up to which to release the log now, or 0. A release syncs, so it goes from snapshot to snapshot.
     * The newest entries stay on each member: a silent member may return, and a follower may be the next leader.
     */
    long takeReleaseIndex() {
        long keptBytes = 2 * snapshotBytes + minKeptBytes;
        long index = 0;
        while (!unreleased.isEmpty() && bytesAfter(unreleased.element()) > keptBytes) {
            index = unreleased.remove().index();
        }
        return index;
    }

    private long bytesAfter(Position position) {
        return appliedBytes - position.appliedBytes();
    }
}

package dev.keelraft.map;

import java.util.ArrayDeque;
import java.util.Queue;

/** Decides when to save a snapshot, and which entries to release. */
final class Compaction {
    private static final long ENTRY_OVERHEAD_BYTES = 64;
    private static final long BYTES_PER_SMALL_SNAPSHOT = 1 << 20;
    private static final long MIN_CATCH_UP_BYTES = 16 << 20;

    private record Position(long index, long appliedBytes) {}

    /** The positions of the snapshots whose entries the log may still have, oldest first. */
    private final Queue<Position> unreleased = new ArrayDeque<>();

    private final int entriesPerSnapshot;
    private Position lastSnapshot = new Position(0, 0);
    private long snapshotBytes;
    private long appliedBytes;

    Compaction(int entriesPerSnapshot) {
        this.entriesPerSnapshot = entriesPerSnapshot;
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
     * Entries after the safe index stay: otherwise a member that is receiving a snapshot would then need the next one.
     * But a member that stays slow must not fill the disk, so they stay only while a bounded log follows them.
     */
    long takeReleaseIndex(long safeIndex) {
        long maxBytes = 2 * snapshotBytes + MIN_CATCH_UP_BYTES;
        long index = 0;
        while (!unreleased.isEmpty()
                && (unreleased.element().index() <= safeIndex || bytesAfter(unreleased.element()) > maxBytes)) {
            index = unreleased.remove().index();
        }
        return index;
    }

    private long bytesAfter(Position position) {
        return appliedBytes - position.appliedBytes();
    }
}

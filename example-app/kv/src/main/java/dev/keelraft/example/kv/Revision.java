package dev.keelraft.example.kv;

import java.util.List;

/**
 * All changes at a revision.
 *
 * @param number the revision
 * @param changes in the order in which they were made; at least one
 * @param bytes the approximate memory of what only this revision still has. An old revision knows it without a look at its changes, which would
 *     have to come from the main memory
 */
public record Revision(long number, List<Change> changes, long bytes) {
    /** Creates a revision, and counts its memory. */
    public Revision(long number, List<Change> changes) {
        this(number, changes, bytesOf(changes));
    }

    private static long bytesOf(List<Change> changes) {
        long sum = 0;
        for (Change change : changes) {
            sum += change.bytes();
        }
        return sum;
    }
}

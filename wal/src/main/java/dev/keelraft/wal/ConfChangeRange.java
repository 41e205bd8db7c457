package dev.keelraft.wal;

/**
 * A range of indexes with all configuration changes after the newest snapshot of a group. The range may be too wide: it
 * keeps changes that were replaced, and it includes all entries that a replay has found.
 */
final class ConfChangeRange {
    private long first = Long.MAX_VALUE;
    private long last;

    /** Widens the range so that it includes an index. */
    void add(long index) {
        first = Math.min(first, index);
        last = Math.max(last, index);
    }

    /** Empties the range if a snapshot covers all of it. */
    void coverThrough(long index) {
        if (last <= index) {
            first = Long.MAX_VALUE;
            last = 0;
        }
    }

    /** Returns whether an entry in {@code (after, through]} may be a configuration change. */
    boolean mayBeBetween(long after, long through) {
        return Math.max(first, after + 1) <= Math.min(last, through);
    }
}

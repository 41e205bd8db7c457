package dev.keelraft.tracker;

import dev.keelraft.model.NodeId;

/** Finds a node among ids in ascending, unsigned order. */
public final class SortedIds {
    /** Among so few ids, a loop is faster than a binary search. */
    private static final int MAX_SCANNED = 8;

    private SortedIds() {}

    /** Returns the position of an id, or -1. */
    public static int position(long[] ids, long id) {
        int low = 0;
        int high = ids.length;
        while (high - low > MAX_SCANNED) {
            int middle = (low + high) >>> 1;
            if (NodeId.compare(id, ids[middle]) < 0) {
                high = middle;
            } else {
                low = middle;
            }
        }
        for (int i = low; i < high; i++) {
            if (ids[i] == id) {
                return i;
            }
        }
        return -1;
    }
}

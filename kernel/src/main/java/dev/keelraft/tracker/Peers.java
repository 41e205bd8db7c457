package dev.keelraft.tracker;

import java.util.Arrays;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The members of the group, and what the leader knows about each. They are in ascending order of their ids, so that
 * each loop over them is deterministic. The object itself is immutable, but its {@link Progress} objects change.
 *
 * <p>This object is also the function from a voter to the index that the voter has acknowledged, which quorums need.
 */
public final class Peers implements LongUnaryOperator {
    private final long[] ids;
    private final Progress[] progress;

    /**
     * Creates the object from two arrays with the same order.
     *
     * @param ids ascending, unsigned; not copied
     * @param progress of the same length; not copied
     */
    public Peers(long[] ids, Progress[] progress) {
        this.ids = ids;
        this.progress = progress;
    }

    /** Returns the number of members. */
    public int size() {
        return ids.length;
    }

    /** Returns the member at a position. */
    public long id(int place) {
        return ids[place];
    }

    /** Returns what the leader knows about the member at a position. */
    public Progress progress(int place) {
        return progress[place];
    }

    /** Returns what the leader knows about a node, or null if the node is not a member. */
    public @Nullable Progress find(long id) {
        int position = SortedIds.position(ids, id);
        return position < 0 ? null : progress[position];
    }

    /** Returns the index that a node has acknowledged; 0 if it is not a member. */
    @Override
    public long applyAsLong(long id) {
        Progress found = find(id);
        return found == null ? 0 : found.match();
    }

    @Override
    public String toString() {
        return Arrays.toString(ids) + Arrays.toString(progress);
    }
}

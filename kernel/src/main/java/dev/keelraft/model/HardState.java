package dev.keelraft.model;

/**
 * The state that a node must still have after a crash, in addition to its log (paper, figure 2, "persistent state").
 *
 * @param term the latest term that the node has seen; it never decreases
 * @param vote the node that this node has voted for in that term, or {@link NodeId#NONE}; within a term a vote never
 *     changes once it is given. Store all 64 bits: a joining member stores an id that no node has, and keeps that id
 *     until the end of the term in which it catches up
 * @param commit the highest index that the node knows to be committed; it never decreases. It may be written without a
 *     sync: after a crash the leader sends it again
 */
public record HardState(long term, long vote, long commit) {
    /** The state of a new node. In a {@code Ready} it means that the hard state has not changed. */
    public static final HardState EMPTY = new HardState(0, NodeId.NONE, 0);

    /**
     * Checks the numbers.
     *
     * @param term at least 0
     * @param vote a node id or {@link NodeId#NONE}
     * @param commit at least 0
     */
    public HardState {
        if (term < 0 || commit < 0) {
            throw new IllegalArgumentException("negative term or commit: " + term + ", " + commit);
        }
    }

    /** Returns whether this is {@link #EMPTY}. */
    public boolean isEmpty() {
        return term == 0 && vote == NodeId.NONE && commit == 0;
    }

    @Override
    public String toString() {
        return "HardState[term=" + term + ", vote=" + Long.toUnsignedString(vote) + ", commit=" + commit + "]";
    }
}

package dev.keelraft;

/** What the search of small cases needs of a node beyond its API. */
public final class NodeProbe {
    private NodeProbe() {}

    /** Returns the term of an entry, durable or not, or a negative number if the entry is compacted. */
    public static long term(RawNode node, long index) {
        return node.raft().log().term(index);
    }

    /** Sets the ticks that the election timer has counted. The node does not react until its next call. */
    public static void setElapsedTicks(RawNode node, int ticks) {
        node.raft().timer().restart();
        node.raft().timer().tick(ticks);
    }

    /** Throws if the node's log or its view of the peers is inconsistent. */
    public static void checkInvariants(RawNode node) {
        node.raft().checkInvariants();
    }
}

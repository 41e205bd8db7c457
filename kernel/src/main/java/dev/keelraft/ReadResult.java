package dev.keelraft;

/**
 * The result of a request for a read. If the node has accepted the read, a later {@link Ready} has the answer: a
 * {@link ReadState}, or a {@link FailedRead} when it is clear that no answer will come.
 */
public enum ReadResult {
    /** This node leads. It asks its peers whether it still does, if it needs to. */
    ACCEPTED,
    /** The read was sent to the leader. It fails if no answer comes within an election timeout. */
    FORWARDED,
    /**
     * The maximum number of reads is already waiting ({@link RaftConfig.Builder#maxPendingReads}). Ask again when some
     * of them have been answered.
     */
    TOO_MANY,
    /** The node knows no leader. Ask again later. */
    NO_LEADER
}

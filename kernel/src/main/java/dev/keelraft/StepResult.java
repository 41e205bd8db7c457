package dev.keelraft;

/**
 * The result of stepping a message. Every result except {@link #HANDLED} means that the message was dropped, and is
 * counted in {@link Status#dropped()}.
 */
public enum StepResult {
    /** The node has handled the message, whether or not the message had an effect. */
    HANDLED,
    /** The message is addressed to another node: the transport has confused two peers. */
    NOT_FOR_US,
    /** The message has this node itself as its sender, or no sender. */
    IMPOSSIBLE_SENDER,
    /** The message is an answer to this node, but its sender is not a member, or no longer is. */
    UNKNOWN_PEER,
    /**
     * The message is a vote, an acknowledgement or a request for votes from another incarnation of the member than the
     * one in the configuration: its sender does not have the disk on which the member made its promises. See
     * {@link RaftConfig.Builder#incarnation}.
     */
    WRONG_INCARNATION,
    /** The message belongs to an earlier term. */
    OLD_TERM,
    /** The message is a request for votes, but this node still hears from a leader (thesis 4.2.3). */
    LEADER_ALIVE,
    /** The message does not fit this node's role or state. Most often it is a late answer. */
    UNEXPECTED,
    /** The message must be forwarded to the leader, and the node knows no leader. */
    NO_LEADER,
    /** The message is a forwarded proposal that the node refuses. */
    PROPOSAL_REFUSED,
    /** The message is a forwarded read, and the maximum number of reads already waits at the leader. */
    READ_REFUSED,
    /**
     * The parts of the message contradict each other, or it contains something that this version does not know. Or its
     * sender has committed other entries than this node: then the two do not have the same history.
     */
    MALFORMED
}

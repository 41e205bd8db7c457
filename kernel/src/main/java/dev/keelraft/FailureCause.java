package dev.keelraft;

/** Why a node has stopped permanently. See {@link RaftFailedException}. */
public enum FailureCause {
    /**
     * This node has acknowledged entries that it no longer has, and the leader knows that they are committed. The
     * node's durable log was truncated, emptied, or replaced by an older copy. Do not restart the node with this data.
     * Remove the member from the group, and let it join with an empty directory under a new id or incarnation.
     *
     * <p>If the log is long enough but has other entries, keep the directory. If this member's disk was never replaced
     * or restored from an older copy, then another member's disk was, and this directory may be the last one that has
     * the acknowledged entries.
     */
    LOG_LOSS,
    /**
     * An entry from a leader differs from an entry that this node knows to be committed. Two logs of one group have
     * diverged: the disk or the host of a member has broken a promise. Stop writing to the group, keep all directories,
     * and compare the logs.
     *
     * <p>If the message says that this member was bootstrapped with other voters, it has no data to lose. If the leader's
     * voters are the right ones, start this member again with an empty storage and {@link RawNode#join}.
     */
    LOG_CONFLICT,
    /**
     * {@link Storage} threw an exception, or returned a value that its contract does not allow. The exception, if there
     * was one, is the cause.
     */
    STORAGE,
    /** The kernel has detected an invalid state of its own. This is a defect of Keel: please report it. */
    INVARIANT
}

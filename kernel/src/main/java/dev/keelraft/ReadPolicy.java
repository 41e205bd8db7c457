package dev.keelraft;

/**
 * How a leader makes sure that it still leads before it answers a read. See
 * {@link RawNode#readIndex(byte[], ReadPolicy)}.
 */
public enum ReadPolicy {
    /** The leader asks a quorum for each read (thesis 6.4). The answer is correct whatever the clocks do. */
    LINEARIZABLE,
    /**
     * The leader answers at once while it holds a lease (thesis 6.4.1): a quorum has promised not to elect another
     * leader for a time that has not ended yet. Without a lease the read becomes a linearizable read. The answer is
     * correct as long as no clock runs faster or slower than {@link RaftConfig.Builder#leaseDriftTicks} allows, and each
     * host makes overdue calls of {@link RawNode#tick} before any other call; see {@link RaftConfig.Builder#leaseReads}.
     */
    LEASE
}

package dev.keelraft;

/** The result of a request to campaign. */
public enum CampaignResult {
    /** The node asks for votes. */
    STARTED,
    /** The node is already the leader. */
    ALREADY_LEADS,
    /**
     * The node cannot become the leader: it is not a member, is a learner, is about to install a snapshot, has joined
     * and still lacks committed entries, or is in the last possible term.
     */
    NOT_PROMOTABLE,
    /**
     * A configuration change is committed, and this node has not applied it yet. The node could count the votes of
     * members that no longer form the group (etcd issue 12133).
     */
    CONF_CHANGE_UNAPPLIED,
    /**
     * The node's disk has stalled ({@link RaftConfig.Builder#diskStallTicks}), so the node could not even store its own
     * vote.
     */
    DISK_STALLED,
    /**
     * The node has promised not to campaign: it has heard from a leader, or was restarted, within the last election
     * timeout, and a leader's lease may rely on that promise. Only with {@link RaftConfig.Builder#leaseReads}.
     */
    LEASE_PROMISED
}

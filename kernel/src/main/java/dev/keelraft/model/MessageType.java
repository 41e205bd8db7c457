package dev.keelraft.model;

/**
 * The types of messages that nodes send each other. Each type has one class of {@link Body}.
 *
 * <p>There are no types for what a host tells its own node. The host calls methods of {@code RawNode} for that, so no
 * peer can send such a message.
 */
public enum MessageType {
    /**
     * Leader to follower: entries to append. Without entries, the message probes the follower's log or sends a new
     * commit index.
     */
    APPEND(Body.Append.class, false),
    /** Answer to {@link #APPEND} and {@link #INSTALL_SNAPSHOT}. */
    APPEND_RESPONSE(Body.AppendResponse.class, true),
    /** Candidate to voter: requests a vote for the message's term. */
    VOTE(Body.Vote.class, false),
    /** Answer to {@link #VOTE}. */
    VOTE_RESPONSE(Body.VoteResponse.class, true),
    /**
     * Pre-candidate to voter: asks whether the voter would vote for it in the message's term. Neither node changes its
     * term or its vote for this.
     */
    PRE_VOTE(Body.Vote.class, false),
    /**
     * Answer to {@link #PRE_VOTE}. A grant carries the term that the pre-candidate asked for, a refusal the voter's own
     * term.
     */
    PRE_VOTE_RESPONSE(Body.VoteResponse.class, true),
    /** Leader to follower: the leader still leads, and entries up to this index are committed. */
    HEARTBEAT(Body.Heartbeat.class, false),
    /** Answer to {@link #HEARTBEAT}. */
    HEARTBEAT_RESPONSE(Body.HeartbeatResponse.class, true),
    /** Leader to follower: a snapshot in place of entries that the leader no longer has. */
    INSTALL_SNAPSHOT(Body.InstallSnapshot.class, false),
    /** Follower to leader: a linearizable read of the follower's host. It carries no term. */
    READ_INDEX(Body.ReadIndex.class, false),
    /** Answer to {@link #READ_INDEX}. */
    READ_INDEX_RESPONSE(Body.ReadIndexResponse.class, true),
    /** Follower to leader: proposals of the follower's host. They carry no term. */
    PROPOSE(Body.Propose.class, false),
    /** Leader to follower: the follower must campaign at once, to take over leadership (thesis 3.10). */
    TIMEOUT_NOW(Body.TimeoutNow.class, false),
    /** Follower to leader: requests that the leader transfers leadership to the member in {@code from}. */
    TRANSFER_LEADER(Body.TransferLeader.class, false);

    private final Class<? extends Body> bodyType;
    private final boolean response;

    MessageType(Class<? extends Body> bodyType, boolean response) {
        this.bodyType = bodyType;
        this.response = response;
    }

    /** Returns the class of the bodies that messages of this type carry. */
    public Class<? extends Body> bodyType() {
        return bodyType;
    }

    /**
     * Returns whether {@code from} is the node that such a message is about. Another node may have forwarded the
     * message. In all other types {@code from} is the sender, and the message carries the sender's incarnation.
     */
    public boolean namesOrigin() {
        return this == PROPOSE || this == READ_INDEX || this == TRANSFER_LEADER;
    }

    /** Returns whether such a message is an answer. A node drops answers from nodes that are not members. */
    public boolean isResponse() {
        return response;
    }
}

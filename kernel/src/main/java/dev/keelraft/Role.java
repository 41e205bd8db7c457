package dev.keelraft;

import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import java.util.List;

/**
 * The behaviour of a node in one role (paper, figure 2: "Rules for Servers"). {@link Raft} has the behaviour of every
 * node. A role object exists for as long as its node has that role in one term, and so does the state in it.
 *
 * <p>Only {@link Raft} changes the role. After a role object has asked for such a change, it does nothing more.
 */
abstract sealed class Role permits Follower, Candidate, Leader {
    protected final Raft raft;

    Role(Raft raft) {
        this.raft = raft;
    }

    abstract RaftRole kind();

    /** Handles a message of the current term, or one that carries no term. */
    abstract StepResult step(Message message);

    abstract void tick();

    /** Prepares a node without unapplied entries for a time without ticks. Returns false if it has something to do. */
    boolean rest() {
        return false;
    }

    /** Handles proposed entries, which have neither term nor index, from this node's host or from another node. */
    abstract ProposalResult propose(long from, List<Entry> entries);

    /** Handles an entry that this node's host proposes. */
    ProposalResult propose(EntryType type, byte[] data) {
        return propose(raft.id(), List.of(new Entry(0, 0, type, data)));
    }

    /** Handles a read from this node's host ({@code from} is then this node) or from another node. */
    abstract ReadResult readIndex(long from, byte[] context, ReadPolicy policy);

    /** Handles the request that a member should lead. */
    abstract TransferResult transferLeadership(long target);

    /** Handles one tick of a node that does not lead: it campaigns when the election timeout has passed. */
    protected final void tickTowardsElection() {
        raft.tickFollowing();
        if (raft.isPromotable() && raft.timer().isPastTimeout()) {
            if (kind() == RaftRole.CANDIDATE) {
                raft.timer().campaignExpired(raft.term());
            }
            raft.timer().restart();
            raft.campaignAfterTimeout();
        } else if (raft.timer().isPastTimeout() && raft.mustInquire()) {
            raft.becomeFollower(raft.term(), NodeId.NONE);
            raft.inquire();
        }
    }
}

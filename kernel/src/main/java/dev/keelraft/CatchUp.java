package dev.keelraft;

import dev.keelraft.confchange.Membership;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;

/**
 * Keeps a node that has joined from campaigning in an old configuration ({@link Deviation#JOINER_CATCHES_UP_FIRST}).
 *
 * <p>Such a node replays the group's history. If an earlier member had its id, old configurations name it as a voter,
 * perhaps as the only one. So a node that receives its vote from history, without an incarnation that says whose vote it
 * is, does not campaign until its log reaches the <i>target</i>: the leader's commit index. That costs no election,
 * because a node that lacks a committed entry must not win one (paper, 5.4.1).
 *
 * <p>The target must survive a restart, in the storage of any host. So the hard state carries it in place of the vote, as
 * a <i>mark</i>: an id that no node has. The real vote of such a term is only in memory. That is safe, also for an older
 * release, because a node that restarts with a mark has voted, and refuses every candidate of that term.
 */
final class CatchUp {
    /** A mark is the target plus this number, which is far from the ids that people choose. */
    private static final long MARK_BASE = 0xb7e151628aed2a6bL;

    /** A vote is a mark only if its target is at most this far after the log. Hardly any random id is such a vote. */
    private static final long MAX_DISTANCE = 1L << 32;

    private final Raft raft;

    /** The commit index that the leader of this term has sent. It stays fixed while the node is behind. */
    private long target;

    /** False if no append has told the target. A node that is behind then waits for the next entry. */
    private boolean isTargetKnown;

    private boolean isBehind;

    /** Whether the leader of this term may have told the target before a restart. */
    private boolean hasRestartedInTerm;

    /** The vote to store for this term, or none. */
    private long mark = NodeId.NONE;

    CatchUp(Raft raft) {
        this.raft = raft;
    }

    /** Returns whether the node's configuration may be an old one, in which the node must not campaign. */
    boolean isBehind() {
        return isBehind;
    }

    /** Returns the vote that the host must store for this term. */
    long voteToStore(long vote) {
        return mark == NodeId.NONE ? vote : mark;
    }

    void recover(HardState stored) {
        hasRestartedInTerm = true;
        long distance = stored.vote() - MARK_BASE - raft.log().lastIndex();
        if (stored.vote() != NodeId.NONE && distance > 0 && distance <= MAX_DISTANCE) {
            mark = stored.vote();
            target = mark - MARK_BASE;
            isTargetKnown = distance > 1;
            isBehind = true;
        }
    }

    /** Notes the commit index of an append, whether or not the append fits the log. */
    void heard(long commit) {
        if (!isTargetKnown || (!isBehind && commit > target)) {
            target = commit;
            isTargetKnown = true;
        }
    }

    /** Notes that the log has accepted an append. */
    void appended(Body.Append append) {
        if (append.commit() > append.prevIndex()) {
            // A real sole voter never gets committed entries from another node.
            boolean isAlone = raft.membership().voters().isSingleton()
                    && votesUnnamed(raft.membership())
                    && !raft.log().hasConfChangeAhead();
            isBehind |= isActive() && (isAlone || (addsVoteIn(append.prevIndex(), append.commit()) && !hasOwnVote()));
        }
    }

    /** Notes that a snapshot with these members is about to replace the log. */
    void restoring(long index, Membership members) {
        // A leader sends a new member an old snapshot only after the member has rejected an append. But a restart
        // forgets that append, and a late snapshot may be meant for an earlier incarnation.
        boolean mayBeOld = isTargetKnown || hasRestartedInTerm || raft.config().incarnation() != 0;
        isBehind |= isActive()
                && mayBeOld
                && votesUnnamed(members)
                && !hasOwnVote()
                && !addsVoteIn(0, raft.log().committed());
        if (!isTargetKnown) {
            target = index + 1;
        }
    }

    /**
     * Returns whether the node must not start a campaign. If the target is unknown, it follows the leader's order: in an
     * idle group, nothing else shows that there is no next entry.
     */
    boolean forbids(Raft.Campaign campaign) {
        return isBehind
                && (campaign != Raft.Campaign.TRANSFER
                        || isTargetKnown
                        || raft.log().lastTerm() != raft.term());
    }

    /** Ends the wait, because a campaign starts. */
    void end() {
        isBehind = false;
    }

    private boolean isActive() {
        return raft.config().deviates(Deviation.JOINER_CATCHES_UP_FIRST);
    }

    /** Returns whether the members name this node's incarnation, or had its vote before the latest message. */
    private boolean hasOwnVote() {
        long own = raft.config().incarnation();
        return votesUnnamed(raft.membership()) || (own != 0 && raft.membership().incarnation(raft.id()) == own);
    }

    private boolean votesUnnamed(Membership members) {
        return members.voters().contains(raft.id()) && isUnnamed(members.incarnation(raft.id()));
    }

    private boolean isUnnamed(long incarnation) {
        return incarnation == 0 || raft.config().incarnation() == 0;
    }

    /** Returns whether a change in {@code (after, last]} that is not applied gives this id a vote, and names no disk. */
    private boolean addsVoteIn(long after, long last) {
        return raft.log().hasConfChangeAhead()
                && raft.log()
                        .hasChangeAhead(
                                after,
                                last,
                                change -> change.type() == ChangeType.ADD_VOTER
                                        && change.nodeId() == raft.id()
                                        && isUnnamed(change.incarnation()));
    }

    /** Carries the mark into a new term. */
    void termRose(long by) {
        hasRestartedInTerm = false;
        // A forced configuration may have given up the entry at the target.
        if (!isBehind || by >= ForcedConfiguration.TERMS_SKIPPED / 2) {
            isTargetKnown = false;
            target = raft.log().lastIndex() + 1;
        }
        mark = isBehind && mark != NodeId.NONE ? newMark() : NodeId.NONE;
    }

    /** Ends the wait, or makes sure of the mark, before the host gets the log up to an index to store. */
    void storing(long lastIndex) {
        isBehind &= lastIndex < target;
        if (!isBehind || (mark != NodeId.NONE && mark - MARK_BASE > lastIndex)) {
            return;
        }
        if (raft.voteToStore() != NodeId.NONE) {
            if (raft.term() == Long.MAX_VALUE) {
                return;
            }
            // The vote of a term never changes. The leader steps down when it learns of the next term.
            raft.becomeFollower(raft.term() + 1, NodeId.NONE);
        }
        mark = newMark();
    }

    private long newMark() {
        return MARK_BASE + Math.min(target, raft.log().lastIndex() + MAX_DISTANCE / 2);
    }
}

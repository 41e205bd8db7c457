package dev.keelraft;

import dev.keelraft.confchange.Membership;
import dev.keelraft.model.Body;
import dev.keelraft.model.HardState;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;

/**
 * Keeps a node that has joined from acting on an old configuration ({@link Deviation#JOINER_CATCHES_UP_FIRST}).
 *
 * <p>Such a node replays the group's history. If an earlier member had its id, old configurations name it as a voter,
 * perhaps as the only one. So the node is <i>behind</i>, and does not campaign, until its log reaches the <i>target</i>:
 * the commit index that it has heard while it was empty. A node that lacks a committed entry must not win anyway (paper,
 * 5.4.1).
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

    /** 0 if the node is not behind. */
    private long target;

    /** True if the target is only the next entry, until a message tells a commit index. */
    private boolean isGuess;

    /** The vote to store for this term, or none. */
    private long mark = NodeId.NONE;

    /** Whether the mark is from a guess, and so may end the wait too early. */
    private boolean isMarkGuess;

    CatchUp(Raft raft) {
        this.raft = raft;
    }

    /** Returns whether the node's configuration may be from before its addition. */
    boolean isBehind() {
        return target > 0;
    }

    /**
     * Returns whether the node has joined so recently that it has never led. A forwarded request is then meant for an
     * earlier member with its id. The node may follow the sender in an older term, so the two would pass the request back
     * and forth.
     */
    boolean cannotHaveLed() {
        return isEmpty() || isBehind();
    }

    /** Returns the vote that the host must store for this term. */
    long voteToStore(long vote) {
        return mark == NodeId.NONE ? vote : mark;
    }

    void recover(HardState stored) {
        recognize(stored.vote(), raft.log().lastIndex());
    }

    private void recognize(long vote, long lastIndex) {
        long distance = vote - MARK_BASE - lastIndex;
        if (vote != NodeId.NONE && distance > 0 && distance <= MAX_DISTANCE) {
            target = vote - MARK_BASE;
            isGuess = distance == 1;
            setMark();
        }
    }

    /** Notes the commit index of a leader or a candidate, before the log or the vote changes. */
    void heard(long commit) {
        if (isGuess && commit > 0) {
            target = commit;
            isGuess = false;
        } else if (isEmpty()) {
            target = Math.max(target, commit);
        }
    }

    /** Notes that the node grants its vote. The mark must take its place now: the vote of a term never changes. */
    void voting(long commit) {
        heard(commit);
        if (isBehind() && raft.voteToStore() == NodeId.NONE) {
            setMark();
        }
    }

    /**
     * Notes that the log has accepted an append. A real sole voter never lacks committed entries. If this node is the
     * only voter and lacks some, it has joined under an earlier release, which stored no mark.
     */
    void appended(Body.Append append) {
        if (append.commit() > raft.log().lastIndex()
                && !isBehind()
                && isAloneIn(raft.membership())
                && !raft.log().hasConfChangeAhead()
                && isActive()) {
            target = append.commit();
        }
    }

    /**
     * Notes that a snapshot is about to replace the log. A leader sends a new member an old snapshot only after the
     * member has rejected an append. But a late snapshot may be meant for an earlier incarnation.
     */
    void restoring(Snapshot snapshot, Membership members) {
        if (isEmpty() && mark == NodeId.NONE) {
            // At the restart, the target may have been too far from the empty log.
            recognize(raft.voteToStore(), snapshot.index());
        }
        boolean isOld = snapshot.term() < raft.term() || isAloneIn(members);
        boolean givesVote = members.voters().contains(raft.id()) && members.incarnation(raft.id()) == 0;
        boolean mayBeLate = isEmpty() && !isBehind() && raft.config().incarnation() != 0;
        if ((mayBeLate && givesVote && isOld) || (isGuess && isOld)) {
            guess(snapshot.index());
        }
    }

    /** Notes a new term, which gets its own mark. */
    void termRose(long by) {
        mark = NodeId.NONE;
        if (isEmpty()) {
            end();
        } else if (isBehind() && by >= ForcedConfiguration.TERMS_SKIPPED / 2) {
            // A forced configuration may have given up the entry at the target.
            guess(raft.log().lastIndex());
        }
    }

    /** Ends the wait, or makes sure of the mark, before the host gets the log up to an index to store. */
    void storing(long lastIndex) {
        if (lastIndex >= target) {
            end();
            return;
        }
        boolean isMarked = mark != NodeId.NONE && (!isMarkGuess || mark - MARK_BASE > lastIndex);
        if (!isMarked && raft.voteToStore() != NodeId.NONE && mayVote() && raft.term() != Long.MAX_VALUE) {
            // Only a new term has room for the mark. The leader steps down when it learns of that term.
            raft.becomeFollower(raft.term() + 1, NodeId.NONE);
        }
        if (raft.voteToStore() == NodeId.NONE) {
            setMark();
        }
    }

    /** Returns whether the entries that the node has by now can make it a voter. */
    private boolean mayVote() {
        return raft.membership().voters().contains(raft.id()) || raft.isAdditionAhead();
    }

    private boolean isEmpty() {
        return raft.membership().size() == 0 && raft.log().lastIndex() == 0 && isActive();
    }

    private boolean isAloneIn(Membership members) {
        return members.voters().isSingleton() && members.voters().contains(raft.id());
    }

    private boolean isActive() {
        return raft.config().deviates(Deviation.JOINER_CATCHES_UP_FIRST);
    }

    private void guess(long lastIndex) {
        target = lastIndex + 1;
        isGuess = true;
    }

    private void end() {
        target = 0;
        isGuess = false;
    }

    private void setMark() {
        mark = MARK_BASE + Math.min(target, MessageValidator.HIGHEST_SNAPSHOT);
        isMarkGuess = isGuess;
    }
}

package dev.keelraft;

import dev.keelraft.confchange.ChangeHistory;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import java.util.List;

/**
 * Compares what a leader calls committed with what a follower has committed ({@link
 * Deviation#HEARTBEAT_NAMES_COMMIT_TERM}). Within one group the two never differ (paper, figure 3: "State Machine
 * Safety"). They do if a new member was bootstrapped instead of joined, after a rescue with the wrong log, and between
 * two groups with the same ids.
 */
final class CommittedPrefix {
    private CommittedPrefix() {}

    /**
     * Returns whether a message contradicts the committed entries. Entries that its sender has not committed prove
     * nothing: the sender may be a deposed leader.
     *
     * @throws RaftFailedException if the contradicted entries are those of this node's own bootstrap
     */
    static boolean contradicts(Raft raft, Message message) {
        if (message.term() < raft.term()) {
            return false;
        }
        if (message.body() instanceof Body.Append append) {
            if (message.term() == raft.term() && hasElectedItselfAlone(raft)) {
                throw wrongBootstrap(
                        raft, "node " + Long.toUnsignedString(message.from()) + " leads term " + raft.term() + " too");
            }
            return contradicts(raft, append);
        }
        return message.body() instanceof Body.InstallSnapshot install && contradicts(raft, install.snapshot());
    }

    private static boolean contradicts(Raft raft, Snapshot snapshot) {
        List<Long> voters = snapshot.confState().voters();
        if (isOnlyBootstrap(raft)
                && snapshot.index() == raft.log().lastIndex()
                && !voters.containsAll(raft.membership().confState().voters())) {
            throw wrongBootstrap(raft, "the leader's snapshot has the first voters " + voters);
        }
        return contradicts(raft, snapshot.index(), snapshot.term());
    }

    private static boolean contradicts(Raft raft, Body.Append append) {
        long last = append.prevIndex() + append.entries().size();
        // Even a deposed leader has the entries of the bootstrap.
        boolean isOnlyBootstrap = isOnlyBootstrap(raft);
        long certain = isOnlyBootstrap ? last : Math.min(last, append.commit());
        long index = Math.min(certain, raft.log().committed());
        if (index < append.prevIndex()) {
            return false;
        }
        int count = (int) (index - append.prevIndex());
        if (isOnlyBootstrap) {
            append.entries().subList(0, count).forEach(entry -> checkFounder(raft, entry));
        }
        return contradicts(
                raft,
                index,
                count == 0 ? append.prevTerm() : append.entries().get(count - 1).term());
    }

    private static boolean contradicts(Raft raft, long index, long term) {
        if (index == 0
                || index > raft.log().committed()
                || !raft.config().deviates(Deviation.HEARTBEAT_NAMES_COMMIT_TERM)) {
            return false;
        }
        long own = raft.log().term(index);
        if (own == term || own == RaftLog.UNKNOWN_TERM) {
            return false;
        }
        if (isOnlyBootstrap(raft) || hasElectedItselfAlone(raft)) {
            throw wrongBootstrap(raft, "the leader's entry " + index + " has term " + term + ", not " + own);
        }
        // Nothing shows which of the two logs is the wrong one, so this node continues.
        return true;
    }

    /** Returns whether the log has one entry for each first voter, and none from an elected leader. */
    static boolean isOnlyBootstrap(Raft raft) {
        return raft.log().lastIndex() == raft.membership().size() && hasOnlyFirstTerm(raft);
    }

    /** Returns whether the log may be only a bootstrap, whose voters the node does not know yet after a restart. */
    static boolean awaitsFirstVoters(Raft raft) {
        RaftLog log = raft.log();
        return log.lastIndex() > raft.membership().size() && hasOnlyFirstTerm(raft) && log.hasUnappliedConfChange();
    }

    private static boolean hasOnlyFirstTerm(Raft raft) {
        RaftLog log = raft.log();
        return log.committed() == log.lastIndex()
                && log.firstIndex() == 1
                && log.lastTerm() == 1
                && raft.config().deviates(Deviation.HEARTBEAT_NAMES_COMMIT_TERM);
    }

    /** Returns whether this node has bootstrapped alone, has elected itself, and has accepted no proposal. */
    private static boolean hasElectedItselfAlone(Raft raft) {
        return raft.voteToStore() == raft.id()
                && raft.membership().size() == 1
                && raft.log().lastIndex() == 2
                && raft.log().firstIndex() == 1
                && raft.log().matches(1, 1)
                && raft.log().lastTerm() > 1
                && raft.config().deviates(Deviation.HEARTBEAT_NAMES_COMMIT_TERM);
    }

    /* The first entries of all groups have the same indexes and terms. Only their contents differ. */
    private static void checkFounder(Raft raft, Entry entry) {
        long founder = ChangeHistory.founderIn(entry);
        if (founder != NodeId.NONE && !raft.membership().contains(founder)) {
            throw wrongBootstrap(
                    raft,
                    "the leader's entry " + entry.index() + " adds the first voter " + Long.toUnsignedString(founder));
        }
    }

    private static RaftFailedException wrongBootstrap(Raft raft, String difference) {
        return new RaftFailedException(
                FailureCause.LOG_CONFLICT,
                "this member was bootstrapped with the voters "
                        + raft.membership().confState().voters()
                        + ", but " + difference
                        + ". Start a member that is added to a group with an empty storage and RawNode.join;"
                        + " give all first members the same voters, and check the leader's too",
                null);
    }
}

package dev.keelraft;

import dev.keelraft.confchange.ChangeHistory;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import java.util.List;

/**
 * Compares a node's own bootstrap with the leader's log ({@link Deviation#FOUNDERS_COMPARE_BOOTSTRAPS}). They differ if a
 * new member was bootstrapped instead of joined, or if the founders were given different voters. A node that has only its
 * bootstrap then fails, since it has nothing to lose.
 */
final class Founders {
    private Founders() {}

    /** Fails the node if a message of its term, or of a later one, contradicts its bootstrap. */
    static void check(Raft raft, Message message) {
        if (message.body() instanceof Body.Append append) {
            if (message.term() == raft.term() && hasElectedItselfAlone(raft)) {
                throw wrongBootstrap(
                        raft, "node " + Long.toUnsignedString(message.from()) + " leads term " + raft.term() + " too");
            }
            if (isOnlyBootstrap(raft)) {
                append.entries().stream()
                        .takeWhile(entry -> entry.index() <= raft.log().lastIndex())
                        .forEach(entry -> checkFounder(raft, entry));
            }
        } else if (message.body() instanceof Body.InstallSnapshot install && isOnlyBootstrap(raft)) {
            List<Long> voters = install.snapshot().confState().voters();
            if (install.snapshot().index() == raft.log().lastIndex()
                    && !voters.containsAll(raft.membership().confState().voters())) {
                throw wrongBootstrap(raft, "the leader's snapshot has the first voters " + voters);
            }
        }
    }

    /** Fails the node if the committed entry that the leader contradicts comes from its own bootstrap. */
    static void contradicted(Raft raft, long index, long term) {
        if (isOnlyBootstrap(raft) || hasElectedItselfAlone(raft)) {
            throw wrongBootstrap(
                    raft,
                    "the leader's entry " + index + " has term " + term + ", not "
                            + raft.log().term(index));
        }
    }

    /** Returns whether the log has one entry for each first voter, and none from an elected leader. */
    static boolean isOnlyBootstrap(Raft raft) {
        return raft.log().lastIndex() == raft.membership().size() && hasOnlyFirstTerm(raft);
    }

    /** Returns whether an append does not continue the bootstrap, and the node must apply its first voters to answer. */
    static boolean cannotCompareYet(Raft raft, Body.Append append) {
        return awaitsFirstVoters(raft) && (append.prevIndex() != raft.log().lastIndex() || append.prevTerm() != 1);
    }

    /** Returns whether the log may be only a bootstrap, whose voters the node does not know yet after a restart. */
    private static boolean awaitsFirstVoters(Raft raft) {
        RaftLog log = raft.log();
        return log.lastIndex() > raft.membership().size() && hasOnlyFirstTerm(raft) && log.hasUnappliedConfChange();
    }

    private static boolean hasOnlyFirstTerm(Raft raft) {
        RaftLog log = raft.log();
        return log.committed() == log.lastIndex()
                && log.firstIndex() == 1
                && log.lastTerm() == 1
                && raft.config().deviates(Deviation.FOUNDERS_COMPARE_BOOTSTRAPS);
    }

    /** Returns whether this node has bootstrapped alone, has elected itself, and has accepted no proposal. */
    private static boolean hasElectedItselfAlone(Raft raft) {
        return raft.voteToStore() == raft.id()
                && raft.membership().size() == 1
                && raft.log().lastIndex() == 2
                && raft.log().firstIndex() == 1
                && raft.log().matches(1, 1)
                && raft.log().lastTerm() > 1
                && raft.config().deviates(Deviation.FOUNDERS_COMPARE_BOOTSTRAPS);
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

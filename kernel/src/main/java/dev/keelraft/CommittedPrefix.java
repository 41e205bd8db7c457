package dev.keelraft;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;

/**
 * Compares what a leader calls committed with what a follower has committed ({@link
 * Deviation#CONTRADICTION_IS_DROPPED}). Within one group the two never differ (paper, figure 3: "State Machine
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
        Founders.check(raft, message);
        if (message.body() instanceof Body.Append append) {
            return contradicts(raft, append);
        } else if (message.body() instanceof Body.Heartbeat heartbeat) {
            return heartbeat.commitTerm() != 0 && contradicts(raft, heartbeat.commit(), heartbeat.commitTerm());
        } else if (message.body() instanceof Body.ReadIndexResponse answer) {
            // A leader answers only when it has committed an entry of its term.
            return contradicts(raft, answer.index(), message.term());
        }
        return message.body() instanceof Body.InstallSnapshot install
                && contradicts(
                        raft, install.snapshot().index(), install.snapshot().term());
    }

    /**
     * Returns the index to acknowledge for an append that begins before the commit index. A leader with another, shorter log would
     * ignore that index, and so never send an entry that shows the contradiction.
     */
    static long toAcknowledge(Raft raft, Body.Append append) {
        long known =
                Math.max(append.commit(), append.prevIndex() + append.entries().size());
        return raft.config().deviates(Deviation.CONTRADICTION_IS_DROPPED)
                        && raft.log().term(raft.log().committed()) < raft.term()
                ? Math.min(known, raft.log().committed())
                : raft.log().committed();
    }

    private static boolean contradicts(Raft raft, Body.Append append) {
        long last = append.prevIndex() + append.entries().size();
        // Even a deposed leader has the entries of the bootstrap.
        long certain = Founders.isOnlyBootstrap(raft) ? last : Math.min(last, append.commit());
        long index = Math.min(certain, raft.log().committed());
        if (index < append.prevIndex()) {
            return false;
        }
        int count = (int) (index - append.prevIndex());
        return contradicts(
                raft,
                index,
                count == 0 ? append.prevTerm() : append.entries().get(count - 1).term());
    }

    private static boolean contradicts(Raft raft, long index, long term) {
        if (index == 0
                || index > raft.log().committed()
                || !raft.config().deviates(Deviation.CONTRADICTION_IS_DROPPED)) {
            return false;
        }
        long own = raft.log().term(index);
        // The terms of a log never fall, which also tells something of a compacted entry.
        if (own == RaftLog.UNKNOWN_TERM ? term <= raft.log().term(raft.log().committed()) : own == term) {
            return false;
        }
        Founders.contradicted(raft, index, term);
        // Nothing shows which of the two logs is the wrong one, so this node continues.
        return true;
    }
}

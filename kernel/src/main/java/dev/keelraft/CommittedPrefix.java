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
        }
        return message.body() instanceof Body.InstallSnapshot install
                && contradicts(
                        raft, install.snapshot().index(), install.snapshot().term());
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
        if (own == term || own == RaftLog.UNKNOWN_TERM) {
            return false;
        }
        Founders.contradicted(raft, index, term);
        // Nothing shows which of the two logs is the wrong one, so this node continues.
        return true;
    }
}

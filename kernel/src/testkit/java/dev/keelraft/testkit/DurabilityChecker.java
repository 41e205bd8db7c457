package dev.keelraft.testkit;

import dev.keelraft.Ready;
import dev.keelraft.Storage;
import dev.keelraft.model.Body;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Violation.Rule;
import org.jspecify.annotations.Nullable;

/**
 * Checks one member through all its restarts: its term, vote and commit index never go back, and a vote or an
 * acknowledgement leaves only when it is durable.
 */
final class DurabilityChecker {
    private final SimulatedCluster cluster;
    private final SimulatedMember member;
    private @Nullable Message lastVote;

    DurabilityChecker(SimulatedCluster cluster, SimulatedMember member) {
        this.cluster = cluster;
        this.member = member;
    }

    /** Checks a Ready before the expected log gets it. */
    void written(Ready ready) {
        HardState next = ready.hardState();
        if (next.isEmpty()) {
            return;
        }
        HardState last = member.expectedLog().written().hardState();
        boolean ok = next.term() >= last.term()
                && next.commit() >= last.commit()
                && (next.term() > last.term() || last.vote() == NodeId.NONE || next.vote() == last.vote());
        if (!ok) {
            throw new Violation(Rule.MONOTONY, "node " + member.id() + " goes back from " + last + " to " + next);
        }
    }

    /** Checks the log under test directly after it has appended a Ready. */
    void appended(Ready ready, Storage log) {
        long end = member.expectedLog().written().lastIndex();
        if (!ready.entries().isEmpty() && log.lastIndex() > end) {
            throw suffixRemains(log, end);
        }
    }

    /**
     * Checks a log that the host writes itself. It may show an earlier state, but terms do not fall in any state.
     */
    void checkSuffix(Storage log) {
        long end = member.expectedLog().written().lastIndex();
        if (log.lastIndex() > end && end >= log.firstIndex() && log.term(end + 1) < log.term(end)) {
            throw suffixRemains(log, end);
        }
    }

    private Violation suffixRemains(Storage log, long end) {
        return new Violation(
                Rule.LOG_MATCHING,
                "node " + member.id() + " has appended entries up to index " + end + ", but its log still ends at "
                        + log.lastIndex(),
                Duty.TRUNCATE_SUFFIX);
    }

    /** Checks a compaction before the expected log gets it. */
    void compacts(Snapshot saved, long compactTo) {
        long newest = Math.max(
                saved.index(), member.expectedLog().written().snapshot().index());
        if (compactTo > newest) {
            throw new Violation(
                    Rule.LOG_RECOVERY,
                    "node " + member.id() + " compacts up to index " + compactTo + ", but its snapshot is at " + newest,
                    Duty.COMPACT_WITHIN_SNAPSHOT);
        }
    }

    /** Checks that the disk holds what a message guarantees. A message of an old term guarantees nothing any more. */
    void leaves(Message message) {
        if (!cluster.options().checkGuarantees()) {
            return;
        }
        Storage disk = member.expectedLog().durable();
        HardState stored = disk.hardState();
        if (message.term() < stored.term()) {
            return;
        }
        switch (message.type()) {
            case VOTE -> {
                // Once the term has a leader, a late vote request can do no harm.
                if (cluster.safetyChecker().leaderOf(message.term()) == NodeId.NONE) {
                    Body.Vote vote = (Body.Vote) message.body();
                    check(message, stored.term() == message.term() && stored.vote() == member.id(), stored);
                    check(
                            message,
                            disk.lastIndex() >= vote.lastIndex()
                                    && (vote.lastIndex() < disk.firstIndex()
                                            || disk.term(vote.lastIndex()) == vote.lastTerm()),
                            "a log that ends at " + disk.lastIndex());
                }
            }
            case VOTE_RESPONSE -> {
                if (!((Body.VoteResponse) message.body()).rejected()) {
                    // A vote for an id that no node has also keeps a member from a second vote after a restart.
                    boolean isBound = stored.vote() == message.to()
                            || (stored.vote() != NodeId.NONE && !cluster.hasUsed(stored.vote()));
                    check(message, stored.term() == message.term() && isBound, stored);
                    checkOnlyVote(message);
                }
            }
            case APPEND_RESPONSE -> {
                Body.AppendResponse answer = (Body.AppendResponse) message.body();
                if (!answer.rejected()) {
                    check(message, stored.term() == message.term(), stored);
                    checkAcknowledgedTerm(message, disk, Math.min(answer.index(), disk.lastIndex()));
                    check(message, disk.lastIndex() >= answer.index(), "a log that ends at " + disk.lastIndex());
                } else {
                    cluster.coverage().count(Coverage.Seen.APPEND_REJECTED);
                }
            }
            default -> {
                // Other messages guarantee nothing.
            }
        }
    }

    private void checkAcknowledgedTerm(Message answer, Storage disk, long index) {
        SimulatedMember leader = cluster.members().get(answer.to());
        if (leader == null
                || leader.hasHadOtherDisk()
                || cluster.safetyChecker().leaderOf(answer.term()) != leader.id()) {
            return;
        }
        Storage sent = leader.expectedLog().written();
        if (sent.hardState().term() == answer.term()
                && index >= Math.max(sent.firstIndex(), disk.firstIndex())
                && index <= sent.lastIndex()
                && sent.term(index) != disk.term(index)) {
            throw new Violation(
                    Rule.DURABLE_BEFORE_PROMISED,
                    answer + " acknowledges an entry of term " + sent.term(index)
                            + ", but the disk still holds one of term " + disk.term(index),
                    Duty.TRUNCATE_SUFFIX);
        }
    }

    private void checkOnlyVote(Message vote) {
        Message last = lastVote;
        if (last != null
                && last.term() == vote.term()
                && last.incarnation() == vote.incarnation()
                && last.to() != vote.to()) {
            throw new Violation(Rule.ELECTION_SAFETY, "node " + member.id() + " votes twice: " + last + " and " + vote);
        }
        lastVote = vote;
    }

    private void check(Message message, boolean holds, Object onDisk) {
        if (!holds) {
            boolean wasNotStored = onDisk.equals(member.expectedLog().written().hardState());
            throw new Violation(
                    Rule.DURABLE_BEFORE_PROMISED,
                    message + " leaves node " + member.id() + " too early: its disk holds only " + onDisk,
                    wasNotStored ? Duty.STORE_HARD_STATE : Duty.SYNC_BEFORE_SENDING);
        }
    }
}

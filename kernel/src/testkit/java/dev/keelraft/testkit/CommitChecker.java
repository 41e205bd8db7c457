package dev.keelraft.testkit;

import dev.keelraft.Storage;
import dev.keelraft.model.Body;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Violation.Rule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks what a node concludes from messages: it may regard an entry as committed only if a message says so or the node
 * has led, and it must ignore processes that are not members. Such errors often do no visible harm in the same run, so
 * they are checked directly.
 */
final class CommitChecker {
    private final SimulatedCluster cluster;
    private final Map<Long, Told> told = new HashMap<>();

    /** The observations of one member since its last start. */
    private static final class Told {
        /** The highest commit index that the member was told, or that its log showed when it started. */
        private long committed;

        /** True if the member has led: then it may have counted commits itself. */
        private boolean hasLed;

        /** The term of the last message that the member must not ignore, and when that message arrived. */
        private long heardTerm;

        private long heardAt;

        /**
         * The senders of pre-votes of an earlier term that wait for an answer, with the member's tick at which each
         * wait began.
         */
        private final Map<Long, Long> owes = new HashMap<>();
    }

    CommitChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    void started(SimulatedMember member, int founders) {
        Storage log = member.expectedLog().written();
        Told of = new Told();
        of.committed = Math.max(
                founders, Math.max(log.hardState().commit(), log.snapshot().index()));
        of.committed = Math.max(of.committed, provenByChanges(log));
        told.put(member.id(), of);
    }

    /** Returns the index of the last configuration change that is part of the bootstrap, or that another change follows. */
    private long provenByChanges(Storage log) {
        boolean isFollowed = false;
        for (long i = log.lastIndex();
                i >= log.firstIndex() && i > log.hardState().commit();
                i--) {
            if (MemoryLogs.entry(log, i).type().isConfChange()) {
                if (isFollowed || i <= cluster.setup().bootstrapEntries()) {
                    return i;
                }
                isFollowed = true;
            }
        }
        return 0;
    }

    private Told told(SimulatedMember member) {
        return told.computeIfAbsent(member.id(), id -> new Told());
    }

    /** Records a message that a node is about to receive. */
    void hears(SimulatedMember member, Message message) {
        Told of = told(member);
        of.committed = Math.max(of.committed, committed(message.body()));
        long term = member.expectedLog().written().hardState().term();
        if (message.body() instanceof Body.Vote
                && message.term() < term
                && message.type() == MessageType.PRE_VOTE
                && !cluster.setup().incarnations()) {
            of.owes.putIfAbsent(message.from(), member.ticks());
        }
        if (message.type().isResponse() && message.term() > term && !isKnown(member, message.from())) {
            checkIgnores(member, message);
        } else if (of.heardAt != cluster.queue().now() || message.term() > of.heardTerm) {
            of.heardTerm = message.term();
            of.heardAt = cluster.queue().now();
        }
    }

    /*
     * An append says something only about the entries that it carries and those before them: later entries may be
     * wrong.
     */
    static long committed(Body body) {
        return switch (body) {
            case Body.Append append ->
                Math.min(append.commit(), append.prevIndex() + append.entries().size());
            case Body.Heartbeat heartbeat -> heartbeat.commit();
            case Body.InstallSnapshot install -> install.snapshot().index();
            case Body.Vote request -> request.commit();
            case Body.VoteResponse answer -> answer.commit();
            default -> 0;
        };
    }

    private boolean isKnown(SimulatedMember member, long id) {
        return cluster.safetyChecker().progress(member).known().stream()
                .anyMatch(members -> Members.names(members, id));
    }

    private void checkIgnores(SimulatedMember member, Message message) {
        long before = member.term();
        boolean isStranger = member.status()
                .map(status -> !Members.names(status.confState(), message.from()))
                .orElse(false);
        if (!isStranger || before >= message.term()) {
            return;
        }
        long startedAt = member.startedAt();
        cluster.queue().in(0, () -> {
            Told of = told(member);
            boolean heardOthers = of.heardAt == cluster.queue().now() && of.heardTerm >= message.term();
            boolean campaigns = member.status()
                    .map(status -> status.hardState().vote() == member.id())
                    .orElse(false);
            if (member.isUp()
                    && member.startedAt() == startedAt
                    && member.term() == message.term()
                    && !heardOthers
                    && !campaigns) {
                throw new Violation(
                        Rule.MEMBERSHIP,
                        "node " + member.id() + " has adopted the term of a process that is not a member: " + message);
            }
        });
    }

    void leaves(SimulatedMember member, Message message) {
        Told of = told(member);
        switch (message.type()) {
            case APPEND, HEARTBEAT, INSTALL_SNAPSHOT -> of.hasLed = true;
            case PRE_VOTE_RESPONSE -> of.owes.remove(message.to());
            default -> {
                // Irrelevant here.
            }
        }
    }

    /** Checks the commit index that a member is about to store. */
    void stores(SimulatedMember member, HardState state) {
        Told of = told(member);
        of.hasLed |= cluster.safetyChecker().leaderOf(state.term()) == member.id() || isAlone(member);
        if (!of.hasLed && state.commit() > of.committed) {
            throw new Violation(
                    Rule.STATE_MACHINE_SAFETY,
                    "node " + member.id() + " stores commit index " + state.commit()
                            + ", but was told of commits only up to index " + of.committed);
        }
    }

    /* A single voter leads without sending messages that would show it. */
    private boolean isAlone(SimulatedMember member) {
        List<Long> self = List.of(member.id());
        return cluster.safetyChecker().progress(member).known().stream()
                .anyMatch(members -> members.voters().equals(self));
    }

    /* Without an answer, a member that was cut off repeats its pre-votes permanently (etcd issue 8501). */
    void look(SimulatedMember member, int electionTicks) {
        if (member.hasSlowDisk() || cluster.packets().areUsed()) {
            return;
        }
        told(member).owes.forEach((to, since) -> {
            if (member.ticks() > since + electionTicks) {
                throw new Violation(
                        Rule.LIVENESS,
                        "node " + member.id() + " has not answered a pre-vote of an earlier term from node " + to
                                + " for " + (member.ticks() - since) + " ticks");
            }
        });
    }
}

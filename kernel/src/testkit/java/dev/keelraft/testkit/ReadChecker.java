package dev.keelraft.testkit;

import dev.keelraft.ReadPolicy;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Violation.Rule;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Checks that reads are linearizable (thesis 6.4): a read sees everything that was committed when it was requested, and
 * its leader still led then. Clients notice a stale read only if another client wrote the same key in the short time
 * between.
 */
final class ReadChecker {
    private final SimulatedCluster cluster;

    /** The reads of each running process, by the host's number. */
    private final Map<Long, Map<Long, Asked>> asked = new HashMap<>();

    /** When each member last confirmed the leader of a term. */
    private final Map<Long, Map<Long, Long>> answered = new HashMap<>();

    /** Until when each member has promised the leader of a term not to vote, by the slowest clock. */
    private final Map<Long, Map<Long, Long>> promised = new HashMap<>();

    /** True if hosts confirm reads with questions of their own. */
    private boolean hasQuestions;

    private record Asked(long at, long committed, long ledTerm, boolean isDeposed, ReadPolicy policy) {}

    ReadChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    void restarted(SimulatedMember member) {
        asked.remove(member.id());
    }

    void leaves(SimulatedMember member, Message message) {
        if (message.type() == MessageType.HEARTBEAT_RESPONSE) {
            noteAnswer(message.from(), message.term());
            // A crash before the first sync ends a promise at any time.
            long millis = member.hasSynced()
                    ? member.promiseTicks() * 105L * cluster.setup().tickMillis() / 100
                    : 0;
            promised.computeIfAbsent(message.term(), any -> new HashMap<>())
                    .merge(message.from(), cluster.queue().now() + millis, Math::max);
        }
    }

    /** Records the answer to a question that a host has carried. It promises nothing for a lease. */
    void confirmsTerm(SimulatedMember member, long term) {
        hasQuestions = true;
        noteAnswer(member.id(), term);
    }

    private void noteAnswer(long member, long term) {
        answered.computeIfAbsent(term, any -> new HashMap<>())
                .put(member, cluster.queue().now());
    }

    /** Records a read that a host requests from its node. */
    void asks(SimulatedMember member, long number, long ledTerm, ReadPolicy policy) {
        SafetyChecker safetyChecker = cluster.safetyChecker();
        Asked read = new Asked(
                cluster.queue().now(),
                safetyChecker.decidedIndex(),
                ledTerm,
                ledTerm > 0 && ledTerm < safetyChecker.newestTerm(),
                policy);
        asked.computeIfAbsent(member.id(), any -> new HashMap<>()).put(number, read);
    }

    /** Checks the index from which a node allows a read to be served. */
    void confirms(SimulatedMember member, long number, long index, List<ConfState> members) {
        Asked read = asked.getOrDefault(member.id(), Map.of()).get(number);
        if (read == null) {
            throw new Violation(
                    Rule.NO_FAILURE, "node " + member.id() + " answers a read that its host did not request");
        }
        if (index < read.committed()) {
            throw unconfirmed(
                    read,
                    "node " + member.id() + " allows a stale read: it may be served from index " + index
                            + ", but index " + read.committed() + " was committed when it was requested");
        }
        if (read.ledTerm() == 0 || !cluster.options().checkGuarantees()) {
            return; // another node led, or this run checks only what clients see
        }
        if (read.isDeposed()) {
            throw unconfirmed(
                    read,
                    "node " + member.id() + " answers a read as the leader of term " + read.ledTerm()
                            + ", but a later term had a leader when the read was requested");
        }
        if (read.policy() == ReadPolicy.LINEARIZABLE) {
            checkConfirmed(member, read, members);
        } else if (cluster.setup().mayHaveLeases()) {
            checkPromised(member, read, members);
        }
    }

    private void checkPromised(SimulatedMember member, Asked read, List<ConfState> members) {
        Set<Long> bound = new TreeSet<>(List.of(member.id()));
        promised.getOrDefault(read.ledTerm(), Map.of()).forEach((id, until) -> {
            if (until > read.at()) {
                bound.add(id);
            }
        });
        Predicate<ConfState> isEnough = some -> Members.isQuorum(some, bound);
        if (members.stream().noneMatch(isEnough)
                && !cluster.safetyChecker().configurations().holdsOfRecent(isEnough)) {
            throw new Violation(
                    Rule.LINEARIZABILITY,
                    "node " + member.id() + " answers a read by its lease of term " + read.ledTerm() + ", but only "
                            + bound + " of " + members.get(0) + " are bound by a promise");
        }
    }

    private void checkConfirmed(SimulatedMember member, Asked read, List<ConfState> members) {
        Set<Long> since = new HashSet<>();
        since.add(member.id());
        answered.getOrDefault(read.ledTerm(), Map.of()).forEach((id, at) -> {
            // A message takes a millisecond at least.
            if (at > read.at()) {
                since.add(id);
            }
        });
        if (members.stream().noneMatch(some -> Members.isQuorum(some, since))) {
            throw unconfirmed(
                    read,
                    "node " + member.id() + " answers a read although only " + since + " of " + members
                            + " have confirmed its leadership of term " + read.ledTerm());
        }
    }

    private Violation unconfirmed(Asked read, String text) {
        if (hasQuestions && read.policy() == ReadPolicy.LINEARIZABLE) {
            return new Violation(Rule.LINEARIZABILITY, text, Duty.CONFIRM_ONLY_EARLIER_READS);
        }
        String hint = ". If the host uses confirmableIndex(), it must report its answers with Site.confirmsTerm";
        return new Violation(
                Rule.LINEARIZABILITY, !hasQuestions && cluster.packets().areUsed() ? text + hint : text);
    }
}

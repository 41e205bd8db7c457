package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Status;
import dev.keelraft.Storage;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.ProgressState;
import dev.keelraft.model.RaftRole;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks leaders: that they step down when no majority answers them, and only then, and that what they report about
 * their peers is consistent. Time is counted in ticks of the process, which is all that a node knows of time.
 */
final class LeaderChecker {
    private final SimulatedCluster cluster;
    private final Map<Long, Seen> seen = new HashMap<>();

    /** The observations of one member since its last start. */
    private static final class Seen {
        private long startedAt = -1;

        /** The ticks at which the members last answered a leader's message, by term and member. */
        private final Map<Long, Map<Long, Long>> heard = new HashMap<>();

        /** The tick at which the host last heard the process of each member while the node rested. */
        private final Map<Long, Long> heardWhileResting = new HashMap<>();

        /** The tick at which each member was added. */
        private final Map<Long, Long> joined = new HashMap<>();

        /** The tick of the last packet that the host was allowed to drop, or -1. */
        private long oldPacketAt = -1;

        /** A host may make an overdue tick before it steps an answer. So an answer in the last tick may end a silence too late. */
        private long silenceEndedAt = -1;

        private long configuredAt;
        private long lookedAt;
        private long transferAskedAt;
        private int transfersAsked;

        /** True if the message being handled is an outdated rejection. */
        private boolean outdated;

        /** The term that the node led at the last check, or 0; the tick since when; and the answers known then. */
        private long ledTerm;

        private long ledSince;
        private Map<Long, Long> heardThen = Map.of();

        /** True if the disk was slow at that check. After a pause, the next check may come long after the disk has recovered. */
        private boolean hadSlowDisk;

        /** Returns the tick at which a member last answered, or was added. */
        private long lastOf(long id, Map<Long, Long> answers) {
            return Math.max(answers.getOrDefault(id, 0L), joined.getOrDefault(id, 0L));
        }
    }

    LeaderChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    private Seen seen(SimulatedMember member) {
        Seen of = seen.get(member.id());
        if (of == null || of.startedAt != member.startedAt()) {
            of = new Seen();
            of.startedAt = member.startedAt();
            seen.put(member.id(), of);
        }
        return of;
    }

    /** Records a message that a node is about to receive. */
    void hears(SimulatedMember member, Message message) {
        Seen of = seen(member);
        switch (message.type()) {
            case APPEND_RESPONSE, HEARTBEAT_RESPONSE -> {
                Map<Long, Long> answers = of.heard.computeIfAbsent(message.term(), term -> new HashMap<>());
                long silence = member.maxTicksSince(of.lastOf(message.from(), answers));
                if (silence > member.electionTicks()) {
                    cluster.snapshotChecker().answersAfterSilence(member, message.from());
                }
                if (answers.put(message.from(), member.ticks()) == null || silence >= member.electionTicks() - 1) {
                    of.silenceEndedAt = member.ticks();
                }
                of.outdated = isOutdatedRejection(member, message);
                if (message.body() instanceof Body.AppendResponse answer && !answer.rejected()) {
                    cluster.snapshotChecker().acknowledged(member, message.from());
                }
            }
            case TRANSFER_LEADER -> transferAsked(member);
            default -> {
                // Does not matter to a leader.
            }
        }
    }

    /** Records a call of {@link Site#heardWhileResting}. */
    void heardWhileResting(SimulatedMember member, long other) {
        seen(member).heardWhileResting.put(other, member.ticks());
    }

    /** Records a packet that {@link Site#sendPacket} allows the host to drop. Its answers prove nothing. */
    void hearsOldPacket(SimulatedMember member) {
        seen(member).oldPacketAt = member.ticks();
    }

    /** Checks the node after it has handled a message. */
    void heard(SimulatedMember member, Message message) {
        Seen of = seen(member);
        if (of.outdated && isProbed(member, message)) {
            throw new Violation(
                    Rule.BOUNDED_FLOW, "node " + member.id() + " probes because of an outdated rejection: " + message);
        }
        of.outdated = false;
    }

    private static boolean isOutdatedRejection(SimulatedMember member, Message message) {
        return message.body() instanceof Body.AppendResponse answer
                && answer.rejected()
                && member.status()
                        .filter(status -> status.hardState().term() == message.term())
                        .flatMap(status -> peer(status, message.from()))
                        .map(peer -> peer.state() == ProgressState.REPLICATE && answer.index() <= peer.match())
                        .orElse(false);
    }

    /* A peer whose next entry is compacted may get a snapshot at any moment, whatever it has sent. */
    private static boolean isProbed(SimulatedMember member, Message message) {
        return member.status()
                .flatMap(status -> peer(status, message.from()))
                .map(peer -> peer.state() == ProgressState.PROBE)
                .orElse(false);
    }

    private static Optional<Status.Peer> peer(Status status, long id) {
        return status.peers().stream().filter(peer -> peer.id() == id).findFirst();
    }

    /**
     * Records a transfer request. The leader gets a new election timeout with it, so it may notice later that no
     * majority answers.
     */
    void transferAsked(SimulatedMember member) {
        Seen of = seen(member);
        of.transferAskedAt = member.ticks();
        of.transfersAsked++;
    }

    /** Returns how many transfer requests the process has received. */
    int transfersAsked(SimulatedMember member) {
        return seen(member).transfersAsked;
    }

    /**
     * Returns the tick at which a leader's process applied the addition of a member; 0 if the member was there before.
     */
    long joined(SimulatedMember leader, long id) {
        return seen(leader).joined.getOrDefault(id, 0L);
    }

    /** Records a new configuration of a host. New members have had no chance to answer yet. */
    void configured(SimulatedMember member, ConfState before, ConfState members) {
        Seen of = seen(member);
        for (long id : Members.all(members)) {
            // A member with a new disk is a learner. A voter only gets its first incarnation recorded.
            boolean hasNewDisk = before.incarnation(id) != members.incarnation(id) && !Members.isVoter(members, id);
            if (!Members.names(before, id) || hasNewDisk) {
                of.joined.put(id, member.ticks());
            }
        }
        of.configuredAt = member.ticks();
        cluster.queue()
                .in(
                        0,
                        () -> member.status().ifPresent(status -> {
                            if (status.softState().role() == RaftRole.LEADER) {
                                checkTransfer(status);
                                if (!Members.names(members, member.id())) {
                                    cluster.safetyChecker()
                                            .closed(member, status.hardState().term(), status.lastIndex());
                                }
                            }
                        }));
    }

    /**
     * Reports to a node whether a snapshot arrived. If not, the leader must continue from what the peer has
     * acknowledged.
     */
    static void report(RawNode node, long to, boolean arrived) {
        boolean waits = peer(node.status(), to)
                .filter(peer -> peer.state() == ProgressState.SNAPSHOT)
                .isPresent();
        node.reportSnapshot(to, arrived);
        peer(node.status(), to)
                .filter(peer -> waits && !arrived && peer.next() != peer.match() + 1)
                .ifPresent(peer -> {
                    throw new Violation(
                            Rule.BOUNDED_FLOW,
                            "after a lost snapshot the leader does not continue after the peer's match index: " + peer);
                });
    }

    /** Checks the status of a node that is not paused; called at intervals. */
    void look(SimulatedMember member, RaftConfig config, Status status) {
        Seen of = seen(member);
        long before = of.lookedAt;
        of.lookedAt = member.ticks();
        long term = status.hardState().term();
        if (status.softState().role() != RaftRole.LEADER) {
            // After a recent configuration change the node may have stepped down under the previous configuration.
            if (of.ledTerm == term && config.checkQuorum() && of.configuredAt < before && of.silenceEndedAt < before) {
                checkHadReason(member, config, status, of);
            }
            of.ledTerm = 0;
            return;
        }
        if (of.ledTerm != term) {
            of.ledTerm = term;
            of.ledSince = member.ticks();
        }
        of.heardThen = Map.copyOf(of.heard.getOrDefault(term, Map.of()));
        of.hadSlowDisk = member.hasSlowDisk();
        checkOpened(member, status, of);
        checkPeers(status);
        checkTransfer(status);
        if (config.checkQuorum()) {
            checkIsHeard(member, config, status, of);
        }
    }

    /* A leader needs an entry of its own term to commit earlier entries (paper, 5.4.2). */
    private static void checkOpened(SimulatedMember member, Status leader, Seen of) {
        Storage log = member.expectedLog().written();
        long lastTerm = log.term(log.lastIndex());
        if (lastTerm < of.ledTerm && member.ticks() > of.ledSince + 2 && !member.hasSlowDisk()) {
            throw new Violation(
                    Rule.LIVENESS,
                    "node " + leader.id() + " leads term " + of.ledTerm
                            + " without an entry of this term; its last entry is of term " + lastTerm);
        }
    }

    private static void checkPeers(Status leader) {
        for (Status.Peer peer : leader.peers()) {
            boolean isCaughtUp = peer.match() + 1 >= leader.firstIndex();
            if (peer.id() != leader.id() && peer.state() == ProgressState.SNAPSHOT && isCaughtUp) {
                throw new Violation(
                        Rule.BOUNDED_FLOW,
                        "node " + leader.id() + " still sends a snapshot to a peer that no longer needs it: " + peer
                                + "; the log begins at " + leader.firstIndex());
            }
        }
    }

    private static void checkTransfer(Status leader) {
        ConfState members = leader.confState();
        long target = leader.transferTarget();
        if (target != NodeId.NONE && Members.isVoter(members, leader.id()) && !Members.isVoter(members, target)) {
            throw new Violation(
                    Rule.LIVENESS,
                    "node " + leader.id() + " transfers leadership to " + target + ", which is not a voter of "
                            + members);
        }
    }

    /* Once in an election timeout a leader checks which members have answered since the last check. */
    private void checkIsHeard(SimulatedMember member, RaftConfig config, Status status, Seen of) {
        Ticks heard = id -> Math.max(of.lastOf(id, of.heardThen), of.lastOf(id, of.heardWhileResting));
        long last = quorum(status, heard, member.ticks());
        long since = Math.max(Math.max(last, of.ledSince), of.configuredAt);
        // Transfer requests extend this by one election timeout, no matter how many there are.
        int timeouts = of.transferAskedAt > since ? 3 : 2;
        if (member.ticks() - since > (long) timeouts * config.electionTicks() + 1) {
            throw new Violation(
                    Rule.LIVENESS,
                    "node " + member.id() + " still leads, but no majority of " + status.confState()
                            + " has answered for " + (member.ticks() - since) + " ticks");
        }
    }

    private void checkHadReason(SimulatedMember member, RaftConfig config, Status status, Seen of) {
        if (cluster.disksWereExchanged()
                || member.hasSlowDisk()
                || of.hadSlowDisk
                || hasUnappliedChange(member, status)
                || !status.confState().voters().contains(member.id())) {
            return;
        }
        long now = member.ticks();
        // Answers since the last check may have arrived after the node stepped down.
        long last = quorum(status, id -> of.lastOf(id, of.heardThen), now);
        if (member.maxTicksSince(last) < config.electionTicks() && of.oldPacketAt < last) {
            throw new Violation(
                    Rule.LIVENESS,
                    "node " + member.id() + " has stepped down although a majority of " + status.confState()
                            + " has answered within the last " + (now - last) + " ticks");
        }
    }

    /* A leader that waits to apply the loss of its own vote also needs a majority of the next voters. */
    private static boolean hasUnappliedChange(SimulatedMember member, Status status) {
        Storage log = member.expectedLog().written();
        long last = Math.min(status.hardState().commit(), log.lastIndex());
        for (long i = Math.max(status.applied() + 1, log.firstIndex()); i <= last; i++) {
            if (MemoryLogs.entry(log, i).type().isConfChange()) {
                return true;
            }
        }
        return false;
    }

    private interface Ticks {
        long of(long id);
    }

    /*
     * Returns the tick since which a majority of both halves of the configuration has answered; the leader counts
     * itself.
     */
    private static long quorum(Status leader, Ticks heard, long now) {
        ConfState members = leader.confState();
        long incoming = majority(members.voters(), leader.id(), heard, now);
        return members.votersOutgoing().isEmpty()
                ? incoming
                : Math.min(incoming, majority(members.votersOutgoing(), leader.id(), heard, now));
    }

    private static long majority(List<Long> voters, long self, Ticks heard, long now) {
        if (voters.isEmpty()) {
            return now;
        }
        List<Long> ticks = new ArrayList<>();
        for (long id : voters) {
            ticks.add(id == self ? now : heard.of(id));
        }
        ticks.sort(Comparator.reverseOrder());
        return ticks.get(voters.size() / 2);
    }
}

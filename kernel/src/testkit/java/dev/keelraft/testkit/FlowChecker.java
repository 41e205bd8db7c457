package dev.keelraft.testkit;

import dev.keelraft.Ready;
import dev.keelraft.Status;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Violation.Rule;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that what one process sends as a leader is bounded by what its followers lack, and by the limits of its host.
 *
 * <ul>
 *   <li>Within a term, a follower is sent entries again only after a <em>setback</em>: a rejection, a report that the
 *       follower is unreachable, or a snapshot. A setback allows one probe with entries, and one repetition when an
 *       acknowledgement ends the probe.
 *   <li>While a leader only serves reads and gets answers to heartbeats, its ticks bound its empty appends.
 *   <li>The promise of {@link dev.keelraft.RawNode#limitInflightBytes} holds.
 * </ul>
 *
 * <p>The checker must see each call and each Ready of the node in order, so it checks only the loops of this package.
 * Another host may report a peer, set a limit, or delay a message without the simulator's knowledge.
 */
final class FlowChecker {
    /** One empty append for the last news, one for an earlier heartbeat, and one for a transfer of leadership. */
    private static final int SPARE_EMPTY_APPENDS = 3;

    private final SimulatedCluster cluster;
    private final SimulatedMember member;
    private final long configuredBytes;
    private final Map<Long, Flow> flows = new HashMap<>();
    private long readys;

    /** What the process has sent to one follower. */
    private static final class Flow {
        private long limit = Long.MAX_VALUE;
        private long term;
        private long sentEntries;

        /** The index of the last entry that was sent; 0 after a setback. */
        private long sentThrough;

        /** True until the leader has used the repetition that the end of a probe allows. */
        private boolean mayEndProbe;

        private boolean acknowledgedSinceSetback;
        private final ArrayDeque<Entry> inflight = new ArrayDeque<>();
        private long inflightBytes;

        /** The empty appends since the last news, and the tick of the first one. */
        private int emptyAppends;

        private long firstEmptyTick;
        private long lastEmptyReady;

        /** The leader's commit index at the last repeated empty append. */
        private long commit;

        /** The indexes of the changes that removed the follower. */
        private final Set<Long> removals = new HashSet<>();

        void setBack() {
            sentThrough = 0;
            mayEndProbe = true;
            acknowledgedSinceSetback = false;
            emptyAppends = 0;
            releaseThrough(Long.MAX_VALUE);
        }

        void releaseThrough(long index) {
            while (!inflight.isEmpty() && inflight.element().index() <= index) {
                inflightBytes -= inflight.remove().payloadBytes();
            }
        }
    }

    FlowChecker(SimulatedCluster cluster, SimulatedMember member, long configuredBytes) {
        this.cluster = cluster;
        this.member = member;
        this.configuredBytes = configuredBytes;
    }

    private Flow flow(long follower) {
        return flows.computeIfAbsent(follower, id -> new Flow());
    }

    /** Returns how many entries the process has sent to a follower, including repetitions. */
    long sentEntries(long follower) {
        return flow(follower).sentEntries;
    }

    /** Records a message that the node is about to receive. */
    void hears(Message message) {
        if (message.body() instanceof Body.AppendResponse answer) {
            Flow flow = flow(message.from());
            flow.emptyAppends = 0;
            if (answer.rejected()) {
                flow.setBack();
            } else {
                flow.acknowledgedSinceSetback = true;
                flow.releaseThrough(answer.index());
            }
        } else if (message.type() != MessageType.HEARTBEAT_RESPONSE && !flows.isEmpty()) {
            flow(message.from()).emptyAppends = 0;
        }
    }

    void reportedUnreachable(long follower) {
        flow(follower).setBack();
    }

    void limited(long follower, long maxBytes) {
        flow(follower).limit = maxBytes;
        flow(follower).emptyAppends = 0;
    }

    /** Records an event that may justify an empty append to each follower, such as a new commit index. */
    void news() {
        flows.values().forEach(flow -> flow.emptyAppends = 0);
    }

    /** Records a configuration change. One change can remove a member and add it again, which starts a new probe. */
    void configured(long index, ConfState before, ConfState members) {
        for (long id : Members.all(before)) {
            if (!Members.names(members, id)) {
                flow(id).removals.add(index);
            }
        }
        flows.values().forEach(Flow::setBack);
    }

    /** Checks that a leader shows the limits that its host has set, in any role and configuration. */
    void look(Status status) {
        for (Status.Peer peer : status.peers()) {
            long expected = Math.min(flow(peer.id()).limit, configuredBytes);
            if (member.hasPlainLoop() && peer.maxInflightBytes() != expected) {
                throw new Violation(
                        Rule.BOUNDED_FLOW,
                        "node " + member.id() + " does not show the limit of " + expected + " bytes: " + peer);
            }
        }
    }

    /** Checks a Ready that the host has just taken. */
    void taken(Ready ready) {
        if (!member.hasPlainLoop() || !cluster.options().checkGuarantees()) {
            return;
        }
        readys++;
        if (!ready.entries().isEmpty() || !ready.hardState().isEmpty()) {
            news();
        }
        for (Message message : ready.messages()) {
            if (message.body() instanceof Body.Append append) {
                checkAppend(message, append);
            } else if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                checkIsOpen(message);
                flow(message.to()).setBack();
            }
        }
    }

    private void checkAppend(Message message, Body.Append append) {
        Flow flow = flow(message.to());
        if (flow.term != message.term()) {
            flow.term = message.term();
            flow.setBack();
        }
        if (append.entries().isEmpty()) {
            checkEmpty(message, flow);
            return;
        }
        flow.sentEntries += append.entries().size();
        // The last append to a removed member is outside the window, and may follow the first ones to its successor.
        if (!flow.removals.contains(append.commit())) {
            checkIsOpen(message);
            checkRepetition(message, append, flow);
            checkWindow(message, append.entries(), flow);
        }
    }

    private void checkEmpty(Message message, Flow flow) {
        if (flow.lastEmptyReady == readys) {
            // One Ready may answer several vote requests of a removed member.
            return;
        }
        flow.lastEmptyReady = readys;
        if (flow.emptyAppends > 0) {
            // While a voter leaves, neither the Ready nor the append need show that the commit index has grown.
            long commit = member.statusWithoutEffect().orElseThrow().hardState().commit();
            if (commit != flow.commit) {
                flow.commit = commit;
                flow.emptyAppends = 0;
            }
        }
        if (flow.emptyAppends++ == 0) {
            flow.firstEmptyTick = member.ticks();
        }
        long ticks = member.maxTicksSince(flow.firstEmptyTick);
        if (flow.emptyAppends > ticks + SPARE_EMPTY_APPENDS) {
            throw violation(message, flow.emptyAppends + " empty appends in " + ticks + " ticks without any news");
        }
    }

    private void checkIsOpen(Message message) {
        if (flow(message.to()).limit == 0) {
            throw violation(message, "entries or a snapshot although the limit is 0");
        }
    }

    private void checkRepetition(Message message, Body.Append append, Flow flow) {
        if (append.prevIndex() < flow.sentThrough) {
            if (!flow.mayEndProbe || !flow.acknowledgedSinceSetback) {
                throw violation(
                        message,
                        "the entry at index " + (append.prevIndex() + 1) + " again, without a sign that it was lost");
            }
            cluster.coverage().count(Situation.ENTRIES_REPEATED_AFTER_PROBE);
            flow.mayEndProbe = false;
            flow.releaseThrough(Long.MAX_VALUE);
        }
        flow.sentThrough = append.prevIndex() + append.entries().size();
    }

    private void checkWindow(Message message, List<Entry> entries, Flow flow) {
        for (Entry entry : entries) {
            if (flow.limit < configuredBytes && flow.inflightBytes > flow.limit) {
                throw violation(
                        message,
                        "the entry at index " + entry.index() + " although " + flow.inflightBytes
                                + " bytes are in flight, and the limit is " + flow.limit);
            }
            flow.inflight.add(entry);
            flow.inflightBytes += entry.payloadBytes();
        }
        if (flow.inflightBytes >= flow.limit) {
            cluster.coverage().count(Situation.LIMIT_OF_HOST_REACHED);
        }
    }

    private Violation violation(Message message, String what) {
        return new Violation(
                Rule.BOUNDED_FLOW, "node " + member.id() + " sends node " + message.to() + " " + what + ": " + message);
    }
}

package dev.keelraft.testkit;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Status;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Confirms the reads of a default host with questions in packets, as a host with many groups does: see {@link
 * RawNode#confirmableIndex}. One question is open at a time. Reads that arrive meanwhile wait for the next one.
 */
final class PeerQuestions {
    /** After this time, the reads of a question use {@code readIndex}. */
    private static final int TIMEOUT_MILLIS = 300;

    private static final byte QUESTION = 0;
    private static final byte ANSWER = 1;

    /** Gets the outcome of each read, by its number. */
    interface Reads {
        void confirmed(long number, long index);

        void unconfirmed(long number);
    }

    /** A question, and the incarnation of each member that has confirmed it. */
    private record Open(long number, long index, List<Long> reads, Map<Long, Long> answers) {}

    private final SimulatedCluster cluster;
    private final Site site;
    private final RawNode node;
    private final Reads reads;
    private final List<Long> waiting = new ArrayList<>();
    private @Nullable Open open;

    /** Begins with the time of the start, so that it differs from all numbers of earlier processes. */
    private long lastNumber;

    PeerQuestions(SimulatedCluster cluster, Site site, RawNode node, Reads reads) {
        this.cluster = cluster;
        this.site = site;
        this.node = node;
        this.reads = reads;
        this.lastNumber = cluster.queue().now() << Integer.SIZE;
    }

    void add(long read) {
        waiting.add(read);
        askIfDue();
    }

    private void askIfDue() {
        if (open != null || waiting.isEmpty()) {
            return;
        }
        Open question = new Open(++lastNumber, node.confirmableIndex(), new ArrayList<>(waiting), new TreeMap<>());
        open = question;
        waiting.clear();
        if (question.index() == 0) {
            end(question, false);
            return;
        }
        long term = node.term();
        question.reads().forEach(read -> site.asks(read, ReadPolicy.LINEARIZABLE, term));
        if (term < cluster.safetyChecker().newestTerm()) {
            cluster.coverage().count(Situation.DEPOSED_LEADER_ASKED_PEERS);
        }
        // Learners are asked too: the node decides which answers count.
        for (Status.Peer peer : node.status().peers()) {
            if (peer.id() != site.config().id()) {
                send(peer.id(), QUESTION, question.number(), term);
            }
        }
        site.later(TIMEOUT_MILLIS, () -> end(question, false));
        count(question);
    }

    private void send(long to, byte kind, long number, long value) {
        ByteBuffer packet = ByteBuffer.allocate(1 + 2 * Long.BYTES);
        packet.put(kind).putLong(number).putLong(value);
        cluster.packets().send(site.config().id(), to, packet.array(), List.of(), arrived -> {});
    }

    /** Handles a question with its term, or an answer with the incarnation of its sender. */
    void receive(long from, byte[] packet) {
        ByteBuffer bytes = ByteBuffer.wrap(packet);
        byte kind = bytes.get();
        long number = bytes.getLong();
        long value = bytes.getLong();
        if (kind == QUESTION && node.confirmsTerm(value)) {
            site.confirmsTerm(value);
            send(from, ANSWER, number, site.config().incarnation());
        } else if (kind == ANSWER && open != null && open.number() == number) {
            open.answers().put(from, value);
            count(open);
        }
    }

    private void count(Open question) {
        long[] members =
                question.answers().keySet().stream().mapToLong(id -> id).toArray();
        long[] incarnations =
                question.answers().values().stream().mapToLong(id -> id).toArray();
        if (node.isConfirmed(question.index(), members, incarnations, members.length)) {
            question.reads().forEach(read -> cluster.coverage().count(Situation.READ_CONFIRMED_BY_QUESTION));
            if (node.status().confState().isJoint()) {
                cluster.coverage().count(Situation.JOINT_QUORUM_ANSWERED_QUESTION);
            }
            end(question, true);
        }
    }

    private void end(Open question, boolean isConfirmed) {
        if (open == null || open.number() != question.number()) {
            return;
        }
        open = null;
        for (long read : question.reads()) {
            if (isConfirmed) {
                reads.confirmed(read, question.index());
            } else {
                reads.unconfirmed(read);
            }
        }
        askIfDue();
    }
}

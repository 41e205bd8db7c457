package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.NOT_LEADER;
import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.loop.Outcome.Kind.UNKNOWN;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Requests.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Queue;
import java.util.SequencedMap;

/** Sends requests to the leader, each only once, and ends them with its answers. {@link Forwarded} is the other side. */
final class Forwarder {
    /** Further requests wait here, because a transport would drop a burst. */
    private static final long MAX_SENT_BYTES = 4 << 20;

    /** After so many election timeouts without an answer to it or to an earlier one, a request ends. */
    private static final int MAX_SILENT_TIMEOUTS = 3;

    /** It waits longer for a leader whose machine has a backlog, but only for so many in which that machine does not advance. */
    private static final int MAX_STUCK_TIMEOUTS = 30;

    private record Unsent(Request<byte[]> request, boolean isAddition) {}

    private record Sent(Request<byte[]> request, long term, long tick) {}

    private final Queue<Unsent> unsent = new ArrayDeque<>();

    /** By their numbers, which ascend. */
    private final SequencedMap<Long, Sent> sent = new LinkedHashMap<>();

    private final RawNode node;
    private final Peers peers;
    private final int electionTicks;
    private long nextNumber = 1;
    private long sentBytes;
    private long ticks;
    private long oldestAnsweredTick;

    /* What was committed an election timeout after the oldest request, and the last tick at which the leader lacked that. */
    private long dueIndex;
    private long lastTickOfBacklog = Long.MIN_VALUE;

    /* The index of the leader's state, and since when. */
    private long appliedIndex;
    private long appliedTick;

    /* The newest term, and the last tick at which the leaders before it may answer. */
    private long term;
    private long lastTickOfEarlierTerms;

    Forwarder(RawNode node, Peers peers, int electionTicks) {
        this.node = node;
        this.peers = peers;
        this.electionTicks = electionTicks;
    }

    void add(Request<byte[]> request, boolean isAddition) {
        unsent.add(new Unsent(request, isAddition));
    }

    /** The requests of a turn share their packets. */
    void send() {
        long leader = node.leader();
        if (unsent.isEmpty()) {
            return;
        } else if (leader == 0 || leader == peers.self || peers.links.silentTicks(leader) >= electionTicks) {
            endUnsent(Outcome.failed(UNAVAILABLE, 0, "the leader is silent, or has changed: try again"));
        } else if (peers.links.knowsOnlyFirstForm(leader)) {
            String member = "member " + Long.toUnsignedString(leader);
            endUnsent(Outcome.failed(
                    NOT_LEADER, leader, "ask " + member + ", which takes no forwarded request before its upgrade"));
        }
        while (!unsent.isEmpty() && sentBytes < MAX_SENT_BYTES) {
            long firstNumber = nextNumber;
            List<Packet.Call> calls = takeCalls(peers.links.chunkBytes(leader));
            long oldest = sent.firstEntry().getKey();
            peers.links.send(leader, new Packet.Calls(peers.marks.process(), node.term(), oldest, firstNumber, calls));
        }
    }

    private List<Packet.Call> takeCalls(int maxBytes) {
        List<Packet.Call> calls = new ArrayList<>();
        long bytes = 0;
        do {
            Unsent next = unsent.remove();
            calls.add(new Packet.Call(next.isAddition(), next.request().bytes));
            sent.put(nextNumber++, new Sent(next.request(), node.term(), ticks));
            bytes += bytesOf(next.request());
        } while (!unsent.isEmpty() && bytes + bytesOf(unsent.element().request()) <= maxBytes);
        sentBytes += bytes;
        return calls;
    }

    private static long bytesOf(Request<byte[]> request) {
        return (long) Packet.Call.HEAD_BYTES + request.bytes.length;
    }

    void receive(Packet.Answers answers) {
        if (answers.process() != peers.marks.process() || sent.isEmpty()) {
            return;
        }
        long oldest = sent.firstEntry().getKey();
        for (Packet.Answer answer : answers.answers()) {
            oldestAnsweredTick = answer.number() == oldest ? ticks : oldestAnsweredTick;
            end(answer.number(), answer.outcome());
        }
    }

    private void end(long number, Outcome<byte[]> outcome) {
        Sent ended = sent.remove(number);
        if (ended != null) {
            sentBytes -= bytesOf(ended.request());
            ended.request().end(outcome);
        }
    }

    /** A leader that has handed over still answers, as soon as its successor has committed. */
    void tick() {
        ticks++;
        if (node.term() != term) {
            term = node.term();
            lastTickOfEarlierTerms = ticks + Math.ceilDiv(electionTicks, 2);
        }
        if (!sent.isEmpty() && node.leader() != 0 && peers.links.silentTicks(node.leader()) < electionTicks) {
            noteBacklog(peers.links.applied(node.leader()), sent.firstEntry().getValue());
        }
        while (!sent.isEmpty() && isOverdue(sent.firstEntry().getValue())) {
            end(sent.firstEntry().getKey(), Outcome.failed(UNKNOWN, node.leader(), "the leader has not answered"));
        }
    }

    private void noteBacklog(long applied, Sent oldest) {
        appliedTick = applied == appliedIndex ? Math.max(appliedTick, oldest.tick()) : ticks;
        appliedIndex = applied;
        if (silentTicks(oldest) <= electionTicks) {
            dueIndex = node.status().hardState().commit();
        } else if (applied < dueIndex && ticks - appliedTick < (long) MAX_STUCK_TIMEOUTS * electionTicks) {
            lastTickOfBacklog = ticks;
        }
    }

    private long silentTicks(Sent oldest) {
        return ticks - Math.max(oldest.tick(), oldestAnsweredTick);
    }

    private boolean isOverdue(Sent oldest) {
        return (silentTicks(oldest) >= (long) MAX_SILENT_TIMEOUTS * electionTicks
                        && ticks >= lastTickOfBacklog + electionTicks)
                || (oldest.term() < term && ticks > lastTickOfEarlierTerms);
    }

    private void endUnsent(Outcome<byte[]> outcome) {
        while (!unsent.isEmpty()) {
            unsent.remove().request().end(outcome);
        }
    }

    void endAll() {
        endUnsent(Outcome.failed(UNAVAILABLE, 0, Requests.STOPPED));
        List.copyOf(sent.keySet()).forEach(number -> end(number, Outcome.failed(UNKNOWN, 0, Requests.STOPPED)));
    }
}

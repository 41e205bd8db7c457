package dev.keelraft.loop;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Requests.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Runs the requests that other members have forwarded, each at most once. They name a term, and only one process ever leads in a
 * term. That process remembers what it has seen. Any other one cannot know what has become of a request, and does not answer.
 */
final class Forwarded {
    /** One process of another member. */
    private static final class Sender {
        final long member;
        final long process;
        final List<Packet.Answer> answers = new ArrayList<>();

        /** The first number of each packet that has arrived, as far as the sender still waits. */
        private final NavigableSet<Long> seen = new TreeSet<>();

        private long oldestNumber;

        Sender(long member, long process) {
            this.member = member;
            this.process = process;
        }

        boolean isNew(Packet.Calls calls) {
            oldestNumber = Math.max(oldestNumber, calls.oldestNumber());
            seen.headSet(oldestNumber).clear();
            return calls.firstNumber() >= oldestNumber && seen.add(calls.firstNumber());
        }
    }

    /** By their processes. */
    private final Map<Long, Sender> senders = new HashMap<>();

    private final List<Sender> withAnswers = new ArrayList<>();
    private final RawNode node;
    private final Peers peers;
    private final Requests requests;
    private final Consumer<Request<byte[]>> commands;
    private final Consumer<Request<byte[]>> additions;

    /** The last term in which this process has led. */
    private long term;

    Forwarded(
            RawNode node,
            Peers peers,
            Requests requests,
            Consumer<Request<byte[]>> commands,
            Consumer<Request<byte[]>> additions) {
        this.node = node;
        this.peers = peers;
        this.requests = requests;
        this.commands = commands;
        this.additions = additions;
    }

    private void noteTerm() {
        if (node.leader() == peers.self && node.term() != term) {
            term = node.term();
            senders.clear();
        }
    }

    /** After a step-down, the node refuses them. */
    void receive(long member, Packet.Calls calls) {
        noteTerm();
        if (calls.term() != term) {
            return;
        }
        Sender sender = senders.computeIfAbsent(calls.process(), process -> new Sender(member, process));
        if (sender.isNew(calls)) {
            long next = calls.firstNumber();
            for (Packet.Call call : calls.calls()) {
                long number = next++;
                var _ = requests.begin(call.bytes(), call.isAddition() ? additions : commands)
                        .thenAccept(outcome -> add(sender, number, outcome));
            }
        }
    }

    /** The sender forwards the next request to the next leader, so its client need not. */
    private void add(Sender sender, long number, Outcome<byte[]> outcome) {
        if (sender.answers.isEmpty()) {
            withAnswers.add(sender);
        }
        sender.answers.add(new Packet.Answer(
                number,
                outcome.kind() == Outcome.Kind.NOT_LEADER
                        ? Outcome.failed(Outcome.Kind.UNAVAILABLE, 0, "the leader has changed: try again")
                        : outcome));
    }

    /** The answers of a turn share their packets. */
    void answer() {
        noteTerm();
        for (Sender sender : withAnswers) {
            int maxBytes = peers.links.chunkBytes(sender.member);
            for (int from = 0, to = 0; from < sender.answers.size(); from = to) {
                long bytes = sender.answers.get(to++).encodedBytes();
                while (to < sender.answers.size()
                        && bytes + sender.answers.get(to).encodedBytes() <= maxBytes) {
                    bytes += sender.answers.get(to++).encodedBytes();
                }
                peers.links.send(
                        sender.member,
                        new Packet.Answers(sender.process, List.copyOf(sender.answers.subList(from, to))));
            }
            sender.answers.clear();
        }
        withAnswers.clear();
    }
}

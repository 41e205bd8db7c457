package dev.keelraft.testkit;

import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Carries the packets of {@link Site#sendPacket} and of {@link PeerQuestions} over the links of the {@link Network}. */
final class Packets {
    private static final int REMEMBERED = 400;

    private record Packet(
            long number, long from, long senderStartedAt, long to, byte[] bytes, List<Message> messages) {}

    private record Link(long from, long to) {}

    private final SimulatedCluster cluster;
    private final Dice dice;
    private final ArrayDeque<Packet> old = new ArrayDeque<>();

    /** The highest number of a packet that each link has delivered. */
    private final Map<Link, Long> delivered = new HashMap<>();

    private long sent;
    private boolean areUsed;
    private long transferTerm;

    Packets(SimulatedCluster cluster, Dice dice) {
        this.cluster = cluster;
        this.dice = dice;
    }

    /** Returns whether hosts send their messages in packets. Such a host may delay or drop a message in its own queues. */
    boolean areUsed() {
        return areUsed;
    }

    /** Returns whether a leader has handed over since a term began. Hosts with many groups do that to spread their leaders. */
    boolean hasTransferSince(long term) {
        return areUsed && transferTerm >= term;
    }

    /** Notes the messages of a packet, before the checkers see them. */
    void note(long to, List<Message> messages) {
        areUsed = true;
        for (Message message : messages) {
            if (message.to() != to) {
                throw new IllegalArgumentException(
                        "a packet for node " + to + " has a message for another node: " + message);
            }
            if (message.type() == MessageType.TIMEOUT_NOW) {
                transferTerm = Math.max(transferTerm, message.term());
            }
        }
    }

    void send(long from, long to, byte[] bytes, List<Message> messages, Consumer<Boolean> arrived) {
        Packet packet = new Packet(++sent, from, startedAt(from), to, bytes.clone(), List.copyOf(messages));
        if (old.size() == REMEMBERED) {
            old.remove();
        }
        old.add(packet);
        AtomicBoolean isReported = new AtomicBoolean();
        Consumer<Boolean> once = outcome -> {
            if (!isReported.getAndSet(true)) {
                cluster.diagnosis()
                        .lanes()
                        .ended(
                                from,
                                packet.senderStartedAt(),
                                to,
                                packet.messages(),
                                outcome,
                                cluster.queue().now());
                arrived.accept(outcome);
            }
        };
        int millis = dice.between(1, 5);
        if (cluster.network().isLost(from, to, messages)) {
            cluster.coverage().count(Coverage.Seen.LOST);
            endIn(millis, packet, true, once);
        } else {
            cluster.network().travel(from, to, millis, delay -> endIn(delay, packet, false, once));
        }
    }

    private long startedAt(long id) {
        SimulatedMember member = cluster.members().get(id);
        return member == null ? -1 : member.startedAt();
    }

    /** Repeats earlier packets. */
    void replay(int count) {
        List<Packet> remembered = List.copyOf(old);
        for (int i = 0; i < count && !remembered.isEmpty(); i++) {
            cluster.coverage().count(Coverage.Seen.REPLAYED);
            endIn(dice.between(0, 2_000), dice.of(remembered), false, outcome -> {});
        }
    }

    private void endIn(long millis, Packet packet, boolean isLost, Consumer<Boolean> arrived) {
        List<Message> messages = packet.messages();
        int[] numbers = messages.stream()
                .mapToInt(message -> cluster.trace().leaves(message, millis))
                .toArray();
        cluster.queue().in(millis, () -> {
            Optional<SimulatedMember> receiver = Optional.ofNullable(
                            cluster.members().get(packet.to()))
                    .filter(member -> !isLost && member.isUp())
                    .filter(member -> messages.stream()
                            .noneMatch(message -> cluster.replacements().isTooOld(message, member)));
            for (int i = 0; i < numbers.length; i++) {
                noteEnd(messages.get(i), numbers[i], receiver.isPresent());
            }
            receiver.ifPresent(member -> deliver(packet, member));
            arrived.accept(receiver.isPresent());
        });
    }

    private void noteEnd(Message message, int number, boolean arrives) {
        if (arrives) {
            cluster.trace().arrived(message);
        } else {
            cluster.trace().lost(message, number);
        }
        if (message.type() == MessageType.INSTALL_SNAPSHOT) {
            cluster.coverage().count(Coverage.Seen.SNAPSHOT_SENT);
            cluster.snapshotChecker().ends(message, !arrives);
        }
    }

    private void deliver(Packet packet, SimulatedMember receiver) {
        receiver.call(host -> {
            if (areUsed) {
                cluster.leaderChecker().heardWhileResting(receiver, packet.from());
                Link link = new Link(packet.from(), packet.to());
                if (packet.senderStartedAt() != startedAt(packet.from())
                        || packet.number() <= delivered.getOrDefault(link, 0L)) {
                    cluster.leaderChecker().hearsOldPacket(receiver);
                }
                delivered.merge(link, packet.number(), Math::max);
            }
            packet.messages().forEach(message -> cluster.network().announce(receiver, message));
            host.receivePacket(packet.from(), packet.bytes().clone());
        });
    }
}

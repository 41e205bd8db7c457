package dev.keelraft.testkit;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * The links between members. A message on its way arrives even if its sender has stopped, and even if its receiver has
 * restarted since.
 */
final class Network {
    private static final int REMEMBERED = 400;

    /** The longest time that a message is on its way, or that the file of a snapshot is unpacked. */
    static final long LONGEST_MILLIS = 9_000;

    private final SimulatedCluster cluster;
    private final Dice dice;
    private final Map<Long, Map<Long, Link>> links = new HashMap<>();

    /** Messages sent earlier, to be repeated. */
    private final ArrayDeque<Message> old = new ArrayDeque<>();

    /**
     * Earlier answers that confirm reads. They have their own queue because they would push everything else out of
     * {@link #old}.
     */
    private final ArrayDeque<Message> oldConfirmations = new ArrayDeque<>();

    private final IdentityHashMap<Message, SnapshotTransfer> transfers = new IdentityHashMap<>();

    private int lossPermille;
    private int duplicationPermille;
    private int delayMillis;

    /** The member whose links are slow, and the time that they add to each message. */
    private long slowMember;

    private int slowMillis;

    private int snapshotMillis;

    /** The active cuts, by number. */
    private final Map<Integer, Cut> cuts = new HashMap<>();

    private final List<Predicate<Message>> selectiveLosses = new ArrayList<>();
    private int lastCut;
    private Pace pace = (message, random) -> random.between(1, 5);
    private boolean healed;

    /** Decides which members cannot reach which. */
    interface Cut {
        boolean separates(long from, long to);
    }

    /** Decides how many milliseconds a message takes, without faults. */
    interface Pace {
        int of(Message message, Dice dice);
    }

    private static final class Link {
        private long lastArrival;
    }

    Network(SimulatedCluster cluster, Dice dice) {
        this.cluster = cluster;
        this.dice = dice;
    }

    /** Replaces the time that messages take, 1 to 5 ms. */
    void pace(Pace other) {
        pace = other;
    }

    void lose(int permille, long millis) {
        lossPermille = permille;
        cluster.queue().in(millis, () -> lossPermille = 0);
    }

    /** Loses the messages that a condition selects, for a while. */
    void lose(Predicate<Message> selected, long millis) {
        selectiveLosses.add(selected);
        cluster.queue().in(millis, () -> selectiveLosses.remove(selected));
    }

    void duplicate(int permille, long millis) {
        duplicationPermille = permille;
        cluster.queue().in(millis, () -> duplicationPermille = 0);
    }

    void delay(int most, long millis) {
        delayMillis = most;
        cluster.queue().in(millis, () -> delayMillis = 0);
    }

    /** Delays all messages from and to a member until the network is healed. They keep their order. */
    void keepSlow(long member, int millis) {
        slowMember = member;
        slowMillis = millis;
    }

    /** Lets each snapshot travel for a time, on a connection of its own. */
    void slowSnapshots(int millis) {
        snapshotMillis = millis;
    }

    void cut(Cut cut, long millis) {
        cluster.queue().in(millis, cut(cut));
    }

    /** Cuts links until the returned action runs. */
    Runnable cut(Cut cut) {
        int number = ++lastCut;
        cuts.put(number, cut);
        return () -> cuts.remove(number);
    }

    /** Ends all faults: from now on every message arrives, soon and in order, unless its link is cut again. */
    void heal() {
        healed = true;
        links.clear();
        cuts.clear();
        selectiveLosses.clear();
        lossPermille = 0;
        duplicationPermille = 0;
        delayMillis = 0;
        slowMillis = 0;
        old.clear();
        oldConfirmations.clear();
    }

    /** Repeats earlier messages. */
    void replay(int count) {
        List<Message> remembered = new ArrayList<>(old);
        List<Message> confirmations = new ArrayList<>(oldConfirmations);
        for (int i = 0; i < count && !remembered.isEmpty(); i++) {
            boolean confirms = !confirmations.isEmpty() && dice.chance(250);
            Message message = dice.of(confirms ? confirmations : remembered);
            cluster.coverage().count(Coverage.Seen.REPLAYED);
            arriveIn(dice.between(0, 2_000), message);
        }
    }

    /** Repeats the last messages to a member at once, also those that were lost. */
    void replayTo(long member, int count) {
        List<Message> its =
                old.stream().filter(message -> message.to() == member).toList();
        for (Message message : its.subList(Math.max(0, its.size() - count), its.size())) {
            cluster.coverage().count(Coverage.Seen.REPLAYED);
            arriveIn(dice.between(0, 4), message);
        }
    }

    /** Lets a file travel with a message that is about to be sent. */
    void attach(Message message, SnapshotTransfer transfer) {
        transfers.put(message, transfer);
    }

    boolean hasTransfer(Message message) {
        return transfers.containsKey(message);
    }

    void send(Message message) {
        switch (message.type()) {
            case HEARTBEAT -> {
                // A later heartbeat says the same.
            }
            case HEARTBEAT_RESPONSE -> {
                if (((Body.HeartbeatResponse) message.body()).context().length > 0) {
                    remember(oldConfirmations, message);
                }
            }
            default -> remember(old, message);
        }
        if (message.type() == MessageType.TIMEOUT_NOW && !healed && dice.chance(200)) {
            // The leader has given up the transfer when this message arrives.
            arriveIn(dice.between(500, 4_000), message);
            return;
        }
        if (isLost(message.from(), message.to(), List.of(message))) {
            cluster.coverage().count(Coverage.Seen.LOST);
            cluster.trace().lost(message, cluster.trace().leaves(message, 0));
            cluster.snapshotChecker().ends(message, true);
            reportSnapshot(message, false);
            return;
        }
        if (snapshotMillis > 0 && message.type() == MessageType.INSTALL_SNAPSHOT) {
            arriveIn(snapshotMillis, message);
            return;
        }
        travel(message.from(), message.to(), pace.of(message, dice), millis -> arriveIn(millis, message));
    }

    /** Decides after how many milliseconds a message or a packet arrives, and whether it arrives again. */
    void travel(long from, long to, int millis, LongConsumer arrivesIn) {
        Link link = links.computeIfAbsent(from, id -> new HashMap<>()).computeIfAbsent(to, id -> new Link());
        long arrival = cluster.queue().now() + millis;
        if (from == slowMember || to == slowMember) {
            arrival += slowMillis;
        }
        if (delayMillis > 0) {
            arrival += dice.nextInt(delayMillis + 1);
        } else {
            // Without a delay fault the network keeps the order.
            arrival = Math.max(arrival, link.lastArrival);
        }
        if (arrival < link.lastArrival) {
            cluster.coverage().count(Coverage.Seen.OVERTAKEN);
        }
        link.lastArrival = Math.max(arrival, link.lastArrival);
        arrivesIn.accept(arrival - cluster.queue().now());
        if (dice.chance(duplicationPermille)) {
            cluster.coverage().count(Coverage.Seen.DUPLICATED);
            arrivesIn.accept(dice.between(1, 300));
        }
    }

    private static void remember(ArrayDeque<Message> some, Message message) {
        if (some.size() >= REMEMBERED) {
            some.remove();
        }
        some.add(message);
    }

    /** Decides whether messages that travel together are lost. */
    boolean isLost(long from, long to, List<Message> messages) {
        return dice.chance(lossPermille)
                || (!selectiveLosses.isEmpty()
                        && selectiveLosses.stream()
                                .anyMatch(loss -> messages.stream().anyMatch(loss)))
                || isCut(from, to);
    }

    /** Returns whether any member may be cut off from another one now. */
    boolean hasCuts() {
        return !cuts.isEmpty();
    }

    /** Returns whether a member cannot reach another one now. */
    boolean isCut(long from, long to) {
        for (Cut cut : cuts.values()) {
            if (cut.separates(from, to)) {
                return true;
            }
        }
        return false;
    }

    private void arriveIn(long millis, Message message) {
        long sent = cluster.queue().now();
        int number = cluster.trace().leaves(message, millis);
        cluster.queue().in(millis, () -> {
            SimulatedMember receiver = cluster.members().get(message.to());
            if (receiver == null || !receiver.isUp() || cluster.replacements().isTooOld(message, receiver)) {
                cluster.trace().lost(message, number);
                cluster.snapshotChecker().ends(message, true);
                unreachable(message);
                reportSnapshot(message, false);
            } else if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                unpack(sent, number, message, receiver);
            } else {
                step(sent, cluster.aimedFaults().arriving(message, receiver), receiver);
            }
        });
    }

    private void step(long sent, Message message, SimulatedMember receiver) {
        cluster.trace().arrived(message);
        cluster.snapshotChecker().ends(message, false);
        if (receiver.startedAt() > sent) {
            cluster.coverage().count(Coverage.Seen.ARRIVED_IN_A_LATER_LIFE);
        }
        receiver.call(host -> {
            announce(receiver, message);
            SnapshotTransfer transfer = transfers.isEmpty() ? null : transfers.get(message);
            if (transfer == null) {
                host.step(message);
            } else {
                host.stepSnapshot(message, transfer.state());
            }
            cluster.leaderChecker().heard(receiver, message);
        });
    }

    /** Tells the checkers of a message that a host is about to get. */
    void announce(SimulatedMember receiver, Message message) {
        cluster.leaderChecker().hears(receiver, message);
        cluster.commitChecker().hears(receiver, message);
        cluster.safetyChecker().hears(receiver, message);
        cluster.situations().hears(receiver, message);
        receiver.flowChecker().hears(message);
    }

    /*
     * The file of a snapshot has arrived with its message. The receiver's host unpacks the file first, unless it
     * crashes meanwhile.
     */
    private void unpack(long sent, int number, Message message, SimulatedMember receiver) {
        long startedAt = receiver.startedAt();
        int most = cluster.setup().choices().unpackMillis();
        Runnable unpacked = () -> {
            if (!receiver.isUp() || receiver.startedAt() != startedAt) {
                cluster.trace().lost(message, number);
                return;
            }
            step(sent, message, receiver);
            if (!healed && dice.chance(30)) {
                // The most dangerous moment to campaign.
                cluster.operator().campaign(receiver);
            }
        };
        if (most == 0) {
            unpacked.run();
        } else {
            cluster.queue().in(dice.between(most / 2, most), unpacked);
        }
        reportSnapshot(message, true);
    }

    /* Transports often notice that the receiver is down. */
    private void unreachable(Message message) {
        SimulatedMember sender = cluster.members().get(message.from());
        if (sender != null && cluster.setup().choices().reportsUnreachable() && dice.chance(300)) {
            sender.reportUnreachable(message.to());
        }
    }

    /* The sender's host knows whether the file of a snapshot arrived, and may report it early, late or never. */
    private void reportSnapshot(Message message, boolean arrived) {
        SimulatedMember sender = cluster.members().get(message.from());
        if (message.type() != MessageType.INSTALL_SNAPSHOT || sender == null) {
            return;
        }
        cluster.coverage().count(Coverage.Seen.SNAPSHOT_SENT);
        int millis = switch (cluster.setup().choices().reports()) {
            case EARLY -> 0;
            case SOON -> dice.chance(950) ? dice.between(5, 300) : -1;
            case LATE -> dice.between(1_000, 8_000);
            case NEVER -> -1;
        };
        SnapshotTransfer transfer = transfers.get(message);
        if (millis >= 0 || transfer != null) {
            cluster.queue().in(Math.max(0, millis), () -> {
                if (!arrived) {
                    cluster.snapshotChecker().reportedLost(sender, message.to());
                }
                if (transfer == null) {
                    sender.call(host -> host.tell(node -> LeaderChecker.report(node, message.to(), arrived)));
                } else {
                    transfer.end(arrived);
                }
            });
        }
    }
}

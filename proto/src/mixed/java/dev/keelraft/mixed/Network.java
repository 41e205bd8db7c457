package dev.keelraft.mixed;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;

/** The links between members, in virtual time. */
final class Network {
    /** How many units of time a tick has. */
    static final int TICK = 10;

    /** The longest way of a message. */
    private static final int LATENCY = 4;

    private record Event(long time, long order, Runnable action) {}

    private record Link(long from, long to) {}

    private final RandomGenerator random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::order));
    private final Map<Link, Long> lastArrivals = new HashMap<>();
    private long now;
    private long order;
    private long messages;
    private long snapshots;

    /** Cut off members exchange no messages with the others. */
    private List<Long> cutOff = List.of();

    /** How many of a hundred messages are lost. As many come twice, and then no link keeps its order. */
    private int lossPercent;

    Network(RandomGenerator random) {
        this.random = random;
    }

    long now() {
        return now;
    }

    long messages() {
        return messages;
    }

    long snapshots() {
        return snapshots;
    }

    void cutOff(Member... members) {
        List<Long> ids = new ArrayList<>();
        for (Member member : members) {
            ids.add(member.id());
        }
        cutOff = List.copyOf(ids);
    }

    boolean isCutOff(Member member) {
        return cutOff.contains(member.id());
    }

    void lose(int percent) {
        lossPercent = percent;
    }

    void later(long delay, Runnable action) {
        events.add(new Event(now + delay, order++, action));
    }

    /** Lets the next event happen. */
    void next() {
        Event event = events.remove();
        now = event.time();
        event.action().run();
    }

    /** Sends a message, and tells the sender when it is lost, as a transport does that knows. */
    void send(Member from, Member to, boolean isSnapshot, byte[] bytes) {
        messages++;
        snapshots += isSnapshot ? 1 : 0;
        int drawn = random.nextInt(100);
        if (drawn < lossPercent) {
            from.lost(to.id(), isSnapshot);
            return;
        }
        deliver(from, to, isSnapshot, bytes);
        if (drawn >= 100 - lossPercent) {
            deliver(from, to, isSnapshot, bytes);
        }
    }

    private void deliver(Member from, Member to, boolean isSnapshot, byte[] bytes) {
        long arrival = now + 1 + random.nextInt(LATENCY);
        if (lossPercent == 0) {
            arrival = lastArrivals.merge(new Link(from.id(), to.id()), arrival, Math::max);
        }
        later(arrival - now, () -> {
            if (!to.isRunning() || isCutOff(from) != isCutOff(to)) {
                from.lost(to.id(), isSnapshot);
                return;
            }
            to.input(new Input(Input.Kind.STEP, 0, bytes.clone()));
            if (isSnapshot) {
                from.input(new Input(Input.Kind.SNAPSHOT_ARRIVED, to.id()));
            }
        });
    }
}

package dev.keelraft.loop.simulation;

import dev.keelraft.testkit.Dice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/** Virtual time in microseconds, a network, and the processes of one run. A seed draws the properties of each. */
final class World {
    static final long MILLI = 1000;
    static final long SECOND = 1000 * MILLI;

    enum MachineKind {
        ON_LOOP,
        ON_EXECUTOR,
        DATABASE
    }

    private record Event(long time, long number, Runnable action) {}

    final Dice dice;
    final int maxPacketBytes;
    final int diskThreads;
    final long callMicros;
    final long restoreMicros;
    final boolean usesAddresses;
    final boolean forwards;
    final MachineKind machines;
    final Map<Long, Store> stores = new HashMap<>();

    /** The founders get this at their start. */
    Optional<byte[]> backup = Optional.empty();

    /** Member N listens at "at-N", unless it has moved. */
    final Map<Long, String> moved = new HashMap<>();

    final NavigableMap<Long, Server> running = new TreeMap<>();
    final List<String> warnings = new ArrayList<>();
    final History history = new History(this);

    /** The link to this member is slow. */
    long slowMember;

    int paddingBytes;
    boolean releases = true;
    BiPredicate<Long, Long> isCut = (_, _) -> false;

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::number));
    private final Map<List<Long>, Long> busyUntil = new HashMap<>();
    private final long maxQueueBytes;
    private final int lossPermille;
    private final int jitterMicros;
    private final List<String> violations = new ArrayList<>();
    private long now;
    private long scheduled;

    World(long seed) {
        dice = new Dice(seed);
        maxPacketBytes = oneOf(List.of(512, 1400, 64 << 10, 1 << 20));
        maxQueueBytes = oneOf(List.of(64L << 10, Long.MAX_VALUE));
        lossPermille = oneOf(List.of(0, 0, 10));
        jitterMicros = oneOf(List.of(1, 1, 2000));
        diskThreads = oneOf(List.of(1, 3));
        callMicros = oneOf(List.of(0, 50, 1000));
        restoreMicros = oneOf(List.of(0L, SECOND, 8 * SECOND));
        usesAddresses = dice.nextBoolean();
        forwards = dice.nextBoolean();
        machines = oneOf(List.of(MachineKind.values()));
    }

    String addressOf(long id) {
        return moved.getOrDefault(id, "at-" + id);
    }

    <T> T oneOf(List<T> values) {
        return values.get(dice.nextInt(values.size()));
    }

    long now() {
        return now;
    }

    void in(long micros, Runnable action) {
        events.add(new Event(now + micros, scheduled++, action));
    }

    void pass(long micros) {
        long end = now + micros;
        while (!events.isEmpty() && events.element().time() <= end) {
            now = events.element().time();
            events.remove().action().run();
            if (!violations.isEmpty()) {
                throw new AssertionError("after " + now / MILLI + " ms, " + violations.getFirst() + "; " + this);
            }
        }
        now = end;
    }

    void await(String what, long micros, BooleanSupplier condition) {
        for (long end = now + micros; !condition.getAsBoolean(); pass(20 * MILLI)) {
            check(now < end, "it is not true within " + micros / SECOND + " s that " + what);
        }
    }

    /** Ends the run at the end of this event, so that no future swallows the failure. */
    void check(boolean holds, String problem) {
        if (!holds) {
            violations.add(problem);
            in(0, () -> {});
        }
    }

    /** Sends a packet after a delay. Each link drops what exceeds its queue. */
    void send(long from, long to, String address, byte[] packet, long delay) {
        check(packet.length <= maxPacketBytes, "member " + from + " sends a packet of " + packet.length + " bytes");
        long bytesPerMilli = to == slowMember ? 100 : 50_000;
        long begins = Math.max(now + delay, busyUntil.getOrDefault(List.of(from, to), 0L));
        if ((begins - now - delay) * bytesPerMilli / MILLI > maxQueueBytes || isCut.test(from, to)) {
            return;
        }
        long ends = begins + packet.length * MILLI / bytesPerMilli;
        busyUntil.put(List.of(from, to), ends);
        for (int copies = dice.chance(lossPermille) ? 2 * dice.nextInt(2) : 1; copies > 0; copies--) {
            long lateMicros = copies == 2 ? oneOf(List.of(0L, 50 * MILLI, 900 * MILLI)) : 0;
            in(ends - now + 200 + lateMicros + dice.nextInt(jitterMicros), () -> {
                Server receiver = running.get(to);
                if (receiver != null && address.equals(addressOf(to)) && !isCut.test(from, to)) {
                    receiver.loop.receive(packet);
                }
            });
        }
    }

    @Override
    public String toString() {
        return "packets of %d bytes, a queue of %d, loss %d, jitter %d, %d disk threads, calls of %d, restores of %d, addresses %b, forwarding %b, %s; running %s; warnings %s"
                .formatted(
                        maxPacketBytes,
                        maxQueueBytes,
                        lossPermille,
                        jitterMicros,
                        diskThreads,
                        callMicros,
                        restoreMicros,
                        usesAddresses,
                        forwards,
                        machines,
                        running.values(),
                        warnings.subList(Math.max(0, warnings.size() - 3), warnings.size()));
    }
}

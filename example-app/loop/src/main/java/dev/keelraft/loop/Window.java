package dev.keelraft.loop;

import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Decides which of some numbered parts to send, over a transport that may lose and reorder them. Its only clock is the tick.
 *
 * <ul>
 *   <li>A part counts as lost a round trip or a tick after a later one has arrived, as in RACK (RFC 8985).
 *   <li>After a pause, the first part is repeated alone. Its receipt reveals the other losses.
 *   <li>The window grows with each part that arrives in time. It shrinks with each one that is lost, or has waited in a
 *       queue: heartbeats wait there too.
 * </ul>
 */
final class Window {
    /** A receipt has one bit for each part of the window. */
    static final int MAX_PARTS = Long.SIZE;

    /** A radio link loses parts at any rate of sending. So losses shrink the window only to this size. */
    private static final int PARTS_DESPITE_LOSS = 4;

    private static final int MAX_QUEUE_TICKS = 3;
    private static final int FIRST_PAUSE_TICKS = 10;
    private static final int LONG_PAUSE_TICKS = 25;

    private enum State {
        ON_ITS_WAY,
        ARRIVED,
        LOST
    }

    /** The last sending of a part. {@code order} counts all sendings. */
    private record Part(State state, long order, long tick, long firstTick) {
        Part in(State next) {
            return new Part(next, order, tick, firstTick);
        }
    }

    private final NavigableMap<Long, Part> open = new TreeMap<>();
    private long sent;
    private long sendings;
    private double size = 1;
    private boolean hasMetLimit;

    /* The order of the latest sending that has arrived, its value at the end of the last round, and that end. */
    private long latestArrived;
    private long overtaken;
    private long roundEnd;

    private long ticks;
    private long minRoundTripTicks = Integer.MAX_VALUE;
    private long pauseTicks;
    private long maxPauseTicks = FIRST_PAUSE_TICKS;
    private long probeTick = -1;
    private boolean mustProbe;

    /** Returns the bits of a receipt: the lowest one stands for the first part that it does not confirm. */
    static long bitsOf(LongPredicate hasArrived) {
        long bits = 0;
        for (int ahead = 0; ahead < MAX_PARTS; ahead++) {
            bits |= hasArrived.test(ahead) ? 1L << ahead : 0;
        }
        return bits;
    }

    /** Returns how many parts the receiver has, without a gap. */
    long confirmed() {
        return open.isEmpty() ? sent : open.firstKey();
    }

    long sent() {
        return sent;
    }

    /** Handles a receipt, and returns whether it confirms further parts. */
    boolean confirm(long count, long laterBits) {
        boolean isNews = count > confirmed();
        open.headMap(count + MAX_PARTS)
                .replaceAll((number, part) ->
                        part.state != State.ARRIVED && (number < count || ((laterBits >>> (number - count)) & 1) != 0)
                                ? noteArrival(part)
                                : part);
        open.headMap(count).clear();
        sent = Math.max(sent, count);
        mustProbe &= !isNews;
        if (latestArrived > roundEnd) {
            endRound();
        }
        return isNews;
    }

    private Part noteArrival(Part part) {
        pauseTicks = 0;
        long roundTrip = ticks - part.firstTick;
        minRoundTripTicks = Math.min(minRoundTripTicks, roundTrip);
        if (ticks - part.tick >= minRoundTripTicks) { // Otherwise an earlier sending has arrived.
            latestArrived = Math.max(latestArrived, part.order);
        }
        maxPauseTicks = Math.max(maxPauseTicks, 2 * minRoundTripTicks + 2);
        if (part.tick == part.firstTick
                && part.tick >= probeTick) { // A repetition, or a lost receipt, spoils the measurement.
            minRoundTripTicks =
                    size < 2 ? roundTrip : minRoundTripTicks; // It has met no queue, so the way is longer now.
            maxPauseTicks = 2 * roundTrip + 2;
            boolean isLate = roundTrip > minRoundTripTicks + MAX_QUEUE_TICKS;
            hasMetLimit |= isLate;
            size = Math.clamp(size + (isLate ? -0.5 : hasMetLimit ? 0.25 : 2), 1, MAX_PARTS);
        }
        return part.in(State.ARRIVED);
    }

    private void endRound() {
        open.replaceAll((_, part) -> part.state == State.ON_ITS_WAY && part.order < overtaken ? noteLoss(part) : part);
        overtaken = latestArrived;
        roundEnd = sendings;
    }

    private Part noteLoss(Part part) {
        hasMetLimit = true;
        size = Math.max(size - 0.5, Math.min(size, PARTS_DESPITE_LOSS));
        return part.in(State.LOST);
    }

    void tick() {
        ticks++;
        endRound();
        if (!open.isEmpty() && ++pauseTicks >= maxPauseTicks) {
            mustProbe = true;
            probeTick = ticks;
            pauseTicks = 0;
            maxPauseTicks += maxPauseTicks < LONG_PAUSE_TICKS ? maxPauseTicks / 2 : 0;
            // A receiver that has restarted no longer has the parts after its gap.
            open.replaceAll(
                    (_, part) -> part.state == State.ARRIVED ? new Part(State.ON_ITS_WAY, sendings, ticks, 0) : part);
        }
    }

    /** Returns the number of a part to send now, or -1. */
    long next(long parts) {
        long number = -1;
        int onTheirWay = 0;
        for (var each : open.descendingMap().entrySet()) {
            onTheirWay += each.getValue().state == State.ON_ITS_WAY ? 1 : 0;
            number = each.getValue().state == State.LOST ? each.getKey() : number;
        }
        if (mustProbe) {
            mustProbe = false;
            number = confirmed();
        } else if (onTheirWay + 1 > size || (number < 0 && sent >= Math.min(parts, confirmed() + MAX_PARTS))) {
            return -1;
        }
        number = number < 0 ? sent++ : number;
        Part last = open.get(number);
        open.put(number, new Part(State.ON_ITS_WAY, ++sendings, ticks, last == null ? ticks : last.firstTick));
        return number;
    }
}

package dev.keelraft.multiraft.internal.peers;

/**
 * The delay of one direction of a line without a queue: the lowest of this period and of the last one. It includes the difference
 * of the two clocks, so they need not agree (LEDBAT, RFC 6817). A delay counts as the lowest only if several packets in a row
 * have stayed below it, so that jitter does not look like a queue.
 */
final class BaseDelay {
    static final int DELAYS_IN_ROW = 8;

    private final long[] delays = new long[DELAYS_IN_ROW];
    private long count;
    private long lowestMicros = Long.MAX_VALUE;
    private long lastLowestMicros = Long.MAX_VALUE;

    void note(long delayMicros) {
        delays[(int) (count++ % DELAYS_IN_ROW)] = delayMicros;
        long highest = delayMicros;
        for (int i = 0; i < Math.min(count, DELAYS_IN_ROW); i++) {
            highest = Math.max(highest, delays[i]);
        }
        lowestMicros = Math.min(lowestMicros, highest);
    }

    /** Notes that the route has become longer. */
    void raiseTo(long delayMicros) {
        lowestMicros = Math.max(lowestMicros, delayMicros);
        lastLowestMicros = Math.max(lastLowestMicros, delayMicros);
    }

    /** Returns the part of a noted delay that the packet has spent in a queue. */
    long queuedMicrosOf(long delayMicros) {
        return Math.max(0, delayMicros - Math.min(lowestMicros, lastLowestMicros));
    }

    void beginPeriod() {
        lastLowestMicros = lowestMicros;
        lowestMicros = Long.MAX_VALUE;
    }
}

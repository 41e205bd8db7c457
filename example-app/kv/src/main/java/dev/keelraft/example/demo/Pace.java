package dev.keelraft.example.demo;

import org.HdrHistogram.Histogram;

/**
 * Measures how long writes take and how long none is acknowledged, separately before and after the kill of the leader.
 * Times are from {@link System#nanoTime}. This class is thread-safe.
 */
final class Pace {
    /** The measurements from before or after the kill. */
    private static final class Side {
        final Histogram micros = new Histogram(3);
        long longestGapNanos;
    }

    private final Side before = new Side();
    private final Side after = new Side();
    private Side current = before;
    private long previousNanos;
    private boolean any;

    /**
     * Records an acknowledged write.
     *
     * @param sentNanos when its first attempt was sent
     * @param nowNanos when its outcome was known
     */
    synchronized void acknowledged(long sentNanos, long nowNanos) {
        current.micros.recordValue(Math.max(0, nowNanos - sentNanos) / 1000);
        gapUntil(nowNanos);
        any = true;
        previousNanos = nowNanos;
    }

    /** Records that the leader is killed now. The current gap counts as one after the kill. */
    synchronized void leaderKilled() {
        current = after;
    }

    /** Ends the measurement. The time since the last acknowledgement also counts as a gap. */
    synchronized void finish(long nowNanos) {
        gapUntil(nowNanos);
    }

    private void gapUntil(long nowNanos) {
        if (any) {
            current.longestGapNanos = Math.max(current.longestGapNanos, nowNanos - previousNanos);
        }
    }

    /** Returns the number of writes that were acknowledged so far. */
    synchronized long count() {
        return before.micros.getTotalCount() + after.micros.getTotalCount();
    }

    /** Returns the figures from before the kill. */
    synchronized Figures beforeKill() {
        return figures(before);
    }

    /** Returns the figures since the kill. */
    synchronized Figures afterKill() {
        return figures(after);
    }

    private static Figures figures(Side side) {
        return new Figures(
                side.micros.getTotalCount(),
                side.micros.getValueAtPercentile(50) / 1e3,
                side.micros.getValueAtPercentile(99) / 1e3,
                side.micros.getMaxValue() / 1e3,
                side.longestGapNanos / 1e6);
    }

    /**
     * The figures from before or after the kill. The time of a write includes all its attempts.
     *
     * @param count number of acknowledged writes
     * @param p50Millis half of the writes took at most this time
     * @param p99Millis 99 of 100 writes took at most this time
     * @param maxMillis time of the slowest write
     * @param longestGapMillis longest time between two acknowledgements, of all writers together
     */
    record Figures(long count, double p50Millis, double p99Millis, double maxMillis, double longestGapMillis) {}
}

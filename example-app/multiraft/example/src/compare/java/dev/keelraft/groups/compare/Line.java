package dev.keelraft.groups.compare;

import java.time.Duration;

/** One direction of a line of 100 Mbit/s with a round trip of 30 ms. It loses no byte. Any thread may use it. */
final class Line {
    static final long BYTES_PER_SECOND = 12_500_000;
    static final Duration ROUND_TRIP = Duration.ofMillis(30);
    static final String TITLE = "100 Mbit/s with a round trip of 30 ms";

    private long freeAtNanos;

    Line(long nowNanos) {
        freeAtNanos = nowNanos;
    }

    /**
     * Returns how many bytes of commands a second can reach all members, if each process receives through its own line.
     * A process receives the commands of the groups that it does not lead: two thirds, or all if it leads no group.
     */
    static double capacity(int groups) {
        return groups < Cluster.IDS.size() ? BYTES_PER_SECOND : 1.5 * BYTES_PER_SECOND;
    }

    /** Puts bytes on the line after all earlier ones, and returns when the last of them arrives. */
    synchronized long send(int bytes, long nowNanos) {
        freeAtNanos = nowNanos + Math.max(0, freeAtNanos - nowNanos) + bytes * 1_000_000_000L / BYTES_PER_SECOND;
        return freeAtNanos + ROUND_TRIP.toNanos() / 2;
    }
}

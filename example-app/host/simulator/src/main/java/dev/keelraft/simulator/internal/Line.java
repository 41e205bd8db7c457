package dev.keelraft.simulator.internal;

/**
 * One direction between two members that has a delay and a bandwidth. What is sent waits for all that was sent before.
 */
public final class Line {
    /** As much as the queue of the TCP transport holds. */
    private static final long QUEUE_BYTES = 64 << 20;

    final long delayMillis;
    private final double bytesPerMilli;
    private double freeAt;
    private long bytes;

    Line(long delayMillis, long bytesPerMilli) {
        this.delayMillis = delayMillis;
        this.bytesPerMilli = (double) bytesPerMilli;
    }

    /** Returns how many bytes the line has taken. */
    public long bytes() {
        return bytes;
    }

    /** Returns when all bytes have left. */
    long freeAt(long now) {
        return Math.max(now, (long) freeAt);
    }

    boolean isFull(long now) {
        return (freeAt - (double) now) * bytesPerMilli > QUEUE_BYTES;
    }

    void add(long more, long now) {
        bytes += more;
        freeAt = Math.max(freeAt, (double) now) + (double) more / bytesPerMilli;
    }
}

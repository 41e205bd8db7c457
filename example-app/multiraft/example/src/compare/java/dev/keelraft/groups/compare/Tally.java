package dev.keelraft.groups.compare;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts the answers to a load by their latency. Any thread may add one. {@code load.go} does the same: change both. */
final class Tally {
    /** A latency is rounded down to so many binary digits. */
    private static final int LATENCY_BITS = 7;

    private final AtomicLongArray histogram = new AtomicLongArray(Long.SIZE << LATENCY_BITS);
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();

    void add(Call answered, long nowNanos) {
        if (answered.isDone) {
            long nanos = nowNanos - answered.nanos;
            int shift = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(nanos) - LATENCY_BITS);
            histogram.incrementAndGet((shift << LATENCY_BITS) + (int) (nanos >> shift));
        } else {
            failed.incrementAndGet();
            refused.addAndGet(answered.isRefused ? 1 : 0);
        }
    }

    /** Returns the answer to the order of a load that has taken so long. */
    String answer(long nanos) {
        long done = 0;
        StringBuilder pairs = new StringBuilder();
        for (int i = 0; i < histogram.length(); i++) {
            long count = histogram.get(i);
            if (count > 0) {
                long latency = (i & ((1L << LATENCY_BITS) - 1)) << (i >> LATENCY_BITS);
                pairs.append(' ').append(latency).append(' ').append(count);
                done += count;
            }
        }
        return done + " " + failed + " " + nanos + " " + refused + pairs;
    }
}

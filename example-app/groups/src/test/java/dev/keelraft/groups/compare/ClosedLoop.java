package dev.keelraft.groups.compare;

import java.util.Arrays;
import java.util.SplittableRandom;

/** One member's share of a load: each answer is followed by a new request. {@code load.go} does the same: change both. */
final class ClosedLoop {
    private static final int ALL_DRAWS = 1 << 18;

    /** A latency is rounded down to so many binary digits. */
    private static final int LATENCY_BITS = 7;

    private final Calls calls;
    private final int bytes;
    private final int inFlight;
    private final int[] draws = new int[ALL_DRAWS];
    private final long[] histogram = new long[Long.SIZE << LATENCY_BITS];
    private long endNanos;
    private int drawCount;
    private int next;

    /** Draws groups for the whole cluster, keeps those that this member leads, and takes that share of the requests. */
    ClosedLoop(Calls calls, boolean[] led, int bytes, int allInFlight, boolean isSkewed, long seed) {
        this.calls = calls;
        this.bytes = bytes;
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < ALL_DRAWS; i++) {
            double x = random.nextDouble();
            int group = Math.min(led.length - 1, (int) (isSkewed ? Math.pow(led.length + 1, x) - 1 : x * led.length));
            if (led[group]) {
                draws[drawCount++] = group;
            }
        }
        inFlight = (int) Math.ceil((double) allInFlight * drawCount / ALL_DRAWS);
    }

    /** Sends requests for so long, and then waits for the open ones. Returns the answer to the order {@code load}. */
    String run(long millis) throws InterruptedException {
        long begin = System.nanoTime();
        begin(begin + millis * 1_000_000);
        long failed = 0;
        for (int open = inFlight; open > 0; ) {
            Calls.Call call = calls.take();
            failed += call.isDone ? 0 : 1;
            // A refusal can be immediate, so its callback must not repeat it.
            open -= sendUntilEnd(call, System.nanoTime()) ? 0 : 1;
        }
        return Arrays.stream(histogram).sum() + " " + failed + " " + (System.nanoTime() - begin) + pairs(histogram);
    }

    private synchronized void begin(long end) {
        endNanos = end;
        Arrays.fill(histogram, 0);
        for (int i = 0; i < inFlight; i++) {
            Calls.Call call = calls.newCall();
            call.continues = this::answered;
            send(call, System.nanoTime());
        }
    }

    private synchronized boolean answered(Calls.Call call) {
        long now = System.nanoTime();
        histogram[bucket(now - call.nanos)] += call.isDone ? 1 : 0;
        return call.isDone && sendUntilEnd(call, now);
    }

    private synchronized boolean sendUntilEnd(Calls.Call call, long now) {
        if (now - endNanos < 0) {
            send(call, now);
        }
        return now - endNanos < 0;
    }

    private void send(Calls.Call call, long now) {
        next = (next + 1) % drawCount;
        call.group = draws[next];
        call.nanos = now;
        calls.send(call, bytes);
    }

    private static int bucket(long nanos) {
        int shift = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(nanos) - LATENCY_BITS);
        return (shift << LATENCY_BITS) + (int) (nanos >> shift);
    }

    private static String pairs(long[] histogram) {
        StringBuilder pairs = new StringBuilder();
        for (int i = 0; i < histogram.length; i++) {
            if (histogram[i] > 0) {
                long nanos = (i & ((1L << LATENCY_BITS) - 1)) << (i >> LATENCY_BITS);
                pairs.append(' ').append(nanos).append(' ').append(histogram[i]);
            }
        }
        return pairs.toString();
    }
}

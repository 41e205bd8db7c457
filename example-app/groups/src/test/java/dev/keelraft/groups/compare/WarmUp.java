package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Runs the loads in rounds, until the JIT takes little of the processor time. */
final class WarmUp {
    private static final double MAX_JIT_SHARE = 0.1;
    private static final Duration MIN_ROUND = Duration.ofSeconds(2);
    private static final Duration BURST = Duration.ofMillis(400);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

    private WarmUp() {}

    /** Returns the JIT's share of the processor time under load in the last round, or NaN if the limit is zero. */
    static double run(Cluster cluster, List<Row> loads, Duration limit) throws IOException {
        Stopwatch whole = new Stopwatch();
        double share = Double.NaN;
        int bursts = 0;
        while (!whole.exceeds(limit) && !(share < MAX_JIT_SHARE)) {
            double jit = 0;
            double total = 0;
            int end = bursts + Math.max(loads.size(), (int) MIN_ROUND.dividedBy(BURST));
            do {
                Row row = loads.get(bursts++ % loads.size());
                cluster.plan(row, -bursts);
                Usage before = Usage.of(cluster.pids());
                cluster.load(row, BURST);
                Usage used = before.untilNow(cluster.pids());
                jit += used.jit();
                total += used.total();
                yieldToJit(cluster, used);
            } while (bursts < end && !whole.exceeds(limit));
            share = jit / total;
        }
        return share;
    }

    /** Under load, the JIT gets half of a small machine at most. It ends sooner if the load pauses while it is busy. */
    private static void yieldToJit(Cluster cluster, Usage burst) throws IOException {
        int processors = Runtime.getRuntime().availableProcessors();
        Stopwatch paused = new Stopwatch();
        Usage used = burst;
        double busyShare = 0.25;
        while (used.jit() > busyShare * processors * used.clock() && !paused.exceeds(MAX_PAUSE)) {
            Usage before = Usage.of(cluster.pids());
            Stopwatch.sleep(POLL);
            used = before.untilNow(cluster.pids());
            busyShare = 0.6;
        }
    }
}

package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How a warm-up has ended. It runs the loads in rounds, until the JIT takes little of the processor time in each of them.
 *
 * @param jitPercents for each load that has run, the JIT's share in its last round
 */
record WarmUp(double seconds, int loads, Map<Row, Double> jitPercents) {
    /** A JVM counts as warm while its JIT takes less. */
    static final int MAX_JIT_PERCENT = 10;

    private static final Duration MIN_ROUND = Duration.ofSeconds(2);
    private static final Duration BURST = Duration.ofMillis(400);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

    /** While the JIT takes this share of one processor without load, it still has methods to compile. */
    private static final double BUSY_SHARE = 0.5;

    /** Runs at least one burst. Each load at half speed must follow its load at full speed. */
    static WarmUp run(Cluster cluster, List<Row> loads, Duration limit) throws IOException {
        Stopwatch whole = new Stopwatch();
        Map<Row, Double> percents = new HashMap<>();
        Map<Row, Double> rates = new HashMap<>();
        int bursts = 0;
        WarmUp reached;
        do {
            Map<Row, Usage> round = new HashMap<>();
            int end = bursts + Math.max(loads.size(), (int) MIN_ROUND.dividedBy(BURST));
            do {
                Row row = loads.get(bursts++ % loads.size());
                cluster.plan(row, -bursts);
                Usage before = Usage.of(cluster.pids());
                List<long[]> answers = cluster.run(row, BURST, rates.getOrDefault(row.atFullSpeed(), 0.0) / 2);
                yieldToJit(cluster);
                Usage used = before.untilNow(cluster.pids());
                round.merge(row, used, Usage::plus);
                rates.put(row, Turn.of(answers, used, 0).rate());
            } while (bursts < end && !whole.exceeds(limit));
            round.forEach((row, sum) -> percents.put(row, sum.jitPercent()));
            reached = new WarmUp(whole.seconds(), loads.size(), Map.copyOf(percents));
        } while (!reached.isWarm() && !whole.exceeds(limit));
        return reached;
    }

    /**
     * Pauses while the JIT is busy. Under load it competes with all threads of the library, so a small share alone does not
     * show that it has finished.
     */
    private static void yieldToJit(Cluster cluster) throws IOException {
        Stopwatch paused = new Stopwatch();
        Usage used;
        do {
            Usage before = Usage.of(cluster.pids());
            Stopwatch.sleep(POLL);
            used = before.untilNow(cluster.pids());
        } while (used.jit() > BUSY_SHARE * used.clock() && !paused.exceeds(MAX_PAUSE));
    }

    boolean isWarm() {
        return jitPercents.size() == loads && Collections.max(jitPercents.values()) < MAX_JIT_PERCENT;
    }

    @Override
    public String toString() {
        return (isWarm() ? "warm" : "**not warm**") + " after " + Math.round(seconds) + " s: JIT "
                + (int) (double) Collections.max(jitPercents.values()) + " %";
    }
}

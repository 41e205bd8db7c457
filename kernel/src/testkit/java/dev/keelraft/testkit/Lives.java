package dev.keelraft.testkit;

import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.function.LongFunction;

/** Many simulated runs and the sum of their results. */
public final class Lives {
    private final long first;
    private long runs;
    private long millis;
    private long events;
    private long elections;
    private long commits;
    private long operations;
    private long cpuNanos;
    private final Coverage coverage = new Coverage();

    Lives(long first) {
        this.first = first;
    }

    /**
     * Returns the first seed: that of {@code -Dkeel.sim.first}, to repeat earlier runs, or else a new one.
     * {@link #toString()} prints it.
     */
    public static long firstSeed() {
        return Long.getLong("keel.sim.first", System.nanoTime() & 0xffffffffffL);
    }

    /**
     * Simulates one seed after the other until the time is over.
     *
     * @param options the options for each seed
     * @param first the first seed
     * @param seconds the CPU time after which no new run starts; a busy machine thus simulates as much as an idle one
     * @throws AssertionError if a rule is violated, with the smallest schedule that was found for it and the arguments
     *     that repeat the run
     */
    public static Lives simulate(LongFunction<SimulationOptions> options, long first, int seconds) {
        Lives sum = new Lives(first);
        for (long seed = first; !sum.hasUsed(seconds); seed++) {
            sum.check(options, seed);
        }
        return sum;
    }

    /**
     * Simulates a number of seeds, one after the other. Each call with the same arguments tests the same runs.
     *
     * @param options the options for each seed
     * @param first the first seed
     * @param runs the number of seeds
     * @throws AssertionError as {@link #simulate(LongFunction, long, int)}
     */
    public static Lives simulateRuns(LongFunction<SimulationOptions> options, long first, int runs) {
        Lives sum = new Lives(first);
        for (int run = 0; run < runs; run++) {
            sum.check(options, first + run);
        }
        return sum;
    }

    private void check(LongFunction<SimulationOptions> options, long seed) {
        Report report = simulate(options.apply(seed), seed);
        if (report.violation().isPresent()) {
            Simulation.shrink(options.apply(seed), report).check();
            report.check();
        }
    }

    /** Returns whether the runs have taken this many seconds of CPU time. */
    synchronized boolean hasUsed(long seconds) {
        return cpuNanos >= seconds * 1_000_000_000L;
    }

    /** Simulates a seed. Thread-safe. */
    Report simulate(SimulationOptions options, long seed) {
        long cpu = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        Report report = Simulation.run(options, seed);
        add(report, ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - cpu);
        return report;
    }

    private synchronized void add(Report report, long nanos) {
        runs++;
        millis += report.millis();
        events += report.events();
        elections += report.elections();
        commits += report.commits();
        operations += report.operations();
        cpuNanos += nanos;
        coverage.add(report.coverage());
    }

    /** Returns how often each fault and each state occurred. */
    public synchronized Coverage coverage() {
        Coverage copy = new Coverage();
        copy.add(coverage);
        return copy;
    }

    /** Returns the sums in one line. */
    @Override
    public synchronized String toString() {
        double cpu = cpuNanos / 1e9;
        return String.format(
                Locale.ROOT,
                "%,d runs from seed %d on, %.1f hours of virtual time, %,.0f simulated seconds per CPU second, %,d"
                        + " elections, %,d hard faults (%.0f per CPU second), %,d crashes, %,d commits, %,d operations"
                        + " checked, %,.0f events per CPU second",
                runs,
                first,
                millis / 3_600_000.0,
                millis / 1000.0 / cpu,
                elections,
                coverage.hardFaults(),
                coverage.hardFaults() / cpu,
                coverage.of(Fault.Kind.CRASH)
                        + coverage.of(Fault.Kind.POWER_LOSS)
                        + coverage.of(Fault.Kind.POWER_LOSS_WHILE_WRITING)
                        + coverage.of(Fault.Kind.POWER_LOSS_OF_ALL),
                commits,
                operations,
                events / cpu);
    }
}

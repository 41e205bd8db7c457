package dev.keelraft.groups.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What one side has done in one turn of a load.
 *
 * @param refused those of the failed requests that certainly have had no effect
 * @param seconds from the first request to the last answer
 * @param latencies the number of requests by their latency in nanoseconds
 */
record Turn(
        long done,
        long failed,
        long refused,
        double seconds,
        SortedMap<Long, Long> latencies,
        Usage usage,
        long allocatedBytes) {
    private static final Duration MAX_LEAD_IN = Duration.ofMillis(250);

    /** Runs the planned load for so long, and returns the members' answers. */
    interface Run {
        List<long[]> during(Duration length) throws IOException;
    }

    /** Measures after a short load that does not count: the processes were stopped, and other processes filled the caches. */
    static Turn measure(Cluster cluster, Row row, int seed, Options options, Run run) throws IOException {
        Duration length = options.turnLengthOf(row);
        cluster.awaitLeaders(false);
        cluster.plan(row, seed);
        run.during(length.compareTo(MAX_LEAD_IN) < 0 ? length : MAX_LEAD_IN);
        long allocatedBefore = allocated(cluster, options);
        Usage before = Usage.of(cluster.pids());
        List<long[]> answers = run.during(length);
        Usage usage = before.untilNow(cluster.pids());
        return of(answers, usage, allocated(cluster, options) - allocatedBefore);
    }

    private static long allocated(Cluster cluster, Options options) throws IOException {
        return options.showsThreads() ? Cluster.sum(cluster.ask("allocated", Cluster.IDS), 0) : 0;
    }

    /** Adds up the members' answers to {@code load}. */
    static Turn of(List<long[]> answers, Usage usage, long allocatedBytes) {
        SortedMap<Long, Long> latencies = new TreeMap<>();
        long nanos = 0;
        for (long[] answer : answers) {
            nanos = Math.max(nanos, answer[2]);
            for (int i = 4; i < answer.length; i += 2) {
                latencies.merge(answer[i], answer[i + 1], Long::sum);
            }
        }
        return new Turn(
                Cluster.sum(answers, 0),
                Cluster.sum(answers, 1),
                Cluster.sum(answers, 3),
                nanos / 1e9,
                latencies,
                usage,
                allocatedBytes);
    }

    /** Returns this turn and the next one as one. */
    Turn plus(Turn next) {
        SortedMap<Long, Long> both = new TreeMap<>(latencies);
        next.latencies.forEach((latency, count) -> both.merge(latency, count, Long::sum));
        return new Turn(
                done + next.done,
                failed + next.failed,
                refused + next.refused,
                seconds + next.seconds,
                both,
                usage.plus(next.usage),
                allocatedBytes + next.allocatedBytes);
    }

    double rate() {
        return done / seconds;
    }

    /** Returns so many requests as a share of all. */
    double percent(long requests) {
        return 100.0 * requests / (done + failed);
    }

    /** Returns how many requests have succeeded, but only after this time. */
    long doneAfter(Duration latency) {
        return latencies.tailMap(latency.toNanos()).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    double latencyMillis(double share) {
        long seen = 0;
        for (Map.Entry<Long, Long> bucket : latencies.entrySet()) {
            seen += bucket.getValue();
            if (seen >= share * done) {
                return bucket.getKey() / 1e6;
            }
        }
        return Double.NaN;
    }

    /** Returns the processor time of one request, summed over the three processes, with the JIT. */
    double micros() {
        return 1e6 * usage.total() / done;
    }

    double threadMicros(String name) {
        return 1e6 * usage.threads().getOrDefault(name, 0.0) / done;
    }

    double jitPercent() {
        return usage.jitPercent();
    }

    /** Returns the share of the machine that anything else has taken. */
    double othersPercent() {
        int processors = Runtime.getRuntime().availableProcessors();
        return 100 * Math.max(0, usage.machine() - usage.total()) / usage.clock() / processors;
    }

    @Override
    public String toString() {
        return Figures.of(rate()) + "/s, p50 " + Figures.of(latencyMillis(0.5)) + " ms, " + Figures.of(micros())
                + " us each, JIT " + Math.round(jitPercent()) + " %, other processes " + Math.round(othersPercent())
                + " %, " + failed + " failed";
    }
}

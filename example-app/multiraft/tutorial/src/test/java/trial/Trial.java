package trial;

import java.util.*;
import java.util.concurrent.*;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * Measures the store in real processes with 256 MiB of heap, on Linux. It is no part of the tutorial. In this project:
 *
 * <pre>
 *   mvn -B -ntp -q -DskipTests package
 *   java -cp 'target/test-classes:target/*' trial.Trial 4 50
 * </pre>
 */
public final class Trial {
    private static final int CLIENTS = 16;

    private final Cluster cluster;

    private Trial(Cluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws Exception {
        require(String.join(" ", args).matches("[1-9]\\d{0,4} [1-9]\\d{0,4}"), "usage: Trial GROUPS SECONDS");
        int groups = Integer.parseInt(args[0]);
        try (Cluster cluster = new Cluster(3, groups)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            inParallel(3 * groups, i -> cluster.untilOk("create " + i / 3, i % 3 + 1));
            inParallel(groups, group -> cluster.untilOk("read " + group, 1));
            new Trial(cluster).speed(Integer.parseInt(args[1]));
        }
    }

    /** Alternates turns of a second. Each bare database needs each write, so their mean counts. A third is warm-up. */
    private void speed(int seconds) throws Exception {
        for (int id = 4; id <= 6; id++) {
            cluster.startBare(id);
        }
        double[] keel = new double[(seconds + 2) / 3];
        double[] bare = new double[keel.length];
        for (int turn = -keel.length / 2; turn < keel.length; turn++) {
            keel[Math.max(0, turn)] = turn(1);
            bare[Math.max(0, turn)] = turn(4) / 3;
        }
        double[] percent = new double[keel.length];
        Arrays.setAll(percent, turn -> 100 * keel[turn] / bare[turn]);
        System.out.printf(
                "writes a second, %d in flight: median (quartiles) of %d turns%n", Child.IN_FLIGHT, keel.length);
        System.out.printf("Keel %s; bare %s; percent %s%n", quartiles(keel), quartiles(bare), quartiles(percent));
    }

    private double turn(int firstProcess) {
        double[] rates = new double[3];
        inParallel(3, i -> rates[i] = Double.parseDouble(cluster.ask(firstProcess + i, "turn 1000")));
        return Arrays.stream(rates).sum();
    }

    private static String quartiles(double[] values) {
        double[] sorted = Arrays.stream(values).sorted().toArray();
        int last = sorted.length - 1;
        double median = (sorted[last / 2] + sorted[last - last / 2]) / 2;
        return "%.0f (%.0f to %.0f)".formatted(median, sorted[last / 4], sorted[last - last / 4]);
    }

    static void inParallel(int jobs, IntConsumer job) {
        ExecutorService threads = new ForkJoinPool(CLIENTS);
        try {
            IntStream.range(0, Math.min(jobs, CLIENTS))
                    .mapToObj(first -> IntStream.iterate(first, i -> i < jobs, i -> i + CLIENTS))
                    .map(share -> CompletableFuture.runAsync(() -> share.forEach(job), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            threads.shutdownNow();
        }
    }

    static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalStateException(problem);
        }
    }
}

package dev.keelraft;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs case {@code A} or {@code B} of {@link ReplicationBenchmark} and of {@link MicroRaftBenchmark} in short turns, and prints their ratio.
 * JMH runs one after the other, and a shared machine can become a third slower in between.
 */
public final class BesideMicroRaft {
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int WARM_TURNS = 50;
    private static final int TURNS = 101;
    private static final int ROUNDS_BETWEEN_CLOCKS = 100;

    private BesideMicroRaft() {}

    /** Measures the case that the argument names. */
    public static void main(String[] arguments) throws TimeoutException {
        ReplicationBenchmark keel = new ReplicationBenchmark();
        String name = String.join(" ", arguments);
        keel.nodes = 3;
        keel.announceCommits = !name.equals("A unannounced");
        keel.elect();
        MicroRaftBenchmark other = new MicroRaftBenchmark();
        other.elect();
        switch (name) {
            case "A", "A unannounced" -> compare(keel::caseA, other::caseA, 1);
            case "B" -> compare(keel::caseB, other::caseB, RoundBenchmark.BATCH);
            default ->
                throw new IllegalArgumentException(
                        "unknown case " + Arrays.toString(arguments) + ": use A, A unannounced, or B");
        }
    }

    private static void compare(Runnable keel, Runnable other, int entries) {
        for (int turn = 0; turn < WARM_TURNS; turn++) {
            roundsPerSecond(keel);
            roundsPerSecond(other);
        }
        double[] ours = new double[TURNS];
        double[] theirs = new double[TURNS];
        double[] ratios = new double[TURNS];
        for (int turn = 0; turn < TURNS; turn++) {
            ours[turn] = entries * roundsPerSecond(keel);
            theirs[turn] = entries * roundsPerSecond(other);
            ratios[turn] = ours[turn] / theirs[turn];
        }
        System.out.printf(
                "entries/s: Keel %.0f, MicroRaft %.0f; ratio %.2f (quartiles %.2f to %.2f)%n",
                quartile(ours, 2), quartile(theirs, 2), quartile(ratios, 2), quartile(ratios, 1), quartile(ratios, 3));
    }

    private static double roundsPerSecond(Runnable round) {
        long begin = System.nanoTime();
        long rounds = 0;
        while (System.nanoTime() - begin < TURN_NANOS) {
            for (int i = 0; i < ROUNDS_BETWEEN_CLOCKS; i++) {
                round.run();
            }
            rounds += ROUNDS_BETWEEN_CLOCKS;
        }
        return rounds * 1e9 / (System.nanoTime() - begin);
    }

    private static double quartile(double[] values, int number) {
        return Arrays.stream(values).sorted().toArray()[number * values.length / 4];
    }
}

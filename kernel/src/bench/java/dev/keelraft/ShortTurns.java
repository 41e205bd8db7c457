package dev.keelraft;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Alternates between the kernel and a peer. JMH runs one after the other, and a shared machine can become a third slower in between. */
final class ShortTurns {
    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int WARM_TURNS = 50;
    private static final int TURNS = 101;
    private static final int ROUNDS_BETWEEN_CLOCKS = 100;

    private ShortTurns() {}

    /** Prints the rates and their ratio. The peer runs one turn, and returns its rounds per second. */
    static void compare(Runnable keel, String name, DoubleSupplier peer, int operations) {
        for (int turn = 0; turn < WARM_TURNS; turn++) {
            roundsPerSecond(keel);
            peer.getAsDouble();
        }
        double[] ours = new double[TURNS];
        double[] theirs = new double[TURNS];
        double[] ratios = new double[TURNS];
        for (int turn = 0; turn < TURNS; turn++) {
            ours[turn] = operations * roundsPerSecond(keel);
            theirs[turn] = operations * peer.getAsDouble();
            ratios[turn] = ours[turn] / theirs[turn];
        }
        System.out.printf(
                "operations/s: Keel %.0f, %s %.0f; ratio %.2f (quartiles %.2f to %.2f)%n",
                quartile(ours, 2),
                name,
                quartile(theirs, 2),
                quartile(ratios, 2),
                quartile(ratios, 1),
                quartile(ratios, 3));
    }

    static double roundsPerSecond(Runnable round) {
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

package dev.keelraft;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Alternates between the kernel and its peers. JMH runs one after the other, and a shared machine can become a third slower in between. */
final class ShortTurns {
    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int WARM_TURNS = 50;
    private static final int TURNS = 101;
    private static final int ROUNDS_BETWEEN_CLOCKS = 100;

    /** Another library. Its function runs one turn, and returns the rounds per second. */
    record Peer(String name, DoubleSupplier turn) {}

    private ShortTurns() {}

    /** Prints the rates and their ratio for each peer. */
    static void compare(Runnable keel, int operations, Peer... peers) {
        for (int turn = 0; turn < WARM_TURNS; turn++) {
            roundsPerSecond(keel);
            for (Peer peer : peers) {
                peer.turn().getAsDouble();
            }
        }
        double[] ours = new double[TURNS];
        double[][] theirs = new double[peers.length][TURNS];
        for (int turn = 0; turn < TURNS; turn++) {
            ours[turn] = operations * roundsPerSecond(keel);
            for (int i = 0; i < peers.length; i++) {
                theirs[i][turn] = operations * peers[i].turn().getAsDouble();
            }
        }
        for (int i = 0; i < peers.length; i++) {
            print(ours, peers[i].name(), theirs[i]);
        }
    }

    private static void print(double[] ours, String name, double[] theirs) {
        double[] ratios = new double[TURNS];
        Arrays.setAll(ratios, turn -> ours[turn] / theirs[turn]);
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

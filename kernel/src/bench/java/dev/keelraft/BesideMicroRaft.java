package dev.keelraft;

import dev.keelraft.ShortTurns.Peer;
import java.util.Arrays;
import java.util.concurrent.TimeoutException;

/**
 * Runs case {@code A} or {@code B} of {@link ReplicationBenchmark} and of {@link MicroRaftBenchmark} in short turns, and prints their ratio.
 */
public final class BesideMicroRaft {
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
            case "A", "A unannounced" ->
                ShortTurns.compare(
                        keel::caseA, 1, new Peer("MicroRaft", () -> ShortTurns.roundsPerSecond(other::caseA)));
            case "B" ->
                ShortTurns.compare(
                        keel::caseB,
                        RoundBenchmark.BATCH,
                        new Peer("MicroRaft", () -> ShortTurns.roundsPerSecond(other::caseB)));
            default ->
                throw new IllegalArgumentException(
                        "unknown case " + Arrays.toString(arguments) + ": use A, A unannounced, or B");
        }
    }
}

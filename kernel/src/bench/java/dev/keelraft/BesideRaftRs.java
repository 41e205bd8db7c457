package dev.keelraft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Scanner;

/** Runs a case with the kernel and with raft-rs in short turns, and prints their ratio. Needs Rust's {@code cargo}. */
public final class BesideRaftRs {
    private BesideRaftRs() {}

    /** Measures the case that the argument names. */
    public static void main(String[] arguments) throws IOException {
        String name = String.join(" ", arguments);
        Runnable keel = round(name);
        Process peer = new ProcessBuilder(
                        "cargo", "run", "-q", "--release", "--manifest-path", "src/bench/rust/Cargo.toml", name)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (PrintStream turns = new PrintStream(peer.getOutputStream(), true, UTF_8);
                Scanner rates = new Scanner(peer.getInputStream(), UTF_8)) {
            int operations = name.equals("A") || name.equals("R1") ? 1 : RoundBenchmark.BATCH;
            ShortTurns.compare(
                    keel,
                    "raft-rs",
                    () -> {
                        turns.println(ShortTurns.TURN_NANOS);
                        return Double.parseDouble(rates.nextLine());
                    },
                    operations);
        }
    }

    private static Runnable round(String name) {
        ReplicationBenchmark writes = new ReplicationBenchmark();
        writes.nodes = 3;
        writes.announceCommits = true;
        writes.elect();
        return switch (name) {
            case "A" -> writes::caseA;
            case "B" -> writes::caseB;
            case "B1" -> writes::caseB1;
            case "R1" -> new ReadIndexBenchmark()::caseR1;
            case "R64" -> new ReadIndexBenchmark()::caseR64;
            default -> throw new IllegalArgumentException("unknown case '" + name + "': use A, B, B1, R1 or R64");
        };
    }
}

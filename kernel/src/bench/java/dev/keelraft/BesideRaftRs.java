package dev.keelraft;

import dev.keelraft.ShortTurns.Peer;
import java.io.IOException;

/** Runs a case with the kernel and with raft-rs in short turns, and prints their ratio. Needs Rust's {@code cargo}. */
public final class BesideRaftRs {
    private BesideRaftRs() {}

    /** Measures the case that the argument names. */
    public static void main(String[] arguments) throws IOException {
        String name = String.join(" ", arguments);
        Runnable keel = round(name);
        try (PeerProcess peer = new PeerProcess(
                "cargo", "run", "-q", "--release", "--manifest-path", "src/bench/rust/Cargo.toml", name)) {
            int operations = name.equals("A") || name.equals("R1") ? 1 : RoundBenchmark.BATCH;
            ShortTurns.compare(keel, operations, new Peer("raft-rs", peer::turn));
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

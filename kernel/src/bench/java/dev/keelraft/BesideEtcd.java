package dev.keelraft;

import dev.keelraft.ShortTurns.Peer;
import dev.keelraft.model.Message;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Runs the kernel and two releases of etcd's library in short turns. All encode and decode each message. Needs {@code go}. */
public final class BesideEtcd {
    private BesideEtcd() {}

    /** Measures each case that the arguments name in a new JVM, with a heap like that of the Go program. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String path = System.getProperty("java.class.path");
        for (String name : arguments) {
            List<String> command = List.of(
                    java, "-Xms256m", "-Xmx256m", "-XX:+AlwaysPreTouch", "-cp", path, Fork.class.getName(), name);
            if (new ProcessBuilder(command).inheritIO().start().waitFor() != 0) {
                throw new IOException("case " + name + " failed");
            }
        }
    }

    /** The process of one case. */
    static final class Fork {
        private Fork() {}

        public static void main(String[] arguments) throws IOException {
            ReplicationBenchmark keel = new ReplicationBenchmark();
            keel.nodes = 3;
            keel.elect();
            keel.cluster.deliverThrough(BesideEtcd::throughCodec);
            switch (arguments[0]) {
                case "A" -> compare(keel::caseA, 1, ReplicationBenchmark.SMALL_BYTES);
                case "B" -> compare(keel::caseB, RoundBenchmark.BATCH, ReplicationBenchmark.SMALL_BYTES);
                case "C" -> compare(keel::caseC, RoundBenchmark.BATCH, ReplicationBenchmark.LARGE_BYTES);
                default -> throw new IllegalArgumentException("unknown case '" + arguments[0] + "': use A, B or C");
            }
        }
    }

    private static Message throughCodec(Message message) {
        try {
            return MessageCodec.decode(MessageCodec.encode(message), DecodeLimits.DEFAULT);
        } catch (MalformedMessageException e) {
            throw new AssertionError(e);
        }
    }

    private static void compare(Runnable keel, int entries, int bytes) throws IOException {
        System.out.printf(
                "%d x %d B, JDK %d%n", entries, bytes, Runtime.version().feature());
        String count = "-entries=" + entries;
        String size = "-bytes=" + bytes;
        try (PeerProcess older = new PeerProcess(
                        "go", "run", "-C", "src/bench/go", "-tags=etcd36", "-modfile=etcd36.mod", ".", count, size);
                PeerProcess newer = new PeerProcess("go", "run", "-C", "src/bench/go", ".", count, size)) {
            ShortTurns.compare(keel, entries, new Peer("etcd 3.6", older::turn), new Peer("etcd 3.7", newer::turn));
        }
    }
}

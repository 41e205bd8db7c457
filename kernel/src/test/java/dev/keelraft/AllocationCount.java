package dev.keelraft;

import com.sun.management.ThreadMXBean;
import dev.keelraft.model.Message;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * Counts the bytes that the nodes of a group allocate. It runs in a separate JVM that only interprets: a compiler may
 * remove an allocation at any time, so the counts would neither repeat nor show what the source does.
 */
final class AllocationCount {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final int PAYLOAD_BYTES = 16;
    private static final int ROUNDS = 8;

    /**
     * Rounds before the ones that count: afterwards all classes are loaded, and the rings of the logs have enough room.
     */
    private static final int ROUNDS_BEFORE = 20;

    /**
     * The first id. The JDK caches boxed objects only for small numbers, so boxing one of these ids allocates, as with
     * a host's real ids.
     */
    private static final long FIRST_ID = 1L << 40;

    private final PumpedCluster cluster;
    private final List<Message> sent = new ArrayList<>(1 << 10);
    private final List<Message> delivered = new ArrayList<>(1 << 10);
    private final byte[] payload = new byte[PAYLOAD_BYTES];
    private long leaderBytes;
    private long followerBytes;

    private AllocationCount(int nodes) {
        List<Long> voters = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            voters.add(FIRST_ID + i);
        }
        cluster = new PumpedCluster(voters, UnaryOperator.identity());
    }

    /** The bytes that one round allocates: at the leader, and at all followers together. */
    record Bytes(long leader, long followers) {}

    /** Runs in the other JVM; prints the bytes of one round, for the leader and for the followers. */
    public static void main(String[] arguments) {
        AllocationCount count = new AllocationCount(Integer.parseInt(arguments[0]));
        Message batch = count.cluster.proposal(Collections.nCopies(64, count.payload));
        for (int i = -ROUNDS_BEFORE; i < ROUNDS; i++) {
            if (i == 0) {
                count.leaderBytes = 0;
                count.followerBytes = 0;
            }
            count.round(arguments[1], Integer.parseInt(arguments[2]), batch);
        }
        System.out.print(count.leaderBytes / ROUNDS + " " + count.followerBytes / ROUNDS);
    }

    private void round(String kind, int times, Message batch) {
        PumpedCluster.Member leader = cluster.leader();
        long before = THREADS.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < times; i++) {
            switch (kind) {
                case "propose" -> leader.node.propose(payload);
                case "batch" -> leader.node.step(batch);
                case "read" -> leader.node.readIndex(payload);
                case "tick" -> leader.node.tick();
                default -> throw new IllegalArgumentException(kind);
            }
        }
        leaderBytes += THREADS.getCurrentThreadAllocatedBytes() - before;
        pump();
    }

    /** Delivers messages as {@link PumpedCluster#pump} does, and counts the allocations of each node. */
    private void pump() {
        boolean working = true;
        while (working) {
            working = false;
            for (int i = 0; i < cluster.size(); i++) {
                long before = THREADS.getCurrentThreadAllocatedBytes();
                working |= cluster.member(i).handleReadys(sent);
                count(cluster.member(i), THREADS.getCurrentThreadAllocatedBytes() - before);
            }
            for (int i = 0; i < sent.size(); i++) {
                delivered.add(sent.get(i));
            }
            sent.clear();
            for (int i = 0; i < delivered.size(); i++) {
                PumpedCluster.Member receiver = cluster.receiver(delivered.get(i));
                long before = THREADS.getCurrentThreadAllocatedBytes();
                receiver.node.step(delivered.get(i));
                count(receiver, THREADS.getCurrentThreadAllocatedBytes() - before);
            }
            delivered.clear();
        }
    }

    private void count(PumpedCluster.Member member, long bytes) {
        if (member == cluster.leader()) {
            leaderBytes += bytes;
        } else {
            followerBytes += bytes;
        }
    }

    /**
     * Returns the bytes that one round allocates in a group of {@code nodes} nodes.
     *
     * @param kind of input for the leader: {@code propose}, {@code batch} (a message with 64 entries), {@code read},
     *     {@code tick}
     * @param times how often the leader gets this input before the first Ready
     */
    static Bytes ofRound(int nodes, String kind, int times) throws IOException, InterruptedException {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Process process = new ProcessBuilder(
                        java.toString(),
                        "-Xint",
                        "-XX:+UseSerialGC",
                        "-Xmx64m", // beyond 32 GB all references are larger
                        "-cp",
                        System.getProperty("java.class.path"),
                        AllocationCount.class.getName(),
                        Integer.toString(nodes),
                        kind,
                        Integer.toString(times))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (!process.waitFor(Await.SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
            process.destroyForcibly();
            throw new IOException("the other process failed: " + output);
        }
        String[] bytes = output.split(" ", 2);
        return new Bytes(Long.parseLong(bytes[0]), Long.parseLong(bytes[1]));
    }
}

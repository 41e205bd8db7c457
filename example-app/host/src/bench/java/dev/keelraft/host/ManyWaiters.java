package dev.keelraft.host;

import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.sqlite.SqliteStateMachine;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures how 10,000 local waiters and the commands of three nodes in one JVM delay each other. The argument is HEAP
 * or SQLITE. It uses only the API of the last release, so that the two can be compared.
 */
public final class ManyWaiters {
    private static final int WAITERS = 10_000;
    private static final int CLIENTS = 1_024;
    private static final long QUERY_NANOS = 25_000;
    private static final long MILLI = 1_000_000;

    /** A command is the number of a counter, and adds one. The last counter has no waiter. */
    private interface Counters extends StateMachine {
        int get(int key);
    }

    private static final class OnHeap implements Counters {
        private final ByteBuffer counts = ByteBuffer.allocate(Integer.BYTES * (WAITERS + 1));

        @Override
        public byte[] apply(long index, byte[] command) {
            int key = ByteBuffer.wrap(command).getInt();
            counts.putInt(Integer.BYTES * key, get(key) + 1);
            return command;
        }

        @Override
        public int get(int key) {
            return counts.getInt(Integer.BYTES * key);
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] copy = new byte[counts.capacity()];
            counts.get(0, copy);
            return out -> out.write(copy);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            counts.put(0, in.readAllBytes());
        }
    }

    private static final class InSqlite extends SqliteStateMachine implements Counters {
        InSqlite(Path directory) throws IOException {
            super(directory, "CREATE TABLE counts (key INTEGER PRIMARY KEY, n)");
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            PreparedStatement add =
                    db.prepareStatement("INSERT INTO counts VALUES (?, 1) ON CONFLICT DO UPDATE SET n = n + 1");
            add.setInt(1, ByteBuffer.wrap(command).getInt());
            add.executeUpdate();
            return command;
        }

        @Override
        public int get(int key) {
            return query(db -> {
                PreparedStatement get = db.prepareStatement("SELECT total(n) FROM counts WHERE key = ?");
                get.setInt(1, key);
                return get.executeQuery().getInt(1);
            });
        }
    }

    private final RaftGroup<? extends Counters> group;
    private final LongAdder queryNanos = new LongAdder();
    private final LongAdder queries = new LongAdder();

    private ManyWaiters(RaftGroup<? extends Counters> leader) {
        this.group = leader.withTimeout(Duration.ofHours(1));
    }

    public static void main(String[] arguments) throws Exception {
        Path root = Files.createTempDirectory("keel-waiters-");
        List<String> addresses = Ports.reserveAddresses(3);
        List<FutureTask<RaftNode<? extends Counters>>> nodes = new ArrayList<>();
        for (String address : addresses) {
            RaftNode.Builder builder = RaftNode.builder(1, root.resolve("node" + nodes.size()), address, addresses);
            nodes.add(new FutureTask<>(() ->
                    arguments[0].equals("SQLITE") ? builder.startOnDisk(InSqlite::new) : builder.start(OnHeap::new)));
        }
        nodes.forEach(node -> new Thread(node).start());
        try (var first = nodes.get(0).get();
                var second = nodes.get(1).get();
                var third = nodes.get(2).get()) {
            Stream.of(first, second, third)
                    .forEach(node -> node.group().read(state -> true).join());
            first.group().transferLeadership(first.host().member()).join();
            System.out.println(arguments[0] + ": " + new ManyWaiters(first.group()).measure());
        }
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private String measure() {
        var _ = commandsPerSecond(700);
        double alone = loneWaiterMillis();
        double without = commandsPerSecond(1_000);
        queries.reset();
        List<CompletableFuture<Long>> waits =
                IntStream.range(0, WAITERS).mapToObj(key -> await(key, 0)).toList();
        awaitPass();
        propose(WAITERS).join();
        double pass = awaitPass();
        double wakeup = wakeupMillis(waits, 4 * pass);
        queryNanos.reset();
        long begin = System.nanoTime();
        double with = commandsPerSecond(1_000);
        return String.format(
                Locale.ROOT,
                "pass %.0f ms; slowest of 25 wakeups at 250 commands/s %.2f passes; full load %.0f commands/s,"
                        + " with waiters %.0f, whose queries take %.1f %%; command and lone waiter %.2f ms",
                pass,
                wakeup / pass,
                without,
                with,
                100.0 * queryNanos.sum() / (System.nanoTime() - begin),
                alone);
    }

    private CompletableFuture<byte[]> propose(int key) {
        return group.propose(ByteBuffer.allocate(Integer.BYTES).putInt(key).array());
    }

    /** Returns a future of the time of the wakeup. */
    private CompletableFuture<Long> await(int key, int known) {
        return group.awaitChange(
                        state -> {
                            long begin = System.nanoTime();
                            int count = state.get(key);
                            while (System.nanoTime() - begin < QUERY_NANOS) {
                                Thread.onSpinWait();
                            }
                            queryNanos.add(System.nanoTime() - begin);
                            queries.increment();
                            return count;
                        },
                        known)
                .thenApply(any -> System.nanoTime());
    }

    private double awaitPass() {
        long begin = System.nanoTime();
        while (queries.sum() < WAITERS) {
            LockSupport.parkNanos(MILLI);
        }
        queries.reset();
        return (System.nanoTime() - begin) / 1e6;
    }

    private double loneWaiterMillis() {
        List<Long> nanos = new ArrayList<>();
        int count = group.read(state -> state.get(WAITERS)).join();
        for (long end = System.nanoTime() + 300 * MILLI; end - System.nanoTime() > 0; count++) {
            CompletableFuture<Long> wait = await(WAITERS, count);
            group.read(state -> true).join();
            long begin = System.nanoTime();
            propose(WAITERS).join();
            nanos.add(wait.join() - begin);
        }
        return nanos.stream().sorted().toList().get(nanos.size() / 2) / 1e6;
    }

    /** Returns infinity if a waiter is not woken within the limit. */
    private double wakeupMillis(List<CompletableFuture<Long>> waits, double maxMillis) {
        List<CompletableFuture<Long>> delays = new ArrayList<>();
        long begin = System.nanoTime();
        for (int i = 0; i < 25 || !delays.stream().allMatch(CompletableFuture::isDone); i++) {
            long now = System.nanoTime();
            if (TimeUnit.NANOSECONDS.toMillis(now - begin) > maxMillis) {
                return Double.POSITIVE_INFINITY;
            }
            int key = i < 25 ? (24 - i) * WAITERS / 25 : WAITERS;
            var _ = propose(key);
            if (key < WAITERS) {
                delays.add(waits.get(key).thenApply(woken -> woken - now));
            }
            LockSupport.parkNanos(begin + 4 * MILLI * (i + 1) - System.nanoTime());
        }
        return delays.stream().mapToLong(CompletableFuture::join).max().orElseThrow() / 1e6;
    }

    private double commandsPerSecond(int millis) {
        Semaphore clients = new Semaphore(CLIENTS);
        LongAdder done = new LongAdder();
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < millis * MILLI) {
            clients.acquireUninterruptibly();
            var _ = propose(WAITERS).whenComplete((any, failure) -> {
                done.add(failure == null ? 1 : 0);
                clients.release();
            });
        }
        clients.acquireUninterruptibly(CLIENTS);
        return 1e9 * done.sum() / (System.nanoTime() - begin);
    }
}

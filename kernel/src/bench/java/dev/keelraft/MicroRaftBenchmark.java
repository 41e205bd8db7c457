package dev.keelraft;

import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.executor.RaftNodeExecutor;
import io.microraft.model.message.RaftMessage;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Setup;

/**
 * Cases A and B of {@link ReplicationBenchmark} with MicroRaft, the fastest other Raft library on the JVM that was found. Three nodes
 * on one thread, without a store, and with messages that are passed as objects. A round ends when all nodes have applied its entries.
 */
public class MicroRaftBenchmark extends RoundBenchmark {
    private static final int NODES = 3;
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final byte[] small = new byte[16];
    private final Tasks tasks = new Tasks();
    private final List<RaftNode> nodes = new ArrayList<>();
    private final List<Counter> counters = new ArrayList<>();
    private int leader;

    /** Elects a leader. */
    @Setup
    public void elect() throws TimeoutException {
        List<RaftEndpoint> members = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            members.add(new Member(i));
        }
        RaftConfig config = RaftConfig.newBuilder()
                .setLeaderHeartbeatPeriodSecs(1)
                .setLeaderHeartbeatTimeoutSecs(30)
                .build();
        for (RaftEndpoint member : members) {
            Counter counter = new Counter();
            counters.add(counter);
            nodes.add(RaftNode.newBuilder()
                    .setGroupId("benchmark")
                    .setLocalEndpoint(member)
                    .setInitialGroupMembers(members)
                    .setConfig(config)
                    .setExecutor(tasks)
                    .setTransport(new Network())
                    .setStateMachine(counter)
                    .build());
        }
        for (RaftNode node : nodes) {
            var _ = node.start();
        }
        long start = System.nanoTime();
        while (nodes.get(0).getTerm().getLeaderEndpoint() == null) {
            tasks.run();
            if (System.nanoTime() - start > ELECTION_NANOS) {
                throw new TimeoutException("no leader");
            }
        }
        leader = ((Member) nodes.get(0).getTerm().getLeaderEndpoint()).number();
    }

    /** One entry in a round. */
    @Benchmark
    public void caseA() {
        round(1);
    }

    /** 64 entries in a round, one by one. */
    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void caseB() {
        round(BATCH);
    }

    private void round(int entries) {
        long expected = counters.get(leader).applied + entries;
        for (int i = 0; i < entries; i++) {
            var _ = nodes.get(leader).replicate(small);
        }
        // Without a stream or an iterator, whose bytes would count.
        for (int i = 0; i < NODES; i++) {
            while (counters.get(i).applied < expected) {
                tasks.run();
            }
        }
    }

    private record Member(int number) implements RaftEndpoint {
        @Override
        public Object getId() {
            return number;
        }
    }

    private final class Network implements Transport {
        @Override
        public void send(RaftEndpoint target, RaftMessage message) {
            nodes.get(((Member) target).number()).handle(message);
        }

        @Override
        public boolean isReachable(RaftEndpoint endpoint) {
            return true;
        }
    }

    /** Counts the commands of the benchmark. */
    private static final class Counter implements StateMachine {
        private long applied;

        @Override
        public Object runOperation(long commitIndex, Object operation) {
            if (operation instanceof byte[]) {
                applied++;
            }
            return applied;
        }

        @Override
        public void takeSnapshot(long commitIndex, Consumer<Object> chunks) {
            chunks.accept(applied);
        }

        @Override
        public void installSnapshot(long commitIndex, List<Object> chunks) {
            applied = (Long) chunks.get(0);
        }

        @Override
        public Object getNewTermOperation() {
            return "new term";
        }
    }

    /** Runs the tasks of all nodes on the thread of the benchmark. */
    private static final class Tasks implements RaftNodeExecutor {
        private final ArrayDeque<Runnable> ready = new ArrayDeque<>();
        private final PriorityQueue<Later> later = new PriorityQueue<>(Comparator.comparingLong(Later::nanos));

        private record Later(long nanos, Runnable task) {}

        @Override
        public void execute(Runnable task) {
            ready.add(task);
        }

        @Override
        public void submit(Runnable task) {
            ready.add(task);
        }

        @Override
        public void schedule(Runnable task, long delay, TimeUnit unit) {
            later.add(new Later(System.nanoTime() + unit.toNanos(delay), task));
        }

        void run() {
            while (!later.isEmpty() && later.peek().nanos() <= System.nanoTime()) {
                ready.add(later.remove().task());
            }
            for (Runnable task = ready.poll(); task != null; task = ready.poll()) {
                task.run();
            }
        }
    }
}

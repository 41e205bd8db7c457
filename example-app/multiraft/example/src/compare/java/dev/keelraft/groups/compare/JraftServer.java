package dev.keelraft.groups.compare;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.BytesUtil;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDB;

/**
 * One process of SOFAJRaft: a node for each group, with its default log, and one Bolt server for all. Sections 9 and 12 of
 * <a href="https://www.sofastack.tech/projects/sofa-jraft/jraft-user-guide/">its user guide</a> name the settings for a heavy
 * load, and leave their values to measurement. It takes no snapshot, because by default the first one is due after an hour.
 */
final class JraftServer implements Server {
    /** The comparison stops the processes between their turns. That must cause no election. */
    private static final int LONG_TIMEOUT_MILLIS = 36_000_000;

    /** A leader keeps the heartbeats of the timeout with which it was elected: one each second. */
    private static final int ELECTION_MILLIS = 5000;

    private static final int HEARTBEATS_PER_ELECTION = 5;

    /** The library takes these options once for a JVM, and copies them for each new log. */
    private static final ColumnFamilyOptions LOG_OPTIONS;

    /** Gives the groups of each cluster new names, because the library never forgets the pool of a group. */
    private static final AtomicInteger CLUSTERS = new AtomicInteger();

    static {
        // Above 512 KiB of unsent bytes, Bolt would refuse a request. One batch is larger.
        // At twice the capacity of a line, each second of a turn leaves 12.5 MB unsent.
        System.setProperty("bolt.channel_write_buf_low_water_mark", Integer.toString(128 << 20));
        System.setProperty("bolt.channel_write_buf_high_water_mark", Integer.toString(256 << 20));
        // Bolt would close the connections of a stopped process as idle.
        System.setProperty("bolt.tcp.heartbeat.switch", "false");
        // This pool has no queue, and by default rejects a job when 64 threads are busy.
        System.setProperty("jraft.internal.closure.threadpool.size.max", "1024");

        RocksDB.loadLibrary();
        // The commands are random bytes, so compression would only cost time.
        LOG_OPTIONS = StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions()
                .setCompressionPerLevel(List.of())
                .setCompressionType(CompressionType.NO_COMPRESSION);
        StorageOptionsFactory.registerRocksDBColumnFamilyOptions(RocksDBLogStorage.class, LOG_OPTIONS);
    }

    private record Replica(RaftGroupService service, Node node, Machine machine) {}

    /** The state machine completes a write that it applies, so the library runs this only after a failure. */
    private record Write(Call call) implements Closure {
        @Override
        public void run(Status status) {
            if (status.getRaftError() == RaftError.EBUSY) {
                call.refuse(status);
            } else {
                call.fail(status);
            }
        }
    }

    private static final class Machine extends StateMachineAdapter {
        private volatile long commands;

        /** Whether the node leads, and has committed an entry of its term. Before that it refuses reads. */
        private volatile boolean leads;

        @Override
        public void onLeaderStart(long term) {
            leads = true;
        }

        @Override
        public void onLeaderStop(Status status) {
            leads = false;
        }

        @Override
        public void onApply(Iterator entries) {
            long count = commands;
            for (; entries.hasNext(); entries.next()) {
                commands = ++count;
                if (entries.done() instanceof Write write) {
                    write.call.succeed(count);
                }
            }
        }
    }

    private final Start start;
    private final String prefix = "cluster" + CLUSTERS.incrementAndGet() + "-group";
    private final List<PeerId> peers;
    private final List<Replica> replicas = new ArrayList<>();
    private final RaftOptions raftOptions;
    private final ThreadPoolExecutor jobs;
    private final RpcServer rpc;

    JraftServer(Start start) {
        this.start = start;
        peers = start.ports().stream().map(port -> new PeerId(HOST, port)).toList();
        raftOptions = raftOptions(start);
        // Each group has its own RocksDB, which reserves this much memory and disk space. The default is 64 MiB.
        LOG_OPTIONS.setWriteBufferSize(Math.min(64 << 20, (800 << 20) / start.groups()));
        // The groups' default pool has no queue: it starts a thread for each waiting job, and rejects jobs beyond 64.
        int processors = Runtime.getRuntime().availableProcessors();
        jobs = new ThreadPoolExecutor(processors, processors, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
        // The server that the library makes by itself would listen on all interfaces.
        rpc = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(HOST, start.boundPort(), true));
        RaftRpcServerFactory.addRaftRequestProcessors(rpc);
        rpc.init(null);
    }

    private static RaftOptions raftOptions(Start start) {
        RaftOptions options = new RaftOptions();
        // The defaults, and what the other sides do: a sync before each answer, and reads without a lease.
        options.setSync(true);
        options.setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
        // Larger batches than the defaults of 32 commands, 256 KiB for a sync, and 512 KiB for a message.
        options.setApplyBatch(1024);
        options.setMaxAppendBufferSize(1 << 20);
        options.setMaxBodySize(1 << 20);
        // Each group fills four such queues with objects at its start. With many groups, each one has few open
        // requests.
        options.setDisruptorBufferSize(start.groups() <= 10 ? 16_384 : 2048);
        // RocksDB's statistics cost time in each write, and nothing reads them.
        options.setOpenStatistics(false);
        options.setElectionHeartbeatFactor(HEARTBEATS_PER_ELECTION);
        start.settings().forEach((name, value) -> {
            switch (name) {
                case "applyBatch" -> options.setApplyBatch(Integer.parseInt(value));
                case "maxAppendBufferSize" -> options.setMaxAppendBufferSize(Integer.parseInt(value));
                case "maxBodySize" -> options.setMaxBodySize(Integer.parseInt(value));
                case "maxEntriesSize" -> options.setMaxEntriesSize(Integer.parseInt(value));
                case "maxReplicatorInflightMsgs" -> options.setMaxReplicatorInflightMsgs(Integer.parseInt(value));
                case "disruptorBufferSize" -> options.setDisruptorBufferSize(Integer.parseInt(value));
                default ->
                    throw new IllegalArgumentException(
                            "unknown setting " + name + ": use applyBatch,"
                                    + " maxAppendBufferSize, maxBodySize, maxEntriesSize, maxReplicatorInflightMsgs or disruptorBufferSize");
            }
        });
        return options;
    }

    @Override
    public void create(int first, int end) throws IOException {
        for (int group = first; group < end; group++) {
            Machine machine = new Machine();
            NodeOptions options =
                    nodeOptions(Files.createDirectories(start.directory().resolve("group-" + group)));
            options.setFsm(machine);
            ThreadPoolsFactory.registerThreadPool(prefix + group, jobs);
            RaftGroupService service =
                    new RaftGroupService(prefix + group, peers.get(start.id() - 1), options, rpc, true);
            replicas.add(new Replica(service, service.start(false), machine));
        }
    }

    private NodeOptions nodeOptions(Path directory) {
        NodeOptions options = new NodeOptions();
        options.setRaftOptions(raftOptions);
        options.setInitialConf(new Configuration(peers));
        options.setLogUri(directory.resolve("log").toString());
        options.setRaftMetaUri(directory.resolve("meta").toString());
        options.setElectionTimeoutMs(LONG_TIMEOUT_MILLIS);
        // With the defaults of 1 s and 5 s, a cold or overloaded process would repeat its messages.
        options.setRpcConnectTimeoutMs(20_000);
        options.setRpcDefaultTimeout(20_000);
        // Otherwise each group has its own threads for its timers.
        options.setSharedTimerPool(true);
        options.setSharedElectionTimer(true);
        options.setSharedVoteTimer(true);
        options.setSharedStepDownTimer(true);
        options.setSharedSnapshotTimer(true);
        // Each group has such a pool, by default of 26 to 80 threads. Replication does not use it.
        options.setRpcProcessorThreadPoolSize(3);
        return options;
    }

    @Override
    public void elect() throws IOException {
        List<Node> own =
                start.ownGroups().mapToObj(group -> replicas.get(group).node).toList();
        own.forEach(node -> node.resetElectionTimeoutMs(ELECTION_MILLIS));
        for (Node node : own) {
            while (!node.isLeader()) {
                Stopwatch.sleep(Duration.ofMillis(50));
            }
            node.resetElectionTimeoutMs(LONG_TIMEOUT_MILLIS);
        }
    }

    @Override
    public boolean[] led() {
        boolean[] led = new boolean[replicas.size()];
        for (int group = 0; group < led.length; group++) {
            led[group] = replicas.get(group).machine.leads;
        }
        return led;
    }

    @Override
    public void write(Call call, byte[] command) {
        replicas.get(call.group).node.apply(new Task(ByteBuffer.wrap(command), new Write(call)));
    }

    @Override
    public void read(Call call) {
        Replica replica = replicas.get(call.group);
        // A negative timeout saves a timer for each read of a load.
        // Only the check reads on a follower, and it repeats a read that stays without an answer.
        long timeoutMillis = replica.machine.leads ? -1 : 2000;
        replica.node.readIndex(BytesUtil.EMPTY_BYTES, new ReadIndexClosure(timeoutMillis) {
            @Override
            public void run(Status status, long index, byte[] context) {
                if (status.isOk()) {
                    call.succeed(replica.machine.commands);
                } else {
                    call.fail(status);
                }
            }
        });
    }

    @Override
    public void close() throws InterruptedException {
        rpc.shutdown();
        replicas.forEach(replica -> replica.service.shutdown());
        for (Replica replica : replicas) {
            replica.service.join();
        }
        jobs.shutdown();
    }
}

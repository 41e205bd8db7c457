package dev.keelraft.host.compare;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.ElectionState;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.driver.media.PortManager;
import io.aeron.driver.media.UdpChannel;
import io.aeron.logbuffer.Header;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/** Aeron Cluster, with one thread each for its driver, its archive, its consensus and its service, and a client over shared memory. */
final class AeronMember extends Member {
    static {
        System.setProperty("agrona.disable.bounds.checks", "true");
    }

    private final String shared = System.getProperty("compare.memory") + "/driver";
    private final UnsafeBuffer pool = new UnsafeBuffer(POOL);
    private final IdleStrategy clientIdle = idle();
    private final ConsensusModule.Context consensus = new ConsensusModule.Context();

    /** The answers of a session come in the order of its commands. */
    private final long[] answers = new long[MAX_IN_FLIGHT];

    private long received;
    private long taken;
    private volatile boolean leads;

    /** Whether the client has connected since this member leads. */
    private boolean hasClient;

    @SuppressWarnings("NullAway.Init") // The first leads() sets it.
    private AeronCluster client;

    private final class Machine implements ClusteredService {
        private final UnsafeBuffer answer = new UnsafeBuffer(new byte[8]);

        @SuppressWarnings("NullAway.Init") // onStart sets it.
        private IdleStrategy idle;

        @Override
        public void onStart(Cluster cluster, Image snapshot) {
            idle = cluster.idleStrategy();
        }

        @Override
        public void onSessionMessage(
                ClientSession session, long time, DirectBuffer buffer, int offset, int length, Header header) {
            answer.putLong(0, counters[0].add(length));
            while (mustRepeat(session.offer(answer, 0, 8))) {
                idle.idle();
            }
        }

        @Override
        public void onRoleChange(Cluster.Role role) {
            leads = role == Cluster.Role.LEADER;
        }

        @Override
        public void onSessionOpen(ClientSession session, long time) {}

        @Override
        public void onSessionClose(ClientSession session, long time, CloseReason reason) {}

        @Override
        public void onTimerEvent(long correlation, long time) {}

        @Override
        public void onTakeSnapshot(ExclusivePublication publication) {}

        @Override
        public void onTerminate(Cluster cluster) {}
    }

    /** Without this, the sockets that send are bound to all interfaces. */
    private static final class LoopbackPorts implements PortManager {

        @Override
        public InetSocketAddress getManagedPort(UdpChannel channel, InetSocketAddress wanted) {
            return new InetSocketAddress(InetAddress.getLoopbackAddress(), wanted.getPort());
        }

        @Override
        public void freeManagedPort(InetSocketAddress address) {}
    }

    /** Aeron's usual strategy, which spins at first. While another library has its turn, the threads sleep. */
    private IdleStrategy idle() {
        IdleStrategy usual = new BackoffIdleStrategy();
        return new IdleStrategy() {
            @Override
            public void idle(int workCount) {
                if (workCount > 0) {
                    usual.reset();
                } else {
                    idle();
                }
            }

            @Override
            public void idle() {
                if (waits) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
                } else {
                    usual.idle();
                }
            }

            @Override
            public void reset() {
                usual.reset();
            }
        };
    }

    private static boolean mustRepeat(long result) {
        if (result < 0 && result != Publication.BACK_PRESSURED && result != Publication.ADMIN_ACTION) {
            throw new IllegalStateException(Publication.errorString(result));
        }
        return result < 0;
    }

    @Override
    void start() {
        StringBuilder members = new StringBuilder();
        for (int member = 0; member < 3; member++) {
            members.append(member);
            for (int endpoint = 0; endpoint < 5; endpoint++) { // ingress, consensus, log, catch-up, archive
                members.append(',').append(HOST).append(':').append(port(member, endpoint));
            }
            members.append('|');
        }
        String udp = "aeron:udp?endpoint=" + HOST + ":";
        String ipc = "aeron:ipc?term-length=64k";
        int syncLevel = 1;
        int mtu = 8 << 10;
        PortManager ports = new LoopbackPorts();
        MediaDriver.Context driver = new MediaDriver.Context()
                .aeronDirectoryName(shared)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idle())
                .senderPortManager(ports)
                .receiverPortManager(ports)
                .termBufferSparseFile(false)
                .ipcTermBufferLength(4 << 20)
                .mtuLength(mtu)
                .ipcMtuLength(mtu)
                .socketSndbufLength(2 << 20)
                .socketRcvbufLength(2 << 20)
                .initialWindowLength(2 << 20)
                .errorHandler(Throwable::printStackTrace);
        Archive.Context archive = new Archive.Context()
                .archiveDir(directory.resolve("archive").toFile())
                .fileSyncLevel(syncLevel)
                .catalogFileSyncLevel(syncLevel)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(this::idle)
                .controlChannel(udp + port(id, 4))
                .replicationChannel(udp + 0)
                .archiveClientContext(new AeronArchive.Context().controlResponseChannel(udp + 0));
        AeronArchive.Context toArchive = new AeronArchive.Context()
                .aeronDirectoryName(shared)
                .controlRequestChannel(ipc)
                .controlResponseChannel(ipc);
        consensus
                .clusterDir(directory.resolve("cluster").toFile())
                .clusterMembers(members.toString())
                .clusterMemberId(id)
                .fileSyncLevel(syncLevel)
                .ingressChannel("aeron:udp?term-length=64k")
                .isIpcIngressAllowed(true)
                .ingressFragmentLimit(1024)
                .logChannel("aeron:udp?term-length=16m")
                .replicationChannel(udp + 0)
                .sessionTimeoutNs(TimeUnit.MINUTES.toNanos(10))
                .idleStrategySupplier(this::idle)
                .archiveContext(toArchive.clone())
                .errorHandler(Throwable::printStackTrace);
        if (System.getenv("ELECTION_MILLIS") != null) {
            // By default, its followers wait ten seconds for their leader.
            consensus
                    .leaderHeartbeatTimeoutNs(TimeUnit.MILLISECONDS.toNanos(ELECTION_MILLIS))
                    .leaderHeartbeatIntervalNs(TimeUnit.MILLISECONDS.toNanos(ELECTION_MILLIS / 10));
        }
        ClusteredMediaDriver.launch(driver, archive, consensus);
        ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .clusteredService(new Machine())
                .clusterDir(directory.resolve("cluster").toFile())
                .aeronDirectoryName(shared)
                .logFragmentLimit(1024)
                .idleStrategySupplier(this::idle)
                .archiveContext(toArchive.clone())
                .errorHandler(Throwable::printStackTrace));
    }

    @Override
    boolean leads() {
        if (!leads || ElectionState.get(consensus.electionStateCounter()) != ElectionState.CLOSED) {
            hasClient = false;
            return false;
        }
        if (!hasClient) {
            hasClient = true;
            client = AeronCluster.connect(new AeronCluster.Context()
                    .aeronDirectoryName(shared)
                    .ingressChannel("aeron:ipc")
                    .egressChannel("aeron:ipc")
                    .messageTimeoutNs(TimeUnit.SECONDS.toNanos(30))
                    .egressListener((session, time, buffer, offset, length, header) ->
                            answers[(int) (received++ % MAX_IN_FLIGHT)] = buffer.getLong(offset)));
        }
        return true;
    }

    @Override
    void write(int slot, int group, int offset, int length) {
        while (mustRepeat(client.offer(pool, offset, length))) {
            clientIdle.idle(client.pollEgress());
        }
    }

    @Override
    void read(int slot) {
        throw new UnsupportedOperationException("a read would be a command in the log");
    }

    @Override
    boolean isAnswered(int slot, long nanos) {
        if (taken == received) {
            clientIdle.idle(client.pollEgress());
        }
        return taken < received;
    }

    @Override
    long await(int slot) {
        while (taken == received) {
            clientIdle.idle(client.pollEgress());
        }
        return answers[(int) (taken++ % MAX_IN_FLIGHT)];
    }
}

package dev.keelraft.example.server;

import dev.keelraft.example.etcd.ServerStatus;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.RequestValidator;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.kv.wire.Result;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.peer.ConnectionLimit;
import dev.keelraft.example.peer.Peer;
import dev.keelraft.example.peer.PeerOptions;
import dev.keelraft.example.peer.PeerTransport;
import dev.keelraft.example.peer.wire.ClusterDescription;
import dev.keelraft.example.peer.wire.DescribedMember;
import dev.keelraft.example.server.Cluster.ClusterMember;
import dev.keelraft.host.GroupClient;
import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.MemberDataLostException;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A complete member of a cluster: data directory, kernel thread, connections to peers, and etcd's services for clients. Several
 * members can run in one JVM.
 *
 * <p>A permanent failure ends only this member: it no longer serves clients, and {@link #ended} reports the reason. The member
 * is never restarted automatically. The JVM continues to run.
 */
public final class KeelServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KeelServer.class);

    /**
     * The maximum size of an entry: the largest write that etcd's services accept, plus the bytes that a command adds. So a
     * command with a valid write always fits.
     */
    private static final int MAX_ENTRY_BYTES = RequestValidator.MAX_REQUEST_BYTES + (512 << 10);

    private static final long CLOSE_SECONDS = 10;

    /** The only group of the server. */
    private static final long GROUP = 0;

    private final ServerOptions options;
    private final Certificates certificates;
    private final Consumer<Error> onError;
    private final HeapBudget heap;
    private final PeriodicTasks tasks;
    private final Cluster cluster;
    private final boolean isFirstStart;
    private final ExecutorService segmentPreparer;
    private final ClientServers clients;
    private final PeerTransport peers;
    private final RaftHost host;
    private final GroupClient<KeyValueState, Command.Builder, Result> group;
    private final MemberMemory memory;
    private final Measurements measurements = new Measurements();
    private final MonitorServer monitors;

    private final CompletableFuture<Optional<ServerFailure>> ended = new CompletableFuture<>();
    private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Starts a member. When this method returns, the member serves peers and clients, but the group may still have no leader.
     *
     * @throws ServerFailure if the member cannot start; nothing is left running
     */
    public static KeelServer start(ServerOptions options) throws ServerFailure {
        return start(options, error -> {});
    }

    /**
     * Starts a member as {@link #start(ServerOptions)} does.
     *
     * @param onError is called first when an {@link Error} ends the member, on the thread that the error has ended. If memory
     *     is the reason, little else may work: a process that runs only this member should end there
     * @throws ServerFailure if the member cannot start; nothing is left running
     */
    static KeelServer start(ServerOptions options, Consumer<Error> onError) throws ServerFailure {
        KeelServer server = null;
        Wal opened = null;
        Certificates certificates = Certificates.of(options);
        ExecutorService segmentPreparer = Executors.newSingleThreadExecutor(threads("keel-segment-" + options.name()));
        try {
            DataDirectory data = DataDirectory.open(options, certificates.peers(), segmentPreparer);
            opened = data.wal();
            server = new KeelServer(options, certificates, data, segmentPreparer, onError);
            server.serveClients();
            return server;
        } catch (IOException | RuntimeException | ServerFailure | Error e) {
            report(e, onError);
            if (server != null) {
                server.close();
            } else {
                if (opened != null) {
                    opened.close();
                }
                segmentPreparer.shutdown();
            }
            throw e instanceof ServerFailure failure ? failure : ServerFailure.of(e);
        }
    }

    private static void report(Throwable thrown, Consumer<Error> onError) {
        Error error = FatalErrors.in(thrown);
        if (error != null) {
            onError.accept(error);
        }
    }

    /** Starts the host, and joins the group. The server owns the log, unless this constructor throws. */
    private KeelServer(
            ServerOptions options,
            Certificates certificates,
            DataDirectory data,
            ExecutorService segmentPreparer,
            Consumer<Error> onError)
            throws IOException, ServerFailure {
        this.options = options;
        this.certificates = certificates;
        this.onError = onError;
        this.heap = HeapBudget.ofThisProcess().withQuota(options.quotaBytes());
        this.memory = new MemberMemory(heap, this::fail);
        this.tasks = new PeriodicTasks(threads("keel-clock-" + options.name()), this::fail);
        this.cluster = data.cluster();
        this.isFirstStart = data.isNew();
        this.segmentPreparer = segmentPreparer;
        logRecovered(data.wal().recovered());
        HostOptions hostOptions = HostOptions.builder()
                .tick(options.heartbeatInterval())
                .electionTicks(options.electionTicks())
                .maxEntryBytes(MAX_ENTRY_BYTES)
                .snapshotLogBytes(options.snapshotLogBytes())
                .requestTimeout(options.requestTimeout())
                .threads(threads("keel-host-" + options.name()))
                .onFailure(thrown -> report(thrown, onError))
                .listener(HostListener.both(memory, measurements))
                .build();
        ListenAddresses listen = ListenAddresses.of("--listen-peer-urls", options.listenPeerUrls());
        peers = transportOf(cluster, listen, certificates.peers());
        peers.introduce(this::describe);
        try {
            host = RaftHost.over(data.wal(), cluster.id(), cluster.self(), peers, hostOptions);
        } catch (IOException e) {
            throw listen.failure(e);
        }
        try {
            KeyValueApplication application = new KeyValueApplication(attributesOf(options, cluster), memory);
            group = data.isJoined()
                    ? host.join(GROUP, application, addressesOf(cluster))
                    : host.group(GROUP, application, addressesOf(cluster));
        } catch (IOException | RuntimeException | Error e) {
            host.close();
            throw e;
        }
        memory.begin(group::state);
        clients = new ClientServers(options.requestTimeout(), options.name(), tasks);
        monitors = new MonitorServer(threads("keel-monitor-" + options.name()));
        var _ = group.ended().thenAccept(failure -> {
            // Without its group, this member has no task.
            if (failure.isPresent()) {
                host.stop();
            }
        });
        var _ = fatal.thenRun(host::stop);
        var _ = host.ended().thenAccept(this::end);
    }

    /** Ends the member, because a task that it cannot do without has thrown. */
    private void fail(Throwable thrown) {
        Error error = thrown instanceof Error itself
                ? itself
                : new Error("a task of the member has failed: " + thrown, thrown);
        onError.accept(error);
        fatal.complete(error);
    }

    private void logRecovered(Recovered recovered) {
        LOG.info(
                "{} ({}) of cluster {}: log entries {} to {}, {}, start {}, {} bytes of unfinished writes dropped",
                options.name(),
                Long.toHexString(cluster.self()),
                Long.toHexString(cluster.id()),
                recovered.firstIndex(),
                recovered.lastIndex(),
                recovered.hardState(),
                recovered.bootCount(),
                recovered.droppedBytes());
        recovered
                .damagedSnapshots()
                .forEach(file -> LOG.error("the snapshot {} is damaged; an older one is used", file));
    }

    private static PeerTransport transportOf(Cluster cluster, ListenAddresses listen, Optional<Tls> tls) {
        PeerOptions limits = new PeerOptions(
                MAX_ENTRY_BYTES,
                PeerOptions.DEFAULT_MAX_SNAPSHOT_BYTES,
                PeerOptions.DEFAULT_QUEUE_MESSAGES,
                PeerOptions.DEFAULT_QUEUE_BYTES,
                PeerOptions.DEFAULT_CONNECT_TIMEOUT,
                PeerOptions.DEFAULT_SNAPSHOT_STALL_TIMEOUT,
                PeerOptions.DEFAULT_KEEPALIVE_TIMEOUT);
        List<Peer> others = cluster.members().stream()
                .filter(member -> member.id() != cluster.self())
                .map(KeelServer::peerOf)
                .toList();
        return new PeerTransport(cluster.id(), peerOf(cluster.selfMember()), others, limits, listen.addresses(), tls);
    }

    private static Map<Long, String> addressesOf(Cluster cluster) {
        Map<Long, String> addresses = new HashMap<>();
        cluster.members().forEach(member -> addresses.put(member.id(), addressOf(member)));
        return addresses;
    }

    private static String addressOf(ClusterMember member) {
        return PeerUrls.text(member.peerUrls().stream().map(URI::toString).toList());
    }

    /* Asks for the newest state: the new member must be in the answer, but this member may not have applied its
     * addition yet. */
    private CompletableFuture<ClusterDescription> describe(boolean atOnce) {
        if (atOnce) {
            return CompletableFuture.completedFuture(describe(group.state()));
        }
        return group.linearizableState(options.requestTimeout())
                .handle((state, failure) -> describe(failure == null ? state : group.state()));
    }

    /** Returns the description of the cluster for a process that wants to join it. */
    private ClusterDescription describe(KeyValueState state) {
        ClusterDescription.Builder description = ClusterDescription.newBuilder()
                .setClusterId(cluster.id())
                .setToken(cluster.token())
                .setAppliedIndex(group.status().appliedIndex())
                .setIsDiskFull(group.status().isDiskFull());
        new ClusterMembers(group)
                .list(state)
                .forEach(member -> description.addMembers(DescribedMember.newBuilder()
                        .setId(member.getID())
                        .setName(member.getName())
                        .addAllPeerUrls(member.getPeerURLsList())));
        return description.build();
    }

    private static Peer peerOf(ClusterMember member) {
        return new Peer(member.id(), member.name(), member.peerUrls());
    }

    private static MemberAttributes attributesOf(ServerOptions options, Cluster cluster) {
        ClusterMember self = cluster.selfMember();
        return MemberAttributes.newBuilder()
                .setId(self.id())
                .setName(self.name())
                .setVersion(KeyValueState.VERSION)
                .addAllPeerUrls(self.peerUrls().stream().map(URI::toString).toList())
                .addAllClientUrls(options.advertiseClientUrls().stream()
                        .map(URI::toString)
                        .toList())
                .build();
    }

    private static ThreadFactory threads(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, prefix + "-" + count.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        };
    }

    private void serveClients() throws ServerFailure {
        int others =
                peers.maxConnections() + (options.listenMetricsUrls().isEmpty() ? 0 : MonitorServer.MAX_CONNECTIONS);
        int connections = Math.min(OpenFiles.ofThisProcess().clientConnections(others), heap.clientConnections());
        ClientBackend backend = new ClientBackend(
                cluster,
                group,
                memory,
                new OtherMembers(peers),
                heap,
                HostAccess.partsOf(host).greetings());
        MonitorPages pages = new MonitorPages(backend, measurements, options.requestTimeout());
        clients.start(
                ListenAddresses.of("--listen-client-urls", options.listenClientUrls()),
                backend,
                pages,
                new ConnectionLimit("clients", connections),
                certificates.clients(),
                options.retention(),
                options.watchProgressInterval());
        monitors.start(
                ListenAddresses.of("--listen-metrics-urls", options.listenMetricsUrls()),
                certificates.clients(),
                pages);
        tasks.every(Duration.ofSeconds(1), () -> backend.givePromisedVotes(options.requestTimeout()));
        tasks.every(Duration.ofSeconds(1), () -> memory.tick(options.dataDirectory()));
        tasks.every(Certificates.PAUSE, certificates::refresh);
        if (ended.isDone()) {
            // The member ended before all of its servers had started, so that its end could not shut them all down.
            throw ended.join().orElseThrow();
        }
        LOG.info(
                "{} serves clients at {}, up to {} connections, and peers at {}",
                options.name(),
                options.listenClientUrls(),
                connections,
                options.listenPeerUrls());
    }

    private void end(Optional<Throwable> hostFailure) {
        Optional<Throwable> failure = hostFailure
                .or(() -> group.ended().getNow(Optional.empty()))
                .or(() -> Optional.ofNullable(fatal.getNow(null)));
        failure.ifPresent(thrown -> LOG.error("{} stops: {}", options.name(), thrown.getMessage()));
        try {
            clients.shutdown();
        } finally {
            ended.complete(failure.map(ServerFailure::of));
        }
    }

    /**
     * Returns a future that completes when the member has stopped: empty if the member was {@linkplain #close() closed},
     * otherwise with the failure. After a failure, the caller must still call {@link #close}, on another thread than the one
     * that completes the future.
     */
    public CompletableFuture<Optional<ServerFailure>> ended() {
        return ended.copy();
    }

    /** Returns the status of this member. */
    public ServerStatus status() {
        return ClientBackend.statusOf(cluster, group.status());
    }

    /** Returns the state after the last entry that this member has applied. */
    public KeyValueState state() {
        return group.state();
    }

    /** Returns the number of leaders' snapshots that this member has installed since it started. */
    long installedSnapshots() {
        return group.installedSnapshots();
    }

    /**
     * Stops the member. A leader first transfers its leadership. Then the member no longer serves clients, answers the clients
     * that wait, and closes the log. Returns after some seconds at most; a second call does nothing.
     */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        // As in etcd, clients are served until another member leads: the writes of this moment go to the new leader.
        host.handOver();
        tasks.close();
        clients.shutdown();
        host.close();
        clients.close(Duration.ofSeconds(CLOSE_SECONDS));
        monitors.close();
        segmentPreparer.shutdown();
        // Only a directory that has never taken part may be deleted.
        if (isFirstStart
                && group.status().term() == 0
                && group.ended().getNow(Optional.empty()).orElse(null) instanceof MemberDataLostException) {
            undoFirstStart();
        }
        LOG.info("{} has stopped", options.name());
    }

    /* The operator mounts a disk there, or adds the member again with an empty directory. */
    private void undoFirstStart() {
        try {
            DataDirectory.undoFirstStart(options.dataDirectory());
        } catch (IOException e) {
            LOG.warn("the new files in {} cannot be deleted: {}", options.dataDirectory(), e.toString());
        }
    }
}

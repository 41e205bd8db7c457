package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.disk.DataDirectory;
import dev.keelraft.host.internal.disk.FormerData;
import dev.keelraft.host.internal.disk.IdentityFile;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.OwnAddress;
import dev.keelraft.host.internal.node.CommandLine;
import dev.keelraft.host.internal.node.Node;
import dev.keelraft.host.internal.node.Query;
import dev.keelraft.host.internal.node.Standing;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The real surroundings of a {@link Node}: its directory, its threads, and its port. */
final class NodeProcess<M extends StateMachine> implements Node.Surroundings {
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(3);

    /** Starts the group on a host. */
    interface Starter<M extends StateMachine> {
        RaftGroup<M> start(RaftHost host, boolean bootstraps, Map<Long, String> members) throws IOException;
    }

    /** What a process was started with. */
    record Settings(CommandLine line, Path directory, String listen, HostOptions host, TcpOptions tcp) {}

    final Node node;
    private final Settings settings;
    private final Starter<M> starter;

    /** The owner of the log at the start. */
    private final Optional<WalIdentity> stored;

    /** For the queries of this process. */
    private final Context asking;

    /** For the port, until the transport takes it over. */
    private final Context listening;

    private final ScheduledThreadPoolExecutor thread;

    // These belong to the monitor of this object.
    private Address listenAt;
    private @Nullable Port port;
    private @Nullable RaftHost host;
    private @Nullable RaftGroup<M> group;
    private boolean isClosed;

    /** Whether the node has decided for an empty directory. A log that appears meanwhile is not its own. */
    private boolean isNew;

    NodeProcess(Settings settings, Starter<M> starter) throws IOException {
        this.settings = settings;
        this.starter = starter;
        listenAt = Address.toListenAt(settings.listen);
        FormerData.finish(settings.directory);
        isNew = DataDirectory.isNew(settings.directory);
        if (!Files.isDirectory(settings.directory)) {
            Files.createDirectories(settings.directory);
        }
        stored = Wal.identityIn(settings.directory);
        ClusterIdentity identity =
                stored.isPresent() ? IdentityFile.read(settings.directory, stored.get()) : ClusterIdentity.NONE;
        node = new Node(this, settings.line, stored, identity, new SecureRandom());
        asking = newContext();
        listening = newContext();
        thread = new ScheduledThreadPoolExecutor(
                1, task -> asking.network.threads.create("node", task), new ThreadPoolExecutor.DiscardPolicy());
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        thread.setKeepAliveTime(1, TimeUnit.SECONDS);
        thread.allowCoreThreadTimeOut(true);
    }

    private Context newContext() {
        return new Context(
                settings.line.cluster(),
                0,
                settings.tcp,
                new Network(settings.tcp.threads, Buffers.forClients()),
                true);
    }

    /** Answers the queries of other processes, until the host opens. */
    synchronized void listen() throws IOException {
        if (listenAt.hasName()) {
            InetSocketAddress own = new OwnAddress(InetAddress::getAllByName, System::nanoTime, this::pause)
                    .await(listenAt, ChronoUnit.FOREVER.getDuration());
            listenAt = new Address(own.getAddress().getHostAddress(), own.getPort());
        }
        port = new Port(listening, listenAt, new Queries(listening, node));
        port.start();
    }

    private void pause(long millis) throws IOException, InterruptedException {
        if (listening.awaitClose(millis)) {
            throw new IOException("the node is closed");
        }
    }

    @Override
    public CompletableFuture<Standing> ask(String address, Query query) {
        CompletableFuture<Standing> reply = new CompletableFuture<>();
        asking.network.runBlocking(0, () -> {
            try {
                reply.complete(Queries.ask(asking, Address.ofMember(address).get(0), query));
            } catch (IOException | RuntimeException e) {
                reply.completeExceptionally(e);
            }
        });
        return reply;
    }

    @Override
    public void later(long millis, Runnable task) {
        var _ = thread.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public synchronized <T> T withLog(WalIdentity owner, Node.LogWork<T> work) throws IOException {
        checkOpen();
        try (Wal wal = isNew
                ? Wal.create(settings.directory, owner, WalOptions.defaults())
                : Wal.open(settings.directory, owner, WalOptions.defaults())) {
            isNew = false;
            return work.run(wal);
        }
    }

    @Override
    public synchronized void setDataAside() throws IOException {
        checkOpen();
        FormerData.setAside(settings.directory, stored.orElseThrow());
        isNew = true;
    }

    @Override
    public boolean isJoining() {
        return DataDirectory.isJoining(settings.directory);
    }

    @Override
    public synchronized void setJoining(boolean isJoining) throws IOException {
        if (!isClosed) {
            DataDirectory.setJoining(settings.directory, isJoining);
        }
    }

    @Override
    public synchronized Node.Started open(WalIdentity identity, boolean bootstraps, Map<Long, String> members)
            throws IOException {
        checkOpen();
        stopListening();
        TcpTransport transport =
                new TcpTransport(identity.clusterId(), identity.memberId(), listenAt.toString(), settings.tcp);
        transport.takeQueries(context -> new Queries(context, node));
        HostOptions options = settings.host.toBuilder().requireAllFounders(true).build();
        host = RaftHost.open(settings.directory, identity.clusterId(), identity.memberId(), transport, options);
        group = starter.start(host, bootstraps, members);
        return new Node.Started(host, group);
    }

    private void checkOpen() throws IOException {
        if (isClosed) {
            throw new IOException("the node is closed");
        }
    }

    synchronized RaftHost host() {
        return requireNonNull(host);
    }

    synchronized RaftGroup<M> group() {
        return requireNonNull(group);
    }

    private void stopListening() {
        if (port != null) {
            port.close();
            port = null;
        }
        close(listening);
    }

    private static void close(Context context) {
        context.close();
        context.network.close();
        context.network.join(CLOSE_PATIENCE);
    }

    void close() {
        RaftHost opened;
        synchronized (this) {
            isClosed = true;
            stopListening();
            opened = host;
        }
        thread.shutdown();
        close(asking);
        if (opened != null) {
            opened.close();
        }
    }
}

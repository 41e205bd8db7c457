package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.host.internal.member.OwnIdentity;
import dev.keelraft.host.internal.net.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;

/**
 * Serves the groups of a host to {@link RaftClient}s in other processes, on a separate port from the one that the
 * members use.
 *
 * <pre>{@code
 * ClientPort port = ClientPort.open(host, "0.0.0.0:7100", TcpOptions.builder().tls(() -> context).build());
 * port.serve(jobs, (queue, query) -> queue.stateOf(query));
 * }</pre>
 *
 * <p>Any process that can connect may send any command and any query. So beyond the loopback, the port needs
 * {@link TcpOptions.Builder#tls} or {@link TcpOptions.Builder#plaintext}. With TLS, a client needs a certificate that
 * the {@code SSLContext} trusts. Use different certificate authorities for clients and
 * for members, or a client could impersonate a member.
 *
 * <p>The port accepts up to {@link TcpOptions.Builder#maxClients} connections, and serves them on one thread. All
 * connections together may have {@code queueMessages} requests and {@code queueBytes} bytes in flight, and up to
 * {@code queueBytes} bytes of responses may be queued. The connections take at most half of the free file descriptors, and each byte limit is at most an eighth of the heap. When a limit is exceeded, the port tells the client which limit.
 * It keeps up to 65,536 {@linkplain RemoteGroup#awaitChange waits} with {@code queueBytes} bytes; further waits poll.
 * The port closes a connection that sends nothing, or reads nothing, for {@code silenceTimeout}.
 */
public final class ClientPort implements AutoCloseable {
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(3);

    private final Context context;
    private final Port port;
    private final Service service;
    private final Duration requestTimeout;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private final OwnIdentity identity;
    private final ServedClient.Load load;
    private final int maxClients;
    private final Semaphore places;

    ClientPort(RaftHost host, Address address, TcpOptions options, ProcessLimits limits) throws IOException {
        Network network = new Network(options.threads, Buffers.forClients());
        this.context = new Context(host.cluster(), host.member(), options, network, false);
        this.service = new Service(host.member(), limits.clientBytes(options));
        this.requestTimeout = HostAccess.partsOf(host).requestTimeout();
        this.identity = HostAccess.partsOf(host).greetings().identity();
        this.load = new ServedClient.Load(limits.clientBytes(options));
        this.maxClients = limits.clients(options);
        this.places = new Semaphore(maxClients);
        this.port = new Port(context, address, this::admit);
        port.start();
    }

    /**
     * Opens a client port, which closes when the host stops. Waits up to a minute until a name leads to this machine.
     *
     * @param listen {@code host:port} or {@code [IPv6 address]:port}. With port 0, the system chooses a free one: see
     *     {@link #port}
     * @throws IOException if the address is in use, or is not an address of this machine
     * @throws IllegalArgumentException if the address is beyond the loopback, and the options have neither TLS nor plaintext
     */
    public static ClientPort open(RaftHost host, String listen, TcpOptions options) throws IOException {
        requireNonNull(host, "host");
        requireNonNull(options, "options");
        ClientPort opened = new ClientPort(
                host, Address.toListenAt(requireNonNull(listen, "listen")), options, ProcessLimits.now());
        // An action on the host's future alone would keep a closed port on the heap.
        var _ = CompletableFuture.anyOf(host.ended(), opened.closed).thenRun(opened::stop);
        return opened;
    }

    /**
     * Makes a group of the host available to clients, for commands and reads, until the group stops. If the group is
     * started again, call this method again.
     *
     * @param queries computes the response from the state machine and the bytes of a query, under the same rules as the
     *     query of {@link RaftGroup#read}. If it throws, the failure is reported to the client
     */
    public <M extends StateMachine> void serve(RaftGroup<M> group, BiFunction<M, byte[], byte[]> queries) {
        service.serve(requireNonNull(group, "group"), requireNonNull(queries, "queries"));
    }

    /** Returns the local port number. */
    public int port() {
        return port.number();
    }

    /** Returns how many clients are connected. */
    public int clients() {
        return context.isClosed() ? 0 : maxClients - places.availablePermits();
    }

    private Runnable admit(Connection connection, Hello hello) throws RefusedException {
        if (hello.purpose() != Hello.CLIENT) {
            throw new RefusedException(
                    "this is the port for clients, and not that of the members; correct the address");
        }
        if (hello.cluster() != context.identity.cluster()) {
            throw new RefusedException("the cluster ids differ: the client wants cluster " + Hello.name(hello.cluster())
                    + ", and member " + Hello.name(context.identity.member()) + " belongs to cluster "
                    + Hello.name(context.identity.cluster()));
        }
        context.sockets.checkMember(connection, 0);
        if (!places.tryAcquire()) {
            throw new RefusedException("member " + Hello.name(context.identity.member()) + " has " + maxClients
                    + " clients already; use one RaftClient for each process, or raise "
                    + (maxClients < context.options.maxClients
                            ? "the member's limit on open files (ulimit -n)"
                            : "TcpOptions.Builder.maxClients"));
        }
        return new ServedClient(context, connection, hello, service, identity, load, requestTimeout, places::release)
                ::start;
    }

    private void stop() {
        service.close();
        port.close();
        context.close();
        context.network.close();
        context.timer.shutdown();
    }

    /** Closes the port and all connections. The clients fail over to other members. */
    @Override
    public void close() {
        stop();
        closed.complete(true);
        context.network.join(CLOSE_PATIENCE);
    }
}

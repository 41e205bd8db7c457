package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.client.Calls;
import dev.keelraft.host.internal.client.ChosenCluster;
import dev.keelraft.host.internal.client.Request;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.HostThreads;
import dev.keelraft.host.internal.threads.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A client for the groups of a cluster, for use in another process. It connects to the {@link ClientPort}s of the
 * members. This class is thread-safe, and one client is enough for a process.
 *
 * <pre>{@code
 * List<String> addresses = List.of("10.0.0.1:7100", "10.0.0.2:7100", "10.0.0.3:7100");
 * TcpOptions options = TcpOptions.builder().tls(() -> context).build();
 * try (RaftClient client = RaftClient.connect(CLUSTER, addresses, options)) {
 *     byte[] result = client.group(GROUP).propose(command).join();
 * }
 * }</pre>
 *
 * <p>The client keeps a connection to each address. It sends the requests of a group to the group's leader if the
 * leader is at one of the addresses, and otherwise to any member. All clients of a process that have the same
 * {@linkplain TcpOptions.Builder#threads thread factory} share two threads.
 *
 * <p>The client stays with the cluster that most answering addresses lead to at its first request. It refuses any
 * other cluster, even one with the same id, such as a second deployment or a cluster that was bootstrapped again.
 */
public final class RaftClient implements AutoCloseable {
    private static final Duration USUAL_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);
    private static final int ADDRESSES_MAX = 256;

    /** For how long the choice of the cluster waits for addresses that do not answer. */
    private static final long CHOICE_MILLIS = 1_000;

    private final Context context;
    private final List<ClientLink> links;
    private final Calls calls;
    private final ChosenCluster chosen;
    private final Runnable tick;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /** Stands for this client in the futures, which refuse to block one of its threads. */
    private final HostThreads threads = new HostThreads(Optional.empty());

    private RaftClient(long cluster, List<Address> addresses, TcpOptions options) {
        context = new Context(cluster, 0, options, ClientNetworks.acquire(options.threads), false);
        calls = new Calls(new Links(), Clock.SYSTEM, options.queueBytes);
        chosen = new ChosenCluster(addresses.size());
        links = IntStream.range(0, addresses.size())
                .mapToObj(place -> new ClientLink(
                        context, addresses.get(place), calls, place, this::asClient, chosen, this::review))
                .toList();
        tick = () -> asClient(calls::tick);
    }

    /**
     * Creates a client, which connects in the background. No member has to be running yet.
     *
     * @param cluster the id of the cluster
     * @param addresses the addresses of the client ports, each as {@code host:port} or {@code [IPv6 address]:port}. The
     *     list may include addresses of members that will be added later
     * @param options the client uses the TLS settings, the connection timeouts, {@code maxMessageBytes} as the limit
     *     for one request or response, and {@code queueBytes} as the limit for all pending requests
     * @throws IllegalArgumentException if there is no address or more than 256, or if an address is malformed
     */
    public static RaftClient connect(long cluster, List<String> addresses, TcpOptions options) {
        List<Address> parsed = Address.ofList(requireNonNull(addresses, "addresses"));
        if (parsed.isEmpty() || parsed.size() > ADDRESSES_MAX) {
            throw new IllegalArgumentException(
                    "a client needs 1 to " + ADDRESSES_MAX + " addresses, and has " + parsed.size());
        }
        RaftClient client = new RaftClient(cluster, parsed, requireNonNull(options, "options"));
        client.start();
        return client;
    }

    private void start() {
        links.forEach(ClientLink::start);
        context.network.repeat(tick, Network.TICK_MILLIS);
        context.network.runBlocking(CHOICE_MILLIS, () -> {
            chosen.stopWaiting();
            review();
        });
    }

    private void review() {
        links.forEach(ClientLink::review);
    }

    /** Runs a task on a shared thread. Meanwhile the futures of this client refuse to block that thread. */
    private void asClient(Runnable task) {
        Worker worker = new Worker(threads, "client", false);
        Worker before = worker.enter();
        try {
            task.run();
        } finally {
            worker.leave(before);
        }
    }

    /**
     * Returns a handle for a group that the members serve, without contacting them. All handles for the same id share
     * one session, which the first command opens.
     */
    public RemoteGroup group(long id) {
        return new RemoteGroup(calls, threads, id, USUAL_TIMEOUT, context.options.maxMessageBytes);
    }

    /**
     * Closes the sessions and the connections. Pending requests fail, but their commands may still be executed. If no
     * member responds within two seconds, a session stays open until newer sessions evict it.
     */
    @Override
    public void close() {
        CompletableFuture<?>[] closed = calls.groups().stream()
                .map(id -> group(id).withTimeout(CLOSE_PATIENCE).closeSession())
                .toArray(CompletableFuture<?>[]::new);
        if (threads.mayWait() && links.stream().anyMatch(link -> link.member() != 0)) {
            HostThreads.await(CompletableFuture.allOf(closed), CLOSE_PATIENCE.toNanos());
        }
        calls.stop();
        context.close();
        context.network.forget(tick);
        if (!isClosed.getAndSet(true)) {
            // The operating system closes a socket only after the selector has woken up.
            context.network.execute(() -> {});
            ClientNetworks.release(context.options.threads, CLOSE_PATIENCE);
        }
    }

    private final class Links implements Calls.Wire {
        @Override
        public int count() {
            return links.size();
        }

        @Override
        public long memberAt(int connection) {
            return links.get(connection).member();
        }

        @Override
        public boolean send(int connection, Request request) {
            return links.get(connection).send(request);
        }

        @Override
        public void served(int connection, long group) {
            chosen.served(connection, group);
        }

        @Override
        public void reconnect(int connection) {
            links.get(connection).reconnect();
        }

        @Override
        public String troubles() {
            return links.stream().map(ClientLink::trouble).collect(Collectors.joining());
        }

        @Override
        public boolean isRefused() {
            return links.stream().allMatch(ClientLink::isRefused);
        }
    }
}

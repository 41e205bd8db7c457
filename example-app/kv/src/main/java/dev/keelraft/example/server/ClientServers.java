package dev.keelraft.example.server;

import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.etcd.Retention;
import dev.keelraft.example.net.Entrance;
import dev.keelraft.example.net.Pages;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.peer.ConnectionLimit;
import dev.keelraft.example.peer.EventLoops;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Serves etcd's API to clients, at each address where the member listens for clients, with its own threads.
 *
 * <p>The thread that waits for a connection also handles its requests, and sends the answers. With another thread in between, each
 * request would wait twice until that thread wakes up. Only reads of many keys have threads of their own.
 */
final class ClientServers {
    /** The maximum number of open calls on one connection of a client; further calls wait in the client. */
    private static final int MAX_CALLS_PER_CONNECTION = 10_000;

    private static final Duration THREAD_PATIENCE = Duration.ofSeconds(1);

    private final Duration requestTimeout;
    private final ExecutorService longReads;
    private final PeriodicTasks tasks;
    private final EventLoops network;

    /** One thread may add servers while another thread shuts the servers down. */
    private final List<Server> servers = new CopyOnWriteArrayList<>();

    private final List<EtcdServices> services = new CopyOnWriteArrayList<>();

    /**
     * Creates the threads, and serves no client yet.
     *
     * @param requestTimeout the maximum time that a client waits
     * @param name the name of the member, for the names of the threads
     * @param tasks not on a thread of the network: with 100,000 leases such a task takes as long as many requests
     */
    ClientServers(Duration requestTimeout, String name, PeriodicTasks tasks) {
        this.tasks = tasks;
        this.requestTimeout = requestTimeout;
        longReads = Executors.newFixedThreadPool(
                2 * Runtime.getRuntime().availableProcessors(), new DefaultThreadFactory("keel-client-" + name, true));
        // With netty's default of two threads for each processor, each thread wakes up for fewer requests.
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        network = EventLoops.fastest(threads, new DefaultThreadFactory("keel-client-net-" + name, true));
    }

    /**
     * Serves clients at these addresses.
     *
     * @param pages answers requests that are not of gRPC
     * @param limit the limit on the connections at all of the addresses together
     * @param tls for addresses of URLs that begin with {@code https}
     * @param retention how much of the past the leader keeps
     * @param progressInterval see {@link EtcdServices#notifyOfProgress}
     * @throws ServerFailure if the server cannot listen at one of the addresses; the addresses before it are served
     */
    void start(
            ListenAddresses listen,
            KeyValueBackend backend,
            Pages pages,
            ConnectionLimit limit,
            Optional<Tls> tls,
            Retention retention,
            Duration progressInterval)
            throws ServerFailure {
        EtcdServices etcd = new EtcdServices(backend, threads(), requestTimeout);
        services.add(etcd);
        etcd.keep(retention);
        etcd.notifyOfProgress(progressInterval);
        for (InetSocketAddress address : listen.addresses()) {
            Optional<Tls> secure = listen.secure().contains(address) ? tls : Optional.empty();
            Server server = NettyServerBuilder.forAddress(address, new Entrance(secure, pages).forGrpc())
                    .channelFactory(() -> limit.applyTo(EventLoops.fastestServerChannel()))
                    .bossEventLoopGroup(network.group())
                    .workerEventLoopGroup(network.group())
                    .directExecutor()
                    .addServices(etcd.definitions())
                    .fallbackHandlerRegistry(EtcdServices.missingMethods())
                    .intercept(limit.memory())
                    .maxInboundMessageSize(EtcdServices.MAX_INBOUND_MESSAGE_BYTES)
                    .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                    // etcd's clients ping idle connections. By default, gRPC would treat these pings as abuse, and
                    // close the connection.
                    .permitKeepAliveTime(5, TimeUnit.SECONDS)
                    .permitKeepAliveWithoutCalls(true)
                    .build();
            try {
                servers.add(server.start());
            } catch (IOException e) {
                throw new ListenAddresses(listen.flag(), List.of(address)).failure(e);
            }
        }
    }

    private EtcdServices.Threads threads() {
        return new EtcdServices.Threads() {
            @Override
            public Executor ofCall() {
                return network.current();
            }

            @Override
            public Executor forLongWork() {
                return longReads;
            }

            @Override
            public void every(Duration pause, Runnable task) {
                tasks.every(pause, task);
            }
        };
    }

    /** Refuses further calls, and ends streams; other calls in progress continue. Any thread may call this method, any number of times. */
    void shutdown() {
        servers.forEach(Server::shutdown);
        services.forEach(EtcdServices::endStreams);
    }

    /** Ends the calls in progress, and all threads. Answers that are complete are still sent. */
    void close(Duration patience) {
        shutdown();
        long deadline = System.nanoTime() + patience.toNanos();
        try {
            for (Server server : servers) {
                if (!server.awaitTermination(1, TimeUnit.SECONDS)) {
                    server.shutdownNow();
                    server.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                }
            }
        } catch (InterruptedException e) {
            servers.forEach(Server::shutdownNow);
            Thread.currentThread().interrupt();
        }
        longReads.shutdown();
        network.close(THREAD_PATIENCE);
    }
}

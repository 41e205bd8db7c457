package dev.keelraft.example.etcd;

import dev.keelraft.testsupport.Await;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs the services on a free port of this machine, for a group of one member. */
public final class TestServer {
    private final ExecutorService executor = Executors.newFixedThreadPool(2);
    private final Server server;

    /** Starts a server with an empty state. */
    public TestServer() throws IOException {
        this(new DirectBackend());
    }

    private TestServer(DirectBackend backend) throws IOException {
        this(backend, backend::register);
    }

    /**
     * Starts a server for any backend.
     *
     * @param register receives the URL for clients
     */
    public TestServer(KeyValueBackend backend, Consumer<String> register) throws IOException {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .executor(executor)
                .maxInboundMessageSize(EtcdServices.MAX_INBOUND_MESSAGE_BYTES)
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true);
        new EtcdServices(backend, allOn(executor), EtcdServices.DEFAULT_TIMEOUT)
                .definitions()
                .forEach(builder::addService);
        server = builder.build().start();
        register.accept(url());
    }

    /** Returns the threads of services that have only this executor. */
    static EtcdServices.Threads allOn(Executor executor) {
        return allOn(executor, task -> {});
    }

    /** Returns the same threads, and tells which tasks should run each second. */
    static EtcdServices.Threads allOn(Executor executor, Consumer<Runnable> eachSecond) {
        return new EtcdServices.Threads() {
            @Override
            public Executor ofCall() {
                return executor;
            }

            @Override
            public Executor forLongWork() {
                return executor;
            }

            @Override
            public void every(Duration pause, Runnable task) {
                eachSecond.accept(task);
            }
        };
    }

    /** Returns the URL for clients. */
    public String url() {
        return "http://127.0.0.1:" + server.getPort();
    }

    /** Stops the server. */
    public void stop() throws InterruptedException {
        server.shutdownNow().awaitTermination(Await.SECONDS, TimeUnit.SECONDS);
        executor.shutdownNow();
    }
}

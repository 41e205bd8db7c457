package dev.keelraft.example.etcd;

import dev.keelraft.testsupport.Await;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Serves etcd's API within this process, and lets a test decide when a second passes. */
final class LocalServices {
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final DirectBackend backend = new DirectBackend();
    private final List<Runnable> eachSecond = new ArrayList<>();
    private final EtcdServices services;
    private final Server server;
    private final ManagedChannel channel;

    LocalServices() throws IOException {
        String name = InProcessServerBuilder.generateName();
        InProcessServerBuilder builder = InProcessServerBuilder.forName(name);
        services = new EtcdServices(backend, TestServer.allOn(executor, eachSecond::add), EtcdServices.DEFAULT_TIMEOUT);
        services.definitions().forEach(builder::addService);
        server = builder.fallbackHandlerRegistry(EtcdServices.missingMethods())
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    EtcdServices services() {
        return services;
    }

    DirectBackend backend() {
        return backend;
    }

    ManagedChannel channel() {
        return channel;
    }

    /** Lets the thread that sends events wait for a latch. */
    void holdSender(CountDownLatch latch) {
        awaitSender();
        executor.execute(() -> {
            try {
                latch.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Waits until the thread that sends events has done what it has been given. */
    void awaitSender() {
        CompletableFuture.runAsync(() -> {}, executor).join();
    }

    /** Lets some seconds pass for the services. */
    void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            backend.pass(Duration.ofSeconds(1));
            eachSecond.forEach(Runnable::run);
        }
    }

    void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(Await.SECONDS, TimeUnit.SECONDS);
        server.shutdownNow().awaitTermination(Await.SECONDS, TimeUnit.SECONDS);
        executor.shutdownNow();
    }
}

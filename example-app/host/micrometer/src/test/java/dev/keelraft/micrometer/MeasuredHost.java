package dev.keelraft.micrometer;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/** A host that reports to its metrics. It is not watched yet. */
final class MeasuredHost implements AutoCloseable {
    static final Duration PAUSE = Duration.ofMillis(5);

    /** A host refuses requests when a sync takes two election timeouts, or an election three. */
    static final int ELECTION_TICKS = 300;

    final KeelMetrics metrics;
    final String address;
    final RaftHost host;

    MeasuredHost(Path directory, KeelMetrics metrics) throws IOException {
        this(directory, metrics, 1, Ports.reserveAddress());
    }

    MeasuredHost(Path directory, KeelMetrics metrics, long member, String address) throws IOException {
        this.metrics = metrics;
        this.address = address;
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(ELECTION_TICKS)
                .requestTimeout(Await.PATIENCE)
                .listener(metrics)
                .build();
        host = RaftHost.open(
                directory, 1, member, new TcpTransport(1, member, address, TcpOptions.defaults()), options);
    }

    static void awaitGauge(MeterRegistry registry, double value, String name, String... tags) {
        Await.that(
                name + " with " + String.join(" ", tags) + " is " + value,
                () -> registry.find(name).tags(tags).gauges().stream().anyMatch(gauge -> gauge.value() == value));
    }

    RaftGroup<Diary> watched(long id) throws IOException {
        return watched(id, Diary::new);
    }

    /** Starts a group that has only this member, watches it, and waits until it is ready. */
    <M extends StateMachine> RaftGroup<M> watched(long id, Supplier<M> machines) throws IOException {
        RaftGroup<M> group = host.group(id, machines, Map.of(host.member(), address));
        metrics.watch(group);
        Await.that("a leader", () -> group.health().join().isReady());
        return group;
    }

    @Override
    public void close() {
        host.close();
        metrics.close();
    }
}

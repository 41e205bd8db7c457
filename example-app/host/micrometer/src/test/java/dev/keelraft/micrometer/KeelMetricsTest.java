package dev.keelraft.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VersionedCounter;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeelMetricsTest {
    @TempDir
    Path directory;

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final KeelMetrics metrics = new KeelMetrics(registry, Duration.ofMillis(5));
    private RaftHost host;
    private RaftGroup<Diary> group;

    @BeforeEach
    void start() throws IOException {
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(MeasuredHost.ELECTION_TICKS)
                .requestTimeout(Await.PATIENCE)
                .listener(metrics)
                .build();
        host = RaftHost.open(
                directory.resolve("data"), 1, 1, new TcpTransport(1, 1, "127.0.0.1:0", TcpOptions.defaults()), options);
        group = host.group(7, Diary::new, Map.of(1L, "127.0.0.1:1"));
        metrics.watch(host);
        metrics.watch(group);
        awaitGauge(1, "keel.health", "state", "ready");
    }

    @AfterEach
    void close() {
        host.close();
        metrics.close();
    }

    private void awaitGauge(double value, String name, String... tags) {
        Await.that(
                name + " is " + value,
                () -> registry.find(name).tags(tags).gauges().stream().anyMatch(gauge -> gauge.value() == value));
    }

    @Test
    void requests_count_under_their_group_if_that_is_watched() throws IOException {
        RaftGroup<Diary> other = host.group(8, Diary::new, Map.of(1L, "127.0.0.1:1"));
        Await.that("a leader", () -> other.health().join().isReady());

        group.propose(new byte[1]).join();
        other.read(Diary::lines).join();
        assertThatThrownBy(group.propose(1234, 1, new byte[1])::join).hasMessageContaining("expired");

        Await.that(
                "the meters",
                () -> registry.timer("keel.requests", "group", "7", "kind", "command")
                                        .count()
                                == 1
                        && registry.timer("keel.requests", "group", "other", "kind", "read")
                                        .count()
                                == 1
                        && registry.counter(
                                                "keel.requests.failed",
                                                "group",
                                                "7",
                                                "kind",
                                                "command",
                                                "failure",
                                                "session_expired")
                                        .count()
                                == 1);
        assertThat(registry.get("keel.log.syncs").timer().count()).isPositive();
        assertThat(registry.get("keel.log.size").gauge().value()).isPositive();
    }

    @Test
    void the_gauges_follow_the_members_and_the_end_of_the_group() throws IOException {
        group.openSession().join();
        group.addReplica(2, Ports.reserveAddress()).join();
        awaitGauge(1, "keel.sessions", "group", "7");
        awaitGauge(0, "keel.follower.reachable", "member", "2");
        assertThat(registry.get("keel.follower.lag").gauge().value()).isPositive();

        group.remove(2).join();
        Await.that("no follower", () -> registry.find("keel.follower.lag").gauge() == null);
        host.close();
        awaitGauge(1, "keel.health", "state", "stopped");
        awaitGauge(0, "keel.health", "state", "ready");

        metrics.close();
        assertThat(registry.getMeters()).noneMatch(Gauge.class::isInstance);
    }

    @Test
    void a_gauge_shows_that_this_member_differs() throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            List<RaftGroup<VersionedCounter>> groups = new ArrayList<>();
            for (long id = 1; id <= 3; id++) {
                groups.add(members.open(id, TcpMembers.options().compareStatesEvery(Duration.ofMillis(20)))
                        .group(1, () -> new VersionedCounter(1, new AtomicInteger()), members.upTo(3)));
            }
            metrics.watch(groups.get(0));
            awaitGauge(0, "keel.differs", "group", "1");

            TcpMembers.done(() -> groups.get(0).read(counter -> counter.error = 1));
            Await.that(
                    "a comparison",
                    () -> groups.get(1)
                            .propose(new byte[1])
                            .handle((any, failure) -> groups.get(0).differs())
                            .join());
            awaitGauge(1, "keel.differs", "group", "1");
        }
    }

    @Test
    void the_page_on_monitoring_names_each_meter() throws IOException {
        String page = Files.readString(Path.of("../docs/how-to/monitor.md"));

        assertThat(registry.getMeters())
                .isNotEmpty()
                .allSatisfy(
                        meter -> assertThat(page).contains("`" + meter.getId().getName() + "`"));
    }
}

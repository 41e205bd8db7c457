package dev.keelraft.micrometer;

import static dev.keelraft.micrometer.MeasuredHost.PAUSE;
import static dev.keelraft.micrometer.MeasuredHost.awaitGauge;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hosts that report to one registry. */
class SeveralHostsTest {
    @TempDir
    Path directory;

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final List<MeasuredHost> hosts = new ArrayList<>();

    @AfterEach
    void close() {
        hosts.forEach(MeasuredHost::close);
    }

    private MeasuredHost host(String... tags) throws IOException {
        MeasuredHost added = new MeasuredHost(
                directory.resolve("data" + hosts.size()), new KeelMetrics(registry, PAUSE, Tags.of(tags)));
        hosts.add(added);
        added.metrics.watch(added.host);
        return added;
    }

    @Test
    void hosts_with_their_own_tags_have_their_own_meters() throws IOException {
        MeasuredHost orders = host("cluster", "orders");
        MeasuredHost users = host("cluster", "users");
        orders.watched(1).propose(new byte[1]).join();
        users.watched(1);

        users.host.close();

        awaitGauge(registry, 1, "keel.health", "cluster", "users", "state", "stopped");
        awaitGauge(registry, 1, "keel.health", "cluster", "orders", "state", "ready");
        Await.that("the command", () -> commands("cluster", "orders") == 1);
        assertThat(commands("cluster", "users")).isZero();
    }

    @Test
    void each_meter_has_the_tags_of_its_host_and_goes_when_its_metrics_close() throws IOException {
        MeasuredHost orders = withAllMeters(host("cluster", "orders"));
        assertThat(registry.getMeters())
                .allMatch(meter -> "orders".equals(meter.getId().getTag("cluster")));

        orders.close();

        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void each_key_of_the_meters_is_refused_as_a_tag_of_a_host() throws IOException {
        withAllMeters(host());

        assertThat(registry.getMeters().stream()
                        .flatMap(meter -> meter.getId().getTags().stream())
                        .map(Tag::getKey)
                        .distinct())
                .containsExactlyInAnyOrder("group", "state", "member", "kind", "failure")
                .allSatisfy(key -> assertThatIllegalArgumentException()
                        .isThrownBy(() -> new KeelMetrics(new SimpleMeterRegistry(), Tags.of(key, "1")))
                        .withMessageContaining("use the tag " + key));
    }

    @Test
    void a_host_with_other_keys_is_refused_and_leaves_no_meter() {
        registry.config().commonTags("application", "shop");
        new KeelMetrics(registry, Tags.of("cluster", "orders"));
        new KeelMetrics(registry, Tags.of("cluster", "users"));
        List<Meter> before = registry.getMeters();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new KeelMetrics(registry, Tags.of("name", "carts")))
                .withMessageContainingAll("[application, name]", "[application, cluster]");
        assertThat(registry.getMeters()).containsExactlyInAnyOrderElementsOf(before);
    }

    @Test
    void a_shared_gauge_shows_the_worse_value_of_either_host() throws IOException {
        for (int stopping = 0; stopping < 2; stopping++) {
            List<MeasuredHost> two = List.of(host(), host());
            for (MeasuredHost each : two) {
                each.watched(1);
            }
            awaitGauge(registry, 1, "keel.health", "state", "ready");

            two.get(stopping).host.close();
            awaitGauge(registry, 1, "keel.health", "state", "stopped");
            assertThat(registry.get("keel.health").tag("state", "ready").gauge().value())
                    .isZero();

            two.get(stopping).close();
            awaitGauge(registry, 1, "keel.health", "state", "ready");
            two.get(1 - stopping).close();
            assertThat(registry.getMeters()).noneMatch(Gauge.class::isInstance);
        }
    }

    @Test
    void a_shared_timer_stays_when_one_host_deletes_its_group() throws IOException {
        MeasuredHost leaving = host();
        leaving.watched(1);
        leaving.watched(2);
        RaftGroup<Diary> staying = host().watched(1);

        leaving.host.delete(1).join();
        leaving.host.delete(2).join();
        Await.that(
                "no group 2",
                () -> registry.find("keel.requests").tag("group", "2").timer() == null);
        staying.propose(new byte[1]).join();

        Await.that("the command", () -> commands() == 1);
    }

    @Test
    void the_next_host_without_tags_continues_the_timers() throws IOException {
        for (int round = 1; round <= 2; round++) {
            MeasuredHost next = host();
            next.watched(1).propose(new byte[1]).join();
            next.close();

            assertThat(commands()).isEqualTo(round);
        }
    }

    private long commands(String... tags) {
        return registry.get("keel.requests")
                .tags("group", "1", "kind", "command")
                .tags(tags)
                .timer()
                .count();
    }

    /** Causes the meters that exist only after a failure, or with another member. */
    private MeasuredHost withAllMeters(MeasuredHost host) throws IOException {
        RaftGroup<Diary> group = host.watched(1);
        assertThatThrownBy(group.propose(1234, 1, new byte[1])::join).hasMessageContaining("expired");
        group.addReplica(2, Ports.reserveAddress()).join();
        awaitGauge(registry, 0, "keel.follower.reachable");
        return host;
    }
}

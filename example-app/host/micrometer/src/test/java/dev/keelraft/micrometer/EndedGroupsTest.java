package dev.keelraft.micrometer;

import static dev.keelraft.micrometer.MeasuredHost.PAUSE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.MemberDataLostException;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Garbage;
import dev.keelraft.testsupport.Ports;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which meters stay when a group or its host ends. */
class EndedGroupsTest {
    private static final class Failing implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            throw new IllegalStateException("a bug of the application");
        }

        @Override
        public SnapshotWriter snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final Path directory;
    private final MeasuredHost first;

    EndedGroupsTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        first = new MeasuredHost(directory.resolve("first"), new KeelMetrics(registry, PAUSE));
    }

    @AfterEach
    void close() {
        first.close();
    }

    @Test
    void a_deleted_group_leaves_no_meter() throws IOException {
        first.metrics.watch(first.host);
        List<Meter> before = registry.getMeters();
        RaftGroup<Diary> group = first.watched(7);
        assertThatThrownBy(group.propose(1234, 1, new byte[1])::join).hasMessageContaining("expired");
        group.addReplica(2, Ports.reserveAddress()).join();
        MeasuredHost.awaitGauge(registry, 0, "keel.follower.reachable", "group", "7");
        assertThat(registry.find("keel.requests.failed").counters()).hasSize(1);

        first.host.delete(7).join();

        awaitNoMeters(7);
        assertThat(registry.getMeters()).containsExactlyInAnyOrderElementsOf(before);
    }

    @Test
    void a_deleted_group_frees_its_state() throws IOException {
        Garbage garbage = new Garbage();
        first.metrics.watch(first.host);
        first.watched(7, () -> garbage.watch("the state", new Diary()));
        assertThat(garbage.reachable()).containsExactly("the state");

        first.host.delete(7).join();

        Await.that("the state is unreachable", () -> garbage.reachable().isEmpty());
    }

    @Test
    void a_deleted_group_leaves_no_meter_if_the_host_is_not_watched() throws IOException {
        first.watched(7);

        first.host.delete(7).join();

        awaitNoMeters(7);
    }

    @Test
    void a_failed_group_raises_its_alert_until_it_is_deleted() throws IOException {
        first.metrics.watch(first.host);
        fail(7);

        assertAlertStays(7, "stopped");
        first.host.delete(7).join();
        awaitNoMeters(7);
    }

    @Test
    void a_failed_group_raises_its_alert_if_the_host_is_not_watched() throws IOException {
        fail(7);

        assertAlertStays(7, "stopped");
    }

    @Test
    void a_failed_group_that_is_started_again_ends_its_alert_and_can_be_deleted() throws IOException {
        fail(7);
        awaitState(7, "stopped");

        first.watched(7);

        awaitState(7, "ready");
        first.host.delete(7).join();
        awaitNoMeters(7);
    }

    @Test
    void a_group_that_fails_before_it_has_data_raises_its_alert() throws IOException {
        first.metrics.watch(first.host);
        try (MeasuredHost second = second()) {
            Map<Long, String> founders = Map.of(1L, first.address, 2L, second.address);
            RaftGroup<Diary> known = second.host.group(7, Diary::new, founders);
            first.host.group(7, Diary::new, founders).propose(new byte[1]).join();
            known.read(Diary::lines).join();
            first.close();

            try (MeasuredHost wiped =
                    new MeasuredHost(directory.resolve("wiped"), new KeelMetrics(registry, PAUSE), 1, first.address)) {
                RaftGroup<Diary> group = wiped.host.group(7, Diary::new, founders);
                wiped.metrics.watch(wiped.host);
                wiped.metrics.watch(group);
                Await.that("the end of the group", () -> group.ended().isDone());
                assertThat(group.ended().join()).containsInstanceOf(MemberDataLostException.class);
                assertThat(wiped.host.groups()).isEmpty();

                assertAlertStays(wiped, 7, "stopped");
            }
        }
    }

    @Test
    void a_removed_member_shows_that_until_it_deletes_the_group_and_has_gauges_again_when_it_returns()
            throws IOException {
        first.metrics.watch(first.host);
        try (MeasuredHost second = second()) {
            Map<Long, String> members = Map.of(1L, first.address, 2L, second.address);
            RaftGroup<Diary> group = first.watched(7);
            second.host.join(7, Diary::new, members);
            group.add(2, second.address).join();
            group.remove(1).join();

            assertAlertStays(7, "removed");
            first.host.delete(7).join();
            awaitNoMeters(7);

            first.metrics.watch(first.host.join(7, Diary::new, members));
            awaitState(7, "joining");
            assertThat(registry.find("keel.requests").tag("group", "7").timers())
                    .isNotEmpty();
        }
    }

    @Test
    void a_host_that_ends_takes_its_gauge_along_and_its_groups_raise_their_alert_until_the_next_host_runs()
            throws IOException {
        first.metrics.watch(first.host);
        first.watched(7);

        first.host.close();

        Await.that("no size", () -> registry.find("keel.log.size").gauge() == null);
        awaitState(7, "stopped");
        try (MeasuredHost next = new MeasuredHost(directory.resolve("first"), first.metrics, 1, first.address)) {
            next.metrics.watch(next.host);
            assertAlertStays(next, 7, "stopped");
            next.watched(7);
            awaitState(7, "ready");
            assertThat(registry.get("keel.log.size").gauge().value()).isPositive();
        }
    }

    private MeasuredHost second() throws IOException {
        return new MeasuredHost(
                directory.resolve("second"), new KeelMetrics(new SimpleMeterRegistry()), 2, Ports.reserveAddress());
    }

    private void fail(long id) throws IOException {
        RaftGroup<Failing> group = first.watched(id, Failing::new);
        var _ = group.propose(new byte[1]);
        assertThat(group.ended().join()).isPresent();
    }

    private void assertAlertStays(long id, String state) throws IOException {
        assertAlertStays(first, id, state);
    }

    /*
     * When the meters of a later group are gone, the metrics have decided about the earlier group too. The later group
     * is joined, since a member that has lost its data founds none.
     */
    private void assertAlertStays(MeasuredHost owner, long id, String state) throws IOException {
        awaitState(id, state);
        Map<Long, String> members = Map.of(1L, owner.address, 9L, Ports.reserveAddress());
        owner.metrics.watch(owner.host.join(99, Diary::new, members));
        awaitState(99, "joining");
        owner.host.delete(99).join();
        awaitNoMeters(99);
        assertThat(registry.get("keel.health")
                        .tags("group", "" + id, "state", "ready")
                        .gauge()
                        .value())
                .isZero();
    }

    private void awaitState(long id, String state) {
        MeasuredHost.awaitGauge(registry, 1, "keel.health", "group", "" + id, "state", state);
    }

    private void awaitNoMeters(long id) {
        Await.that(
                "no meter of group " + id,
                () -> registry.getMeters().stream()
                        .noneMatch(
                                meter -> Long.toString(id).equals(meter.getId().getTag("group"))));
    }
}

package dev.keelraft.host;

import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static dev.keelraft.host.fixtures.SingleMember.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A host with real files, whose groups have one member each. */
@ExtendWith(QuietHosts.class)
@LongRun
class HostOnFilesTest {
    private static final int GROUPS = 3;

    @TempDir
    private Path parent = Path.of("");

    private static HostOptions.Builder quick() {
        return HostOptions.builder()
                .tick(Duration.ofMillis(50))
                .electionTicks(SingleMember.PATIENT_ELECTION)
                .requestTimeout(SingleMember.PATIENCE);
    }

    private RaftHost open(HostOptions options) throws IOException {
        return RaftHost.open(
                parent.resolve("data"), SingleMember.CLUSTER, SingleMember.ID, new NoTransport() {}, options);
    }

    private static List<RaftGroup<Store>> startGroups(RaftHost host) throws IOException {
        List<RaftGroup<Store>> groups = new ArrayList<>();
        for (int id = 0; id < GROUPS; id++) {
            groups.add(host.group(id, Store::new, Map.of(SingleMember.ID, "a")));
        }
        Await.that(
                "all groups to have a leader, or to have ended",
                () -> groups.stream()
                        .allMatch(group -> group.status().leader() == SingleMember.ID
                                || group.ended().isDone()));
        return groups;
    }

    private Wal openLog() {
        return Wal.open(
                parent.resolve("data"), new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), WalOptions.defaults());
    }

    @Test
    void each_group_takes_snapshots_of_its_own_and_continues_from_them() throws IOException {
        HostOptions options = quick().snapshotLogBytes(4000).build();
        List<Map<String, Long>> before = new ArrayList<>();
        try (RaftHost host = open(options)) {
            List<RaftGroup<Store>> groups = startGroups(host);
            for (int i = 0; i < 30; i++) {
                for (int id = 0; id < GROUPS; id++) {
                    get(groups.get(id).propose(Store.put("k" + i % (5 + id), 500)));
                }
            }
            for (RaftGroup<Store> group : groups) {
                before.add(get(group.read(Store::writes)));
            }
        }
        try (Wal log = openLog()) {
            for (long id = 0; id < GROUPS; id++) {
                assertThat(log.recovered(id).snapshot().index())
                        .as("group %d", id)
                        .isPositive();
                assertThat(log.storage(id).firstIndex()).as("group %d", id).isGreaterThan(1);
            }
        }
        try (RaftHost host = open(options)) {
            List<RaftGroup<Store>> groups = startGroups(host);
            for (int id = 0; id < GROUPS; id++) {
                assertThat(get(groups.get(id).read(Store::writes)))
                        .hasSize(5 + id)
                        .isEqualTo(before.get(id));
            }
        }
    }

    @Test
    void a_host_that_is_closed_ends_its_groups_and_refuses_requests() throws IOException {
        RaftHost host = open(quick().build());
        RaftGroup<Store> group = startGroups(host).get(0);
        get(group.propose(Store.put("a", 10)));
        host.close();
        host.close();
        assertThat(get(host.ended())).isEmpty();
        assertThat(get(group.ended())).isEmpty();
        assertThat(errorOf(group.propose(Store.put("b", 10)))).isEqualTo(RequestFailure.STOPPED);
        assertThat(errorOf(group.read(Store::writes))).isEqualTo(RequestFailure.STOPPED);
    }

    @Test
    void a_group_that_is_started_after_the_end_of_the_host_has_ended() throws IOException {
        try (RaftHost host = open(quick().build())) {
            host.stop();
            get(host.ended());
            RaftGroup<Store> late = startGroups(host).get(0);
            assertThat(get(late.ended())).isEmpty();
            assertThat(errorOf(late.propose(Store.put("a", 10)))).isEqualTo(RequestFailure.STOPPED);
        }
    }

    @Test
    void a_transport_that_cannot_start_leaves_the_log_free() throws IOException {
        AtomicBoolean closed = new AtomicBoolean();
        Transport broken = new NoTransport() {
            @Override
            public void start(TransportHandler handler) {
                throw new IllegalStateException("no address");
            }

            @Override
            public void close() {
                closed.set(true);
            }
        };
        assertThatThrownBy(() -> RaftHost.open(
                        parent.resolve("data"), SingleMember.CLUSTER, SingleMember.ID, broken, HostOptions.defaults()))
                .hasMessage("no address");
        assertThat(closed).isTrue();
        open(quick().build()).close();
    }

    // Settings

    @Test
    void commands_may_be_as_large_as_the_options_say() throws IOException {
        try (RaftHost host = open(quick().maxEntryBytes(1000).build())) {
            RaftGroup<Store> group = startGroups(host).get(0);
            get(group.propose(Store.put("a", 900)));
            assertThat(errorOf(group.propose(Store.put("a", 1000)))).isEqualTo(RequestFailure.TOO_LARGE);
        }
    }

    @Test
    void requests_wait_as_long_as_the_options_say() throws IOException {
        HostOptions options = quick().requestTimeout(Duration.ofMillis(1)).build();
        try (RaftHost host = open(options)) {
            RaftGroup<Store> alone = host.group(0, Store::new, Map.of(SingleMember.ID, "a", 8L, "b"));
            assertThat(errorOf(alone.propose(Store.put("a", 10)))).isEqualTo(RequestFailure.NO_LEADER);
            assertThat(errorOf(alone.read(Store::writes))).isEqualTo(RequestFailure.NO_LEADER);
        }
    }

    @Test
    void the_options_hear_of_a_failed_group_before_its_clients() throws IOException {
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        try (RaftHost host = open(quick().onFailure(failures::add).build())) {
            RaftGroup<Store> group = startGroups(host).get(0);
            assertThat(errorOf(group.propose(Store.DEFECT))).isEqualTo(RequestFailure.STOPPED);
            assertThat(failures).singleElement().isInstanceOf(IllegalStateException.class);
            assertThat(get(group.ended())).containsSame(failures.get(0));
        }
    }

    @Test
    void all_threads_come_from_the_factory_of_the_options() throws IOException {
        List<Thread> threads = new CopyOnWriteArrayList<>();
        HostOptions options = quick().threads(task -> {
                    Thread thread = new Thread(task, "of the test");
                    threads.add(thread);
                    return thread;
                })
                .build();
        try (RaftHost host = open(options)) {
            get(startGroups(host).get(0).propose(Store.put("a", 10)));
            assertThat(threads).isNotEmpty();
        }
        Await.that("all threads to end", () -> threads.stream().noneMatch(Thread::isAlive));
    }
}

package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static dev.keelraft.multiraft.LocalCluster.insist;
import static dev.keelraft.multiraft.Status.Condition.LACKING_VOTER;
import static dev.keelraft.multiraft.Status.Condition.LEADERLESS;
import static dev.keelraft.multiraft.Status.Condition.LEADING;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.rescue.Rescue;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Rot;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The requests of the API, with real threads and files. */
class MultiRaftTest {
    private final Path directory;

    MultiRaftTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @LongRun
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_cluster_grows_moves_snapshots_and_survives_a_lost_disk(boolean usesTcp) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, usesTcp)) {
            for (int id = 1; id <= 5; id++) {
                cluster.start(id, cluster.builder(id).snapshotAfter(2, 16 << 20));
            }
            cluster.create(7);
            long count = cluster.increment(7);
            Await.that(
                    "a follower names the leader",
                    () -> cluster.running.values().stream()
                            .map(raft -> raft.setVoters(7, List.of(1, 2, 3)).join())
                            .anyMatch(outcome -> outcome.kind() == Kind.NOT_LEADER
                                    && cluster.process(outcome.leader())
                                            .status()
                                            .join()
                                            .groups(Status.Condition.LEADING)
                                            .contains(7L)));
            assertThat(cluster.process(4).read(7, INCREMENT).join().kind()).isEqualTo(Kind.NO_MEMBER);

            insist(() -> cluster.process(2).replace(1, 4));
            insist(() -> cluster.process(2).empty(2));
            cluster.process(3).close();
            Files.move(directory.resolve("process 3"), directory.resolve("lost"));
            cluster.start(3);
            insist(() -> cluster.process(3).repair(3));

            assertThat(cluster.read(3, 7)).isEqualTo(count);
            assertThat(cluster.process(3).status().join().voters()).isEqualTo(Map.of(7L, List.of(3, 4, 5)));
            Await.that(
                    "process 4 may stop",
                    () -> cluster.process(4).status().join().isSafeToStop());
        }
    }

    @Test
    void a_group_begins_on_the_named_stores_and_each_call_moves_it_as_it_says() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            for (int id = 1; id <= 4; id++) {
                cluster.start(id);
            }
            cluster.acquaint();
            MultiRaft raft = cluster.process(1);
            Map<Integer, Long> stores = new TreeMap<>(cluster.status(1).stores());
            stores.keySet().retainAll(List.of(2, 3));

            insist(() -> cluster.process(2).create(7, stores));
            insist(() -> cluster.process(3).create(7, stores));
            assertThat(cluster.status(2).voters()).isEqualTo(Map.of(7L, List.of(2, 3)));
            long count = cluster.increment(7);

            cluster.anywhere(each -> each.setVoters(7, List.of(1, 2, 3)));
            insist(() -> raft.replace(3, 4));
            assertThat(cluster.read(4, 7)).isEqualTo(count);
            assertThat(cluster.status(4).voters()).isEqualTo(Map.of(7L, List.of(1, 2, 4)));

            insist(() -> cluster.process(4).remove(7));
            assertThat(cluster.process(4).read(7, INCREMENT).join().kind()).isEqualTo(Kind.NO_MEMBER);
            Await.that(
                    "a voter is missing",
                    () -> cluster.status(1).groups(LACKING_VOTER).contains(7L));
            insist(() -> raft.repair(4));
            assertThat(cluster.read(4, 7)).isEqualTo(count);

            insist(() -> raft.repair(3));
            insist(() -> raft.empty(2));
            assertThat(cluster.status(2).voters()).isEmpty();
            assertThat(cluster.status(3).voters()).containsOnlyKeys(7L);
        }
    }

    @Test
    void one_call_creates_a_group_on_other_processes_and_one_removes_it() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            MultiRaft raft = cluster.process(1);

            insist(() -> raft.createOn(7, List.of(2, 3)));
            assertThat(cluster.increment(7)).isOne();
            assertThat(cluster.status(3).voters()).isEqualTo(Map.of(7L, List.of(2, 3)));

            insist(() -> raft.removeEverywhere(7));
            assertThat(List.of(cluster.status(2).voters(), cluster.status(3).voters()))
                    .containsOnly(Map.of());
            assertThat(raft.createOn(7, List.of(1)).join().kind()).isEqualTo(Kind.INVALID);
        }
    }

    @Test
    void the_status_of_an_only_voter_counts_its_elections_and_forbids_a_stop() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.start(1, cluster.patientBuilder(30));
            assertThat(cluster.status(1).isSafeToStop()).isTrue();
            cluster.create(3);
            cluster.create(4);

            Status status = cluster.status(1);

            assertThat(status.stores()).isEqualTo(Map.of(1, 1L));
            assertThat(status.voters()).isEqualTo(Map.of(3L, List.of(1), 4L, List.of(1)));
            assertThat(status.groups(LEADING)).containsExactly(3L, 4L);
            assertThat(status.groups(LEADERLESS)).isEmpty();
            assertThat(status.elections()).isEqualTo(2);
            assertThat(status.isSafeToStop()).isFalse();
            assertThat(status.problem()).isEmpty();
            assertThat(status.damagedFile()).isEmpty();
            assertThat(List.of(status.isSlow(), status.isDiskFull())).containsOnly(false);
        }
    }

    @LongRun
    @Test
    void a_rescue_skips_the_commands_of_an_intact_log_and_refuses_a_damaged_one() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).snapshotAfter(1000, 1L << 30));
            cluster.create(7);
            cluster.create(8);
            for (int i = 0; i < 40; i++) {
                byte[] command = ("\0command " + i + "." + " ".repeat(1 << 20)).getBytes(UTF_8);
                LocalCluster.insist(() -> raft.write(7, command));
            }
            raft.close();
            Path data = directory.resolve("process 1");
            try (Wal wal = Wal.open(data, Wal.identityIn(data).orElseThrow(), WalOptions.defaults())) {
                var _ = new Rescue(wal, new Founders(wal, 1, List.of(1L)), List.of(), List.of(), true);
                assertThat(wal.stats().readBytes()).isLessThan(4 << 20);
            }

            Rot.inText(data.resolve("raft"), "command 3.");
            assertThatThrownBy(() -> cluster.builder(1).planRescue(List.of(), directory))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("group 7", "discard");

            MultiRaft restarted = cluster.start(1);
            LocalCluster.insist(() -> restarted.discard(7));
            restarted.close();
            assertThat(cluster.builder(1).planRescue(List.of(), directory))
                    .anyMatch(line -> line.contains("1 with a majority"));
        }
    }

    @LongRun
    @Test
    void a_lost_majority_is_rescued() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 2, false)) {
            cluster.start(1);
            cluster.start(2);
            cluster.create(7);
            long count = cluster.increment(7);
            cluster.running.values().forEach(MultiRaft::close);

            assertThat(cluster.builder(1).planRescue(List.of(2), directory))
                    .anyMatch(line -> line.startsWith("group 7: to force"));
            assertThat(cluster.builder(1).rescue(List.of(2), directory))
                    .anyMatch(line -> line.startsWith("group 7: forced"));

            cluster.start(1);
            assertThat(cluster.read(1, 7)).isEqualTo(count);
        }
    }

    @Test
    void a_wrong_request_costs_only_itself() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(30));
            cluster.create(1);

            assertThat(Stream.of(
                            raft.write(1, new byte[0]),
                            raft.write(1, new byte[(4 << 20) + 1]),
                            raft.read(1, new byte[(4 << 20) + 1]),
                            raft.create(-1),
                            raft.create(2, Map.of()),
                            raft.create(2, Map.of(2, 1L)),
                            raft.setVoters(1, List.of()),
                            raft.setVoters(1, List.of(1, 1)),
                            raft.replace(1, 1),
                            raft.replace(1, 0),
                            raft.empty(-1),
                            raft.repair(1025)))
                    .map(future -> future.join().kind())
                    .containsOnly(Kind.INVALID);
            Outcome missing = raft.write(9, INCREMENT).join();
            assertThatThrownBy(missing::result).hasMessageContaining("NO_MEMBER: unknown group 9");
            assertThatThrownBy(missing::leader).hasMessageContaining("names no leader");
            Objects.requireNonNull(cluster.receivers.get(1)).receive(new byte[30]);
            byte[] reused = {1};
            raft.write(1, reused).cancel(true);
            reused[0] = 100;

            assertThat(cluster.increment(1)).isEqualTo(2);
        }
    }

    @Test
    void a_state_machine_that_two_groups_would_share_is_refused() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            StateMachine shared = cluster.new Counter();
            try (MultiRaft raft = cluster.patientBuilder(30).open(group -> shared)) {
                assertThat(raft.create(1).join().kind()).isEqualTo(Kind.OK);
                raft.create(2).join();
                assertThat(raft.status().join().faults())
                        .containsOnlyKeys(2L)
                        .allSatisfy((group, fault) -> assertThat(fault).contains("return a new one at each call"));
            }
        }
    }

    @Test
    void a_wrong_setting_is_named_and_creates_nothing() {
        Path data = directory.resolve("data");
        LongFunction<StateMachine> none = group -> {
            throw new AssertionError();
        };

        assertThatThrownBy(() -> MultiRaft.builder(0, data, Map.of(1, "a:1")))
                .hasMessageContaining("invalid process id 0");
        assertThatThrownBy(() -> MultiRaft.builder(1, data, Map.of())).hasMessageContaining("at least one founder");
        assertThatThrownBy(() -> MultiRaft.builder(2, data, Map.of(1, "a:1")).open(none))
                .hasMessageContaining("needs an address");
        assertThatThrownBy(() ->
                        MultiRaft.builder(1, data, Map.of(1, "a:1", 2, "a:1")).open(none))
                .hasMessageContaining("same address");
        for (String address : List.of("7001", "http://a:1", "0.0.0.0:1", "a:0", "a:70000")) {
            assertThatThrownBy(
                            () -> MultiRaft.builder(1, data, Map.of(1, address)).open(none))
                    .hasMessageContaining("invalid address '" + address);
        }
        assertThatThrownBy(() -> MultiRaft.builder(1, data, Map.of(1, "a:1")).electionTimeout(Duration.ZERO))
                .hasMessageContaining("100 ms");
        assertThat(data).doesNotExist();
    }

    @Test
    void one_process_alone_creates_lists_and_removes_groups_also_after_a_restart() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            insist(() -> raft.createOn(30, List.of(1)));
            insist(() -> raft.create(4));
            insist(() -> raft.createOn(5, List.of(1)));
            insist(() -> raft.removeEverywhere(5));
            assertThat(LocalCluster.awaitFinal(() -> raft.remove(4))).is(ofKind(Kind.INVALID, "call discard"));
            insist(() -> raft.discard(4));
            raft.close();

            LocalCluster.assertCatalog(cluster.start(1), 1, List.of(4L, 30L), 5);

            assertThat(cluster.increment(30)).isOne();
            assertThat(cluster.status(1).voters()).containsOnlyKeys(30L, 1000L);
            assertThat(cluster.status(1).catalogProblem()).isEmpty();
        }
    }

    @Test
    void a_refused_list_has_no_ids() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            GroupList list = cluster.start(1).listGroups().join();

            assertThat(list.outcome().kind()).isEqualTo(Kind.UNAVAILABLE);
            assertThatThrownBy(list::ids).isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void a_founder_that_is_alone_says_why_it_does_not_serve() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            MultiRaft raft = cluster.start(1);

            assertThat(raft.create(1).join().kind()).isEqualTo(Kind.UNAVAILABLE);
            assertThat(raft.status().join().problem().orElseThrow()).contains("A new cluster needs all founders");
            assertThat(raft.problem().orElseThrow()).contains("A new cluster needs all founders");
            assertThat(raft.started()).isNotDone();

            cluster.start(2);
            cluster.start(3);
            raft.started().join();
            assertThat(raft.status().join().problem()).isEmpty();
        }
    }

    @Test
    void requests_and_probes_have_separate_bounds_while_a_state_blocks_the_loop() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).maxOpenRequests(10));
            cluster.create(1);
            CompletableFuture<Boolean> isBlocked = new CompletableFuture<>();
            CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
            cluster.beforeCall = bytes -> {
                isBlocked.complete(true);
                mayContinue.join();
            };
            CompletableFuture<Outcome> first =
                    CompletableFuture.supplyAsync(() -> insist(() -> raft.read(1, INCREMENT)));
            isBlocked.join();

            long open = Stream.generate(() -> raft.write(1, INCREMENT))
                    .limit(1000)
                    .filter(each -> !each.isDone())
                    .count();
            List<CompletableFuture<Status>> probes = Stream.generate(raft::status)
                    .limit(5000)
                    .filter(each -> !each.isDone())
                    .toList();

            mayContinue.complete(true);
            assertThat(probes).hasSize(1000);
            assertThat(probes.get(0).join().voters()).containsOnlyKeys(1L);
            assertThat(probes.get(999).join())
                    .as("one description for all")
                    .isSameAs(probes.get(0).join());
            assertThat(open).isEqualTo(19);
            assertThat(first.join().kind()).isEqualTo(Kind.OK);
        }
    }

    @Test
    void on_the_network_of_the_user_a_process_joins_without_any_founder() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft old = cluster.start(2);
            MultiRaft added = cluster.start(3);
            assertThatThrownBy(() -> added.meet(1000, "")).hasMessageContaining("invalid process id 1000");
            added.meet(3, "");

            added.meet(2, "");

            Await.that(
                    "they know each other", () -> old.status().join().stores().containsKey(3));
        }
    }
}

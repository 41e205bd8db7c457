package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static dev.keelraft.multiraft.LocalCluster.insist;
import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NO_MEMBER;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a server behind a load balancer calls, with real threads. */
class ForwardingTest {
    private final Path directory;

    ForwardingTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static long countIn(Outcome outcome) {
        return ByteBuffer.wrap(outcome.result()).getLong();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_process_without_a_member_writes_and_reads(boolean usesTcp) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, usesTcp)) {
            cluster.start(1);
            MultiRaft other = cluster.start(2);
            cluster.create(7);
            byte[] largest = new byte[4 << 20];
            largest[0] = 5;

            long count = countIn(insist(() -> other.forwardWrite(7, largest)));

            assertThat(count).isPositive();
            assertThat(countIn(insist(() -> other.forwardRead(7, INCREMENT)))).isEqualTo(count);
            assertThat(other.write(7, INCREMENT).join().kind()).isEqualTo(NO_MEMBER);
            assertThat(other.forwardWrite(7, new byte[0]).join().kind()).isEqualTo(INVALID);
            assertThat(other.forwardRead(7, new byte[(4 << 20) + 1]).join().kind())
                    .isEqualTo(INVALID);
            assertThat(other.leader(7)).isEmpty();
            assertThat(other.status(7).join()).isEmpty();
        }
    }

    @Test
    void each_call_copies_its_bytes_and_a_query_may_be_empty() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(30));
            cluster.create(7);
            CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
            List<String> seen = new CopyOnWriteArrayList<>();
            cluster.beforeCall = bytes -> {
                mayContinue.join();
                seen.add(Arrays.toString(bytes));
            };
            CompletableFuture<Outcome> empty = raft.forwardRead(7, new byte[0]);
            byte[] reused = {1};
            List<CompletableFuture<Outcome>> calls = List.of(
                    empty,
                    raft.write(7, reused),
                    raft.forwardWrite(7, reused),
                    raft.read(7, reused),
                    raft.forwardRead(7, reused));

            reused[0] = 9;
            mayContinue.complete(true);

            assertThat(calls).allMatch(call -> call.join().kind() == Outcome.Kind.OK);
            assertThat(seen).containsExactlyInAnyOrder("[]", "[1]", "[1]", "[1]", "[1]");
        }
    }

    @Test
    void a_result_that_is_too_large_is_named() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.create(7);
            cluster.resultBytes = (4 << 20) + 1;

            assertThat(raft.forwardRead(7, INCREMENT).join().kind()).isEqualTo(INVALID);
            assertThat(raft.forwardWrite(7, INCREMENT).join())
                    .matches(outcome -> outcome.kind() == UNKNOWN)
                    .asString()
                    .contains("was applied");
        }
    }

    @Test
    void the_preferred_process_leads_and_each_one_says_so() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 2, false)) {
            Counters database = new Counters();
            cluster.start(1, cluster.builder(1).preferredLeader((group, voters) -> voters.get(1)));
            cluster.start(2, cluster.builder(2).preferredLeader((group, voters) -> voters.get(1)), database);
            cluster.create(0); // The hash would choose process 1.
            cluster.increment(0);

            Await.that(
                    "all know the leader",
                    () -> cluster.running.values().stream()
                            .allMatch(raft -> raft.leader(0)
                                    .filter(leader -> leader.process() == 2)
                                    .isPresent()));

            GroupStatus status = Await.value(
                    "it leads",
                    () -> cluster.process(2)
                            .status(0)
                            .join()
                            .filter(each -> each.lags().containsKey(1)));
            assertThat(status.stateName().stream()).containsExactlyElementsOf(database.names());
            assertThat(status.voters()).containsExactly(1, 2);
            assertThat(cluster.process(1).status(0).join().orElseThrow().stateName())
                    .isEmpty();
        }
    }

    @Test
    void a_listener_that_blocks_throws_or_waits_harms_no_other_and_ends_with_the_truth() throws IOException {
        Map<Long, Optional<Leader>> quick = new ConcurrentHashMap<>();
        List<String> slow = new CopyOnWriteArrayList<>();
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.create(1);
            raft.watchLeaders((group, leader) -> {
                raft.read(group, INCREMENT).join();
                quick.put(group, leader);
                throw new AssertionError("a bug");
            });
            raft.watchLeaders((group, leader) -> {
                slow.add(group + " " + leader.isPresent());
                mayContinue.join();
            });
            Await.that("it blocks", () -> !slow.isEmpty());

            cluster.create(2);
            cluster.create(3);
            Await.that("the other knows all", () -> quick.size() == 3);
            assertThat(quick.get(2L)).isEqualTo(raft.leader(2)).isPresent();
            insist(() -> raft.removeEverywhere(2));
            mayContinue.complete(true);
            Await.that("it catches up", () -> slow.size() == 2);
        }

        assertThat(slow.subList(0, 2)).containsExactly("1 true", "3 true");
        Await.that(
                "the close is reported",
                () -> slow.size() == 4 && quick.values().stream().allMatch(Optional::isEmpty));
    }
}

package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.insist;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Garbage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a process no longer needs, the garbage collector can free. */
class LeaksTest {
    private final Garbage garbage = new Garbage();
    private final LocalCluster cluster;

    LeaksTest(@TempDir Path directory) throws IOException {
        cluster = new LocalCluster(directory, 3, false);
        for (int id = 1; id <= 3; id++) {
            String process = " at process " + id;
            cluster.running.put(
                    id, cluster.builder(id).open(group -> garbage.watch("state" + process, new Watched(process))));
        }
        cluster.running.values().forEach(raft -> raft.started().join());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private final class Watched implements StateMachine {
        private final String process;

        Watched(String process) {
            this.process = process;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            garbage.watch("command" + process, command);
            return garbage.watch("result" + process, new byte[1000]);
        }

        @Override
        public byte[] query(byte[] query) {
            garbage.watch("query" + process, query);
            return garbage.watch("answer" + process, new byte[1000]);
        }

        @Override
        public Capture capture() {
            return out -> {};
        }

        @Override
        public Staged stage(InputStream snapshot) {
            return () -> {};
        }
    }

    private MultiRaft useGroupOn(Integer... processes) {
        insist(() -> cluster.process(1).createOn(7, List.of(processes)));
        for (MultiRaft raft : cluster.running.values()) {
            insist(() -> raft.forwardWrite(7, new byte[100]));
            insist(() -> raft.forwardRead(7, new byte[100]));
        }
        return cluster.process(1);
    }

    private void awaitFreed(String partOfName) {
        Await.that(
                "all is freed with '" + partOfName + "' in its name",
                Duration.ofMillis(100),
                () -> garbage.reachable().stream().noneMatch(name -> name.contains(partOfName)));
    }

    @Test
    void a_removed_group_leaves_no_state_command_or_result() {
        MultiRaft raft = useGroupOn(1, 2, 3);
        assertThat(garbage.reachable()).contains("state at process 1");

        insist(() -> raft.removeEverywhere(7));

        awaitFreed("process");
    }

    @Test
    void a_group_that_has_moved_away_leaves_nothing() {
        useGroupOn(1, 2);

        insist(() -> cluster.process(2).replace(1, 3));

        awaitFreed("process 1");
        assertThat(garbage.reachable()).contains("state at process 3");
    }

    @Test
    void no_derived_or_cancelled_future_keeps_a_result() {
        MultiRaft raft = useGroupOn(1);
        List<CompletableFuture<?>> kept = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            kept.add(raft.read(7, new byte[0]).thenAccept(outcome -> {}));
            kept.add(raft.read(7, new byte[0]).thenApply(Outcome::result).thenRun(() -> {}));
            CompletableFuture<Outcome> cancelled = raft.read(7, new byte[0]);
            if (cancelled.cancel(false)) {
                kept.add(cancelled);
            }
        }
        raft.read(7, new byte[0]).join();

        awaitFreed("answer");
        assertThat(kept).allMatch(CompletableFuture::isDone);
    }

    @Test
    void all_probes_share_one_future_which_only_the_close_completes() {
        MultiRaft raft = cluster.process(1);
        CompletableFuture<Void> closed = raft.closed();
        CompletableFuture<Void> callback = closed.thenRun(() -> {});
        CompletableFuture<Void> all = CompletableFuture.allOf(closed, CompletableFuture.completedFuture(1));

        assertThat(List.of(closed.cancel(true), closed.complete(null), closed.completeExceptionally(new Error())))
                .containsOnly(false);
        closed.obtrudeValue(null);
        closed.completeOnTimeout(null, 0, TimeUnit.SECONDS).join();
        closed.completeAsync(() -> null).join();
        assertThat(closed.orTimeout(0, TimeUnit.SECONDS)).failsWithin(Await.PATIENCE);
        assertThat(raft.closed()).isSameAs(closed).isNotDone();

        raft.close();
        assertThat(List.of(closed, callback, all))
                .allSatisfy(future -> assertThat(future).isCompleted());
    }

    @Test
    void a_listener_is_kept_once_and_only_until_the_close() {
        MultiRaft raft = useGroupOn(1);
        AtomicInteger calls = new AtomicInteger();
        CountDownLatch closed = new CountDownLatch(1);
        watchTwice(raft, calls, closed);
        Await.that("the present leader", () -> calls.get() > 0);

        raft.close();

        Await.that("the end of the leader", () -> closed.getCount() == 0);
        awaitFreed("listener");
        assertThat(calls).hasValue(2);
    }

    private void watchTwice(MultiRaft raft, AtomicInteger calls, CountDownLatch closed) {
        BiConsumer<Long, Optional<Leader>> listener = garbage.watch("listener", (group, leader) -> {
            calls.incrementAndGet();
            if (leader.isEmpty()) {
                closed.countDown();
            }
        });
        raft.watchLeaders(listener);
        raft.watchLeaders(listener);
    }
}

package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The library inside another program: callbacks, threads, failures and the close. */
@Isolated
class GuestTest {
    private final Path directory;

    GuestTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static List<String> threadsSince(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread))
                .map(Thread::getName)
                .toList();
    }

    private static long openFiles() {
        assumeTrue(
                ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean,
                "this system counts no descriptors");
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    @LongRun
    @Test
    void a_hundred_opens_and_as_many_failed_ones_leave_no_thread_and_no_descriptor() throws IOException {
        LocalCluster cluster = new LocalCluster(directory, 2, true);
        MultiRaft.Builder atTakenPort = cluster.builder(3).address(cluster.founders.getOrDefault(1, ""));
        Set<Thread> threads = Set.of();
        long files = 0;
        for (int round = 0; round <= 50; round++) {
            for (int id : List.of(1, 2)) {
                cluster.start(id, cluster.builder(id).electionTimeout(Duration.ofMillis(100)));
            }
            cluster.create(1);
            assertThat(cluster.increment(1)).isGreaterThan(round);
            assertThatThrownBy(() -> cluster.start(1)).isInstanceOf(IOException.class);
            assertThatThrownBy(() -> cluster.start(3, atTakenPort)).hasMessageContaining("cannot listen");
            cluster.close();
            if (round == 0) {
                threads = Thread.getAllStackTraces().keySet();
                files = openFiles();
            }
        }

        assertThat(threadsSince(threads)).isEmpty();
        assertThat(openFiles()).isLessThanOrEqualTo(files);
        assertThat(directory.resolve("process 3")).doesNotExist();
    }

    /** Returns a future whose callback the library must run, because the request has not ended before. */
    private static <T> CompletableFuture<T> inCallback(LocalCluster cluster, Supplier<T> callback) {
        CompletableFuture<Boolean> isAttached = new CompletableFuture<>();
        cluster.beforeCall = bytes -> isAttached.join();
        CompletableFuture<T> result = cluster.process(1).write(1, INCREMENT).thenApply(outcome -> callback.get());
        isAttached.complete(true);
        return result;
    }

    @LongRun
    @Test
    void a_callback_may_throw_block_wait_for_a_request_and_close() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).electionTimeout(Duration.ofSeconds(2)));
            cluster.create(1);
            CompletableFuture<Boolean> end = new CompletableFuture<>();

            assertThatThrownBy(inCallback(cluster, () -> Optional.empty().orElseThrow())::join)
                    .hasMessageContaining("No value");
            List<CompletableFuture<Boolean>> blocked = Stream.generate(() -> inCallback(cluster, end::join))
                    .limit(10)
                    .toList();
            assertThat(inCallback(cluster, () -> cluster.increment(1)).join()).isEqualTo(13);
            assertThat(blocked).noneMatch(CompletableFuture::isDone);
            end.complete(true);
            assertThat(inCallback(cluster, () -> {
                                raft.close();
                                return raft.closed().isDone();
                            })
                            .join())
                    .isTrue();
        }
    }

    @LongRun
    @Test
    void the_close_hands_the_groups_over_and_completes_each_future() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id, cluster.builder(id).electionTimeout(Duration.ofSeconds(2)));
            }
            cluster.create(0);
            MultiRaft leader = Await.value(
                    "a leader may stop",
                    () -> cluster.running.values().stream()
                            .filter(raft -> raft.status()
                                                    .join()
                                                    .groups(Status.Condition.LEADING)
                                                    .size()
                                            == 1
                                    && raft.status().join().isSafeToStop())
                            .findFirst());
            List<CompletableFuture<Outcome>> open =
                    Stream.generate(() -> leader.write(0, INCREMENT)).limit(500).toList();

            leader.close();

            assertThat(open).allMatch(CompletableFuture::isDone);
            assertThat(cluster.running.values())
                    .anyMatch(raft -> raft.status()
                                    .join()
                                    .groups(Status.Condition.LEADING)
                                    .size()
                            == 1);
            assertThat(leader.write(0, INCREMENT).join()).hasToString("UNAVAILABLE: the process is closed");
        }
    }

    @Test
    void an_error_closes_the_process_and_tells_its_owner() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(30));
            cluster.create(1);
            cluster.beforeCall = bytes -> raft.close();
            assertThat(raft.read(1, INCREMENT).join().toString()).contains("INVALID", "a state must not close");
            cluster.beforeCall =
                    bytes -> raft.status().thenApply(Status::elections).join();
            assertThat(raft.read(1, INCREMENT).join().toString()).contains("INVALID", "must not wait for a request");
            cluster.beforeCall = bytes -> {
                throw new StackOverflowError();
            };
            assertThat(raft.read(1, INCREMENT).join().kind()).isEqualTo(Kind.INVALID);
            cluster.beforeCall = bytes -> {
                throw new OutOfMemoryError("planted");
            };

            assertThat(raft.write(1, INCREMENT).join().kind()).isEqualTo(Kind.UNKNOWN);

            assertThatThrownBy(raft.closed()::join).hasRootCauseMessage("planted");
            assertThat(raft.status().join().problem().orElseThrow()).contains("has failed", "planted");
            cluster.beforeCall = bytes -> {};
            cluster.start(1);
            assertThat(cluster.read(1, 1)).isOne();
        }
    }

    @Test
    void with_the_executors_and_the_network_of_the_user_it_starts_no_thread() throws IOException {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        ScheduledExecutorService loop = Executors.newScheduledThreadPool(2);
        ExecutorService blocking = Executors.newCachedThreadPool();
        try (LocalCluster cluster = new LocalCluster(directory, 2, false)) {
            assertThatThrownBy(() -> cluster.start(1, cluster.builder(1).executors(loop, Runnable::run)))
                    .hasMessageContaining("use a cached pool");
            for (int id : List.of(1, 2)) {
                cluster.start(id, cluster.builder(id).executors(loop, blocking));
            }
            cluster.create(1);

            assertThat(cluster.increment(1)).isPositive();
            assertThat(threadsSince(before)).noneMatch(name -> name.matches("(keel|transport).*"));
        } finally {
            assertThat(loop.isShutdown() || blocking.isShutdown()).isFalse();
            loop.shutdownNow();
            blocking.shutdownNow();
        }
    }

    @Test
    void a_failure_ends_the_requests_although_a_snapshot_hangs() throws IOException {
        CompletableFuture<Boolean> hangs = new CompletableFuture<>();
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.beforeSnapshot = () -> {
                hangs.complete(true);
                mayContinue.join();
            };
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(5).snapshotAfter(1, 16 << 20));
            try {
                cluster.create(1);
                Await.that("a snapshot begins", hangs::isDone);
                cluster.beforeCall = bytes -> {
                    throw new OutOfMemoryError("planted");
                };

                Await.that("the write ends", raft.write(1, INCREMENT)::isDone);

                assertThat(raft.status().join().problem().orElseThrow()).contains("has failed", "planted");
                assertThat(raft.closed()).as("the state is still in use").isNotDone();
            } finally {
                mayContinue.complete(true);
            }
            assertThatThrownBy(raft.closed()::join).hasRootCauseMessage("planted");
        }
    }
}

package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of the manual's pages. */
class RecipesTest {
    private final Path directory;

    RecipesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void the_first_steps_work_at_each_start() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            String address = Ports.reserveAddress();
            for (long start = 1; start <= 2; start++) {
                byte[] result = Recipes.firstSteps(
                        directory.resolve("data"), address, group -> cluster.new Counter(), INCREMENT, INCREMENT);

                assertThat(ByteBuffer.wrap(result).getLong()).isEqualTo(start);
            }
        }
    }

    @Test
    @LongRun
    void an_operator_retires_a_process_and_restarts_another_only_when_that_is_safe() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            for (int id = 1; id <= 4; id++) {
                cluster.start(id);
            }
            cluster.create(7);
            MultiRaft raft = cluster.process(1);

            Recipes.retire(raft, 3, cluster.process(3)::close);
            assertThat(cluster.process(2).closeWhenSafe(Await.PATIENCE)).isTrue();
            assertThat(cluster.process(2).closed()).isDone();
            assertThat(raft.closeWhenSafe(Duration.ZERO)).isFalse();
            assertThatThrownBy(() -> raft.retry(Await.PATIENCE, () -> raft.createOn(8, List.of(3)))
                            .result())
                    .hasMessageContaining("retired");
            assertThatThrownBy(() ->
                            raft.retry(Duration.ZERO, () -> raft.empty(77)).result())
                    .hasMessageContaining("unknown process 77");

            assertThat(cluster.status(1).retired()).containsExactly(3);
            Await.that(
                    "a voter is missing",
                    () -> !cluster.status(1)
                                    .groups(Status.Condition.LACKING_VOTER)
                                    .isEmpty()
                            && Recipes.readiness(raft) == 200);
            cluster.process(4).close();
            Await.that("it is not ready", () -> Recipes.readiness(raft) == 503);
            assertThat(List.of(Recipes.liveness(raft), Recipes.liveness(cluster.process(4))))
                    .containsExactly(200, 503);
        }
    }

    @Test
    @LongRun
    void a_process_without_a_member_moves_a_group_twice_and_micrometer_shows_the_cluster() throws Exception {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.start(1);
            cluster.start(2);
            MultiRaft raft = cluster.start(3);
            cluster.acquaint();
            cluster.create(7);
            PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            Future<?> binding = Recipes.bind(raft, registry, timer);

            Recipes.move(raft, 7, List.of(2));
            Recipes.move(raft, 7, List.of(2));
            assertThat(cluster.status(2).voters()).containsExactly(Map.entry(7L, List.of(2)));

            Await.that(
                    "the requests and the peer",
                    () -> registry.find("keel_peer_silent_seconds")
                                            .tag("peer", "1")
                                            .gauge()
                                    != null
                            && registry.get("keel_requests_total")
                                            .tags("operation", "admin", "outcome", "OK")
                                            .functionCounter()
                                            .count()
                                    == 2);
            Recipes.retire(raft, 1, cluster.process(1)::close);
            Await.that(
                    "the same series, without the peer",
                    () -> seriesOf(registry.scrape()).equals(seriesOf(raft.metricsText()))
                            && !registry.scrape().contains("peer=\"1\""));
            assertThat(seriesOf(registry.scrape())).contains("keel_write_seconds_bucket{le=\"+Inf\"}");
            assertThat(binding).isNotDone();

            raft.close();
            assertThat(registry.getMeters()).isEmpty();
        } finally {
            timer.shutdown();
        }
    }

    private static List<String> seriesOf(String text) {
        return text.lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.replaceAll(" .*", ""))
                .sorted()
                .toList();
    }

    @Test
    void retry_repeats_a_refusal_and_a_harmless_request_but_no_write_that_may_be_applied() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(2));
            AtomicInteger attempts = new AtomicInteger();
            raft.retry(ChronoUnit.FOREVER.getDuration(), () -> {
                        if (attempts.incrementAndGet() == 2) {
                            raft.createOn(7, List.of(1)).join();
                        }
                        return raft.forwardWrite(7, INCREMENT);
                    })
                    .result();
            assertThat(cluster.read(1, 7)).isOne();

            attempts.set(0);
            Outcome unknown = raft.retry(Await.PATIENCE, () -> {
                attempts.incrementAndGet();
                return raft.forwardWrite(7, INCREMENT).thenApply(any -> Response.unknown("planted"));
            });
            assertThat(unknown.kind()).isEqualTo(Outcome.Kind.UNKNOWN);
            assertThat(attempts).hasValue(1);

            raft.close();
            assertThat(raft.retry(ChronoUnit.FOREVER.getDuration(), () -> raft.empty(1))
                            .toString())
                    .contains("clos");
            assertThat(raft.closeWhenSafe(Duration.ZERO)).isTrue();
        }
    }

    @Test
    void a_backup_of_a_follower_is_restored_into_a_new_cluster() throws Exception {
        List<byte[]> backup;
        long count;
        try (LocalCluster cluster = new LocalCluster(Files.createDirectory(directory.resolve("old")), 2, false)) {
            Counters database = new Counters();
            cluster.start(1);
            cluster.start(2, cluster.builder(2), database);
            cluster.create(0);
            cluster.increment(0);
            count = cluster.increment(0);

            backup = Recipes.backUp(cluster.process(2), 0, INCREMENT, database::export);
        }
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1), new Counters());
            byte[] zero = new byte[Long.BYTES];
            Recipes.restore(raft, 0, List.of(1), backup, INCREMENT, zero);
            assertThat(cluster.read(1, 0)).isEqualTo(count);

            long later = cluster.increment(0);
            assertThatThrownBy(() -> Recipes.restore(raft, 0, List.of(1), backup, INCREMENT, zero))
                    .hasMessageContaining("has data");
            assertThat(cluster.read(1, 0)).isEqualTo(later);
        }
    }

    @Test
    void of_the_processes_that_close_at_once_only_one_finds_it_safe() throws Exception {
        ExecutorService callers = Executors.newCachedThreadPool();
        try (LocalCluster cluster = new LocalCluster(directory, 3, false)) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
            }
            cluster.create(7);
            CompletionService<Boolean> ends = new ExecutorCompletionService<>(callers);
            IntStream.rangeClosed(1, 3)
                    .mapToObj(cluster::process)
                    .forEach(raft -> ends.submit(() -> raft.closeWhenSafe(Await.PATIENCE)));

            assertThat(ends.take().get()).isTrue();
            List<MultiRaft> open = IntStream.rangeClosed(1, 3)
                    .mapToObj(cluster::process)
                    .filter(raft -> !raft.closed().isDone())
                    .toList();
            assertThat(open).hasSize(2);
            assertThat(open.get(0).closeWhenSafe(Duration.ZERO)).isFalse();
            assertThat(open.get(1)
                            .retry(Await.PATIENCE, () -> open.get(1).forwardRead(7, INCREMENT))
                            .kind())
                    .isEqualTo(Outcome.Kind.OK);
        } finally {
            callers.shutdownNow();
        }
    }

    @Test
    void an_interrupted_thread_begins_no_attempt() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.create(7);

            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> raft.retry(Await.PATIENCE, () -> raft.forwardWrite(7, INCREMENT)))
                    .isInstanceOf(InterruptedException.class);
            assertThat(cluster.increment(7)).isOne();
        }
    }

    @LongRun
    @Test
    void a_close_that_hangs_at_the_shutdown_shows_the_call_and_lets_the_program_end() throws Exception {
        assertThat(outputOf(Hanging.class)).contains("Counters$Counter.apply");
    }

    @LongRun
    @Test
    void an_exit_in_a_callback_of_the_close_does_not_wait_for_the_grace() throws Exception {
        assertThat(outputOf(Exiting.class)).contains("the callback exits").doesNotContain("has not closed");
    }

    private String outputOf(Class<?> main) throws Exception {
        Path output = directory.resolve("output");
        String classes =
                System.getProperty("java.class.path") + File.pathSeparator + System.getProperty("jdk.module.path", "");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        classes,
                        main.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(program.waitFor(Await.SECONDS, TimeUnit.SECONDS)).isTrue();
        } finally {
            program.destroyForcibly();
        }
        return Files.readString(output);
    }

    static final class Exiting {
        private Exiting() {}

        public static void main(String[] args) throws IOException {
            MultiRaft raft = new LocalCluster(Path.of(args[0]), 1, false).start(1);
            raft.closeAtShutdown(Duration.ofDays(1));
            var _ = raft.closed().whenComplete((none, failure) -> {
                System.out.println("the callback exits");
                System.exit(0);
            });
            System.exit(0);
        }
    }

    /** Exits while a command hangs. That runs the same hooks as SIGTERM. */
    static final class Hanging {
        private Hanging() {}

        public static void main(String[] args) throws IOException {
            LocalCluster cluster = new LocalCluster(Path.of(args[0]), 1, false);
            Counters database = new Counters();
            cluster.start(1, cluster.builder(1), database).closeAtShutdown(Duration.ofSeconds(1));
            cluster.create(1);
            CompletableFuture<Boolean> hangs = new CompletableFuture<>();
            database.hook = call -> {
                if (call.equals("apply") && hangs.complete(true)) {
                    new CompletableFuture<>().join();
                }
            };
            cluster.process(1).forwardWrite(1, INCREMENT).join();
            hangs.join();
            System.exit(0);
        }
    }
}

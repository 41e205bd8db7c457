package dev.keelraft.loop;

import static dev.keelraft.loop.Group.ENTRIES_PER_SNAPSHOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.testsupport.Await;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a single member on real threads and real files. */
class ThreadsTest {
    private static final WalIdentity IDENTITY = new WalIdentity(1, 1);
    private static final WalOptions OPTIONS =
            WalOptions.defaults().withSegmentBytes(1 << 16).onItsOwnThread();

    /** Has several threads, and also serves as the loop's executor. */
    private final ExecutorService pool = Executors.newFixedThreadPool(4);

    private final List<String> warnings = Collections.synchronizedList(new ArrayList<>());
    private final Path data;

    ThreadsTest(@TempDir Path data) {
        this.data = data;
    }

    @AfterEach
    void endThreads() {
        pool.shutdownNow();
    }

    private static RaftConfig.Builder config() {
        return RaftConfig.builder(1, new Random(1)).asyncStorageWrites(true);
    }

    private AsyncLoop.Builder builder(RaftConfig.Builder config, Machine machine) {
        return AsyncLoop.builder(config.build(), List.of(1L), machine, (member, packet) -> {})
                .compaction(Group.keeping(true))
                .warnings(warnings::add);
    }

    private Wal open() {
        return Wal.exists(data) ? Wal.open(data, IDENTITY, OPTIONS) : Wal.create(data, IDENTITY, OPTIONS);
    }

    private AsyncLoop lead(Machine machine) throws IOException {
        AsyncLoop loop = builder(config(), machine).start(open(), pool, pool);
        Await.that("the member leads", () -> {
            loop.tick();
            return loop.read(new byte[1], ReadPolicy.LINEARIZABLE).join().kind() == Kind.OK;
        });
        return loop;
    }

    @Test
    void commands_of_many_threads_survive_snapshots_and_a_restart() throws IOException {
        AsyncLoop first = lead(new Tally());

        List<String> results = IntStream.range(0, 400)
                .parallel()
                .mapToObj(i -> new String(first.propose(new byte[1]).join().result(), UTF_8))
                .toList();
        first.stop();
        first.stopped().join();

        assertThat(results).doesNotHaveDuplicates();
        AsyncLoop second = lead(new Tally());
        assertThat(second.propose(new byte[1]).join().result()).asString(UTF_8).isEqualTo("401");
        second.stop();
        second.stopped().join();
    }

    @Test
    void a_machine_that_throws_stops_the_member_and_closes_the_log() throws IOException {
        AsyncLoop loop = lead(new Tally() {
            @Override
            public byte[] apply(long index, byte[] command) {
                throw new IllegalStateException("planned failure");
            }
        });

        assertThat(loop.propose(new byte[1]).join().kind()).isEqualTo(Kind.UNKNOWN);
        assertThatThrownBy(() -> loop.stopped().join()).hasRootCauseMessage("planned failure");
        assertThat(warnings).singleElement().asString().contains("member 1 stops after a failure", "planned failure");
        open().close();
    }

    @Test
    void an_executor_that_ends_too_early_stops_the_member_and_closes_the_log() throws IOException {
        AsyncLoop loop = lead(new Tally());
        pool.shutdown();

        assertThat(loop.propose(new byte[1]).join().kind()).isIn(Kind.UNAVAILABLE, Kind.UNKNOWN);
        assertThatThrownBy(() -> loop.stopped().join()).hasRootCauseInstanceOf(RejectedExecutionException.class);
        open().close();
    }

    @Test
    void a_stop_ends_a_capture_that_would_never_end() throws IOException {
        CompletableFuture<Boolean> writes = new CompletableFuture<>();
        AsyncLoop loop = lead(new Tally() {
            @Override
            public Capture capture() {
                return out -> {
                    writes.complete(true);
                    while (true) {
                        out.write(0);
                    }
                };
            }
        });
        IntStream.range(0, ENTRIES_PER_SNAPSHOT)
                .forEach(i -> loop.propose(new byte[1]).join());
        writes.join();

        loop.stop();

        assertThat(loop.stopped().join()).isFalse();
    }

    @Test
    void executors_that_run_each_job_at_once_work_too() throws IOException {
        AsyncLoop loop = builder(config(), new Tally()).start(open(), Runnable::run, Runnable::run);
        IntStream.range(0, 25).forEach(i -> loop.tick());

        for (int i = 1; i <= 20; i++) {
            assertThat(loop.propose(new byte[1]).getNow(null).result())
                    .asString(UTF_8)
                    .isEqualTo("" + i);
        }
        loop.stop();
        assertThat(loop.stopped()).isCompleted();
    }

    @Test
    void the_heap_keeps_few_applied_entries() throws IOException {
        Wal wal = open();
        AsyncLoop loop = AsyncLoop.builder(config().build(), List.of(1L), new Tally(), (_, _) -> {})
                .start(wal, Runnable::run, Runnable::run);
        IntStream.range(0, 25).forEach(i -> loop.tick());

        long first = loop.propose(new byte[100_000]).join().index();
        IntStream.range(0, 9).forEach(i -> loop.propose(new byte[100_000]).join());
        var _ = loop.call(_ -> wal.storage().entries(first + 9, first + 10, 0)).join();
        assertThat(wal.stats().cacheMisses()).isZero();
        var _ = loop.call(_ -> wal.storage().entries(first, first + 1, 0)).join();
        assertThat(wal.stats().cacheMisses()).isPositive();
        loop.stop();
    }

    @Test
    void a_file_that_cannot_be_deleted_costs_one_warning() throws IOException {
        Wal wal = open();
        Files.createDirectories(wal.snapshotDirectory().resolve("lost+found/inner"));
        AsyncLoop loop = builder(config(), new Tally()).start(wal, Runnable::run, Runnable::run);
        IntStream.range(0, 25).forEach(i -> loop.tick());

        IntStream.range(0, 20).forEach(i -> loop.propose(new byte[1]).join());
        loop.stop();

        assertThat(warnings).singleElement().asString().contains("cannot delete", "lost+found");
        assertThat(wal.snapshotDirectory().toFile().list()).hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void a_start_that_is_refused_names_the_setting_and_closes_the_log() {
        Map.of(
                        config().asyncStorageWrites(false), "turn asyncStorageWrites on",
                        config().forwardProposals(true), "turn forwardProposals off",
                        config().leaseReads(true), "call Builder.clock",
                        RaftConfig.builder(2, new Random(1)), "another id than the log of member 1")
                .forEach((config, problem) -> assertThatThrownBy(
                                () -> builder(config, new Tally()).start(open(), pool, pool))
                        .hasMessageContaining(problem));
        assertThatThrownBy(() -> builder(config(), new Tally())
                        .start(Wal.open(data, IDENTITY, WalOptions.defaults()), pool, pool))
                .hasMessageContaining("onItsOwnThread");
        open().close();
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void a_job_that_shutdown_now_drops_is_noticed(boolean isOfLoop, boolean ticks) throws Exception {
        ExecutorService ending = Executors.newSingleThreadExecutor();
        CountDownLatch never = new CountDownLatch(1);
        var _ = ending.submit(() -> {
            never.await();
            return true;
        });
        AsyncLoop loop = builder(config(), new Tally())
                .start(open(), isOfLoop ? ending : Runnable::run, isOfLoop ? Runnable::run : ending);
        var read = loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
        assertThat(ending.shutdownNow()).isNotEmpty();
        Await.that("the end of the executor", ending::isTerminated);

        if (ticks) {
            loop.tick();
        } else {
            loop.stop();
        }

        assertThat(read).isCompleted();
        assertThat(loop.stopped()).isCompletedExceptionally();
        assertThat(warnings).singleElement().asString().contains("keep the executors running");
        open().close();
    }
}

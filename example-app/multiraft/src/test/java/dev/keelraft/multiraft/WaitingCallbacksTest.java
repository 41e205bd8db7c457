package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static java.util.concurrent.CompletableFuture.allOf;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Garbage;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Far more callbacks than platform threads block, or wait for other requests. */
@Isolated
@LongRun
class WaitingCallbacksTest {
    private static final int CALLBACKS = 1500;
    private static final int OPEN_REQUESTS = 8000;

    /** The 64 threads for callbacks, and those of the log and the disk. */
    private static final int MAX_JOBS = 64 + 8;

    private static final long CLOSE_WAIT_NANOS = SECONDS.toNanos(5);

    enum Wait {
        JOIN,
        GET,
        TIMED_GET,
        DERIVED,
        COMPOSED,
        ALL_OF,
        LATCH,
        NESTED_LATCHES
    }

    private final ScheduledExecutorService loop = Executors.newScheduledThreadPool(1);
    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final AtomicInteger jobs = new AtomicInteger();
    private final AtomicInteger maxJobs = new AtomicInteger();
    private final LogLines log = new LogLines();
    private final LocalCluster cluster;
    private final MultiRaft raft;

    WaitingCallbacksTest(@TempDir Path directory) throws IOException {
        Executor counting = job -> pool.execute(() -> {
            maxJobs.accumulateAndGet(jobs.incrementAndGet(), Math::max);
            job.run();
            jobs.decrementAndGet();
        });
        cluster = new LocalCluster(directory, 1, false);
        raft = cluster.start(
                1,
                cluster.builder(1)
                        .electionTimeout(Duration.ofSeconds(1))
                        .maxOpenRequests(OPEN_REQUESTS)
                        .executors(loop, counting));
        cluster.create(1);
    }

    @AfterEach
    void close() {
        log.close();
        assertThat(CompletableFuture.runAsync(cluster::close, pool)).succeedsWithin(Await.PATIENCE);
        loop.shutdownNow();
        pool.shutdownNow();
        assertThat(maxJobs.get()).isLessThanOrEqualTo(MAX_JOBS);
    }

    private CompletableFuture<Outcome> read() {
        return raft.read(1, INCREMENT);
    }

    /** Makes requests while the loop waits, so that the library must run all their callbacks. */
    private <T> T beforeAnyEnds(Supplier<T> requests) {
        CompletableFuture<Boolean> isBlocked = new CompletableFuture<>();
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        loop.execute(() -> {
            isBlocked.complete(true);
            mayContinue.join();
        });
        isBlocked.join();
        try {
            return requests.get();
        } finally {
            mayContinue.complete(true);
        }
    }

    private <T> List<CompletableFuture<T>> callbacks(int count, IntFunction<T> callback) {
        return IntStream.range(0, count)
                .mapToObj(i -> read().thenApply(outcome -> callback.apply(i)))
                .toList();
    }

    private static <T> void awaitAll(List<CompletableFuture<T>> futures) {
        Await.that("each future ends", () -> futures.stream().allMatch(CompletableFuture::isDone));
    }

    private static <T> T unchecked(Callable<T> call) {
        try {
            return call.call();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static <T> T await(Wait way, Supplier<CompletableFuture<T>> request) {
        CompletableFuture<T> future = request.get();
        return switch (way) {
            case JOIN -> future.join();
            case GET -> unchecked(future::get);
            case TIMED_GET -> unchecked(() -> future.get(Await.SECONDS, SECONDS));
            case DERIVED ->
                future.thenApply(same -> same).exceptionally(e -> null).join();
            case COMPOSED ->
                future.thenCompose(first -> request.get().thenApply(same -> same))
                        .join();
            case ALL_OF -> {
                allOf(future, request.get()).join();
                yield future.getNow(null);
            }
            case LATCH -> withLatch(future);
            case NESTED_LATCHES -> withLatch(future.thenApply(first -> await(Wait.LATCH, request)));
        };
    }

    private static <T> T withLatch(CompletableFuture<T> future) {
        CountDownLatch latch = new CountDownLatch(1);
        CompletableFuture<T> counted = future.whenComplete((value, failure) -> latch.countDown());
        return unchecked(() -> latch.await(Await.SECONDS, SECONDS) && counted != null ? future.getNow(null) : null);
    }

    @ParameterizedTest
    @EnumSource
    void each_callback_may_wait_for_its_own_request(Wait way) {
        List<CompletableFuture<Outcome>> all = beforeAnyEnds(() -> callbacks(CALLBACKS, i -> await(way, this::read)));

        awaitAll(all);

        assertThat(all).allMatch(each -> each.join().kind() == Kind.OK);
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN", "TIMED_GET", "DERIVED", "ALL_OF", "LATCH"})
    void each_callback_may_wait_for_a_later_request_of_another_thread(Wait way) {
        List<CompletableFuture<Outcome>> later = new ArrayList<>();
        List<CompletableFuture<Outcome>> all = beforeAnyEnds(() -> {
            List<CompletableFuture<Outcome>> first = callbacks(CALLBACKS, i -> await(way, () -> later.get(i)));
            for (int i = 0; i < CALLBACKS; i++) {
                later.add(read().thenApply(same -> same));
            }
            return first;
        });

        awaitAll(all);

        assertThat(all).allMatch(each -> each.join().kind() == Kind.OK);
    }

    @Test
    void the_requests_of_waiting_callbacks_do_not_use_up_the_open_requests() {
        List<CompletableFuture<Boolean>> all = beforeAnyEnds(() -> callbacks(
                200,
                i -> IntStream.range(0, OPEN_REQUESTS / 25)
                        .allMatch(n -> read().join().kind() == Kind.OK)));

        awaitAll(all);

        assertThat(all).allMatch(CompletableFuture::join);
    }

    @ParameterizedTest
    @EnumSource(names = {"JOIN", "LATCH"})
    void a_chain_of_300_waiting_callbacks_ends(Wait way) {
        List<CompletableFuture<Integer>> chain = new ArrayList<>();
        beforeAnyEnds(() -> chain.addAll(callbacks(300, i -> i == 299 ? 1 : 1 + await(way, () -> chain.get(i + 1)))));

        awaitAll(chain);

        assertThat(chain.getFirst()).isCompletedWithValue(300);
    }

    @Test
    void callbacks_may_wait_for_each_other_at_a_latch() {
        CountDownLatch begun = new CountDownLatch(CALLBACKS);
        List<CompletableFuture<Boolean>> all = beforeAnyEnds(() -> callbacks(CALLBACKS, _ -> {
            begun.countDown();
            return unchecked(() -> begun.await(Await.SECONDS, SECONDS));
        }));

        awaitAll(all);

        assertThat(all).allMatch(CompletableFuture::join);
    }

    @Test
    void blocked_callbacks_keep_their_requests_open_so_further_requests_are_unavailable() {
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        AtomicInteger begun = new AtomicInteger();
        List<CompletableFuture<Boolean>> all = new ArrayList<>();
        try {
            Await.that("no request is open", () -> openRequests() == 0);
            while (all.size() < 2 * OPEN_REQUESTS) {
                all.addAll(beforeAnyEnds(() -> callbacks(2000, _ -> begun.incrementAndGet() > 0 && mayEnd.join())));
                Await.that("each callback begins", () -> begun.get() == all.size());
            }

            assertThat(read().join().kind()).isEqualTo(Kind.UNAVAILABLE);
            assertThat(openRequests()).isEqualTo(all.size());
        } finally {
            mayEnd.complete(true);
        }
        Await.that("no request is open", () -> openRequests() == 0);
        assertThat(read().join().kind()).isEqualTo(Kind.OK);
    }

    private long openRequests() {
        return (long) new Readings(raft.metrics()).of("keel_open_requests");
    }

    @Test
    void the_bytes_of_a_request_do_not_count_during_its_callback() {
        Await.that("no request is open", () -> openRequests() == 0);

        CompletableFuture<Long> open =
                beforeAnyEnds(() -> raft.read(1, new byte[100_000]).thenApply(_ -> openRequests()));

        awaitAll(List.of(open));
        assertThat(open).isCompletedWithValue(1L);
    }

    @Test
    void a_blocked_callback_keeps_no_result_of_another_request() {
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        Garbage garbage = new Garbage();
        try {
            awaitAll(beforeAnyEnds(() -> {
                var _ = callbacks(1, _ -> mayEnd.join());
                return IntStream.range(0, 10)
                        .mapToObj(_ -> read().thenAccept(outcome -> garbage.watch("outcome", outcome)))
                        .toList();
            }));

            Await.that(
                    "the outcomes are freed",
                    Duration.ofMillis(100),
                    () -> garbage.reachable().isEmpty());
        } finally {
            mayEnd.complete(true);
        }
    }

    @Test
    void callbacks_that_block_are_named_and_stop_neither_a_probe_nor_a_thread_that_waits() {
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        AtomicInteger begun = new AtomicInteger();
        List<CompletableFuture<Boolean>> all =
                beforeAnyEnds(() -> callbacks(300, i -> begun.incrementAndGet() > 0 && mayEnd.join()));
        try {
            Await.that("the warning", () -> !log.with("64 callbacks block").isEmpty());

            for (int i = 0; i < 1200; i++) { // More than may be open.
                CompletableFuture<Status> probe = raft.status();
                Await.that("the probe ends", Duration.ZERO, probe::isDone);
                assertThat(probe.join().problem()).isEmpty();
            }
            assertThat(beforeAnyEnds(() -> read().thenApply(Outcome::kind)))
                    .succeedsWithin(Await.PATIENCE)
                    .isEqualTo(Kind.OK);
            assertThat(begun).hasValue(300);
            assertThat(log.with("64 callbacks block")).hasSize(1);
        } finally {
            mayEnd.complete(true);
        }
        awaitAll(all);
    }

    @Test
    void an_interrupt_stays_with_its_callback() {
        List<CompletableFuture<Boolean>> found = beforeAnyEnds(() -> callbacks(50, i -> {
            boolean wasInterrupted = Thread.currentThread().isInterrupted();
            Thread.currentThread().interrupt();
            return wasInterrupted;
        }));

        // A thread that waits for a future may run its callback.
        Await.that("all callbacks have run", () -> found.stream().allMatch(CompletableFuture::isDone));
        assertThat(found).map(CompletableFuture::join).containsOnly(false);
    }

    @Test
    void a_close_ends_each_future_although_the_callbacks_wait() {
        List<CompletableFuture<Outcome>> later = new ArrayList<>();
        List<CompletableFuture<Outcome>> all = beforeAnyEnds(() -> {
            List<CompletableFuture<Outcome>> first =
                    callbacks(CALLBACKS, i -> later.get(i).join());
            IntStream.range(0, CALLBACKS).forEach(i -> later.add(read().thenApply(same -> same)));
            return first;
        });

        assertThat(CompletableFuture.runAsync(raft::close, pool)).succeedsWithin(Await.PATIENCE);

        awaitAll(all);
    }

    @Test
    void a_close_returns_although_all_callbacks_wait_for_it() {
        CompletableFuture<Boolean> hasClosed = new CompletableFuture<>();
        List<CompletableFuture<Boolean>> all = beforeAnyEnds(() -> callbacks(100, i -> hasClosed.join()));
        try {
            assertThat(CompletableFuture.runAsync(raft::close, pool)).succeedsWithin(Await.PATIENCE);
        } finally {
            hasClosed.complete(true);
        }

        awaitAll(all);
    }

    /** Returns after 100 callbacks have begun. When {@code mayContinue} completes, those on virtual threads run the action. */
    private List<CompletableFuture<Boolean>> onVirtualThreads(CompletableFuture<Boolean> mayContinue, Runnable action) {
        AtomicInteger begun = new AtomicInteger();
        List<CompletableFuture<Boolean>> all = beforeAnyEnds(() -> callbacks(100, _ -> {
            begun.incrementAndGet();
            mayContinue.join();
            if (Thread.currentThread().isVirtual()) {
                action.run();
            }
            return Thread.currentThread().isVirtual();
        }));
        Await.that("each callback begins", () -> begun.get() == all.size());
        return all;
    }

    /** Returns when the close that another thread has begun has only the callbacks left to wait for. */
    private void awaitClosedFiles() {
        Await.that("the close begins", () -> raft.problem().equals(Optional.of("the process is closed")));
        raft.close();
    }

    @Test
    void a_close_waits_for_the_callbacks_on_virtual_threads() {
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        List<CompletableFuture<Boolean>> all = onVirtualThreads(mayContinue, mayEnd::join);
        mayContinue.complete(true);
        long begin = System.nanoTime();
        CompletableFuture<Boolean> hasWaited = raft.closed()
                .thenApply(_ -> all.stream().allMatch(CompletableFuture::isDone)
                        || System.nanoTime() - begin >= CLOSE_WAIT_NANOS);

        Thread closer = Thread.ofPlatform().start(raft::close);
        awaitClosedFiles();
        Await.that("the close waits or ends", () -> closer.getState() != Thread.State.RUNNABLE);
        mayEnd.complete(true);

        assertThat(hasWaited).succeedsWithin(Await.PATIENCE).isEqualTo(true);
        awaitAll(all);
        assertThat(all).as("some callbacks ran on virtual threads").anyMatch(CompletableFuture::join);
    }

    @Test
    void a_callback_that_closes_does_not_wait_for_itself() {
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        List<CompletableFuture<Boolean>> all = onVirtualThreads(mayContinue, raft::close);

        mayContinue.complete(true);
        awaitClosedFiles();

        assertThat(raft.closed())
                .succeedsWithin(Duration.ofNanos(CLOSE_WAIT_NANOS).minusSeconds(1));
        awaitAll(all);
    }
}

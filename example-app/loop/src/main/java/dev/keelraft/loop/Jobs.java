package dev.keelraft.loop;

import dev.keelraft.loop.internal.Observer;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs the jobs of a member on the user's executors, and closes its log after the last one. An exception stops the member. Thread-safe. */
final class Jobs {
    /** After so many inputs, their Readys are handled, and the executor may run other jobs. */
    private static final int MAX_INPUTS_PER_TURN = 1024;

    /** While the machine has a backlog, the requests of so many turns share their messages and their write. */
    private static final int TURNS_PER_BATCH = 16;

    private static final int MAX_RECENT_WARNINGS = 100;

    interface Job {
        void run() throws IOException;

        /** Runs instead, on any thread, if the member stops before a job for the loop's thread has begun. */
        default void refuse() {}
    }

    /** What runs on the loop's thread, besides the inputs. */
    interface Turn {
        void beforeInput();

        /** Returns whether work is left for another turn. */
        boolean afterInputs();

        /** Does a part of what a planned stop still owes, and returns whether more is left. */
        boolean beforeStop();

        /** Is called once, after the last input. */
        void afterStop();
    }

    final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final Queue<Job> inputs = new ConcurrentLinkedQueue<>();

    /** The user's calls have their own queue, so that ticks and packets do not wait behind an import. */
    private final Queue<Job> requests = new ConcurrentLinkedQueue<>();

    /** Whether a turn runs or is about to, so that no other one may. It is set until the start. */
    private final AtomicBoolean isBusy = new AtomicBoolean(true);

    /** Counts the jobs on the disk's threads, and the loop itself until its stop. */
    private final AtomicInteger usersOfLog = new AtomicInteger(1);

    /** The jobs that an executor has got, and has not begun. */
    private final Map<Runnable, Executor> queued = new ConcurrentHashMap<>();

    private final Set<String> recentWarnings = ConcurrentHashMap.newKeySet();
    private final Wal wal;
    private final Executor loop;
    private final Executor disk;
    private final Turn turn;
    private final Job beforeInput;
    private final Consumer<String> warnings;
    private final Observer observer;
    private volatile boolean hasFailed;
    private @Nullable Thread turnThread;
    private boolean hasMore;
    private int turnsWithBacklog;

    Jobs(Wal wal, Executor loop, Executor disk, Turn turn, Consumer<String> warnings, Observer observer) {
        this.wal = wal;
        this.loop = loop;
        this.disk = disk;
        this.turn = turn;
        beforeInput = turn::beforeInput;
        this.warnings = warnings;
        this.observer = observer;
    }

    void start() {
        isBusy.set(false);
        wake();
    }

    /** Runs a job on the loop's thread, unless the member stops before. */
    void onLoop(Job job) {
        add(inputs, job);
    }

    /** Runs a call of the user on the loop's thread. */
    void request(Job job) {
        add(requests, job);
    }

    /** Does the same for a call with a plain future, which fails if the member stops before. */
    <T> CompletableFuture<T> call(Consumer<CompletableFuture<T>> call) {
        CompletableFuture<T> result = new LoopFuture<>(this);
        request(new Job() {
            @Override
            public void run() {
                call.accept(result);
            }

            @Override
            public void refuse() {
                result.completeExceptionally(new IllegalStateException(Requests.STOPPED));
            }
        });
        return result;
    }

    private void add(Queue<Job> queue, Job input) {
        queue.add(input);
        if (isStopping()) {
            refuse(queue);
        } else {
            wake();
        }
    }

    private void wake() {
        if (!isBusy.get() && isBusy.compareAndSet(false, true)) {
            execute(loop, new Turns());
        }
    }

    /** Runs a turn, and gives the executor the next one. If the executor runs that at once, the stack does not grow. */
    private final class Turns implements Runnable {
        private @Nullable Thread submitter;
        private boolean hasRunAtOnce;

        @Override
        public void run() {
            hasRunAtOnce = Thread.currentThread().equals(submitter);
            while (!hasRunAtOnce && runTurn()) {
                Turns next = new Turns();
                next.submitter = Thread.currentThread();
                execute(loop, next);
                next.submitter = null;
                if (!next.hasRunAtOnce) {
                    return;
                }
            }
        }
    }

    /** Returns whether the caller must begin another turn. */
    private boolean runTurn() {
        turnThread = Thread.currentThread();
        run(inputs);
        if (!hasMore || ++turnsWithBacklog % TURNS_PER_BATCH == 0) {
            run(requests);
        }
        boolean isLast = isStopping();
        if (isLast) {
            refuse(inputs);
            refuse(requests);
        }
        hasMore = false;
        if (!hasFailed) {
            guard(() -> hasMore = isLast ? turn.beforeStop() : turn.afterInputs());
        }
        if (isLast && !hasMore) {
            guard(turn::afterStop);
            turnThread = null;
            releaseLog();
            return false;
        }
        turnThread = null;
        if (hasMore) {
            return true;
        }
        isBusy.set(false);
        return (!inputs.isEmpty() || !requests.isEmpty() || isStopping()) && isBusy.compareAndSet(false, true);
    }

    private void run(Queue<Job> queue) {
        Job input;
        for (int i = 0; i < MAX_INPUTS_PER_TURN && !isStopping() && (input = queue.poll()) != null; i++) {
            guard(beforeInput);
            guard(input);
        }
    }

    private static void refuse(Queue<Job> queue) {
        for (Job input = queue.poll(); input != null; input = queue.poll()) {
            input.refuse();
        }
    }

    /** Returns whether the caller runs inside a turn, as a callback does. */
    boolean isInTurn() {
        return Thread.currentThread().equals(turnThread);
    }

    /** Runs a job that blocks. Call this on the loop's thread or in another such job, so that the log is still open. */
    void onDisk(Job job) {
        on(disk, job);
    }

    /** Does the same on another executor, if there is one. */
    void on(@Nullable Executor other, Job job) {
        usersOfLog.incrementAndGet();
        execute(other == null ? disk : other, () -> {
            guard(job);
            releaseLog();
        });
    }

    private void releaseLog() {
        if (usersOfLog.decrementAndGet() == 0) {
            execute(disk, () -> {
                try {
                    try (wal) {
                        stopping.join(); // Throws the first failure.
                    }
                    stopped.complete(null);
                } catch (RuntimeException e) {
                    stopped.completeExceptionally(e);
                }
            });
        }
    }

    /** An executor that was shut down stops the member. The caller then does what is left, so that the log closes. */
    private void execute(Executor executor, Runnable job) {
        queued.put(job, executor);
        try {
            executor.execute(() -> runOnce(job));
        } catch (RejectedExecutionException e) {
            fail(e);
            runOnce(job);
        }
    }

    private void runOnce(Runnable job) {
        if (queued.remove(job) != null) {
            job.run();
        }
    }

    /** Treats the jobs that {@code shutdownNow} has dropped like rejected ones. */
    void runDropped() {
        queued.forEach((job, executor) -> {
            if (isTerminated(executor)) {
                fail(new RejectedExecutionException(
                        "an executor has dropped a job: keep the executors running until stopped() completes"));
                runOnce(job);
            }
        });
    }

    private static boolean isTerminated(Executor executor) {
        try {
            return executor instanceof ExecutorService service && service.isTerminated();
        } catch (IllegalStateException | UnsupportedOperationException managedByContainer) {
            return false;
        }
    }

    private void guard(Job job) {
        try {
            job.run();
        } catch (Throwable e) { // Kotlin and Lombok throw checked exceptions that no method declares.
            fail(e);
        }
    }

    private void fail(Throwable cause) {
        hasFailed = true;
        if (stopping.completeExceptionally(cause)) {
            observer.failed(cause);
            wake();
            warn("stops after a failure: " + cause);
        }
    }

    void stop() {
        runDropped();
        stopping.complete(null);
        wake();
    }

    boolean isStopping() {
        return stopping.isDone();
    }

    /** Each stream of a state fails after the stop, which otherwise would wait for a large one. */
    void checkRunning() throws IOException {
        if (isStopping()) {
            throw new IOException(Requests.STOPPED);
        }
    }

    boolean hasFailed() {
        return hasFailed;
    }

    String describeStop() {
        return Requests.STOPPED + (stopping.isCompletedExceptionally() ? ": " + stopping.exceptionNow() : "");
    }

    /** A user's callback that may fail costs only its own work, unless the heap is full. */
    void stopIfFatal(Throwable thrown) {
        if (thrown instanceof OutOfMemoryError) {
            fail(thrown);
        }
    }

    void warn(String line, Throwable ofCallback) {
        stopIfFatal(ofCallback);
        warn(line + ": " + ofCallback);
    }

    /** Gives the operator a line, unless it is among the recent ones. */
    void warn(String line) {
        if (recentWarnings.size() < MAX_RECENT_WARNINGS && recentWarnings.add(line)) {
            tell(warnings, line);
        }
    }

    /** Reports an event that is no fault. */
    void log(String line) {
        tell(observer::logs, line);
    }

    private void tell(Consumer<String> logger, String line) {
        try {
            logger.accept("member " + Long.toUnsignedString(wal.identity().memberId()) + " " + line);
        } catch (Throwable unreportable) {
            // The user's logger costs only its line.
        }
    }

    void forgetWarnings() {
        recentWarnings.clear();
    }
}

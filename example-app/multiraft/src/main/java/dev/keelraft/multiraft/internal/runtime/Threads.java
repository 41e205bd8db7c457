package dev.keelraft.multiraft.internal.runtime;

import dev.keelraft.multiraft.internal.tcp.OwnThreads;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Runs the jobs of one process on its own threads or on the user's, reports their exceptions, and waits for their end. */
final class Threads {
    private static final int DATABASE_THREADS = 4;
    private static final int MIN_BLOCKING_THREADS = 4;
    private static final int MAX_BEGIN_SECONDS = 10;
    private static final int QUIET_CLOSE_TIMEOUTS = 5;

    final Worker loop;
    final Worker log;
    final Worker disk;
    final Worker states;

    /** For jobs that may outlast {@link #stop}. */
    final Executor blocking;

    private final int process;
    private final Settings.Log lines;
    private final long quietNanos;
    private final ScheduledExecutorService timer;
    private final Executor database;
    private final Consumer<Throwable> failed;
    private final OwnThreads own;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();

    /** The threads in a call of the network. Only they are interrupted: an interrupt would close a file channel. */
    private final Set<Thread> calling = new HashSet<>();

    private volatile boolean isStopped;

    Threads(Settings settings, Consumer<Throwable> failed) {
        settings.blocking.ifPresent(Threads::checkRunsAtOnce);
        this.failed = failed;
        process = settings.process;
        lines = settings.log;
        quietNanos = QUIET_CLOSE_TIMEOUTS * settings.electionTimeout.toNanos();
        own = new OwnThreads(failed);
        timer = settings.loop.orElseGet(() -> own.pool(name("kernels"), Threads::newTimer));
        blocking = settings.blocking.orElseGet(() -> own.pool(name("calls"), Executors::newCachedThreadPool));
        database = settings.databaseExecutor.orElseGet(
                () -> own.pool(name("database"), factory -> Executors.newFixedThreadPool(DATABASE_THREADS, factory)));
        loop = new Worker(job -> submit(timer, job), this::isStopped);
        log = worker("log", settings);
        disk = worker("disk", settings);
        states = worker("states", settings);
    }

    /** Otherwise one callback that blocks would stop the log, without any message. */
    private static void checkRunsAtOnce(Executor blocking) {
        Thread caller = Thread.currentThread();
        CountDownLatch begun = new CountDownLatch(MIN_BLOCKING_THREADS);
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        String problem = "the blocking executor must begin each job at once on another thread: use a cached pool";
        try {
            for (int i = 0; i < MIN_BLOCKING_THREADS; i++) {
                blocking.execute(() -> {
                    Settings.require(mayEnd.isDone() || !Thread.currentThread().equals(caller), problem);
                    begun.countDown();
                    mayEnd.join();
                });
            }
            Settings.require(begun.await(MAX_BEGIN_SECONDS, TimeUnit.SECONDS), problem);
        } catch (InterruptedException e) {
            caller.interrupt();
        } finally {
            mayEnd.complete(true);
        }
    }

    private static ScheduledExecutorService newTimer(ThreadFactory factory) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, factory);
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return timer;
    }

    private String name(String job) {
        return "keel-" + process + " " + job;
    }

    private Worker worker(String name, Settings settings) {
        Executor thread = settings.blocking.orElseGet(
                () -> own.pool(name(name), factory -> Executors.newFixedThreadPool(1, factory)));
        return new Worker(job -> submit(thread, job), this::isStopped);
    }

    void start() {
        List.of(loop, log, disk, states).forEach(Worker::resume);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The loop reports the exceptions of the job.
    void onLoopAfter(long nanos, Runnable job) {
        timer.schedule(() -> loop.execute(job), nanos, TimeUnit.NANOSECONDS);
    }

    void onDatabase(Runnable job) {
        database.execute(() -> run(job));
    }

    void onOwnThread(Runnable job) {
        submit(blocking, job);
    }

    void onNetwork(Runnable call) {
        submit(blocking, () -> {
            synchronized (calling) {
                if (isStopped) {
                    return;
                }
                calling.add(Thread.currentThread());
            }
            try {
                call.run();
            } finally {
                synchronized (calling) {
                    calling.remove(Thread.currentThread());
                    Thread.interrupted();
                }
            }
        });
    }

    private void submit(Executor executor, Runnable job) {
        try {
            executor.execute(() -> run(job));
        } catch (RejectedExecutionException e) {
            report(e);
        }
    }

    private void run(Runnable job) {
        boolean isOutermost = running.add(Thread.currentThread());
        try {
            if (!isStopped) {
                job.run();
            }
        } catch (Throwable thrown) {
            report(thrown);
        } finally {
            if (isOutermost) {
                running.remove(Thread.currentThread());
            }
        }
    }

    private void report(Throwable thrown) {
        if (!isStopped) {
            isStopped = true;
            failed.accept(thrown);
        }
    }

    /** Returns whether the caller is in a job, and so must not wait for the jobs. */
    boolean isInJob() {
        return running.contains(Thread.currentThread());
    }

    boolean isStopped() {
        return isStopped;
    }

    /** Begins no further job. */
    void stop() {
        synchronized (calling) {
            isStopped = true;
            calling.forEach(Thread::interrupt);
        }
    }

    void awaitLoop() {
        await(() -> !loop.isRunning());
    }

    void awaitJobs() {
        await(running::isEmpty);
    }

    private void await(BooleanSupplier isDone) {
        long begin = System.nanoTime();
        parkUntil(() -> isDone.getAsBoolean() || System.nanoTime() - begin > quietNanos);
        if (!isDone.getAsBoolean()) {
            try {
                running.forEach(this::warnOfWait);
            } catch (OutOfMemoryError unreported) {
                // The files must close even if the heap is full.
            }
            parkUntil(isDone);
        }
    }

    private void warnOfWait(Thread thread) {
        Throwable place = new Throwable("the call that has not returned");
        place.setStackTrace(thread.getStackTrace());
        lines.write(System.Logger.Level.WARNING, "the close waits for the thread '" + thread.getName() + "'", place);
    }

    private static void parkUntil(BooleanSupplier isDone) {
        while (!isDone.getAsBoolean()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    void close() {
        own.close();
    }
}

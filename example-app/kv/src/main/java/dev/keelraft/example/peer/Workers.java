package dev.keelraft.example.peer;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.FastThreadLocalThread;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads of one transport. No other object uses them, so closing the transport ends them. They are named after the member.
 * After the close, the executors accept tasks, but do not run them.
 */
final class Workers {
    private final String prefix;
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor files;
    private final ThreadPoolExecutor names;
    private final ScheduledThreadPoolExecutor timer;
    private final EventLoops network;

    /**
     * Creates the executors. They start threads when they get tasks.
     *
     * @param transfers the maximum number of snapshots in progress. Each has its own thread while it waits for the disk
     * @param lookups the maximum number of simultaneous lookups of names. Each has its own thread while the name servers are
     *     silent
     */
    Workers(String prefix, int transfers, int lookups) {
        this.prefix = prefix;
        files = pool("-file-", Math.max(1, transfers));
        names = pool("-name-", Math.max(1, lookups));
        timer = new ScheduledThreadPoolExecutor(1, threads("-timer-"), new DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        network = EventLoops.fastest(1, threads("-net-"));
    }

    /**
     * Returns the thread that waits for the network. It also does all that never waits: the codec, the queues and the handshakes. A
     * thread between the network and the host would only make each message wait until that thread wakes up.
     */
    Executor calls() {
        return this::onNetwork;
    }

    private void onNetwork(Runnable task) {
        try {
            network.group().execute(task);
        } catch (RejectedExecutionException e) {
            // After the close.
        }
    }

    /** Returns the executor for tasks that wait for the disk. */
    Executor files() {
        return files;
    }

    /** Returns the executor for tasks that wait for name servers. */
    Executor names() {
        return names;
    }

    EventLoopGroup network() {
        return network.group();
    }

    /** Returns the thread that runs tasks later. They must not block it. */
    ScheduledExecutorService timer() {
        return timer;
    }

    /** Runs a task later, on a thread that the task must not block: the task should only submit work to an executor. */
    Future<?> after(Duration delay, Runnable task) {
        return timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Repeats a short task until the close. */
    void every(Duration pause, Runnable task) {
        var _ = timer.scheduleWithFixedDelay(task, pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Lets the submitted tasks end, interrupts tasks that take longer, and returns when the threads have ended or the time is
     * up.
     */
    void close(Duration patience) {
        timer.shutdownNow();
        names.shutdownNow();
        boolean interrupted = end(files, patience);
        network.close(patience);
        interrupted |= end(timer, patience);
        interrupted |= !joined(patience);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends an executor. Returns whether the caller was interrupted, which shortens the wait. */
    private static boolean end(ExecutorService executor, Duration patience) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(patience.toNanos(), TimeUnit.NANOSECONDS)) {
                executor.shutdownNow();
                executor.awaitTermination(patience.toNanos(), TimeUnit.NANOSECONDS);
            }
            return false;
        } catch (InterruptedException e) {
            executor.shutdownNow();
            return true;
        }
    }

    /**
     * Waits for the threads, because an executor reports that it has terminated while its last thread is still ending. Returns
     * false if the caller was interrupted.
     */
    private boolean joined(Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        try {
            for (Thread thread : threads) {
                // At least 1 ms, because join(0) has no time limit. A lookup that the name servers do not answer is
                // left behind.
                thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
            }
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    private ThreadPoolExecutor pool(String kind, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                30,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                threads(kind),
                new DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private ThreadFactory threads(String kind) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            // Only in threads of this class netty keeps its buffers and small objects for the next time.
            Thread thread = new FastThreadLocalThread(task, prefix + kind + count.incrementAndGet());
            thread.setDaemon(true);
            threads.removeIf(old -> old.getState() == Thread.State.TERMINATED);
            threads.add(thread);
            return thread;
        };
    }
}

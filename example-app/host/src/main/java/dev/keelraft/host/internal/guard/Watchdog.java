package dev.keelraft.host.internal.guard;

import dev.keelraft.host.HostListener;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.HostFuture;
import dev.keelraft.host.internal.threads.HostThreads;
import dev.keelraft.host.internal.threads.Worker;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Notices threads of the host that do not get further, usually because code of the user does not return. It logs the
 * stack of such a thread, and fails the requests that the thread should have answered. It has a thread of its own,
 * which runs no code of the user.
 */
public final class Watchdog {
    private static final Logger LOG = System.getLogger(Watchdog.class.getName());

    /** A thread is stuck after so many election timeouts without progress. */
    private static final int STUCK_TIMEOUTS = 5;

    private static final long LEAST_STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** What a thread was doing at the last look, and since when. */
    private record Seen(long progress, long sinceNanos, boolean isReported) {}

    private final HostThreads threads;
    private final Deadlines deadlines;
    private final HostListener listener;
    private final Executor lateAnswers;
    private final Clock clock;
    private final long stuckNanos;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private Map<Worker, Seen> seen = new HashMap<>();

    /**
     * Watches nothing before {@link #run}.
     *
     * @param lateAnswers completes futures and calls the listener. Both may block, so each task needs another thread
     */
    public Watchdog(
            HostThreads threads,
            Deadlines deadlines,
            HostListener listener,
            Executor lateAnswers,
            Clock clock,
            Duration election) {
        this.threads = threads;
        this.deadlines = deadlines;
        this.listener = listener;
        this.lateAnswers = lateAnswers;
        this.clock = clock;
        this.stuckNanos = Math.max(LEAST_STUCK_NANOS, STUCK_TIMEOUTS * election.toNanos());
    }

    /** Looks again and again, until {@link #stop} is called. */
    public void run() {
        while (stopped.getCount() > 0) {
            try {
                if (!stopped.await(LONGEST_PAUSE_NANOS, TimeUnit.NANOSECONDS)) {
                    look();
                }
            } catch (InterruptedException | RejectedExecutionException | OutOfMemoryError e) {
                // The host is closing, or lacks memory for the moment.
            }
        }
    }

    public void stop() {
        stopped.countDown();
    }

    /** Reports the threads that have become stuck, and fails the requests that are overdue. */
    public void look() {
        long now = clock.nanos();
        Map<Worker, Seen> next = new HashMap<>();
        for (Worker worker : threads.workers()) {
            long progress = worker.progress();
            if (progress != 0) {
                next.put(worker, look(worker, progress, now));
            }
        }
        seen = next;
        List<HostFuture<?>> overdue = deadlines.overdue(now);
        if (!overdue.isEmpty()) {
            lateAnswers.execute(() -> overdue.forEach(future -> future.completeExceptionally(
                    new RequestFailedException(RequestFailure.TIMEOUT, "a thread of the host is stuck or too busy"))));
        }
    }

    private Seen look(Worker worker, long progress, long now) {
        Seen before = seen.get(worker);
        if (before == null || before.progress != progress) {
            return new Seen(progress, now, false);
        }
        if (before.isReported || now - before.sinceNanos < stuckNanos) {
            return before;
        }
        Thread thread = worker.thread();
        Throwable stack = stackOf(thread);
        LOG.log(
                Level.ERROR,
                "the thread " + thread.getName() + " (" + worker.job() + ") has made no progress for "
                        + TimeUnit.NANOSECONDS.toMillis(now - before.sinceNanos) + " ms",
                stack);
        worker.relieve();
        lateAnswers.execute(() -> listener.threadStuck(thread, List.of(stack.getStackTrace())));
        return new Seen(progress, before.sinceNanos, true);
    }

    /** Returns the stack of a thread in a form that loggers print. */
    public static Throwable stackOf(Thread thread) {
        Throwable stack = new Throwable("the thread " + thread.getName() + " is stuck here");
        stack.setStackTrace(thread.getStackTrace());
        return stack;
    }
}

package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One selector and its thread, which serve any number of connections. The thread runs short jobs: for channels that are
 * ready, for other threads, and at regular times. Work that must wait, such as looking up a name or a TLS handshake,
 * gets {@linkplain #runBlocking another thread}.
 *
 * <p>Jobs call foreign code: a handler, a logger, the dependent stages of a future. If a job does not end within one to
 * two ticks, a new thread continues with the other jobs, and the old thread ends after its job. So a job must be safe
 * even if it is started again while it still runs.
 */
final class Network {
    /** The usual time between two runs of a {@linkplain #repeat repeated} job. */
    static final long TICK_MILLIS = 100;

    private static final long IDLE_THREAD_MILLIS = 1000;

    private record Jobs(Runnable readable, Runnable writable) {}

    final Threads threads;
    final Buffers buffers;

    /** Runs short jobs that never wait. */
    final ScheduledThreadPoolExecutor timer;

    private final ThreadPoolExecutor blocking;
    private final LogOnce log = new LogOnce();
    private final Relay relay = new Relay();
    private final Queue<Runnable> requested = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean needsWakeUp = new AtomicBoolean();
    private final long startNanos = System.nanoTime();

    /** The repeated jobs, with their periods in milliseconds. */
    private final Map<Runnable, Long> repeated = new ConcurrentHashMap<>();

    private volatile @Nullable Selector selector;
    private volatile long nextTickMillis;

    // These two belong to the thread that has the selector.
    private final Queue<Runnable> due = new ArrayDeque<>();
    private long lastTickMillis;

    /** Belongs to the timer. */
    private boolean lacksThread;

    /** Creates a network without threads and without a selector. */
    Network(ThreadFactory factory, Buffers buffers) {
        this.buffers = buffers;
        threads = new Threads(factory);
        timer = new ScheduledThreadPoolExecutor(1, task -> threads.createTimer(task));
        timer.setRemoveOnCancelPolicy(true);
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        blocking = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_THREAD_MILLIS,
                MILLISECONDS,
                new SynchronousQueue<>(),
                task -> threads.create("connect", task));
    }

    void start() throws IOException {
        selector = Selector.open();
        threads.start("network", this::run);
        var _ = timer.scheduleWithFixedDelay(this::replaceIfStuck, TICK_MILLIS, TICK_MILLIS, MILLISECONDS);
    }

    /** Adds a channel, without interest in any operation. Only jobs may change the interests of the key. */
    SelectionKey register(SelectableChannel channel, Runnable readable, Runnable writable) throws IOException {
        try {
            return channel.configureBlocking(false).register(requireNonNull(selector), 0, new Jobs(readable, writable));
        } catch (ClosedSelectorException e) {
            throw new IOException("the transport is closed", e);
        }
    }

    /** Any thread: runs a job soon, unless the network is closed. */
    void execute(Runnable job) {
        requested.add(job);
        if (needsWakeUp.get() && needsWakeUp.getAndSet(false)) {
            requireNonNull(selector).wakeup();
        }
    }

    /** Any thread: runs a job regularly. The period must divide {@link #TICK_MILLIS}, or be a multiple of it. */
    void repeat(Runnable job, long periodMillis) {
        repeated.put(job, periodMillis);
        if (periodMillis < TICK_MILLIS) {
            execute(() -> nextTickMillis = 0);
        }
    }

    /** Any thread: ends {@link #repeat}. */
    void forget(Runnable job) {
        repeated.remove(job);
    }

    /**
     * Any thread: runs a task that may wait, on a thread of its own, after a pause. Does nothing if the network is
     * closed.
     */
    void runBlocking(long pauseMillis, Runnable task) {
        try {
            if (pauseMillis > 0) {
                var _ = timer.schedule(() -> runBlocking(0, task), pauseMillis, MILLISECONDS);
            } else {
                blocking.execute(() -> runAndLog(task));
            }
        } catch (RejectedExecutionException e) {
            // The network is closed, and so are its sockets.
        } catch (OutOfMemoryError e) { // the system allows no more threads
            log.warn("Cannot start a thread for a new connection: " + e);
            runBlocking(TICK_MILLIS, task);
        }
    }

    private void run() {
        Selector own = requireNonNull(selector);
        while (own.isOpen()) {
            // Foreign code may have left an interrupt, which would end each wait at once.
            Thread.interrupted();
            Runnable job = due.poll();
            if (job == null) {
                collectJobs(own);
            } else {
                long number = relay.begin();
                runAndLog(job);
                if (!relay.end(number)) {
                    return;
                }
            }
        }
    }

    private void runAndLog(Runnable job) {
        try {
            job.run();
        } catch (CancelledKeyException e) {
            // Another thread has closed the channel.
        } catch (RuntimeException | Error e) {
            log.error("A job of the transport has failed", e);
        }
    }

    /** Waits for jobs. Each channel gets one job for each direction, so that no connection can hold up the others. */
    private void collectJobs(Selector own) {
        try {
            long waitMillis = nextTickMillis - millis();
            // A thread that requests a job from here on ends the wait. An earlier job is in the queue.
            needsWakeUp.set(true);
            if (waitMillis > 0 && requested.isEmpty()) {
                own.select(this::addJobs, waitMillis);
            } else {
                needsWakeUp.set(false);
                own.selectNow(this::addJobs);
            }
            needsWakeUp.set(false);
            for (Runnable job = requested.poll(); job != null; job = requested.poll()) {
                due.add(job);
            }
            addRepeatedJobs(millis());
        } catch (ClosedSelectorException e) {
            // The caller ends.
        } catch (IOException | RuntimeException | Error e) {
            log.error("The selector of the transport has failed", e);
            LockSupport.parkNanos(MILLISECONDS.toNanos(TICK_MILLIS));
        }
    }

    private void addJobs(SelectionKey key) {
        Jobs jobs = (Jobs) key.attachment();
        try {
            if (key.isReadable() || key.isAcceptable()) {
                due.add(jobs.readable);
            }
            if (key.isWritable()) {
                due.add(jobs.writable);
            }
        } catch (CancelledKeyException e) {
            // Another thread has closed the channel.
        }
    }

    /* Jobs run at the multiples of their period, so that a thousand of them need one wake-up. */
    private void addRepeatedJobs(long now) {
        if (now < nextTickMillis) {
            return;
        }
        long shortest = TICK_MILLIS;
        for (Map.Entry<Runnable, Long> job : repeated.entrySet()) {
            long period = job.getValue();
            shortest = Math.min(shortest, period);
            if (now / period != lastTickMillis / period) {
                due.add(job.getKey());
            }
        }
        lastTickMillis = now;
        nextTickMillis = (now / shortest + 1) * shortest;
    }

    private long millis() {
        return NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    private void replaceIfStuck() {
        lacksThread |= relay.takeIfStuck();
        try {
            if (lacksThread) {
                threads.start("network", this::run);
                lacksThread = false;
            }
        } catch (OutOfMemoryError e) {
            // The system allows no more threads. The next tick tries again.
        }
    }

    /** Runs no more jobs. The operating system releases the closed channels before this method returns. */
    void close() {
        blocking.shutdown();
        Selector own = selector;
        try {
            if (own != null) {
                own.close();
            }
        } catch (IOException e) {
            log.warn("Cannot close the selector: " + e);
        }
    }

    /** Waits for the end of all threads, but not longer than {@code patience}, and ends the timer. */
    void join(Duration patience) {
        threads.join(patience, false);
        timer.shutdown();
        threads.join(patience, true);
    }
}

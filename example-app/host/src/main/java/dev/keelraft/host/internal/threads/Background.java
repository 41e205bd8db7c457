package dev.keelraft.host.internal.threads;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Where a host does what takes long: it prepares segments, writes snapshots, reads old entries, and executes slow
 * commands. Each job has a thread of its own, and so has each group with slow commands. Or all of them share the turns
 * of the application.
 */
public final class Background {
    private final HostThreads threads;
    private final boolean isTurnedByHand;
    private final List<ExecutorService> executors = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    public Background(HostThreads threads, boolean isTurnedByHand) {
        this.threads = threads;
        this.isTurnedByHand = isTurnedByHand;
    }

    /**
     * Returns where the tasks of a job run one after the other. While a task is stuck, the others get another thread.
     */
    public Executor sequential(HostThreads.Job job) {
        return executor(job, 1, 1, new LinkedBlockingQueue<>());
    }

    /** Returns where the tasks of a job never wait for one another. A thread ends a minute after its last task. */
    public Executor concurrent(HostThreads.Job job) {
        return executor(job, 0, Integer.MAX_VALUE, new SynchronousQueue<>());
    }

    /** Returns where tasks with their own timeouts share some threads, which the watchdog leaves alone. */
    public Executor shared(HostThreads.Job job, int maxThreads) {
        if (isTurnedByHand) {
            return waiting::add;
        }
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                maxThreads,
                maxThreads,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                task -> threads.create(job, task));
        pool.allowCoreThreadTimeOut(true);
        executors.add(pool);
        return pool;
    }

    private Executor executor(HostThreads.Job job, int least, int most, BlockingQueue<Runnable> queue) {
        if (isTurnedByHand) {
            return waiting::add;
        }
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(least, most, 1, TimeUnit.MINUTES, queue, task -> threads.create(job, task));
        executors.add(pool);
        return task -> pool.execute(() -> run(task, pool, least == most && job != HostThreads.Job.SEGMENTS));
    }

    private static void run(Runnable task, ThreadPoolExecutor pool, boolean canGrow) {
        Worker worker = Worker.current();
        // Either the watchdog sets this first, and adds a thread; or the end of the task does.
        AtomicBoolean isDecided = new AtomicBoolean(!canGrow);
        worker.whenStuck(() -> {
            synchronized (pool) {
                if (!isDecided.getAndSet(true)) {
                    pool.setMaximumPoolSize(pool.getMaximumPoolSize() + 1);
                    pool.setCorePoolSize(pool.getMaximumPoolSize());
                }
            }
        });
        worker.works();
        try {
            task.run();
        } finally {
            worker.waits();
            synchronized (pool) {
                if (canGrow && isDecided.getAndSet(true)) {
                    pool.setCorePoolSize(pool.getCorePoolSize() - 1);
                    pool.setMaximumPoolSize(pool.getCorePoolSize());
                }
            }
        }
    }

    /** Does the next work, on the caller's thread. */
    public void runNext() {
        Runnable next = waiting.poll();
        if (next != null) {
            Worker.clearInterrupt();
            next.run();
        }
    }

    /** Returns whether {@link #runNext} has something to do. */
    public boolean hasNext() {
        return !waiting.isEmpty();
    }

    /** Takes no more tasks. The threads end when they have done those that wait. */
    public void close() {
        waiting.clear();
        executors.forEach(ExecutorService::shutdown);
    }
}

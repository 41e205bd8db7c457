package dev.keelraft.host.internal.threads;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Starts the threads of a host, knows what each one does, and waits for their end. Any thread may call all methods. */
public final class HostThreads {
    private static final Logger LOG = System.getLogger(HostThreads.class.getName());
    private static final long POLL_MILLIS = 5;

    /** The jobs of threads. */
    public enum Job {
        LOOP("loop", false),
        LOG("log", false),
        SLOW_COMMANDS("commands", false),
        SEGMENTS("segments", true),
        SNAPSHOTS("snapshots", true),
        STORES("stores", true),
        QUERIES("queries", true),
        OLD_ENTRIES("old-entries", true),
        NEW_GROUPS("new-groups", true),
        BACKUPS("backups", true),
        LEADER_JOBS("leader-job", true),
        WATCHDOG("watchdog", false),
        LATE_ANSWERS("late-answers", true);

        private final String text;
        private final boolean mayWait;

        Job(String text, boolean mayWait) {
            this.text = text;
            this.mayWait = mayWait;
        }
    }

    /** Something that reads a stream. */
    public interface Reading<T> {
        T read() throws IOException;
    }

    private final AtomicInteger count = new AtomicInteger();
    private final Map<Thread, Job> threads = new ConcurrentHashMap<>();
    private final Set<Worker> workers = ConcurrentHashMap.newKeySet();

    /** The threads that are in {@code RaftHost.close}. No thread waits for their end. */
    private final Set<Thread> closing = ConcurrentHashMap.newKeySet();

    private volatile Optional<ThreadFactory> factory;

    /** Starts nothing yet. Without a factory of the user, the threads are daemons that are named by their job. */
    public HostThreads(Optional<ThreadFactory> factory) {
        this.factory = factory;
    }

    /** Starts a thread, and returns when it runs. */
    public void start(Job job, Runnable task) {
        AtomicBoolean runs = new AtomicBoolean();
        Thread starter = Thread.currentThread();
        Thread thread = create(job, () -> {
            runs.set(true);
            LockSupport.unpark(starter);
            task.run();
        });
        thread.start();
        while (!runs.get() && thread.isAlive()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        if (!runs.get()) {
            distrustFactory(new IllegalStateException("its thread does not run the task"));
            start(job, task);
        }
    }

    /** Returns a thread that is not started yet. */
    Thread create(Job job, Runnable task) {
        Runnable work = () -> {
            Worker worker = new Worker(this, job.text, job.mayWait);
            worker.enter();
            workers.add(worker);
            try {
                task.run();
            } finally {
                workers.remove(worker);
            }
        };
        Thread thread = factory.flatMap(given -> createWith(given, work)).orElseGet(() -> {
            Thread own = new Thread(work, "keel-host-" + job.text + "-" + count.incrementAndGet());
            own.setDaemon(true);
            return own;
        });
        threads.keySet().removeIf(other -> other.getState() == Thread.State.TERMINATED);
        threads.put(thread, job);
        return thread;
    }

    private Optional<Thread> createWith(ThreadFactory given, Runnable work) {
        // A factory that starts the thread itself must not get the work done a second time.
        CompletableFuture<Boolean> isUsed = new CompletableFuture<>();
        try {
            Thread thread = given.newThread(() -> {
                if (isUsed.join()) {
                    work.run();
                }
            });
            if (thread == null || thread.getState() != Thread.State.NEW) {
                throw new IllegalStateException("it has returned " + thread + ", and not a new thread");
            }
            isUsed.complete(true);
            return Optional.of(thread);
        } catch (Throwable thrown) {
            isUsed.complete(false);
            distrustFactory(thrown);
            return Optional.empty();
        }
    }

    private void distrustFactory(Throwable thrown) {
        factory = Optional.empty();
        LOG.log(Level.ERROR, "the thread factory has failed, so the host makes its own threads from now on", thrown);
    }

    /** Lets the watchdog watch a thread of the transport while it reads a state. */
    public <T> T watch(String job, Runnable whenStuck, Reading<T> reading) throws IOException {
        Worker worker = new Worker(this, job, true);
        worker.whenStuck(whenStuck);
        worker.works();
        Worker before = worker.enter();
        workers.add(worker);
        try {
            return reading.read();
        } finally {
            workers.remove(worker);
            worker.leave(before);
            // The thread continues to sync the file, which an interrupt would close.
            Thread.interrupted();
        }
    }

    /** Returns the threads that work for the host now. */
    public Set<Worker> workers() {
        return workers;
    }

    /** Notes that the current thread closes the host, and so cannot end before the host is closed. */
    public void closing() {
        closing.add(Thread.currentThread());
    }

    /** Returns whether the current thread may wait for the work of this host. */
    public boolean mayWait() {
        return Worker.current().mayWaitFor(this);
    }

    /** Interrupts the other threads that have one of these jobs. */
    public void interrupt(Set<Job> jobs) {
        running(jobs).forEach(Thread::interrupt);
    }

    /**
     * Waits until the other threads with these jobs have ended, whatever interrupts the caller. Returns false if the
     * time is over before.
     */
    public boolean await(Set<Job> jobs, Duration patience) {
        boolean wasInterrupted = false;
        long deadline = System.nanoTime() + patience.toNanos();
        List<Thread> left = running(jobs);
        for (; !left.isEmpty() && deadline - System.nanoTime() > 0; left = running(jobs)) {
            try {
                left.get(0).join(POLL_MILLIS);
            } catch (InterruptedException e) {
                wasInterrupted = true;
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        return left.isEmpty();
    }

    /** Waits until a future is done, or the time is over, whatever interrupts the caller. */
    public static void await(CompletableFuture<?> done, long nanos) {
        boolean wasInterrupted = false;
        long deadline = System.nanoTime() + nanos;
        while (!done.isDone() && deadline - System.nanoTime() > 0) {
            try {
                done.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                wasInterrupted = true;
            } catch (ExecutionException | TimeoutException e) {
                // The caller looks at the future.
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the other threads with these jobs that still run. */
    public List<Thread> running(Set<Job> jobs) {
        return threads.entrySet().stream()
                .filter(each -> jobs.contains(each.getValue()))
                .map(Map.Entry::getKey)
                .filter(thread -> thread.isAlive() && thread != Thread.currentThread() && !closing.contains(thread))
                .toList();
    }
}

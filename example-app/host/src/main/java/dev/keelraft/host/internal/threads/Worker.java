package dev.keelraft.host.internal.threads;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A thread while it works for a host. The {@code Watchdog} sees here whether the thread gets further, and a
 * {@link HostFuture} whether the thread may wait.
 */
public final class Worker {
    /** Stands for all threads that work for no host. */
    private static final Worker NONE = new Worker(new Object(), "", true);

    private static final ThreadLocal<@Nullable Worker> CURRENT = new ThreadLocal<>();

    private final Object host;
    private final String job;
    private final boolean mayWait;
    private final Thread thread = Thread.currentThread();

    /** Odd while the thread works. It changes whenever the thread gets further. */
    private final AtomicLong step = new AtomicLong();

    private volatile Runnable whenStuck = () -> {};
    private boolean wasInterrupted;

    /**
     * Describes the current thread.
     *
     * @param host any object that stands for the host
     * @param job what the thread does, for messages
     * @param mayWait false if requests of the host cannot continue while this thread waits
     */
    public Worker(Object host, String job, boolean mayWait) {
        this.host = host;
        this.job = job;
        this.mayWait = mayWait;
    }

    /** Returns the worker of the current thread. */
    public static Worker current() {
        Worker worker = CURRENT.get();
        return worker == null ? NONE : worker;
    }

    /** Lets the current thread be this worker, and returns the worker that it was before. */
    public Worker enter() {
        Worker before = current();
        CURRENT.set(this);
        return before;
    }

    /** Ends {@link #enter}. A thread that the host has only borrowed gets its interrupt back. */
    public void leave(Worker before) {
        CURRENT.set(before == NONE ? null : before);
        if (wasInterrupted) {
            thread.interrupt();
        }
    }

    /**
     * Takes an interrupt off a thread of a host. The host stops its threads by flags. An interrupt that code of the
     * user has left would end each wait at once, and would close the next file that other code of the user writes.
     */
    public static void clearInterrupt() {
        if (Thread.currentThread().isInterrupted() && current() != NONE) {
            current().wasInterrupted = Thread.interrupted();
        }
    }

    /** Notes that the thread works, and has got further. */
    public void works() {
        step.lazySet((step.get() + 2) | 1);
    }

    /** Notes that the thread waits for work. */
    public void waits() {
        step.lazySet((step.get() + 1) & ~1L);
    }

    /** Returns a number that changes when the thread gets further; 0 while the thread waits for work. */
    public long progress() {
        long now = step.get();
        return now % 2 == 0 ? 0 : now;
    }

    /** Sets what the watchdog does for the work that waits behind this thread, if the thread is stuck. */
    void whenStuck(Runnable action) {
        whenStuck = action;
    }

    public void relieve() {
        whenStuck.run();
    }

    /** Returns whether this thread may wait for the work of a host. */
    @SuppressWarnings("ReferenceEquality")
    boolean mayWaitFor(Object other) {
        return mayWait || other != host;
    }

    public Thread thread() {
        return thread;
    }

    public String job() {
        return job;
    }
}

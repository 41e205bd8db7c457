package dev.keelraft.multiraft.internal;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Completes futures off the loop, because that runs the user's callbacks. One thread is the fastest. Further ones begin
 * only when a completion has waited for a whole tick, so a callback that blocks delays the others by about that long.
 */
final class Completer {
    private static final int MAX_THREADS = 1024;

    private final Executor threads;

    /** The completions that the present threads take. */
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicInteger running = new AtomicInteger();

    /** True while the newest thread takes completions. Older ones are in a callback that blocks. */
    private final AtomicBoolean isServed = new AtomicBoolean();

    private final AtomicBoolean isLate = new AtomicBoolean();
    private final Runnable drain = this::drain;

    Completer(Executor threads) {
        this.threads = threads;
    }

    /** Queues a completion until the next {@link #flush}. */
    void add(Runnable completion) {
        waiting.add(completion);
    }

    void flush() {
        if (!waiting.isEmpty() && isServed.compareAndSet(false, true)) {
            spawn();
        }
    }

    /** Doubles the threads if they have not reached what was queued at the last tick. */
    void tick() {
        if (isLate.get()) {
            for (int more = Math.max(1, running.get()); more > 0; more--) {
                spawn();
            }
        } else if (!waiting.isEmpty()) {
            isLate.set(true);
            waiting.add(() -> isLate.set(false));
            flush();
        }
    }

    private void spawn() {
        if (running.get() < MAX_THREADS) {
            threads.execute(drain);
        }
    }

    private void drain() {
        running.incrementAndGet();
        do {
            for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
                next.run();
            }
            isServed.set(false);
        } while (!waiting.isEmpty() && isServed.compareAndSet(false, true));
        running.decrementAndGet();
    }

    /** Waits until each completion has begun. The caller runs those that no other thread takes. */
    void finish() {
        try {
            for (int i = 0; i < 20 && !waiting.isEmpty(); i++) {
                tick();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1 + 5L * i));
            }
        } catch (RejectedExecutionException shutDown) {
            // The user has ended the executor too early.
        }
        drain();
    }
}

package dev.keelraft.multiraft.internal;

import java.util.List;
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

    private static final class Batch {
        final List<Runnable> completions;
        final AtomicInteger taken = new AtomicInteger();

        Batch(List<Runnable> completions) {
            this.completions = completions;
        }
    }

    private final Executor threads;

    /** A batch stays here until all its completions have begun, so that another thread can continue it. */
    private final Queue<Batch> waiting = new ConcurrentLinkedQueue<>();

    private final AtomicInteger running = new AtomicInteger();

    /** True while the newest thread takes completions. Older ones are in a callback that blocks. */
    private final AtomicBoolean isServed = new AtomicBoolean();

    private final AtomicBoolean isLate = new AtomicBoolean();
    private final Runnable drain = this::drain;

    Completer(Executor threads) {
        this.threads = threads;
    }

    /** Queues completions until the next {@link #flush}. */
    void add(List<Runnable> completions) {
        waiting.add(new Batch(completions));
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
            add(List.of(() -> isLate.set(false)));
            flush();
        }
    }

    private void spawn() {
        if (running.get() < MAX_THREADS) {
            threads.execute(drain);
        }
    }

    /** Runs the completions that no other thread has taken. */
    void drain() {
        running.incrementAndGet();
        do {
            for (Batch batch = waiting.peek(); batch != null; batch = waiting.peek()) {
                for (int i = batch.taken.getAndIncrement();
                        i < batch.completions.size();
                        i = batch.taken.getAndIncrement()) {
                    batch.completions.get(i).run();
                }
                waiting.remove(batch);
            }
            isServed.set(false);
        } while (!waiting.isEmpty() && isServed.compareAndSet(false, true));
        running.decrementAndGet();
    }

    /** Takes the place of the ticks after the end of the loop, for up to a second. */
    void hasten() {
        try {
            for (int i = 0; i < 20 && !waiting.isEmpty(); i++) {
                tick();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1 + 5L * i));
            }
        } catch (RejectedExecutionException shutDown) {
            // The user has ended the executor too early.
        }
    }
}

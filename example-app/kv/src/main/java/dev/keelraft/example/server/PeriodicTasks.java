package dev.keelraft.example.server;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a member's short tasks again and again, on one thread. The JDK never runs a task again after it has thrown, and tells nobody. Here
 * that ends the member: its leases would never end, or its certificates would never be renewed.
 */
final class PeriodicTasks implements AutoCloseable {
    private final ScheduledExecutorService clock;
    private final Consumer<Throwable> onFailure;

    /**
     * Creates the thread with the first task.
     *
     * @param onFailure gets what a task throws
     */
    PeriodicTasks(ThreadFactory threads, Consumer<Throwable> onFailure) {
        this.clock = Executors.newSingleThreadScheduledExecutor(threads);
        this.onFailure = onFailure;
    }

    /** Runs a task with this time in between, until {@link #close}. */
    void every(Duration pause, Runnable task) {
        var _ = clock.scheduleWithFixedDelay(() -> run(task), pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (!clock.isShutdown()) {
                onFailure.accept(e);
            }
        }
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }
}

package dev.keelraft.host.internal.threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that only the work of a host can complete, and so are all futures that depend on it. It refuses to block a
 * thread that must do this work.
 *
 * @param <T> the result
 */
public class HostFuture<T> extends CompletableFuture<T> {
    /** A thread of a simulation, which must let virtual time pass while it waits. */
    public interface SimulatedThread {
        /** Returns when the future is complete, when the time is over, or, if that is allowed, when the thread is interrupted. */
        void await(CompletableFuture<?> future, long nanos, boolean isInterruptible);
    }

    private final HostThreads threads;

    /** For {@code Deadlines}: when the future is overdue, the future that was added before, and how many were. */
    public long deadlineNanos;

    public @Nullable HostFuture<?> previous;
    public int place;

    /** Whether the deadline counts from when the watchdog first sees the future. */
    public boolean isRelative;

    public HostFuture(HostThreads threads) {
        this.threads = threads;
    }

    /** Completes one future as another one does, with the same exception. */
    public static <T> void forward(CompletableFuture<T> from, CompletableFuture<T> to) {
        var _ = from.whenComplete((value, failure) -> {
            if (failure == null) {
                to.complete(value);
            } else {
                to.completeExceptionally(failure);
            }
        });
    }

    /** Returns the threads that must not wait for this future. */
    public HostThreads threads() {
        return threads;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new HostFuture<>(threads);
    }

    @Override
    public T join() {
        refuseToBlockHost();
        awaitInSimulation(Long.MAX_VALUE, false);
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        refuseToBlockHost();
        awaitInSimulation(Long.MAX_VALUE, true);
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (timeout > 0) {
            refuseToBlockHost();
        }
        return super.get(awaitInSimulation(unit.toNanos(timeout), true) ? 0 : timeout, unit);
    }

    private boolean awaitInSimulation(long nanos, boolean isInterruptible) {
        if (Thread.currentThread() instanceof SimulatedThread thread) {
            thread.await(this, nanos, isInterruptible);
            return true;
        }
        return false;
    }

    private void refuseToBlockHost() {
        if (!isDone() && !threads.mayWait()) {
            throw new IllegalStateException(
                    "the thread " + Thread.currentThread().getName()
                            + " must not wait for this future, because it is one of Keel's own threads, which have to complete the future."
                            + " Use thenCompose, or wait on another thread");
        }
    }
}

package dev.keelraft.loop;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A future that a member completes. A callback that waited for it would stop that member permanently, so such a wait throws. */
class LoopFuture<T> extends CompletableFuture<T> {
    private final Jobs jobs;

    LoopFuture(Jobs jobs) {
        this.jobs = jobs;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new LoopFuture<>(jobs);
    }

    @Override
    public T join() {
        checkWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkWait();
        return super.get(timeout, unit);
    }

    private void checkWait() {
        if (!isDone() && jobs.isInTurn()) {
            throw new IllegalStateException(
                    "a callback on the loop's thread waits for that loop, which would never end: use thenCompose");
        }
    }

    /** The future of the stop. All callers share it, so a probe costs nothing. None can complete it, and a timeout gets a copy. */
    static final class Shared<T> extends LoopFuture<T> {
        Shared(Jobs jobs, CompletableFuture<T> source) {
            super(jobs);
            var _ = source.handle(
                    (value, failure) -> failure == null ? super.complete(value) : super.completeExceptionally(failure));
        }

        @Override
        public boolean complete(T value) {
            return false;
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            return false;
        }

        @Override
        public boolean cancel(boolean mayInterrupt) {
            return false;
        }

        @Override
        public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
            return copy().orTimeout(timeout, unit);
        }

        @Override
        public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
            return copy().completeOnTimeout(value, timeout, unit);
        }
    }
}

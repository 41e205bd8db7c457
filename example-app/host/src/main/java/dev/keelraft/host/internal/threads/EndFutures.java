package dev.keelraft.host.internal.threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands out the futures of an end that may be years away, in bounded memory. Any thread.
 *
 * <p>No caller may complete the future of another one, so each gets a copy. A copy must be kept even if its caller
 * drops it, because actions may depend on it. So a service that polls would fill the heap. Beyond {@link #MAX_COPIES},
 * all callers therefore share one future, which only the end can complete.
 *
 * @param <T> the result
 */
public final class EndFutures<T> {
    static final int MAX_COPIES = 64;

    private final CompletableFuture<T> end;
    private final HostThreads threads;
    private final List<CompletableFuture<T>> copies = new ArrayList<>(0);
    private @Nullable Shared shared;

    public EndFutures(CompletableFuture<T> end, HostThreads threads) {
        this.end = end;
        this.threads = threads;
        var _ = end.whenComplete((value, failure) -> completeAll());
    }

    /** Returns a future that completes as the end does. */
    public synchronized CompletableFuture<T> next() {
        copies.removeIf(CompletableFuture::isDone);
        if (copies.size() < MAX_COPIES || end.isDone()) {
            return newCopy();
        }
        shared = shared == null ? new Shared() : shared;
        return shared;
    }

    private synchronized CompletableFuture<T> newCopy() {
        CompletableFuture<T> copy = new HostFuture<>(threads);
        if (end.isDone()) {
            HostFuture.forward(end, copy);
        } else {
            copies.removeIf(CompletableFuture::isDone);
            copies.add(copy);
        }
        return copy;
    }

    /* The actions of users run without the lock. */
    private void completeAll() {
        List<CompletableFuture<T>> all;
        synchronized (this) {
            all = new ArrayList<>(copies);
            copies.clear();
            if (shared != null) {
                all.add(shared.source);
            }
        }
        for (int i = all.size() - 1; i >= 0; i--) {
            HostFuture.forward(end, all.get(i));
        }
    }

    private final class Shared extends HostFuture<T> {
        final CompletableFuture<T> source = new CompletableFuture<>();

        Shared() {
            super(threads);
            var _ = source.handle(
                    (value, failure) -> failure == null ? super.complete(value) : super.completeExceptionally(failure));
        }

        @Override
        public boolean complete(@Nullable T value) {
            return false;
        }

        @Override
        public boolean completeExceptionally(Throwable failure) {
            return false;
        }

        @Override
        public boolean cancel(boolean interrupts) {
            return false;
        }

        @Override
        public void obtrudeValue(@Nullable T value) {}

        @Override
        public void obtrudeException(Throwable failure) {}

        @Override
        public CompletableFuture<T> completeAsync(Supplier<? extends T> value, Executor executor) {
            return newCopy().completeAsync(value, executor);
        }

        @Override
        public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
            return newCopy().orTimeout(timeout, unit);
        }

        @Override
        public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
            return newCopy().completeOnTimeout(value, timeout, unit);
        }
    }
}

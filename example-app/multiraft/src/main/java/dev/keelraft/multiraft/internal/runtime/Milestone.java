package dev.keelraft.multiraft.internal.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The start or the close of a process. All callers share this future, so a probe costs nothing, and none can complete it.
 * A timeout applies to a copy.
 */
final class Milestone extends CompletableFuture<Void> {
    /** Completes this future, exceptionally if there is a failure. Only the first call counts. */
    void reach(@Nullable Throwable failure) {
        if (failure == null) {
            super.complete(null);
        } else {
            super.completeExceptionally(failure);
        }
    }

    @Override
    public boolean complete(@Nullable Void value) {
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
    public void obtrudeValue(@Nullable Void value) {}

    @Override
    public void obtrudeException(Throwable failure) {}

    @Override
    public CompletableFuture<Void> completeAsync(Supplier<? extends Void> value, Executor executor) {
        return copy().completeAsync(value, executor);
    }

    @Override
    public CompletableFuture<Void> orTimeout(long timeout, TimeUnit unit) {
        return copy().orTimeout(timeout, unit);
    }

    @Override
    public CompletableFuture<Void> completeOnTimeout(@Nullable Void value, long timeout, TimeUnit unit) {
        return copy().completeOnTimeout(null, timeout, unit);
    }
}

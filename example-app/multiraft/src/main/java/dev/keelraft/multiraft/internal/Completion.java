package dev.keelraft.multiraft.internal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The future of a request. It gets its value on the loop, and {@link #run} completes it on another thread. */
abstract class Completion<T> extends Awaitable<T> implements Runnable {
    /* A volatile write for each request would slow reads down. */
    private static final VarHandle VALUE = handle("value", Object.class);
    private static final VarHandle WAITER = handle("waiter", Waiter.class);

    private @Nullable T value;

    private @Nullable Waiter waiter = CallbackThread.callback();

    /** The turn in which the request was submitted. A waiter that is added later gets the same turn. */
    private final int turn = waiter == null ? 0 : waiter.turn();

    private boolean hasCallback;

    private static VarHandle handle(String field, Class<?> type) {
        try {
            return MethodHandles.lookup().findVarHandle(Completion.class, field, type);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(field, e);
        }
    }

    void setValue(T result) {
        VALUE.setRelease(this, result);
    }

    boolean hasValue() {
        return VALUE.getAcquire(this) != null;
    }

    /** Returns the newest waiter that has not ended. */
    Waiter.@Nullable Wait runningWait() {
        return Waiter.firstRunning((Waiter) WAITER.getAcquire(this), turn);
    }

    Waiter.Wait addWait() {
        while (true) {
            Waiter before = (Waiter) WAITER.getAcquire(this);
            Waiter added = new Waiter(Waiter.firstRunning(before, turn), turn);
            if (WAITER.compareAndSet(this, before, added)) {
                return new Waiter.Wait(added, turn);
            }
        }
    }

    /** Returns whether a future was derived from this one. A call of {@code allOf} does not show. */
    boolean hasCallback() {
        return hasCallback;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        hasCallback = true;
        return new Derived<>();
    }

    @Override
    public void run() {
        complete(value);
    }

    private final class Derived<U> extends Awaitable<U> {
        @Override
        public <V> CompletableFuture<V> newIncompleteFuture() {
            return new Derived<>();
        }

        @Override
        Runnable beginWait(boolean hasTimeout) {
            return Completion.this.beginWait(hasTimeout);
        }
    }
}

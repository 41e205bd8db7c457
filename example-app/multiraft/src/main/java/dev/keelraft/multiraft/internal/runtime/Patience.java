package dev.keelraft.multiraft.internal.runtime;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** The time of a call that blocks, and tries something again and again. */
public final class Patience {
    private final long beginNanos = System.nanoTime();
    private final long limitNanos;
    private final long pauseNanos;

    Patience(Duration limit, long pauseNanos) {
        limitNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(Objects.requireNonNull(limit, "limit")));
        this.pauseNanos = pauseNanos;
    }

    Patience atLeast(long nanos) {
        return new Patience(Duration.ofNanos(Math.max(limitNanos, nanos)), pauseNanos);
    }

    /** Returns false also if the answer does not come in time. */
    boolean holds(CompletableFuture<Boolean> answer) throws InterruptedException {
        return await(answer.copy().completeOnTimeout(false, Math.max(leftNanos(), pauseNanos), TimeUnit.NANOSECONDS));
    }

    private long leftNanos() {
        return limitNanos - (System.nanoTime() - beginNanos);
    }

    /** Waits for a future of the library, which has a deadline of its own. */
    public <T> T await(CompletableFuture<T> attempt) throws InterruptedException {
        try {
            return attempt.get();
        } catch (ExecutionException e) {
            return attempt.join(); // Throws the cause without a checked exception.
        }
    }

    /** Waits for the next attempt. Returns false at once if the time is over. */
    public boolean pause() throws InterruptedException {
        long leftNanos = leftNanos();
        TimeUnit.NANOSECONDS.sleep(Math.min(leftNanos, pauseNanos));
        return leftNanos > 0;
    }
}

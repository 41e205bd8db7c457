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
        long leftNanos = limitNanos - (System.nanoTime() - beginNanos);
        TimeUnit.NANOSECONDS.sleep(Math.min(leftNanos, pauseNanos));
        return leftNanos > 0;
    }
}

package dev.keelraft.example.demo;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when a demo stops waiting. On a busy machine a correct cluster can need minutes for a step, so only time without progress counts.
 * An object serves one wait.
 */
public final class Patience {
    /** How long nothing may get further. */
    public static final Duration LIMIT = Duration.ofSeconds(30);

    private final LongSupplier progress;
    private final LongSupplier nanoTime;
    private long furthest = Long.MIN_VALUE;
    private long furthestNanos;

    /**
     * Begins a wait.
     *
     * @param progress a number that grows while the awaited event comes nearer. It must have a bound, or the wait may never end
     */
    public Patience(LongSupplier progress) {
        this(progress, System::nanoTime);
    }

    Patience(LongSupplier progress, LongSupplier nanoTime) {
        this.progress = progress;
        this.nanoTime = nanoTime;
        furthestNanos = nanoTime.getAsLong();
    }

    /** Returns whether the progress has had a new maximum within {@link #LIMIT}. */
    public boolean lasts() {
        long now = progress.getAsLong();
        if (now > furthest) {
            furthest = now;
            furthestNanos = nanoTime.getAsLong();
        }
        return nanoTime.getAsLong() - furthestNanos < LIMIT.toNanos();
    }

    /** Returns the text for a wait that has failed. */
    public static String failed(String what) {
        return what + ", and there was no progress for " + LIMIT.toSeconds() + " s";
    }
}

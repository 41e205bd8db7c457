package dev.keelraft.testsupport;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for the work of other threads or processes: checks a condition again and again. */
public final class Await {
    /**
     * After so many seconds a test assumes that something will never happen. The limit says nothing about speed, and is far above what a
     * busy machine needs. {@code -Dkeel.patience.seconds} changes it.
     */
    public static final int SECONDS = Integer.getInteger("keel.patience.seconds", 180);

    /** {@link #SECONDS} as a duration. */
    public static final Duration PATIENCE = Duration.ofSeconds(SECONDS);

    private static final Duration PAUSE = Duration.ofMillis(2);

    private Await() {}

    /** Waits until the condition is true. */
    public static void that(String what, BooleanSupplier condition) {
        that(what, PAUSE, condition);
    }

    /** Waits until the condition is true, with this pause after each check. A costly check needs a long pause. */
    public static void that(String what, Duration pause, BooleanSupplier condition) {
        value(what, pause, () -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty());
    }

    /** Waits until an attempt has a value, and returns the value. */
    public static <T> T value(String what, Supplier<Optional<T>> attempt) {
        return value(what, PAUSE, attempt);
    }

    /** Waits until an attempt has a value, with this pause after each attempt. */
    public static <T> T value(String what, Duration pause, Supplier<Optional<T>> attempt) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (System.nanoTime() - deadline < 0) {
            Optional<T> value = attempt.get();
            if (value.isPresent()) {
                return value.get();
            }
            LockSupport.parkNanos(pause.toNanos());
        }
        throw new AssertionError("waited " + SECONDS + " s for: " + what);
    }
}

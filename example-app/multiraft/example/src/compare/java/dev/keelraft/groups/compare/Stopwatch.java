package dev.keelraft.groups.compare;

import java.io.InterruptedIOException;
import java.time.Duration;

/** The time since this object was created. */
final class Stopwatch {
    private final long beginNanos = System.nanoTime();

    double seconds() {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    boolean exceeds(Duration limit) {
        return System.nanoTime() - beginNanos >= limit.toNanos();
    }

    static void sleep(Duration length) throws InterruptedIOException {
        try {
            Thread.sleep(length.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the comparison was interrupted");
        }
    }
}

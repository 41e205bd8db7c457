package dev.keelraft.host.internal.client;

import java.util.concurrent.TimeUnit;

/**
 * Counts the results of one group, to tell how long its waiting requests will take. Belongs to the lock of
 * {@link Calls}.
 */
final class Pace {
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private long beginNanos;
    private int results;

    /** By the last two periods in which requests have waited all the time; 0 if a period had no results. */
    private long nanosPerResult;

    private long nanosPerResultBefore;

    /** Forgets all, because no request has waited until now. */
    void begin(long now) {
        beginNanos = now;
        results = 0;
        nanosPerResult = 0;
        nanosPerResultBefore = 0;
    }

    void served() {
        results++;
    }

    void tick(long now) {
        if (now - beginNanos >= PERIOD_NANOS) {
            nanosPerResultBefore = nanosPerResult;
            nanosPerResult = results == 0 ? 0 : (now - beginNanos) / results;
            beginNanos = now;
            results = 0;
        }
    }

    /**
     * Returns how long so many requests take; 0 if that is unknown. The pace says nothing about the group's limit
     * unless the oldest of them has waited for a whole period. One slow period may only be an election.
     */
    long nanosFor(int requests, long oldestWaitNanos) {
        return oldestWaitNanos < PERIOD_NANOS ? 0 : requests * Math.min(nanosPerResult, nanosPerResultBefore);
    }
}

package dev.keelraft.host.tcp;

import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Logs why a process cannot be reached, each cause once. Starts, restarts and replacements cause short outages, so a
 * cause becomes a warning only when the outage lasts. For one thread at a time.
 */
final class Outage {
    static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final System.Logger LOG = System.getLogger(TcpTransport.class.getName());
    private static final int MAX_TEXTS = 100;

    private final LongSupplier nanoTime;
    private final Set<String> notices = new HashSet<>();
    private final Set<String> warnings = new HashSet<>();
    private long beginNanos;

    /** Begins an outage. */
    Outage(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        beginNanos = nanoTime.getAsLong();
    }

    /** Forgets the last outage, and begins another one. */
    void begin() {
        beginNanos = nanoTime.getAsLong();
        notices.clear();
        warnings.clear();
    }

    /** Notes a failure. Returns the call of the logger, which may block. */
    Runnable report(String text, boolean needsOperator) {
        boolean warns = needsOperator || nanoTime.getAsLong() - beginNanos >= QUIET_NANOS;
        Set<String> logged = warns ? warnings : notices;
        return logged.size() < MAX_TEXTS && logged.add(text)
                ? () -> LOG.log(warns ? Level.WARNING : Level.INFO, text)
                : () -> {};
    }
}

package dev.keelraft.host.tcp;

import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Logs why a process cannot be reached, each cause once. Starts, restarts and replacements cause short outages, so a
 * cause is logged only when the outage lasts, and later becomes a warning. The loss of a good connection is logged at
 * once. For one thread at a time.
 */
final class Outage {
    static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(30);
    static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final System.Logger LOG = System.getLogger(TcpTransport.class.getName());
    private static final int MAX_TEXTS = 100;

    private final LongSupplier nanoTime;
    private final Set<String> notices = new HashSet<>();
    private final Set<String> warnings = new HashSet<>();
    private long beginNanos;
    private boolean isLoss;

    /** Whether the log does not say that there is a connection. */
    private boolean isLogged = true;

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

    /** Begins an outage whose first cause is the end of a good connection. */
    void beginWithLoss() {
        begin();
        isLoss = true;
    }

    /** Notes a connection, and returns whether that is news to a reader of the log. */
    boolean end() {
        boolean isNews = isLogged;
        isLogged = false;
        return isNews;
    }

    /** Notes a failure. Returns the call of the logger, which may block. */
    Runnable report(String text, boolean needsOperator) {
        boolean warns = needsOperator || nanoTime.getAsLong() - beginNanos >= QUIET_NANOS;
        boolean isDue = warns || isLoss || nanoTime.getAsLong() - beginNanos >= SILENT_NANOS;
        isLoss = false;
        Set<String> logged = warns ? warnings : notices;
        if (!isDue || logged.size() >= MAX_TEXTS || !logged.add(text)) {
            return () -> {};
        }
        isLogged = true;
        return () -> LOG.log(warns ? Level.WARNING : Level.INFO, text);
    }
}

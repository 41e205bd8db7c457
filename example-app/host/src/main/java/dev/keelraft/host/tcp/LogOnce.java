package dev.keelraft.host.tcp;

import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** Logs each text at most once an hour, even if its cause comes back every second. After many different texts, logs one a minute. */
final class LogOnce {
    private static final System.Logger LOG = System.getLogger(TcpTransport.class.getName());
    private static final long HOUR_NANOS = 3_600_000_000_000L;
    private static final long MINUTE_NANOS = HOUR_NANOS / 60;
    static final int MAX_TEXTS = 64;

    /** The texts of the last hour, oldest first, and when they were logged. */
    private final Map<String, Long> texts = new LinkedHashMap<>();

    private final LongSupplier nanoTime;
    private long lastNanos;

    LogOnce() {
        this(System::nanoTime);
    }

    LogOnce(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    void info(String text) {
        if (isNew(text)) {
            LOG.log(Level.INFO, text);
        }
    }

    void warn(String text) {
        if (isNew(text)) {
            LOG.log(Level.WARNING, text);
        }
    }

    void error(String text, Throwable cause) {
        if (isNew(text + cause)) {
            LOG.log(Level.ERROR, text, cause);
        }
    }

    private synchronized boolean isNew(String text) {
        long now = nanoTime.getAsLong();
        texts.values().removeIf(logged -> now - logged > HOUR_NANOS);
        boolean isNew =
                (texts.size() < MAX_TEXTS || now - lastNanos >= MINUTE_NANOS) && texts.putIfAbsent(text, now) == null;
        lastNanos = isNew ? now : lastNanos;
        return isNew;
    }
}

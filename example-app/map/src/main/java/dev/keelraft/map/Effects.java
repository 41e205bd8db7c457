package dev.keelraft.map;

import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Knows whether a request may have changed something. A write on another thread names no request, so it counts for each one that
 * runs at that time. Thread-safe.
 */
final class Effects {
    private static final ScopedValue<AtomicBoolean> HAS_WRITTEN = ScopedValue.newInstance();

    /* The writes on other threads: those that run, and those that have ended without a refusal. */
    private final AtomicLong running = new AtomicLong();
    private final AtomicLong ended = new AtomicLong();

    <T> T write(Supplier<T> write) {
        int other = HAS_WRITTEN.isBound() ? 0 : 1;
        boolean isRefused = false;
        running.addAndGet(other);
        try {
            return write.get();
        } catch (Refusal noEffect) {
            isRefused = true;
            throw noEffect;
        } finally {
            if (!isRefused) {
                HAS_WRITTEN.orElse(new AtomicBoolean()).set(true);
                ended.addAndGet(other);
            }
            running.addAndGet(-other);
        }
    }

    /** Runs a request. After a write, only a refusal of the service itself keeps its status. */
    <T> T serve(Supplier<T> request) {
        AtomicBoolean hasWritten = new AtomicBoolean();
        long endedBefore = ended.get();
        try {
            return ScopedValue.where(HAS_WRITTEN, hasWritten).call(request::get);
        } catch (IllegalArgumentException | Refusal e) {
            boolean mayHaveWritten = hasWritten.get() || running.get() > 0 || ended.get() > endedBefore;
            boolean isVerdict =
                    e instanceof Refusal refusal && !refusal.isOfMember && refusal.status != HTTP_UNAVAILABLE;
            throw mayHaveWritten && !isVerdict ? new IllegalStateException("after a write: " + e, e) : e;
        }
    }
}

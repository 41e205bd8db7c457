package dev.keelraft.multiraft.internal.model;

import java.util.function.LongSupplier;

/** The time of a host, in ticks and in microseconds. */
public final class Clock {
    /** The time of an environment without a clock. The loop then counts its ticks. */
    public static final long NO_CLOCK = -1;

    /** No request waits for more election timeouts. */
    private static final int DEADLINE_TIMEOUTS = 5;

    /** The ticks of the shortest election timeout. All other periods derive from it. */
    public final int timeout;

    public final long tickMicros;

    /** Shows whether this loop lacks processor time. */
    public final Pace pace;

    private long now;

    /* The real time of the last tick, and the tick until which a pause counts. */
    private long tickedMicros;
    private long pauseEndTick;

    private final LongSupplier micros;

    public Clock(int timeout, long tickMicros, LongSupplier micros) {
        this.tickMicros = tickMicros;
        this.timeout = timeout;
        this.micros = micros;
        pace = new Pace(timeout, tickMicros);
    }

    public void tick() {
        if (isTickLate()) {
            pauseEndTick = now + timeout;
        }
        now++;
        tickedMicros = micros();
        pace.note(now, tickedMicros);
    }

    private boolean isTickLate() {
        return now > 0 && micros() - tickedMicros >= timeoutMicros() - pingTicks() * tickMicros;
    }

    /**
     * Returns whether the loop has just stood still for so long that the other processes may have acted without this one.
     * Their last reports then seem fresh, but are not.
     */
    public boolean hasPaused() {
        return now < pauseEndTick || isTickLate();
    }

    /** Returns the ticks since the start. */
    public long now() {
        return now;
    }

    /** Returns the real time, which also passes while a busy loop leaves ticks out. */
    public long micros() {
        long real = micros.getAsLong();
        return real == NO_CLOCK ? now * tickMicros : real;
    }

    public long timeoutMicros() {
        return timeout * tickMicros;
    }

    /** Returns the tick at which a request that arrives now gets an answer at the latest. */
    public long deadline() {
        return now + (long) DEADLINE_TIMEOUTS * timeout;
    }

    /** Returns the same for a request of this size. Each MiB adds a timeout, which it may need on a thin line. */
    public long deadline(int bytes) {
        return deadline() + (long) (bytes >> 20) * timeout;
    }

    public boolean isEvery(long ticks) {
        return now % ticks == 0;
    }

    public boolean isTimeToPing() {
        return isEvery(pingTicks());
    }

    private int pingTicks() {
        return Math.max(1, timeout / 5);
    }
}

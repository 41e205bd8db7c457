package dev.keelraft.multiraft.internal.model;

/**
 * Finds out from its ticks whether a loop lacks processor time. Each tick is planned when the last one has run, so ticks
 * are late by as much as any job waits there, also one for a packet.
 */
public final class Pace {
    private static final int PERIOD_TIMEOUTS = 2;
    private static final long MIN_LATE_MICROS = 10_000;

    private final long periodTicks;
    private final long tickMicros;
    private long firstTick = Long.MAX_VALUE;
    private long firstMicros;
    private boolean isBusy;

    public Pace(int timeoutTicks, long tickMicros) {
        periodTicks = (long) PERIOD_TIMEOUTS * timeoutTicks;
        this.tickMicros = tickMicros;
    }

    /** Notes what the clock of that loop has shown. */
    public void note(long tick, long micros) {
        long ticks = tick - firstTick;
        if (ticks > 0 && ticks < periodTicks) {
            return;
        }
        if (ticks > 0) {
            long lateMicros = (micros - firstMicros) / ticks - tickMicros;
            isBusy = lateMicros >= Math.max(MIN_LATE_MICROS, tickMicros / 10);
        }
        if (ticks != 0) { // A restart begins at tick 0 again.
            firstTick = tick;
            firstMicros = micros;
        }
    }

    public boolean isBusy() {
        return isBusy;
    }
}

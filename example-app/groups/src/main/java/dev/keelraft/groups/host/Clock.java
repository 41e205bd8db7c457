package dev.keelraft.groups.host;

/** The time of a host, in ticks. */
final class Clock {
    /** The ticks of the shortest election timeout. All other periods derive from it. */
    final int timeout;

    long now;

    Clock(int timeout) {
        this.timeout = timeout;
    }

    boolean isEvery(long ticks) {
        return now % ticks == 0;
    }

    boolean isTimeToPing() {
        return isEvery(Math.max(1, timeout / 5));
    }
}

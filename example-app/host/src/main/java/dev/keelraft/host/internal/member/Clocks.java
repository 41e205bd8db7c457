package dev.keelraft.host.internal.member;

import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.threads.Clock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** How far the wall clocks of other processes are from that of this one. Belongs to a loop thread, whose groups share it. */
public final class Clocks {
    /** A smaller difference between two clocks is ignored. */
    public static final long TOLERANCE_MILLIS = 1_000;

    private static final long WARNING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * The bounds of how far a clock is ahead of the own one. They are as far apart as the answer has taken.
     *
     * @param ownOffsetMillis the own wall clock minus the own steady clock, at the answer
     */
    public record Reading(long leastMillis, long mostMillis, long heardNanos, long ownOffsetMillis) {}

    private final Map<Long, Reading> readings = new HashMap<>();
    private final Map<Long, Long> askedNanos = new HashMap<>();
    private @Nullable Long warnedNanos;

    /** Takes the clock in a report. A member of the last release tells none, so it contradicts none. */
    public void heard(Report report, Clock clock) {
        long now = clock.nanos();
        long own = clock.epochMillis();
        if (report.highestFormat() < Report.CLOCK_FORMAT) {
            readings.put(report.from(), new Reading(Long.MIN_VALUE / 4, Long.MAX_VALUE / 4, now, offsetOf(own, now)));
        } else if (report.askedNanos() != 0 && now - report.askedNanos() >= 0) {
            long least = report.epochMillis() - own;
            long most = least + TimeUnit.NANOSECONDS.toMillis(now - report.askedNanos());
            readings.put(report.from(), new Reading(least, most, now, offsetOf(own, now)));
        }
    }

    private static long offsetOf(long epochMillis, long nanos) {
        return epochMillis - TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    /**
     * Returns the last reading of a member. Returns null if there is none, or if the two clocks of this process have
     * since moved apart: the wall clock may have been set, or the steady one may have stood in a suspended machine.
     */
    public @Nullable Reading of(long member, long nowNanos, long epochMillis) {
        Reading reading = readings.get(member);
        return reading != null
                        && Math.abs(offsetOf(epochMillis, nowNanos) - reading.ownOffsetMillis) <= TOLERANCE_MILLIS
                ? reading
                : null;
    }

    /** Returns whether no group has asked a member for some time. If so, the caller must ask. */
    public boolean takeTurnToAsk(long member, long nowNanos, long pauseNanos) {
        Long last = askedNanos.get(member);
        if (last != null && nowNanos - last < pauseNanos) {
            return false;
        }
        askedNanos.put(member, nowNanos);
        return true;
    }

    /** Returns whether no group has warned of a clock for a minute. If so, the caller must warn. */
    public boolean takeTurnToWarn(long nowNanos) {
        if (warnedNanos != null && nowNanos - warnedNanos < WARNING_PAUSE_NANOS) {
            return false;
        }
        warnedNanos = nowNanos;
        return true;
    }
}

package dev.keelraft.host.internal.member;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides when the reads that wait for a change may run on a loop thread: at once while its groups have no new entries, and otherwise for a small part of the
 * time, group after group. So many waiters delay each other, and not the commands. Belongs to that thread.
 */
public final class WaiterShare {
    /** How long queries may run before other work gets its turn. */
    public static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The waiters of a busy thread get one part of the time in so many. */
    private static final int PARTS = 25;

    private static final int FEW_WAITERS = 16;

    /** A thread is no longer busy after so long without an entry. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** One slow query, or a pause of the JVM, delays the waiters no longer than this. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** When the time that the waiters have spent is paid off. In the past, it is a credit of up to one slice. */
    private long paidNanos;

    /** The groups that wait for a slice. Only the first one needs a timer. */
    private final Set<Scheduler> line = new LinkedHashSet<>();

    private final AtomicInteger waiters = new AtomicInteger();
    private boolean hasNewEntries;
    private long quietNanos;
    /** What the waiters have spent in this turn of the thread. Between two turns, commands and ticks arrive. */
    private long turnNanos;

    WaiterShare(long now) {
        paidNanos = now - PARTS * SLICE_NANOS;
        quietNanos = now;
    }

    void beginTurn() {
        turnNanos = 0;
    }

    void noteEntries() {
        hasNewEntries = true;
    }

    /** Counts the waiters that come and go. Any thread. */
    public void count(int change) {
        waiters.addAndGet(change);
    }

    /** Asks for a slice. Returns zero or less if it is granted. Otherwise the group must ask again after that time or in its next turn, or {@link #leave}. */
    public long request(Scheduler group, long now) {
        if (hasNewEntries) {
            hasNewEntries = false;
            quietNanos = now + QUIET_NANOS;
        }
        boolean hasTimeForAll = now - paidNanos > PARTS * SLICE_NANOS / 2;
        long pause = hasTimeForAll || isNext(group) ? pauseNanos(now) : Long.MAX_VALUE;
        pause = turnNanos < SLICE_NANOS ? pause : Math.max(pause, 1);
        if (pause > 0) {
            line.add(group);
        } else {
            leave(group);
        }
        return pause;
    }

    private long pauseNanos(long now) {
        return Math.min(paidNanos - now, quietNanos - now);
    }

    private boolean isNext(Scheduler group) {
        return line.isEmpty() || line.iterator().next().equals(group);
    }

    public void leave(Scheduler group) {
        if (line.remove(group) && !line.isEmpty()) {
            line.iterator().next().requestTurn();
        }
    }

    /** Returns how much of a slice does not count: a few short queries while no entry waits cost no more than reads would. */
    public long freeNanos(boolean isLogApplied) {
        return isLogApplied && waiters.get() <= FEW_WAITERS ? SLICE_NANOS : 0;
    }

    /** Notes time that the waiters have spent. Time that only a quiet thread has allowed is free. */
    public void spend(long nanos, long now) {
        turnNanos += Math.max(0, nanos);
        if (nanos > 0 && (paidNanos - now <= 0 || quietNanos - now > 0)) {
            paidNanos =
                    now + Math.min(Math.max(paidNanos - now, -PARTS * SLICE_NANOS) + PARTS * nanos, MAX_PAUSE_NANOS);
        }
    }
}

package dev.keelraft.host.internal.member;

import dev.keelraft.host.internal.threads.Clock;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides when the reads that wait for a change may run on a loop thread. They get its idle time, and a small share of
 * its busy time, group after group. So many waiters delay each other, and not the commands. Belongs to that thread.
 */
public final class WaiterShare {
    /** How long queries may run before other work gets its turn. */
    public static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The waiters of a busy thread get one part of the time in so many. */
    private static final int PARTS = 25;

    private static final int FEW_WAITERS = 16;

    /** One slow query, or a pause of the JVM, uses up the share for no longer than this. */
    private static final long MAX_DEBT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** What a command counts for the other threads that it needs. Waiters would compete with them for processors. */
    private static final long COMMAND_NANOS = TimeUnit.MICROSECONDS.toNanos(40);

    /** Work that is so far ahead of the clock is full load, and no longer a burst. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long MAX_LOAD_NANOS = 4 * BURST_NANOS;

    /** A query up to this length fits into any pause. */
    private static final long SHORT_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    /** After so long without work, any query may begin. */
    private static final long MAX_QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The waiters of one group. */
    public interface Group {
        /**
         * Offers a slice. The group must {@link #request} the next one.
         *
         * @param isIdleTime whether the slice is free. It must then end when other work arrives
         */
        void offer(boolean isIdleTime);
    }

    private final Clock clock;
    private final Set<Group> line = new LinkedHashSet<>();

    /** The groups with waits past their timeouts. They get a slice in each turn, even beyond the share. */
    private final Set<Group> overdue = new LinkedHashSet<>();

    /** When the busy time that the waiters have spent is paid off. In the past, it is a credit of up to one slice. */
    private long paidNanos;

    /** Advances with the other work, faster than the clock if that takes two thirds of the time. */
    private long loadNanos;

    /** When the other work of this turn has begun, and when the last work has ended. */
    private long turnNanos;

    private long workedNanos;
    private long quietNanos;

    WaiterShare(Clock clock) {
        this.clock = clock;
        turnNanos = clock.nanos();
        workedNanos = turnNanos;
        loadNanos = turnNanos;
        paidNanos = turnNanos - PARTS * SLICE_NANOS;
    }

    /** Asks for one slice. */
    public void request(Group group, boolean isOverdue) {
        (isOverdue ? overdue : line).add(group);
    }

    /** Offers the slices that are due, before the other work of a turn. */
    public void beginTurn(boolean isThreadIdle) {
        long begin = clock.nanos();
        turnNanos = begin;
        boolean isIdleTime = isThreadIdle && begin - idleFromNanos() >= 0;
        for (int left = overdue.size() + line.size(); left > 0 && turnNanos - begin < SLICE_NANOS; left--) {
            if (overdue.isEmpty() && !isIdleTime && !hasCredit()) {
                return;
            }
            Set<Group> from = overdue.isEmpty() ? line : overdue;
            Group next = from.iterator().next();
            from.remove(next);
            next.offer(isIdleTime);
            turnNanos = clock.nanos();
        }
    }

    /** Counts the other work of a turn. */
    public void endTurn(boolean hasWorked) {
        long now = clock.nanos();
        loadNanos = earlier(later(loadNanos, turnNanos) + (now - turnNanos) * 3 / 2, now + MAX_LOAD_NANOS);
        workedNanos = hasWorked ? now : workedNanos;
    }

    /** Counts commands that this turn has applied. */
    public void applied(int commands) {
        loadNanos = later(loadNanos, turnNanos) + commands * COMMAND_NANOS;
    }

    /** Returns when the next turn is due, given when other work needs one. */
    public long nextTurn(long otherNanos) {
        if (!overdue.isEmpty()) {
            return turnNanos;
        }
        return line.isEmpty() ? otherNanos : earlier(otherNanos, earlier(paidNanos, idleFromNanos()));
    }

    /* At full load the thread still has short pauses, while it waits for the disk and the network. */
    private long idleFromNanos() {
        return later(loadNanos - BURST_NANOS, workedNanos + quietNanos);
    }

    /** Returns whether the share of busy time allows a slice. */
    public boolean hasCredit() {
        return clock.nanos() - paidNanos >= 0;
    }

    /** Returns how much of a slice does not count while no entry waits: a few short queries cost no more than reads. */
    public long freeNanos(int waiters) {
        return waiters <= FEW_WAITERS && line.isEmpty() ? SLICE_NANOS : 0;
    }

    /** Counts busy time that the waiters have spent. */
    public void spend(long nanos) {
        long now = clock.nanos();
        paidNanos = earlier(later(paidNanos, now - PARTS * SLICE_NANOS) + PARTS * nanos, now + MAX_DEBT_NANOS);
    }

    /**
     * Notes the longest step of a slice. A query cannot be interrupted, so a slow one waits until the thread has been
     * idle for as long as it takes. Otherwise it would delay each stage of each command.
     */
    public void expectSteps(long nanos) {
        quietNanos = Math.min(nanos - SHORT_NANOS, MAX_QUIET_NANOS);
    }

    private static long earlier(long a, long b) {
        return a - b < 0 ? a : b;
    }

    private static long later(long a, long b) {
        return a - b < 0 ? b : a;
    }
}

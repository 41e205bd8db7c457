package dev.keelraft.host.internal.group;

import dev.keelraft.host.internal.state.ReplicatedState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides whose query runs next among the {@link Waiters} of a group. Any thread. */
final class WaiterQueue {
    static final class Waiter<T> {
        final ReplicatedState.Query<T> query;
        final @Nullable Object known;
        final CompletableFuture<T> answer;
        final long deadlineNanos;
        /** Whether the timeout is over, so that any result ends the wait. At its deadline, it becomes overdue. */
        final boolean isLast;

        /** Belongs to the thread that runs the query. */
        long lastRunNanos;

        private final long number;
        private boolean isRunning;
        private boolean isRemoved;

        /** Whether a later pass has skipped this waiter, because its query was still running. */
        private boolean isSkipped;

        Waiter(
                long number,
                long deadlineNanos,
                ReplicatedState.Query<T> query,
                @Nullable Object known,
                CompletableFuture<T> answer,
                boolean isLast) {
            this.number = number;
            this.deadlineNanos = deadlineNanos;
            this.query = query;
            this.known = known;
            this.answer = answer;
            this.isLast = isLast;
        }
    }

    /** Each waiter is in one of these two. */
    private final TreeSet<Waiter<?>> byDeadline = new TreeSet<>((a, b) -> a.deadlineNanos == b.deadlineNanos
            ? Long.compare(a.number, b.number)
            : Long.signum(a.deadlineNanos - b.deadlineNanos));

    private final Set<Waiter<?>> overdue = new LinkedHashSet<>();

    /** The waiters that must run even if the state does not change. They alternate with those of the pass. */
    private final Set<Waiter<?>> owed = new LinkedHashSet<>();

    private final ArrayDeque<Waiter<?>> pass = new ArrayDeque<>(1);
    private boolean isOwedNext;

    /** The index that queries could see when the pass began. */
    private long passIndex;

    synchronized void add(Waiter<?> waiter) {
        byDeadline.add(waiter);
        owed.add(waiter);
    }

    synchronized void remove(Waiter<?> waiter) {
        waiter.isRemoved = true;
        byDeadline.remove(waiter);
        overdue.remove(waiter);
        owed.remove(waiter);
        if (byDeadline.isEmpty()) {
            pass.clear();
        }
    }

    synchronized int size() {
        return byDeadline.size() + overdue.size();
    }

    synchronized List<Waiter<?>> all() {
        return Stream.concat(overdue.stream(), byDeadline.stream()).toList();
    }

    /** Removes and returns the waiters that need their last read. Notes the last queries that are overdue. */
    synchronized List<Waiter<?>> removeTimedOut(long nowNanos) {
        List<Waiter<?>> timedOut = new ArrayList<>();
        while (!byDeadline.isEmpty() && byDeadline.first().deadlineNanos - nowNanos <= 0) {
            Waiter<?> waiter = byDeadline.first();
            if (waiter.isLast) {
                byDeadline.remove(waiter);
                owed.remove(waiter);
                overdue.add(waiter);
            } else {
                remove(waiter);
                timedOut.add(waiter);
            }
        }
        return timedOut;
    }

    /** Returns the next deadline, or the given time if that is earlier. */
    synchronized long nextDeadline(long latestNanos) {
        return byDeadline.isEmpty() || byDeadline.first().deadlineNanos - latestNanos > 0
                ? latestNanos
                : byDeadline.first().deadlineNanos;
    }

    synchronized boolean hasOverdue() {
        return nextOverdue() != null;
    }

    private @Nullable Waiter<?> nextOverdue() {
        return overdue.isEmpty()
                ? null
                : overdue.stream()
                        .filter(waiter -> !waiter.isRunning)
                        .findFirst()
                        .orElse(null);
    }

    /** Returns whether a query is due at an index. */
    synchronized boolean hasWork(long index) {
        return (index != passIndex && !byDeadline.isEmpty()) || !pass.isEmpty() || !owed.isEmpty() || hasOverdue();
    }

    /** Begins the next pass if the last one is over, and the state has changed since its beginning. */
    synchronized void continuePass(long visibleIndex) {
        if (pass.isEmpty() && passIndex != visibleIndex) {
            byDeadline.stream().filter(waiter -> !owed.contains(waiter)).forEach(pass::add);
            passIndex = visibleIndex;
        }
    }

    /** Returns the waiter to run, which the caller must {@link #finish}; null if none is due. */
    synchronized @Nullable Waiter<?> next() {
        Waiter<?> waiter;
        while ((waiter = poll()) != null && (waiter.isRunning || waiter.isRemoved)) {
            waiter.isSkipped = true;
        }
        if (waiter != null) {
            waiter.isRunning = true;
            waiter.isSkipped = false;
        }
        return waiter;
    }

    private @Nullable Waiter<?> poll() {
        Waiter<?> late = nextOverdue();
        if (late != null) {
            return late;
        }
        isOwedNext = !isOwedNext;
        if (owed.isEmpty() || !(isOwedNext || pass.isEmpty())) {
            return pass.poll();
        }
        Waiter<?> waiter = owed.iterator().next();
        owed.remove(waiter);
        return waiter;
    }

    synchronized void finish(Waiter<?> waiter, boolean hasRun) {
        waiter.isRunning = false;
        if ((waiter.isSkipped || !hasRun) && !waiter.isRemoved) {
            owed.add(waiter);
        }
    }
}

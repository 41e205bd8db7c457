package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.WaiterShare;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.threads.Worker;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one group that wait until the result of their query changes. After the state has changed, a <i>pass</i> repeats
 * each query, in slices that {@link WaiterShare} allows. Waiters need no ticks, so the group can quiesce. Belongs to the loop thread;
 * the monitor guards the collections, because any thread can cancel a waiter.
 *
 * <p>A waiter arrives after its read index is applied. Each later state was the newest committed one at some moment of the call, so
 * each result is linearizable without another question to the leader.
 */
public final class Waiters {
    /** A store with views runs its slices on other threads. So many slow queries hold up the other waiters. */
    private static final int MAX_SLICES = 4;

    /** A timer cannot be cancelled, so none is set further ahead. */
    private static final long MAX_TIMER_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final class Waiter<T> {
        final long number;
        final long deadlineNanos;
        final ReplicatedState.Query<T> query;
        final @Nullable Object known;
        final CompletableFuture<T> answer;
        final Runnable atDeadline;

        boolean isRunning;
        /** Whether a later pass has skipped this waiter, because its query was still running. */
        boolean isSkipped;

        Waiter(
                long number,
                long deadlineNanos,
                ReplicatedState.Query<T> query,
                @Nullable Object known,
                CompletableFuture<T> answer,
                Runnable atDeadline) {
            this.number = number;
            this.deadlineNanos = deadlineNanos;
            this.query = query;
            this.known = known;
            this.answer = answer;
            this.atDeadline = atDeadline;
        }
    }

    private final GroupContext context;
    private final WaiterShare share;

    private final TreeSet<Waiter<?>> all = new TreeSet<>((a, b) -> a.deadlineNanos == b.deadlineNanos
            ? Long.compare(a.number, b.number)
            : Long.signum(a.deadlineNanos - b.deadlineNanos));
    /** The waiters that must run even if the state does not change. They alternate with those of the pass. */
    private final Set<Waiter<?>> owed = new LinkedHashSet<>();

    private final ArrayDeque<Waiter<?>> pass = new ArrayDeque<>(1);
    private long count;
    private boolean isOwedNext;
    /** Whether the share has granted a slice that has not run yet. */
    private boolean isGranted;

    /** The last index at which the state was seen committed, and that index when the pass began. */
    private long visibleIndex;

    private long passIndex;
    /** How many slices are on other threads, and when the last one left. */
    private int slicesAway;

    private long leftNanos;
    private long timerNanos;

    Waiters(GroupContext context) {
        this.context = context;
        this.timerNanos = context.host().clock().nanos();
        this.share = context.loop().waiterShare(timerNanos);
    }

    /**
     * Adds a waiter, which leaves when its future completes. Fails it if there are too many.
     *
     * @param atDeadline must see to it that the future completes
     */
    public <T> void add(
            ReplicatedState.Query<T> query,
            @Nullable Object known,
            long deadlineNanos,
            CompletableFuture<T> answer,
            Runnable atDeadline) {
        Waiter<T> waiter = new Waiter<>(count++, deadlineNanos, query, known, answer, atDeadline);
        if (admit(waiter)) {
            var unused = answer.whenComplete((any, failure) -> remove(waiter));
        } else {
            answer.completeExceptionally(new RequestFailedException(
                    RequestFailure.TOO_MANY_REQUESTS, Reads.MAX_WAITING + " reads wait for a change of this group"));
        }
    }

    private synchronized boolean admit(Waiter<?> waiter) {
        if (all.size() >= Reads.MAX_WAITING) {
            return false;
        }
        all.add(waiter);
        owed.add(waiter);
        share.count(1);
        return true;
    }

    private synchronized void remove(Waiter<?> waiter) {
        share.count(all.remove(waiter) ? -1 : 0);
        owed.remove(waiter);
    }

    private synchronized @Nullable Waiter<?> first() {
        return all.isEmpty() ? null : all.first();
    }

    /**
     * Ends the waits whose time is over, and runs a slice if one is due.
     *
     * @param isStateFree whether no command is half executed
     */
    void proceed(boolean isStateFree) {
        if (first() == null) {
            clearPass();
            return;
        }
        context.refusal().ifPresent(reason -> stop(new RequestFailedException(RequestFailure.NOT_READY, reason)));
        long now = now();
        Waiter<?> first;
        while ((first = first()) != null && first.deadlineNanos - now <= 0) {
            remove(first);
            first.atDeadline.run();
        }
        if (first == null) {
            clearPass();
            return;
        }
        turnAfter(first.deadlineNanos - now, now);
        requestSlice(now);
        if (isStateFree && context.applied().state().isPresent()) {
            sliceIfGranted(context.applied(), now);
        }
    }

    private void requestSlice(long now) {
        if (isGranted || !hasWork(context.applied().index())) {
            share.leave(context.scheduler());
            return;
        }
        long pause = share.request(context.scheduler(), now);
        isGranted = pause <= 0;
        if (!isGranted) {
            turnAfter(pause, now);
        }
    }

    private void turnAfter(long nanos, long now) {
        long delay = Math.min(nanos, MAX_TIMER_NANOS);
        if (timerNanos - now <= 0 || timerNanos - now > delay) {
            timerNanos = now + delay;
            context.scheduler().runAfter(delay, () -> {});
        }
    }

    private void sliceIfGranted(AppliedState applied, long now) {
        ReplicatedState state = applied.state();
        visibleIndex = state.isCommitted() ? applied.index() : visibleIndex;
        if (!isGranted || !hasWork(applied.index()) || slicesAway == MAX_SLICES) {
            return;
        }
        long pause = slicesAway == 0 ? 0 : leftNanos + context.timing().tickNanos() - now;
        if (pause > 0) {
            turnAfter(pause, now);
            return;
        }
        boolean isDrained = applied.index() == context.storage().lastIndex();
        long freeNanos = share.freeNanos(isDrained);
        // A store with more entries to come keeps its transaction open, until the next tick at the latest.
        if (isDrained && !hasWork(visibleIndex)) {
            state.commit();
            visibleIndex = applied.index();
        }
        if (state.hooks().isPresent() && continuePass()) {
            isGranted = false;
            sendSliceAway(now, freeNanos);
        } else if (state.isCommitted() && continuePass()) {
            isGranted = false;
            runSlice();
            if (hasWork(visibleIndex)) {
                context.scheduler().requestTurn();
            }
        }
        share.spend(now() - now - freeNanos, now);
    }

    private synchronized boolean hasWork(long index) {
        return index != passIndex || !pass.isEmpty() || !owed.isEmpty();
    }

    /** Begins the next pass if the last one is over. Returns whether a query is due. */
    private synchronized boolean continuePass() {
        if (pass.isEmpty() && passIndex != visibleIndex) {
            all.stream().filter(waiter -> !owed.contains(waiter)).forEach(pass::add);
            passIndex = visibleIndex;
        }
        return hasWork(passIndex);
    }

    private synchronized void clearPass() {
        pass.clear();
        share.leave(context.scheduler());
    }

    private void sendSliceAway(long now, long freeNanos) {
        slicesAway++;
        leftNanos = now;
        turnAfter(context.timing().tickNanos(), now);
        context.host().queries().execute(() -> {
            long nanos = runSlice();
            context.loop().inbox().add(() -> {
                slicesAway--;
                leftNanos -= leftNanos == now ? context.timing().tickNanos() : 0;
                share.spend(nanos - freeNanos, now());
                context.scheduler().requestTurn();
            });
        });
    }

    /** Returns how long the slice has taken, with the callbacks of its answers. */
    private long runSlice() {
        long begin = now();
        long now = begin;
        for (Waiter<?> waiter; now - begin < WaiterShare.SLICE_NANOS && (waiter = next()) != null; now = now()) {
            finish(waiter, waiter.answer.isDone() || run(waiter, now));
        }
        return now - begin;
    }

    private synchronized @Nullable Waiter<?> next() {
        Waiter<?> waiter;
        while ((waiter = poll()) != null && waiter.isRunning) {
            waiter.isSkipped = true;
        }
        if (waiter != null) {
            waiter.isRunning = true;
            waiter.isSkipped = false;
        }
        return waiter;
    }

    private @Nullable Waiter<?> poll() {
        isOwedNext = !isOwedNext;
        if (owed.isEmpty() || !(isOwedNext || pass.isEmpty())) {
            return pass.poll();
        }
        Waiter<?> waiter = owed.iterator().next();
        owed.remove(waiter);
        return waiter;
    }

    private synchronized void finish(Waiter<?> waiter, boolean hasRun) {
        waiter.isRunning = false;
        if ((waiter.isSkipped || !hasRun) && all.contains(waiter)) {
            owed.add(waiter);
        }
    }

    /** Returns false if a snapshot has replaced the store under the query. */
    private <T> boolean run(Waiter<T> waiter, long begin) {
        ReplicatedState state = context.applied().state();
        Worker.clearInterrupt();
        try {
            T result = state.hooks().isPresent()
                    ? state.query(waiter.query, () -> waiter.answer.isDone() || isTooLong(begin))
                    : waiter.query.run(state.view(), context.applied().commandIndex());
            if (!Objects.deepEquals(result, waiter.known)) {
                waiter.answer.complete(result);
            }
        } catch (Throwable thrown) {
            if (!state.equals(context.applied().state())) {
                return false;
            }
            waiter.answer.completeExceptionally(
                    isTooLong(begin)
                            ? new IllegalStateException(
                                    "the query of a wait has run for longer than requestTimeout", thrown)
                            : thrown);
        }
        return true;
    }

    private boolean isTooLong(long begin) {
        return now() - begin >= RequestValidator.nanosOf(context.host().requestTimeout());
    }

    private long now() {
        return context.host().clock().nanos();
    }

    /** Fails all waiters. */
    void stop(RequestFailedException why) {
        for (Waiter<?> waiter; (waiter = first()) != null; ) {
            remove(waiter);
            waiter.answer.completeExceptionally(why);
        }
        clearPass();
    }
}

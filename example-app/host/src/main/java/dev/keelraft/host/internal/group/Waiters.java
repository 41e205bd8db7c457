package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.group.WaiterQueue.Waiter;
import dev.keelraft.host.internal.guard.RequestValidator;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.WaiterShare;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.threads.Worker;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one group that wait until the result of their query changes. After the state has changed, a <i>pass</i>
 * repeats each query, in slices that {@link WaiterShare} offers. Waiters need no ticks, so the group can quiesce.
 * Belongs to the loop thread.
 *
 * <p>A waiter arrives after its read index is applied. Each later state was the newest committed one at some moment of
 * the call, so each result is linearizable without another question to the leader. But a member that is cut off looks
 * like an idle group. So this class tries a read now and then, and the waiters fail if that read fails.
 */
public final class Waiters implements WaiterShare.Group {
    /** A store with views runs its slices on other threads. So many slow queries hold up the other waiters. */
    private static final int MAX_SLICES = 4;

    /** How often a read checks this member. The group must be able to quiesce in between. */
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The last queries that the share has not reached become overdue in so many steps, each a fiftieth of a read's time. */
    private static final int LAST_STEPS = 35;

    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A linearizable read without a query. */
    public interface Barrier {
        /** Returns a future that completes on the loop thread when this member has all committed entries. */
        CompletableFuture<?> catchUp(boolean wakesGroup);
    }

    private final GroupContext context;
    private final Barrier barrier;
    private final WaiterShare share;
    private final WaiterQueue queue = new WaiterQueue();
    private long count;

    /** Whether no command is half executed. */
    private boolean isStateFree;

    /** Whether a slice of busy time waits until the state is free and committed. */
    private boolean isGranted;

    /** The last index at which the state was seen committed. */
    private long visibleIndex;

    /** How many slices are on other threads, and when the last one left. */
    private int slicesAway;

    private long leftNanos;
    private long timerNanos;
    private long checkNanos;
    private long lastCommitNanos;

    Waiters(GroupContext context, Barrier barrier) {
        this.context = context;
        this.barrier = barrier;
        this.share = context.loop().openWaiterShare(context.host().clock());
        this.timerNanos = now();
    }

    /** Adds a waiter, which leaves when its future completes. Fails it if there are too many. */
    public <T> void add(
            ReplicatedState.Query<T> query, @Nullable Object known, long deadlineNanos, CompletableFuture<T> answer) {
        if (queue.size() >= Reads.MAX_WAITING) {
            answer.completeExceptionally(new RequestFailedException(
                    RequestFailure.TOO_MANY_REQUESTS, Reads.MAX_WAITING + " reads wait for a change of this group"));
            return;
        }
        Waiter<T> waiter = new Waiter<>(count++, deadlineNanos, query, known, answer, false);
        enqueue(deadlineNanos - now() > 0 ? waiter : asLast(waiter));
    }

    /* Spreads the waits that end together. All use the same steps, because each step costs a slice and a commit. */
    private <T> Waiter<T> asLast(Waiter<T> waiter) {
        long step = Math.min(MAX_STEP_NANOS, requestNanos() / 50 + 1);
        long deadline = (Math.floorDiv(waiter.deadlineNanos, step) + 1 + count % LAST_STEPS) * step;
        return new Waiter<>(count++, deadline, waiter.query, null, waiter.answer, true);
    }

    private void enqueue(Waiter<?> waiter) {
        // The waiter has just passed a barrier.
        checkNanos = now() + CHECK_NANOS;
        queue.add(waiter);
        var _ = waiter.answer.whenComplete((any, failure) -> queue.remove(waiter));
    }

    /**
     * Ends the waits whose time is over, and asks for a slice if a query is due.
     *
     * @param isFree whether no command is half executed, until the next call
     */
    void proceed(boolean isFree) {
        isStateFree = isFree;
        if (queue.size() == 0) {
            isGranted = false;
            return;
        }
        context.refusal().ifPresent(reason -> stop(new RequestFailedException(RequestFailure.NOT_READY, reason)));
        long now = now();
        readLast(queue.removeTimedOut(now));
        if (now - checkNanos >= 0) {
            checkNanos = now + CHECK_NANOS;
            check();
        }
        turnAt(queue.nextDeadline(checkNanos), now);
        if (canQuery()) {
            visibleIndex = state().isCommitted() ? context.applied().index() : visibleIndex;
            if (isGranted) {
                isGranted = !slice(false);
            }
            requestSlice();
        }
    }

    /* Many waits can end at once, so their last queries run in slices too. */
    private void readLast(List<Waiter<?>> timedOut) {
        if (!timedOut.isEmpty()) {
            var _ = barrier.catchUp(true).whenComplete((any, failure) -> {
                for (Waiter<?> waiter : timedOut) {
                    if (failure == null) {
                        enqueue(asLast(waiter));
                    } else {
                        waiter.answer.completeExceptionally(failure);
                    }
                }
            });
        }
    }

    private void check() {
        var _ = barrier.catchUp(false).whenComplete((any, thrown) -> {
            if (thrown instanceof RequestFailedException why && why.failure() != RequestFailure.TOO_MANY_REQUESTS) {
                stop(why);
            }
        });
    }

    private void turnAt(long nanos, long now) {
        if (timerNanos - now <= 0 || timerNanos - nanos > 0) {
            timerNanos = nanos;
            context.scheduler().runAfter(nanos - now, () -> {});
        }
    }

    boolean isEmpty() {
        return queue.size() == 0;
    }

    private boolean canQuery() {
        return isStateFree
                && state().isPresent()
                && !state().lacksTime()
                && context.refusal().isEmpty();
    }

    private void requestSlice() {
        if (!queue.hasWork(context.applied().index()) || slicesAway == MAX_SLICES) {
            return;
        }
        if (awaitsSlice()) {
            turnAt(leftNanos + context.timing().tickNanos(), now());
        } else {
            share.request(this, queue.hasOverdue());
        }
    }

    /* Only a slow slice gets another one beside it. */
    private boolean awaitsSlice() {
        return slicesAway == MAX_SLICES
                || (slicesAway > 0 && now() - leftNanos < context.timing().tickNanos());
    }

    @Override
    public void offer(boolean isIdleTime) {
        context.scheduler().guard(() -> {
            if (canQuery() && slice(isIdleTime)) {
                isGranted = false;
                requestSlice();
            } else {
                isGranted |= share.hasCredit() || queue.hasOverdue();
            }
        });
    }

    /** Runs the next queries, if any are due. Returns false if they must wait for a commit. */
    private boolean slice(boolean isIdleTime) {
        if (awaitsSlice() || !queue.hasWork(context.applied().index())) {
            return true;
        }
        long begin = now();
        long stepNanos = 0;
        boolean isDrained = context.applied().index() == context.storage().lastIndex();
        long freeNanos = isIdleTime ? Long.MAX_VALUE : isDrained ? share.freeNanos(queue.size()) : 0;
        boolean hasViews = state().hooks().isPresent();
        if (!state().isCommitted() && !(hasViews && queue.hasWork(visibleIndex))) {
            // A busy store keeps its transaction open, until the next tick at the latest.
            if (!isIdleTime && !queue.hasOverdue() && !isDrained) {
                return false;
            }
            state().commit();
            stepNanos = Math.min(lastCommitNanos, now() - begin);
            lastCommitNanos = now() - begin;
        }
        visibleIndex = state().isCommitted() ? context.applied().index() : visibleIndex;
        queue.continuePass(visibleIndex);
        if (hasViews) {
            sendSliceAway(freeNanos);
        } else {
            share.expectSteps(Math.max(stepNanos, runQueries(isIdleTime)));
        }
        share.spend(Math.max(0, now() - begin - freeNanos));
        return true;
    }

    private void sendSliceAway(long freeNanos) {
        long left = now();
        slicesAway++;
        leftNanos = left;
        context.host().queries().execute(() -> {
            long begin = now();
            runQueries(false);
            long nanos = now() - begin;
            context.loop().inbox().add(() -> {
                slicesAway--;
                leftNanos -= leftNanos == left ? context.timing().tickNanos() : 0;
                share.spend(Math.max(0, nanos - freeNanos));
                context.scheduler().requestTurn();
            });
        });
    }

    /** Runs one slice. Returns how long its slowest query usually takes. */
    private long runQueries(boolean yields) {
        long begin = now();
        long now = begin;
        long longest = 0;
        for (Waiter<?> waiter; now - begin < WaiterShare.SLICE_NANOS && (waiter = queue.next()) != null; ) {
            boolean hasRun = waiter.answer.isDone() || run(waiter, now);
            long nanos = now() - now;
            now += nanos;
            // One slow run may have been a pause of the thread.
            longest = Math.max(longest, Math.min(nanos, waiter.lastRunNanos));
            waiter.lastRunNanos = nanos;
            queue.finish(waiter, hasRun);
            if (yields && !context.loop().inbox().isEmpty()) {
                break;
            }
        }
        return longest;
    }

    /** Returns false if a snapshot has replaced the store under the query. */
    private <T> boolean run(Waiter<T> waiter, long begin) {
        ReplicatedState state = state();
        Worker.clearInterrupt();
        try {
            T result = state.hooks().isPresent()
                    ? state.query(waiter.query, () -> waiter.answer.isDone() || isTooLong(begin))
                    : waiter.query.run(state.view(), context.applied().commandIndex());
            if (waiter.isLast || !Objects.deepEquals(result, waiter.known)) {
                waiter.answer.complete(result);
            }
        } catch (Throwable thrown) {
            if (!state.equals(state())) {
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
        return now() - begin >= requestNanos();
    }

    private long requestNanos() {
        return RequestValidator.nanosOf(context.host().requestTimeout());
    }

    private ReplicatedState state() {
        return context.applied().state();
    }

    private long now() {
        return context.host().clock().nanos();
    }

    /** Fails all waiters. */
    void stop(RequestFailedException why) {
        queue.all().forEach(waiter -> waiter.answer.completeExceptionally(why));
    }
}

package dev.keelraft.host.internal.group;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.state.AppliedState;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The reads that wait for this member to apply an index, and ask no other member. Belongs to the loop thread.
 */
final class LocalReads {
    /* logIndex: what was committed at the call. index: the command that the caller wants to see. */
    private record Read(long logIndex, long index, long deadlineNanos, CompletableFuture<Object> future) {}

    /** A read first waits here for its index of the log, and then in the other queue for its command. */
    private final PriorityQueue<Read> beforeCommit = new PriorityQueue<>(1, Comparator.comparingLong(Read::logIndex));

    private final PriorityQueue<Read> waiting = new PriorityQueue<>(1, Comparator.comparingLong(Read::index));

    /** Adds a read, which gets the state when that has an entry of the log, and the command with an index. */
    void add(long logIndex, long index, long deadlineNanos, CompletableFuture<Object> future) {
        if (beforeCommit.size() + waiting.size() >= Reads.MAX_WAITING) {
            future.completeExceptionally(new RequestFailedException(RequestFailure.TOO_MANY_REQUESTS));
        } else {
            beforeCommit.add(new Read(logIndex, index, deadlineNanos, future));
        }
    }

    boolean isIdle() {
        return beforeCommit.isEmpty() && waiting.isEmpty();
    }

    /** Returns whether {@link #applied} would run a query. */
    boolean areDue(long logIndex, long index) {
        while (!beforeCommit.isEmpty() && beforeCommit.element().logIndex <= logIndex) {
            waiting.add(beforeCommit.remove());
        }
        return !waiting.isEmpty() && waiting.element().index <= index;
    }

    /** Completes the reads up to the last applied entry, and its last command. */
    void applied(long logIndex, long index, Object state) {
        while (areDue(logIndex, index)) {
            waiting.remove().future.complete(state);
        }
    }

    /** Fails the reads whose time is over. */
    void tick(long nowNanos, AppliedState state) {
        List<Read> late = Stream.concat(beforeCommit.stream(), waiting.stream())
                .filter(read -> read.deadlineNanos - nowNanos <= 0)
                .toList();
        beforeCommit.removeIf(read -> read.deadlineNanos - nowNanos <= 0);
        waiting.removeIf(read -> read.deadlineNanos - nowNanos <= 0);
        late.forEach(read -> read.future.completeExceptionally(
                new RequestFailedException(RequestFailure.NOT_READY, whyLate(read, state))));
    }

    private static String whyLate(Read read, AppliedState state) {
        if (!state.state().isPresent()) {
            return "this member has lost its store, and waits for the state from the leader";
        }
        if (state.state().lacksTime()) {
            return "the store has had no time since it was opened, and gets one only from a leader whose clock a majority confirms";
        }
        long has = state.commandIndex();
        long needs = Math.max(read.index, read.logIndex + has - state.index());
        return has < needs
                ? "this member has the state at index " + has + ", and the request needs " + needs
                : "the command after index " + has + " has not returned yet";
    }

    /** Fails all reads, because the member stops. */
    void stop(RequestFailedException why) {
        waiting.addAll(beforeCommit);
        beforeCommit.clear();
        while (!waiting.isEmpty()) {
            waiting.remove().future.completeExceptionally(why);
        }
    }
}

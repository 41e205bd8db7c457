package dev.keelraft.host.internal.group;

import dev.keelraft.FailedRead;
import dev.keelraft.ReadResult;
import dev.keelraft.ReadState;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.state.AppliedState;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The linearizable reads of this member's clients. A read waits until the leader has confirmed that it leads, and then
 * until this member has applied everything that was committed at that moment (thesis 6.4). Belongs to the loop thread.
 *
 * <p>Reads are asked for in batches: those that arrive while a question is out share the next question. So the number
 * of reads costs the group nothing. A read must not join a question that is out already. The leader may have answered
 * that question before the read arrived, and a write between the two, which another client has seen acknowledged, would
 * be missing.
 *
 * <p>A read is always safe to repeat. So a question that has no answer, or has lost its leader, is asked again until
 * the time of its reads is over. Without a leader, reads wait as long as an election may take.
 */
public final class Reads {
    /** How many reads may wait. */
    public static final int MAX_WAITING = 65_536;

    private static final byte[] NO_QUESTION = {};

    /** The way to the leader. */
    interface Question {
        /** Asks the leader to confirm that it leads. */
        ReadResult ask(byte[] context);

        /** Returns whether the group has had no leader for longer than an election takes. */
        boolean isHopeless();
    }

    private record Read(long deadlineNanos, CompletableFuture<Object> future) {
        void fail(RequestFailure failure) {
            future.completeExceptionally(new RequestFailedException(failure));
        }
    }

    private record Confirmed(long index, List<Read> reads) {}

    private final Question question;
    private final long incarnation;

    private List<Read> waiting = new ArrayList<>();

    /** The reads of the question that is out; empty if none is. */
    private List<Read> asked = new ArrayList<>();

    private byte[] context = NO_QUESTION;
    private long questions;

    /** The commit index in the last answer of a leader. */
    private long confirmedIndex;

    private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>(1);

    /** Null until the first local read. */
    private @Nullable LocalReads local;
    /** Null until the first wait for a change. */
    private @Nullable Waiters waiters;

    /**
     * Begins without reads.
     *
     * @param incarnation a random number of this process, so that an answer to an earlier process is not taken for one
     *     to this
     */
    Reads(Question question, long incarnation) {
        this.question = question;
        this.incarnation = incarnation;
    }

    /** Adds a read. */
    public void add(long deadlineNanos, CompletableFuture<Object> future) {
        if (size() >= MAX_WAITING) {
            future.completeExceptionally(new RequestFailedException(RequestFailure.TOO_MANY_REQUESTS));
            return;
        }
        waiting.add(new Read(deadlineNanos, future));
    }

    /** Adds a read that asks no other member: see {@link LocalReads#add}. */
    void addLocal(long logIndex, long index, long deadlineNanos, CompletableFuture<Object> future) {
        if (local == null) {
            local = new LocalReads();
        }
        local.add(logIndex, index, deadlineNanos, future);
    }

    /** Fails the local reads whose time is over. */
    void tickLocal(long nowNanos, AppliedState state) {
        if (local != null) {
            local.tick(nowNanos, state);
        }
    }

    /** Returns the reads that wait for a change. They do not count as work of the group. */
    public Waiters waiters(GroupContext group, Waiters.Barrier barrier) {
        waiters = waiters == null ? new Waiters(group, barrier) : waiters;
        return waiters;
    }

    /** See {@link Waiters#proceed}. */
    void serveWaiters(boolean isStateFree) {
        if (waiters != null) {
            waiters.proceed(isStateFree);
        }
    }

    /** Returns whether no read waits. */
    boolean isIdle() {
        return waiting.isEmpty() && asked.isEmpty() && confirmed.isEmpty() && (local == null || local.isIdle());
    }

    /** Returns whether a read waits, also for a change. */
    boolean areAwaited() {
        return !isIdle() || (waiters != null && !waiters.isEmpty());
    }

    /** Returns how many reads wait. */
    int size() {
        return waiting.size() + asked.size() + confirmedReads();
    }

    /* There are few batches, because each has taken a question and its answer. */
    private int confirmedReads() {
        int sum = 0;
        for (Confirmed batch : confirmed) {
            sum += batch.reads.size();
        }
        return sum;
    }

    /** Asks for the reads that wait, unless a question is out. Returns whether it has asked. */
    boolean ask() {
        if (waiting.isEmpty() || !asked.isEmpty()) {
            return false;
        }
        byte[] name = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(incarnation)
                .putLong(++questions)
                .array();
        return switch (question.ask(name.clone())) {
            case ACCEPTED, FORWARDED -> {
                context = name;
                asked = waiting;
                waiting = new ArrayList<>();
                yield true;
            }
            case TOO_MANY -> {
                failAll(waiting, RequestFailure.TOO_MANY_REQUESTS);
                yield false;
            }
            case NO_LEADER -> {
                if (question.isHopeless()) {
                    failAll(waiting, RequestFailure.NO_LEADER);
                }
                yield false;
            }
        };
    }

    private void failAll(List<Read> reads, RequestFailure failure) {
        List<Read> all = List.copyOf(reads);
        reads.clear();
        all.forEach(read -> read.fail(failure));
    }

    /** Takes the answer to a question. */
    void confirmed(ReadState answer) {
        if (!asked.isEmpty() && Arrays.equals(answer.context(), context)) {
            confirmed.add(new Confirmed(answer.index(), asked));
            confirmedIndex = answer.index();
            asked = new ArrayList<>();
        }
    }

    long confirmedIndex() {
        return confirmedIndex;
    }

    /** Returns whether {@link #applied} would run a query. */
    boolean areDue(long index, long commandIndex) {
        return areConfirmedUpTo(index) || (local != null && local.areDue(index, commandIndex));
    }

    private boolean areConfirmedUpTo(long index) {
        return !confirmed.isEmpty() && confirmed.peek().index() <= index;
    }

    /** Completes the reads that are confirmed up to an applied index. */
    void applied(long index, long commandIndex, Object state) {
        // Later answers have no lower index: the commit index of a leader grows, and so does that of the next leader.
        while (areConfirmedUpTo(index)) {
            for (Read read : confirmed.remove().reads()) {
                read.future.complete(state);
            }
        }
        if (local != null) {
            local.applied(index, commandIndex, state);
        }
    }

    /** Lets the reads of a question that has failed wait for the next one. */
    void failed(FailedRead failure) {
        if (!asked.isEmpty() && Arrays.equals(failure.context(), context)) {
            asked.addAll(waiting);
            waiting = asked;
            asked = new ArrayList<>();
        }
    }

    /** Returns the futures of the linearizable reads that wait. */
    Stream<CompletableFuture<Object>> futures() {
        return Stream.concat(Stream.of(waiting, asked), confirmed.stream().map(Confirmed::reads))
                .flatMap(List::stream)
                .map(Read::future);
    }

    /** Fails the reads that wait for an entry after an index, because this member's disk will not store that entry. */
    void giveUpAfter(long index) {
        // Later answers have no lower index.
        while (!confirmed.isEmpty() && confirmed.getLast().index() > index) {
            failAll(confirmed.removeLast().reads(), RequestFailure.APPLY_STALLED);
        }
    }

    /**
     * Lets a tick pass.
     *
     * @param late the failure of the reads whose time is over
     */
    void tick(long nowNanos, RequestFailure late) {
        expire(waiting, nowNanos, late);
        expire(asked, nowNanos, late);
        for (Confirmed batch : confirmed) {
            expire(batch.reads, nowNanos, late);
        }
        // A member that lags gets answers all the time, and may not reach their indexes for long.
        confirmed.removeIf(batch -> batch.reads.isEmpty());
    }

    private void expire(Collection<Read> reads, long nowNanos, RequestFailure late) {
        reads.removeIf(read -> {
            boolean over = read.deadlineNanos - nowNanos <= 0;
            if (over) {
                read.fail(late);
            }
            return over;
        });
    }

    /** Fails all reads, because the member stops. */
    void stop(RequestFailedException why) {
        List<Read> all = new ArrayList<>(waiting);
        all.addAll(asked);
        confirmed.forEach(batch -> all.addAll(batch.reads));
        waiting.clear();
        asked.clear();
        confirmed.clear();
        all.forEach(read -> read.future.completeExceptionally(why));
        if (local != null) {
            local.stop(why);
        }
        if (waiters != null) {
            waiters.stop(why);
        }
    }
}

package dev.keelraft.host.transport;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.Transport;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tracks the proposals that were forwarded to one member and have no response yet, with limits on their number and
 * size. Each proposal gets a number to identify it on the wire, and fails when its timeout expires. This class is
 * thread-safe.
 *
 * @param <T> the type of the attachment that the transport keeps with a proposal
 */
public final class ForwardedProposals<T> {
    /**
     * A pending proposal. It is removed when its future completes.
     *
     * @param <T> the type of the attachment
     * @param number identifies the proposal, starting at 1
     * @param bytes the size of its data
     * @param future the future that {@link Transport#propose} returns
     */
    public record Open<T>(long number, int bytes, CompletableFuture<ProposalResult> future, T attachment) {}

    private final int openMax;
    private final long bytesMax;
    private final ScheduledExecutorService timer;
    private final Map<Long, Open<T>> open = new LinkedHashMap<>();
    private long lastNumber;
    private long bytes;
    private boolean isClosed;

    /**
     * Creates an empty set of proposals.
     *
     * @param openMax the maximum number of pending proposals
     * @param bytesMax the maximum total size of the pending proposals. A single proposal may exceed it
     * @param timer fails the proposals that time out. It should remove cancelled tasks from its queue
     */
    public ForwardedProposals(int openMax, long bytesMax, ScheduledExecutorService timer) {
        Sizes.check("openMax", openMax);
        Sizes.check("bytesMax", bytesMax);
        this.openMax = openMax;
        this.bytesMax = bytesMax;
        this.timer = Objects.requireNonNull(timer, "timer");
    }

    /**
     * Adds a proposal. Returns empty if a limit would be exceeded, or after {@link #close}.
     *
     * @param late creates the exception with which the proposal fails when its timeout expires
     */
    public Optional<Open<T>> add(int dataBytes, T attachment, Duration timeout, Supplier<? extends Exception> late) {
        Sizes.check("dataBytes", dataBytes);
        Objects.requireNonNull(timeout, "timeout");
        Objects.requireNonNull(late, "late");
        Open<T> added;
        synchronized (this) {
            if (isClosed || open.size() >= openMax || (!open.isEmpty() && bytes + dataBytes > bytesMax)) {
                return Optional.empty();
            }
            added = new Open<>(++lastNumber, dataBytes, new CompletableFuture<>(), attachment);
            open.put(added.number, added);
            bytes += dataBytes;
        }
        Future<?> alarm;
        try {
            alarm = timer.schedule(
                    () -> added.future.completeExceptionally(late.get()),
                    TimeUnit.NANOSECONDS.convert(timeout),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            remove(added);
            return Optional.empty();
        }
        var _ = added.future.whenComplete((result, failure) -> {
            alarm.cancel(false);
            remove(added);
        });
        return Optional.of(added);
    }

    private synchronized void remove(Open<T> proposal) {
        open.remove(proposal.number);
        bytes -= proposal.bytes;
    }

    /** Returns the proposal with the given number; empty if it is no longer pending. */
    public synchronized Optional<Open<T>> find(long number) {
        return Optional.ofNullable(open.get(number));
    }

    /**
     * Returns all proposals, the oldest first. Fail them when their connection is lost, but not while you hold a lock.
     */
    public synchronized List<Open<T>> all() {
        return List.copyOf(open.values());
    }

    /** Fails all proposals, and refuses later ones. */
    public void close(Supplier<? extends Exception> why) {
        synchronized (this) {
            isClosed = true;
        }
        all().forEach(proposal -> proposal.future.completeExceptionally(why.get()));
    }
}

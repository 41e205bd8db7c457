package dev.keelraft.host.internal.guard;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.threads.HostFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Knows the futures of all requests, so that each one completes even if the thread of its group is stuck or has ended.
 * Usually that thread answers in time, and this class only forgets the future. Adding a usual future takes no memory, and
 * seldom a lock. Any thread may call all methods.
 */
public final class Deadlines {
    /**
     * After so many futures, the complete ones are forgotten at once. Otherwise the garbage collector has to copy them
     * all.
     */
    private static final int MOST_ADDED = 2048;

    private final AtomicReference<@Nullable HostFuture<?>> newest = new AtomicReference<>();
    private final List<HostFuture<?>> open = new ArrayList<>();
    private volatile boolean isClosed;

    /** The futures that stay open for long, by their deadlines, so that no look visits them all. */
    private final TreeSet<Lasting> lasting = new TreeSet<>((a, b) -> a.deadlineNanos == b.deadlineNanos
            ? Long.compare(a.number, b.number)
            : Long.signum(a.deadlineNanos - b.deadlineNanos));

    private long count;

    private record Lasting(long deadlineNanos, long number, HostFuture<?> future) {}

    /** Adds a future, which is overdue after a time. */
    void add(HostFuture<?> future, long deadlineNanos) {
        future.deadlineNanos = deadlineNanos;
        do {
            HostFuture<?> previous = newest.get();
            future.previous = previous;
            future.place = previous == null ? 0 : previous.place + 1;
        } while (!newest.compareAndSet(future.previous, future));
        if (future.place == MOST_ADDED) {
            collect();
        }
        if (isClosed) {
            close();
        }
    }

    /** As {@link #add}, for a future that may be one of thousands that wait for long. */
    void addLasting(HostFuture<?> future, long deadlineNanos) {
        synchronized (this) {
            Lasting entry = new Lasting(deadlineNanos, count++, future);
            lasting.add(entry);
            var _ = future.whenComplete((any, failure) -> forget(entry));
        }
        if (isClosed) {
            close();
        }
    }

    private synchronized void forget(Lasting entry) {
        lasting.remove(entry);
    }

    /** Forgets the futures that are complete, and returns those that are overdue. */
    synchronized List<HostFuture<?>> overdue(long nowNanos) {
        collect();
        for (HostFuture<?> future : open) {
            future.deadlineNanos += future.isRelative ? nowNanos : 0;
            future.isRelative = false;
        }
        return Stream.concat(
                        open.stream().filter(future -> nowNanos - future.deadlineNanos > 0),
                        lasting.stream()
                                .takeWhile(entry -> nowNanos - entry.deadlineNanos > 0)
                                .map(Lasting::future))
                .toList();
    }

    private synchronized void collect() {
        open.removeIf(HostFuture::isDone);
        HostFuture<?> future = newest.getAndSet(null);
        while (future != null) {
            HostFuture<?> previous = future.previous;
            future.previous = null;
            if (!future.isDone()) {
                open.add(future);
            }
            future = previous;
        }
    }

    /** Fails all futures, and those that are added later, because the host has stopped. */
    public void close() {
        isClosed = true;
        List<HostFuture<?>> all;
        synchronized (this) {
            collect();
            all = Stream.concat(open.stream(), lasting.stream().map(Lasting::future))
                    .toList();
        }
        all.forEach(future -> future.completeExceptionally(new RequestFailedException(RequestFailure.STOPPED)));
    }
}

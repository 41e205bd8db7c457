package dev.keelraft.host.transport;

import dev.keelraft.host.TransportHandler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The outgoing queue of the connection to one member, with limits on the number and the size of its items. Any thread
 * may offer items, and a single sender takes them: it either blocks in {@link #take}, or {@linkplain #poll polls} after
 * an offer has returned {@link Offer#TAKEN_FIRST}.
 *
 * <p>Small items overtake the large items of other groups, so that a heartbeat does not wait for the appends of all
 * groups. The items of one group keep their order.
 *
 * @param <T> the type of an item: a message, or a frame of the transport
 * @since 0.3.0
 */
/*
 * There are two queues. An item goes into the second one if it is large, or if the second one has items of the same
 * group. The first queue is served first. So a large item goes out after all earlier small items, and a small item can
 * only overtake items of other groups.
 *
 * If small items never end, large items would wait forever. So each item has a number, and a small item must not
 * overtake a large one whose number is lower by more than OVERTAKING_MAX. At that time, all small items with lower
 * numbers than the large one have gone out, and the order is right again.
 */
public final class SendQueue<T> {
    /** The result of {@link SendQueue#offer}. */
    public enum Offer {
        /** The item was queued. */
        TAKEN,
        /** The item was queued, and the sender is idle because it found the queue empty. Wake a sender that polls. */
        TAKEN_FIRST,
        /** The queue is full. */
        FULL,
        /** The queue is full, for the first time since it was half empty. Call {@link TransportHandler#unreachable}. */
        FULL_FIRST,
        /** The queue is closed. */
        CLOSED;

        /** Returns whether the item was queued. */
        public boolean isTaken() {
            return this == TAKEN || this == TAKEN_FIRST;
        }
    }

    static final int LARGE_BYTES = 16 << 10;
    static final int OVERTAKING_MAX = 1000;

    /** The items that are taken at once: about as many as one system call should write. */
    private static final int BATCH_BYTES = 64 << 10;

    private record Waiting<T>(long number, T item, long group, int bytes) {}

    private final int itemsMax;
    private final long bytesMax;
    private final ArrayDeque<Waiting<T>> first = new ArrayDeque<>();
    private final ArrayDeque<Waiting<T>> second = new ArrayDeque<>();

    /** How many items of each group are in {@code second}. */
    private final Map<Long, Integer> secondByGroup = new HashMap<>();

    private long lastNumber;
    private long bytes;
    private boolean isFull;
    private boolean isClosed;
    private boolean isSenderIdle = true;

    /** Creates an open queue with these limits. */
    public SendQueue(int itemsMax, long bytesMax) {
        Sizes.check("itemsMax", itemsMax);
        Sizes.check("bytesMax", bytesMax);
        this.itemsMax = itemsMax;
        this.bytesMax = bytesMax;
    }

    /**
     * Adds an item, unless the queue is full. An empty queue accepts an item of any size, which could otherwise never
     * be sent. An eighth of the byte limit is reserved for small items.
     *
     * @param itemBytes the length of the item on the wire
     */
    public synchronized Offer offer(T item, long group, int itemBytes) {
        Objects.requireNonNull(item, "item");
        Sizes.check("itemBytes", itemBytes);
        if (isClosed) {
            return Offer.CLOSED;
        }
        boolean isLarge = itemBytes >= LARGE_BYTES;
        if (size() > 0 && (size() >= itemsMax || bytes + itemBytes > (isLarge ? bytesMax - bytesMax / 8 : bytesMax))) {
            boolean wasFull = isFull;
            isFull = true;
            return wasFull ? Offer.FULL : Offer.FULL_FIRST;
        }
        Waiting<T> waiting = new Waiting<>(++lastNumber, item, group, itemBytes);
        if (isLarge || (!second.isEmpty() && secondByGroup.containsKey(group))) {
            second.add(waiting);
            secondByGroup.merge(group, 1, Integer::sum);
        } else {
            first.add(waiting);
        }
        bytes += itemBytes;
        if (!isSenderIdle) {
            return Offer.TAKEN;
        }
        isSenderIdle = false;
        notifyAll();
        return Offer.TAKEN_FIRST;
    }

    /** Removes and returns the next item. If there is none, the sender is idle until {@link Offer#TAKEN_FIRST}. */
    public synchronized Optional<T> poll() {
        isSenderIdle = size() == 0;
        return isSenderIdle ? Optional.empty() : Optional.of(remove().item);
    }

    /**
     * Removes the next items, up to about 64 KiB. Blocks while the queue is empty.
     *
     * @param batch receives the items; stays empty if there are none for {@code waitMillis}
     * @return false if the queue is closed
     */
    public synchronized boolean take(List<T> batch, long waitMillis) throws InterruptedException {
        long start = System.nanoTime();
        while (!isClosed && size() == 0) {
            long left = waitMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            if (left <= 0) {
                return true;
            }
            isSenderIdle = true;
            wait(left);
        }
        for (long taken = 0; taken < BATCH_BYTES && size() > 0; ) {
            Waiting<T> next = remove();
            taken += next.bytes;
            batch.add(next.item);
        }
        return !isClosed;
    }

    /** Returns whether the queue is open and empty, and the sender has asked for more since it last got an item. */
    public synchronized boolean isIdle() {
        return isSenderIdle && !isClosed;
    }

    private Waiting<T> remove() {
        Waiting<T> next;
        if (second.isEmpty()
                || (!first.isEmpty() && first.element().number <= second.element().number + OVERTAKING_MAX)) {
            next = first.remove();
        } else {
            next = second.remove();
            secondByGroup.computeIfPresent(next.group, (group, items) -> items == 1 ? null : items - 1);
        }
        bytes -= next.bytes;
        // Half, so that a queue that stays near its limit is reported once, and not thousands of times.
        if (size() <= itemsMax / 2 && bytes <= bytesMax / 2) {
            isFull = false;
        }
        return next;
    }

    /**
     * Closes the queue, so that it refuses items until {@link #open} is called. Removes and returns the queued items.
     */
    public synchronized List<T> close() {
        List<T> dropped = new ArrayList<>();
        while (size() > 0) {
            dropped.add(remove().item);
        }
        isClosed = true;
        isSenderIdle = true;
        notifyAll();
        return dropped;
    }

    /** Reopens the queue, so that it accepts items again. */
    public synchronized void open() {
        isClosed = false;
    }

    private int size() {
        return first.size() + second.size();
    }
}

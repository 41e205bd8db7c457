package dev.keelraft.tracker;

import org.jspecify.annotations.Nullable;

/**
 * The appends that are on their way to a peer. Their number and their bytes are limited. Each append is identified by
 * the index of its last entry.
 *
 * <p>One append may exceed the limit in bytes; otherwise an entry larger than the limit could never be sent.
 *
 * <p>The appends are in a ring of numbers, which grows on demand. {@link #reset} frees it, because most peers of most
 * groups have no append on its way.
 */
public final class Inflights {
    private static final int SMALLEST = 4;
    private static final long[] NOTHING = {};

    private final int messagesMax;
    private long bytesMax;

    /** Last indexes and payload bytes, alternating: append {@code i} is at {@code 2 * i} and {@code 2 * i + 1}. */
    private long[] ring = NOTHING;

    private int head;
    private int count;
    private long bytes;

    /** Null until the peer rejects a pipelined append, as most peers never do. */
    private @Nullable SendWindow window;

    /**
     * Creates an object without appends.
     *
     * @param messagesMax at least 1
     * @param bytesMax at least 0; {@link Long#MAX_VALUE} for no limit
     */
    public Inflights(int messagesMax, long bytesMax) {
        this.messagesMax = messagesMax;
        this.bytesMax = bytesMax;
    }

    /** Returns how many appends are on their way. */
    public int count() {
        return count;
    }

    /** Returns how many bytes of payload are on their way. */
    public long bytes() {
        return bytes;
    }

    /** Returns the limit for the bytes of payload. */
    public long maxBytes() {
        return bytesMax;
    }

    void limit(long maxBytes) {
        bytesMax = maxBytes;
    }

    /** Returns whether a limit is reached, so that no further append may be sent. */
    public boolean isFull() {
        return count >= messagesMax || bytes >= bytesMax || (window != null && count > 0 && window.isFull(bytes));
    }

    /** Returns whether the link has recently reordered appends. */
    public boolean isReordering() {
        return window != null && window.hasDebt();
    }

    /** Returns whether a further append may join the burst: the appends that leave at the same moment. */
    public boolean mayContinueBurst() {
        return window == null || window.mayContinueBurst(bytes);
    }

    /** Records that the next append leaves at a later moment. */
    public void burstEnds() {
        if (window != null) {
            window.burstEnds(bytes);
        }
    }

    /**
     * Records that an append was sent.
     *
     * @param lastIndex the index of its last entry; higher than that of the previous append
     * @param payloadBytes the payload of all its entries, in bytes
     * @throws IllegalStateException if a limit is already reached
     */
    public void add(long lastIndex, long payloadBytes) {
        if (isFull()) {
            throw new IllegalStateException("window is full: " + count + " appends of " + bytes + " bytes");
        }
        if (2 * count == ring.length) {
            grow();
        }
        int place = 2 * wrapped(head + count);
        ring[place] = lastIndex;
        ring[place + 1] = payloadBytes;
        count++;
        bytes += payloadBytes;
    }

    /** Removes all appends whose entries the peer has acknowledged: those whose last index is at most {@code index}. */
    public void freeThrough(long index) {
        while (count > 0 && ring[2 * head] <= index) {
            long freedBytes = ring[2 * head + 1];
            bytes -= freedBytes;
            head = wrapped(head + 1);
            count--;
            if (window != null) {
                window.acknowledged(freedBytes);
            }
        }
    }

    /** Returns whether an append in flight ends at an index. */
    boolean hasAppendThrough(long index) {
        for (int i = 0; i < count; i++) {
            if (ring[2 * wrapped(head + i)] == index) {
                return true;
            }
        }
        return false;
    }

    /** Notes that the appends in flight are given up, because the peer has rejected one. */
    void probeStarts(long rejected, long match, long sentThrough) {
        window().probeStarts(
                        rejected,
                        match,
                        bytes,
                        count < 2 ? match : ring[2 * wrapped(head + count / 2 - 1)],
                        sentThrough);
    }

    SendWindow window() {
        if (window == null) {
            window = new SendWindow();
        }
        return window;
    }

    /** Removes all appends. */
    public void reset() {
        ring = NOTHING;
        head = 0;
        count = 0;
        bytes = 0;
    }

    private int wrapped(int place) {
        int slots = ring.length / 2;
        return place < slots ? place : place - slots;
    }

    private void grow() {
        int slots = ring.length / 2;
        int larger = Math.max(SMALLEST, (int) Math.min(messagesMax, 2L * slots));
        long[] grown = new long[2 * larger];
        for (int i = 0; i < count; i++) {
            int place = 2 * wrapped(head + i);
            grown[2 * i] = ring[place];
            grown[2 * i + 1] = ring[place + 1];
        }
        ring = grown;
        head = 0;
    }
}

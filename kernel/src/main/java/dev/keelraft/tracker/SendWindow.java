package dev.keelraft.tracker;

/**
 * Decides how many bytes may be in flight to a peer that has rejected an append.
 *
 * <p>A peer rejects each append after a gap, so the leader gives up all appends in flight and sends them again. That is
 * rare on a link that keeps the order, and the window stays as it is. On another link it can happen in each window. So
 * the bytes that were given up because of reordering become a <em>debt</em>, which acknowledged bytes repay. The window is
 * {@link #MAX_DEBT_BYTES} less the debt, and at least one append. So rare reordering costs little time, and constant
 * reordering wastes about half as many bytes as it delivers.
 *
 * <p>These answers show reordering:
 *
 * <ul>
 *   <li>A rejection arrives out of order.
 *   <li>If most appends from before a probe are unanswered at its end, they are lost or late. One append finds out
 *       which. If none of them was rejected, the gap has closed before them.
 *   <li>An empty append gets ahead of the same entries twice.
 * </ul>
 */
final class SendWindow {
    /** The default of {@code maxInflightBytes}. A peer with a smaller window can lose several before its window shrinks. */
    private static final long MAX_DEBT_BYTES = 64 << 20;

    private static final int ACKNOWLEDGED_BYTES_PER_REPAID_BYTE = 2;

    /** With a debt, a burst ends when it has raised the bytes in flight by this much: one append of the default size. */
    private static final long MAX_GROWTH_BYTES = 512 << 10;

    private long debtBytes;

    /** The bytes that were in flight when the last probe began, unless they are a part of the debt already. */
    private long givenUpBytes;

    /** The bytes in flight at the end of the last burst. */
    private long bytesAfterBurst;

    /** The later half of the appends before the last probe had the entries in {@code (sentAfter, sentThrough]}. */
    private long sentAfter;

    private long sentThrough;

    /** The highest index that was rejected since that probe began, until a later append is acknowledged. */
    private long rejected = Long.MAX_VALUE;

    private long firstRejected;

    boolean hasDebt() {
        return debtBytes > 0;
    }

    /** Returns whether no append may follow those in flight, which have this many bytes. */
    boolean isFull(long bytes) {
        return awaitsOldAppends() || (hasDebt() && bytes >= MAX_DEBT_BYTES - debtBytes);
    }

    private boolean awaitsOldAppends() {
        return rejected < sentAfter;
    }

    /** Returns whether a further append may leave together with the last one, which it could overtake. */
    boolean mayContinueBurst(long bytes) {
        return !hasDebt() || bytes < bytesAfterBurst + MAX_GROWTH_BYTES;
    }

    void burstEnds(long bytes) {
        bytesAfterBurst = awaitsOldAppends() ? 0 : bytes;
    }

    /**
     * Notes a rejection that starts a probe. The appends in flight have {@code bytes}, and their later half has the
     * entries in {@code (after, through]}.
     */
    void probeStarts(long index, long match, long bytes, long after, long through) {
        if (index == through && match < sentThrough) {
            reordered();
        }
        givenUpBytes = bytes;
        bytesAfterBurst = 0;
        rejected = index;
        firstRejected = index;
        sentAfter = after;
        sentThrough = through;
    }

    /** Notes the rejection of an append from before the probe. */
    void rejectedDuringProbe(long index) {
        if (index >= rejected) {
            rejected = index;
        } else if (rejected <= sentThrough) {
            reordered();
        }
    }

    /** Notes that reordering has caused the last probe. */
    void reordered() {
        debtBytes = Math.min(MAX_DEBT_BYTES, debtBytes + givenUpBytes);
        givenUpBytes = 0;
    }

    void acknowledged(long bytes) {
        if (rejected == firstRejected && awaitsOldAppends()) {
            reordered();
        }
        rejected = Long.MAX_VALUE;
        // At least one byte, so that the smallest appends repay something too.
        debtBytes = Math.max(0, debtBytes - 1 - bytes / ACKNOWLEDGED_BYTES_PER_REPAID_BYTE);
    }
}

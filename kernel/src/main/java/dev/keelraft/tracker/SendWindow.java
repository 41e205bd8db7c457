package dev.keelraft.tracker;

/**
 * Decides how many appends may be in flight to a peer that has rejected one.
 *
 * <p>A peer rejects each append after a gap, so the leader must send all of them again. That is rare on a link that keeps
 * the order, and the window stays as it is. On another link it happens in each window. So:
 *
 * <ul>
 *   <li>A rejection that arrives out of order shrinks the window to one append. Acknowledgements let it grow again.
 *   <li>If most appends from before a probe are unanswered at its end, they are lost or late. One append finds out
 *       which. If none of them was rejected, the gap has closed before them, and the window stays small.
 *   <li>If an empty append gets ahead of the same entries twice, the window is halved.
 * </ul>
 */
final class SendWindow {
    /** A window that doubles in each round trip, as TCP's does, loses about as many appends as it delivers. */
    private static final int ACKNOWLEDGEMENTS_PER_STEP = 5;

    private final int maxAppends;
    private int appends;
    private int acknowledgements;

    /** The later half of the appends before the last probe had the entries in {@code (sentAfter, sentThrough]}. */
    private long sentAfter;

    private long sentThrough;

    /** The highest index that was rejected since that probe began, until a later append is acknowledged. */
    private long rejected = Long.MAX_VALUE;

    private long firstRejected;

    SendWindow(int maxAppends) {
        this.maxAppends = maxAppends;
        this.appends = maxAppends;
    }

    int appends() {
        return rejected < sentAfter ? 1 : appends;
    }

    /** Notes a rejection that starts a probe. The later half of {@code count} appends in flight has the entries in {@code (after, through]}. */
    void probeStarts(long index, long match, int count, long after, long through) {
        if (index == through && match < sentThrough) {
            appends = Math.max(1, count / 2);
        }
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
            shrink();
        }
    }

    void shrink() {
        appends = 1;
    }

    void acknowledged() {
        if (rejected == firstRejected && rejected < sentAfter) {
            shrink();
        }
        rejected = Long.MAX_VALUE;
        if (appends < maxAppends && ++acknowledgements == ACKNOWLEDGEMENTS_PER_STEP) {
            acknowledgements = 0;
            appends++;
        }
    }
}

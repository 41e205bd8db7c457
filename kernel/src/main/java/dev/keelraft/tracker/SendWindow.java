package dev.keelraft.tracker;

/**
 * Decides how many appends may be in flight to a peer that has rejected one.
 *
 * <p>A peer rejects each append after a gap, so the leader must send all of them again. That is rare on a link that keeps
 * the order, and the window stays as it is. On another link it happens in each window. Two facts show such a link:
 *
 * <ul>
 *   <li>The probe ends before the last append from before it is answered.
 *   <li>The peer rejects an append again, before it has the entries that were sent before its last rejection.
 * </ul>
 *
 * <p>The window then starts with one append, and grows with the acknowledgements.
 */
final class SendWindow {
    /** A window that doubles in each round trip, as TCP's does, loses about as many appends as it delivers. */
    private static final int ACKNOWLEDGEMENTS_PER_STEP = 4;

    private final int maxAppends;
    private int appends;
    private int acknowledgements;

    /** The last entry that was sent before the last rejection. */
    private long sentThrough;

    /** The index that the answer to the last append before the probe will reject; 0 if that answer has arrived. */
    private long unanswered;

    SendWindow(int maxAppends) {
        this.maxAppends = maxAppends;
        this.appends = maxAppends;
    }

    int appends() {
        return appends;
    }

    /** Notes a rejection that starts a probe. The last append in flight has the entries in {@code (after, through]}. */
    void probeStarts(long match, long after, long through) {
        if (match < sentThrough) {
            appends = 1;
        }
        sentThrough = through;
        unanswered = after;
    }

    void rejected(long index) {
        if (index >= unanswered) {
            unanswered = 0;
        }
    }

    void probeEnds() {
        if (unanswered > 0) {
            unanswered = 0;
            appends = 1;
        }
    }

    void acknowledged() {
        if (appends < maxAppends && ++acknowledgements == ACKNOWLEDGEMENTS_PER_STEP) {
            acknowledgements = 0;
            appends++;
        }
    }
}

package dev.keelraft.multiraft.internal.peers;

/**
 * Decides whether the queue of a line is of its own making. A delay alone does not tell: beside one bulk flow, a line that
 * needs a third of the uplink has the same. Each line decides for itself, because TCP can hold one back while the others
 * still have room for a majority.
 */
final class Overload {
    /** The backlog of an overload has shorter gaps than this part of an election timeout. That beside other traffic has longer ones. */
    private static final int GAPS_PER_TIMEOUT = 4;

    private final long timeoutMicros;

    /** The packets that leave before this time belong to the overload, however late their receipts arrive. */
    private long endMicros = Long.MIN_VALUE;

    /** Since when each packet has left a backlog. */
    private long backlogMicros = Long.MAX_VALUE;

    Overload(long timeoutMicros) {
        this.timeoutMicros = timeoutMicros;
    }

    /**
     * Notes a receipt. An overload begins with a slow round trip, or with a backlog of an election timeout. It
     * lasts for at least one, in which the window shrinks, and then ends when the backlog has a gap.
     */
    void note(Departure sent, boolean isSlow, long nowMicros) {
        backlogMicros = sent.hadBacklog() ? Math.min(backlogMicros, nowMicros) : Long.MAX_VALUE;
        if (isSlow || (sent.hadBacklog() && (includes(sent.micros()) || backlogMicros <= nowMicros - timeoutMicros))) {
            extend(sent, nowMicros);
        }
    }

    /** Begins an overload, or lets it last. */
    void extend(Departure sent, long nowMicros) {
        endMicros = includes(sent.micros())
                ? Math.max(endMicros, sent.micros() + timeoutMicros / GAPS_PER_TIMEOUT)
                : nowMicros + timeoutMicros;
    }

    boolean includes(long departureMicros) {
        return departureMicros < endMicros;
    }
}

package dev.keelraft.multiraft.internal.peers;

/**
 * Decides whether the queue of a line is of its own making. A delay alone does not tell: beside one bulk flow, a line that
 * needs a third of the uplink has the same.
 *
 * <p>The lines of a process may share an uplink, where one that kept following its load would starve the others. So a lasting
 * backlog begins an overload for all, and their overloads end together. A slow round trip begins one only for its own line:
 * TCP can hold one connection back, while the others still have room for a majority.
 */
final class Overload {
    /** The backlog of an overload has shorter gaps than this part of an election timeout. That beside other traffic has longer ones. */
    private static final int GAPS_PER_TIMEOUT = 4;

    /** What the lines of a process tell each other. */
    static final class Uplink {
        /** Until then, each line has an overload. */
        private long allEndMicros = Long.MIN_VALUE;

        /** Until then, no overload ends. */
        private long backlogEndMicros = Long.MIN_VALUE;
    }

    private final Uplink uplink;
    private final long timeoutMicros;

    /** The packets that leave before this time belong to the overload, however late their receipts arrive. */
    private long endMicros = Long.MIN_VALUE;

    /** Since when each packet has left a backlog. */
    private long backlogMicros = Long.MAX_VALUE;

    Overload(Uplink uplink, long timeoutMicros) {
        this.uplink = uplink;
        this.timeoutMicros = timeoutMicros;
    }

    /**
     * Notes a receipt, and whether the line has a backlog now. An overload begins with a slow round trip, or with a backlog of an
     * election timeout. It lasts for at least one, in which the window shrinks, and then ends when the backlogs have a gap.
     */
    void note(Departure sent, boolean isSlow, boolean hasBacklog, long nowMicros) {
        backlogMicros = sent.hadBacklog() ? Math.min(backlogMicros, nowMicros) : Long.MAX_VALUE;
        if (includes(sent.micros())) {
            if (hasBacklog) {
                uplink.backlogEndMicros = nowMicros + timeoutMicros / GAPS_PER_TIMEOUT;
            }
            endMicros = Math.max(endMicros, uplink.backlogEndMicros);
        } else if (backlogMicros <= nowMicros - timeoutMicros) {
            uplink.allEndMicros = nowMicros + timeoutMicros;
        }
        endMicros = Math.max(endMicros, uplink.allEndMicros);
        if (isSlow) {
            extend(sent, nowMicros);
        }
    }

    /** Begins an overload of this line, or lets it last. */
    void extend(Departure sent, long nowMicros) {
        endMicros = includes(sent.micros())
                ? Math.max(endMicros, sent.micros() + timeoutMicros / GAPS_PER_TIMEOUT)
                : nowMicros + timeoutMicros;
    }

    boolean includes(long departureMicros) {
        return departureMicros < endMicros;
    }
}

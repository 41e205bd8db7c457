package dev.keelraft.multiraft.internal.peers;

/**
 * Decides whether the queue on the lines of a process is of its own making. They may share an uplink, so one answer holds for
 * all. A delay alone does not tell: beside one bulk flow, a line that needs a third of the uplink has the same.
 */
final class Overload {
    /** The backlog of an overload has shorter gaps than this part of an election timeout. That beside other traffic has longer ones. */
    private static final int GAPS_PER_TIMEOUT = 4;

    private final long timeoutMicros;
    private long endMicros = Long.MIN_VALUE;

    Overload(long timeoutMicros) {
        this.timeoutMicros = timeoutMicros;
    }

    /**
     * Notes a receipt. An overload begins with a slow round trip, or with a backlog of an election timeout. It
     * lasts for at least one, in which the windows shrink, and then ends when the backlogs of all lines have a gap.
     */
    void note(boolean isSlow, boolean hadBacklog, long backlogMicros, long nowMicros) {
        if (isSlow || (hadBacklog && (lasts(nowMicros) || backlogMicros >= timeoutMicros))) {
            extend(nowMicros);
        }
    }

    /** Begins an overload, or lets it last. */
    void extend(long nowMicros) {
        long micros = lasts(nowMicros) ? timeoutMicros / GAPS_PER_TIMEOUT : timeoutMicros;
        endMicros = Math.max(endMicros, nowMicros + micros);
    }

    boolean lasts(long nowMicros) {
        return nowMicros < endMicros;
    }
}

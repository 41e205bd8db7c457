package dev.keelraft.groups.host;

import java.util.List;

/**
 * What a process tells all others in each ping.
 *
 * @param running the other stores that it takes for running
 * @param syncTicks how long a sync takes, or {@link #UNKNOWN}
 * @param roundTripTicks how long a round trip to half of its peers takes, or {@link #UNKNOWN}
 * @param unsettled how many of its groups have no leader, or a member that lags, moves or was deleted
 */
public record Report(
        Stance stance, List<Long> running, long syncTicks, long roundTripTicks, long unsettled, List<Order> orders) {
    static final long UNKNOWN = -1;
    static final Report NONE = new Report(Stance.NONE, List.of(), UNKNOWN, UNKNOWN, 0, List.of());

    /** Whether a process wants to lead groups. */
    public enum Stance {
        /** It has not said yet. */
        NONE,
        WILLING,
        SLOW,
        STOPPING
    }

    /**
     * An operator's request to move all members of a process.
     *
     * @param version of two orders for one process, the higher version counts
     * @param to a process, or 0 for any
     * @param left how many groups of the reporting process still have work, or {@link #UNKNOWN}
     */
    public record Order(long version, long from, long to, boolean isDone, long left) {}

    boolean isNone() {
        return stance == Stance.NONE;
    }
}

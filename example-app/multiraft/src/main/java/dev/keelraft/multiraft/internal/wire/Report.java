package dev.keelraft.multiraft.internal.wire;

import static dev.keelraft.multiraft.internal.model.Delay.UNKNOWN;

import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.multiraft.internal.placement.Stamps;
import java.util.List;

/**
 * What a process tells all others in each ping.
 *
 * @param stamp its time: see {@link Stamps}
 * @param running the other stores that it takes for running
 * @param lagging the stores with a voter that lags or was deleted, in a group that it leads; also its own, if a state lags
 * @param isDamaged whether it has a damaged file
 */
public record Report(
        Stance stance,
        long stamp,
        List<Long> running,
        List<Long> lagging,
        boolean isDamaged,
        Delays delays,
        List<Count> counts) {
    public static final Report NONE =
            new Report(Stance.NONE, 0, List.of(), List.of(), false, new Delays(UNKNOWN, UNKNOWN, UNKNOWN), List.of());

    /** Whether a process wants to lead groups. */
    public enum Stance {
        /** It has not said yet. */
        NONE,
        WILLING,
        SLOW,
        STOPPING
    }

    /** How long a sync, a command, and a round trip to half of its peers take. Each may be {@link Delay#UNKNOWN}. */
    public record Delays(long syncMicros, long commandMicros, long roundTripTicks) {}

    /**
     * What one process has counted. Both numbers are {@link Delay#UNKNOWN} if it does not count this order.
     *
     * @param unwritten the groups whose goal lacks the order
     * @param left the groups whose members are not as the order wants them
     * @param example one of those
     */
    public record Count(Order order, long unwritten, long left, long example) {
        public static Count unknown(Order order) {
            return new Count(order, UNKNOWN, UNKNOWN, 0);
        }
    }

    /** Returns this report with other values for what changes all the time. */
    public Report with(long nextStamp, Delays nextDelays) {
        return new Report(stance, nextStamp, running, lagging, isDamaged, nextDelays, counts);
    }

    public boolean isNone() {
        return stance == Stance.NONE;
    }
}

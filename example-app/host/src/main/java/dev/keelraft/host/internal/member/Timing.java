package dev.keelraft.host.internal.member;

import dev.keelraft.RaftConfig;
import java.time.Duration;

/**
 * The durations that a group counts in ticks.
 *
 * @param tickNanos the length of a tick
 * @param electionTicks the shortest election timeout. A question without an answer counts as lost after that
 * @param leaderlessTicks how long a group may be without a leader before its clients are notified of it
 * @param diskStallTicks after how many ticks without progress a disk counts as stalled
 */
public record Timing(long tickNanos, int electionTicks, long leaderlessTicks, long diskStallTicks) {
    /**
     * Returns the durations that belong to the settings of a node. The members of a new group campaign after one to two
     * election timeouts, and may have to wait for their disks then.
     */
    public static Timing of(Duration tick, RaftConfig config) {
        return new Timing(tick.toNanos(), config.electionTicks(), 3L * config.electionTicks(), config.diskStallTicks());
    }

    public Duration election() {
        return Duration.ofNanos(electionNanos());
    }

    public long electionNanos() {
        return tickNanos * electionTicks;
    }
}

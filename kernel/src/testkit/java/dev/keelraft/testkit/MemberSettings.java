package dev.keelraft.testkit;

import dev.keelraft.RaftConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws the settings of one start of a member, in a group whose members differ. Each run selects the settings that
 * differ; the others stay those of its {@link Setup}.
 *
 * @param differing the settings that each start draws
 */
record MemberSettings(List<Setting> differing) {
    /** No start draws a setting. */
    static final MemberSettings NONE = new MemberSettings(List.of());

    /** More than twice the shortest timeout, so that one member always times out before another one. */
    static final int LONGEST_ELECTION_TICKS = 24;

    enum Setting {
        ELECTION_TICKS,
        HEARTBEAT_TICKS,
        PRE_VOTE,
        CHECK_QUORUM,
        LEASES,
        PRIORITY,
        STEP_DOWN_ON_REMOVAL,
        ANNOUNCE_COMMITS,
        ASYNC_WRITES,
        DISK_AND_SNAPSHOT_TIMEOUTS,
        LIMITS
    }

    static MemberSettings draw(Dice dice) {
        int share = dice.of(List.of(300, 600, 900));
        List<Setting> differing = new ArrayList<>();
        for (Setting setting : Setting.values()) {
            if (dice.chance(share)) {
                differing.add(setting);
            }
        }
        return new MemberSettings(differing);
    }

    boolean differ(Setting setting) {
        return differing.contains(setting);
    }

    /** Changes a builder that has the settings of the run. */
    void drawInto(RaftConfig.Builder builder, Setup setup, Dice dice) {
        boolean leases = differ(Setting.LEASES) ? dice.chance(700) : setup.leases();
        // Clocks differ by up to one part in twelve, and the margin must cover the longest lease.
        int driftTicks = 1 + setup.longestElectionTicks() / 13;
        builder.leaseReads(leases).leaseDriftTicks(driftTicks).checkQuorum(leases || setup.checkQuorum());
        for (Setting setting : differing) {
            switch (setting) {
                case ELECTION_TICKS -> builder.electionTicks(dice.of(List.of(10, 10, 14, LONGEST_ELECTION_TICKS)));
                case HEARTBEAT_TICKS -> builder.heartbeatTicks(dice.between(1, 4));
                case PRE_VOTE -> builder.preVote(dice.nextBoolean());
                case CHECK_QUORUM -> builder.checkQuorum(leases || dice.nextBoolean());
                case LEASES -> builder.leaseDriftTicks(driftTicks + dice.of(List.of(0, 0, 1, 5)));
                case PRIORITY -> builder.priority(dice.nextInt(3));
                case STEP_DOWN_ON_REMOVAL -> builder.stepDownOnRemoval(dice.chance(700));
                case ANNOUNCE_COMMITS -> builder.announceCommits(dice.nextBoolean());
                case ASYNC_WRITES -> builder.asyncStorageWrites(setup.pipelined() != 0 && dice.nextBoolean());
                case DISK_AND_SNAPSHOT_TIMEOUTS ->
                    builder.diskStallTicks(dice.between(setup.longestElectionTicks(), 40))
                            .snapshotTimeoutTicks(dice.between(40, 60));
                case LIMITS -> drawLimits(builder, dice);
            }
        }
    }

    private static void drawLimits(RaftConfig.Builder builder, Dice dice) {
        int large = 1 << 20;
        int messageBytes = dice.of(List.of(0, 0, 100, large));
        builder.maxMessageBytes(messageBytes)
                .maxReadyBytes(dice.of(List.of(1, 150, large)))
                .maxCommittedBytes(dice.of(List.of(120, large)))
                .maxInflightMessages(dice.of(List.of(1, 3, 256)))
                .maxInflightBytes(Math.max(messageBytes, dice.of(List.of(300, large))))
                .maxUncommittedBytes(dice.of(List.of(70, 400, large)))
                .maxPendingReads(dice.of(List.of(1, 4, 4096)));
    }
}

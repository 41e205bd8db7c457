package dev.keelraft.host;

import java.util.List;

/** What {@link RestingGroups}, {@link Orphans} and {@link Recoveries} know about one group. */
final class Rest {
    /** Whether the group gets no ticks. */
    boolean isResting;

    /** Whether the group is in the list of those that get ticks. A group that begins to rest leaves the list with the next tick. */
    boolean isTicking;

    /** If the group is a leader that waits for its turn to wake: the members that need it. A leader that must step down names itself. */
    List<Long> wakesFor = List.of();

    /** The end of the log when all members last agreed to rest. */
    long agreedIndex;

    /** The end of the log when this leader last asked the members to rest. */
    long askedIndex;

    /** The tick at which this leader last asked. */
    long askedAt;

    /** The tick since which the group has no leader. */
    long orphanedAt;

    /** How many of the ticks since {@link #orphanedAt} the kernel has passed. */
    int passedTicks;

    /** How often other members have said since {@link #orphanedAt} that their clients wait. */
    int demands;

    /** Notes that the group has had no leader since a tick. */
    void orphan(long tick) {
        orphanedAt = tick;
        passedTicks = 0;
        demands = 0;
    }
}

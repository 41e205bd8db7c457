package dev.keelraft.testkit;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * A time limit that begins again whenever a member catches up further. With a small window or a slow disk, a long log
 * takes any time. Only the entries that a log had at the start count, so each wait ends.
 */
final class Deadline {
    private final SimulatedCluster cluster;
    private final long limitMillis;
    private final long goalIndex;

    /* The highest indexes that each member has reached. */
    private final Map<Long, Long> stored = new HashMap<>();
    private final Map<Long, Long> applied = new HashMap<>();

    private long progressMillis;

    /** Starts the time. Adds what a leader may wait for a lost snapshot. */
    Deadline(SimulatedCluster cluster, long limitMillis) {
        this.cluster = cluster;
        this.limitMillis = limitMillis + cluster.setup().snapshotWaitMillis();
        goalIndex = cluster.memberList().stream()
                .mapToLong(Deadline::lastIndex)
                .max()
                .orElse(0);
        progressMillis = cluster.queue().now();
        observe();
    }

    boolean isOver() {
        return cluster.queue().now() - progressMillis >= limitMillis;
    }

    /** Runs the simulation until the condition holds after a step, or the time is over. */
    void await(long stepMillis, BooleanSupplier condition) {
        while (!isOver() && !condition.getAsBoolean()) {
            cluster.queue().runUntil(cluster.queue().now() + stepMillis);
            observe();
        }
    }

    /** Notes how far the members have come. Call this after each step of the simulation. */
    void observe() {
        for (SimulatedMember member : cluster.memberList()) {
            note(stored, member, lastIndex(member));
            note(applied, member, cluster.safetyChecker().progress(member).applied());
        }
    }

    private static long lastIndex(SimulatedMember member) {
        return member.expectedLog().written().lastIndex();
    }

    private void note(Map<Long, Long> highest, SimulatedMember member, long index) {
        long reached = Math.min(index, goalIndex);
        if (reached > highest.getOrDefault(member.id(), 0L)) {
            highest.put(member.id(), reached);
            progressMillis = cluster.queue().now();
        }
    }
}

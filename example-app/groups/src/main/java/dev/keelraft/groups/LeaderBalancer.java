package dev.keelraft.groups;

import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;

/** Returns the leadership of each group to its preferred member, so that all processes lead as many groups. */
final class LeaderBalancer {
    private static final int MAX_TRANSFERS_PER_TICK = 20;

    /** A process must have run for so many election timeouts, and a leader must have led for as long. */
    private static final int STEADY_TIMEOUTS = 5;

    private record Attempt(Group group, long tick) {}

    private final Host host;
    private final long steadyTicks;
    private final Queue<Attempt> attempts = new PriorityQueue<>(Comparator.comparingLong(Attempt::tick));
    private final Set<Group> planned = new HashSet<>();
    private long transfers;

    LeaderBalancer(Host host) {
        this.host = host;
        steadyTicks = (long) STEADY_TIMEOUTS * host.timeouts.electionTicks();
    }

    void elected(Group group) {
        if (preferred(group) != host.id && planned.add(group)) {
            // If the preferred member has lost the group while it ran, it is slow, and the long pause stays.
            boolean isSlow = host.detector.upTicks(preferred(group)) >= steadyTicks;
            plan(group, isSlow ? Math.max(steadyTicks, group.transferPauseTicks) : steadyTicks);
        }
    }

    String status() {
        return "transfers=" + transfers + " misplaced="
                + planned.stream().filter(Group::leads).count();
    }

    /** Mixes the bits of the id, so that ids in steps of three spread too. */
    private long preferred(Group group) {
        return host.members.get((int) ((((group.id * 0x9e3779b97f4a7c15L) >>> 32) * host.members.size()) >>> 32));
    }

    void tick() {
        long limit = transfers + MAX_TRANSFERS_PER_TICK;
        while (transfers < limit && !attempts.isEmpty() && attempts.element().tick() <= host.now()) {
            Group group = attempts.remove().group();
            long target = preferred(group);
            if (!group.leads()) {
                planned.remove(group);
            } else if (host.detector.upTicks(target) < steadyTicks || group.lacks(target, group.appliedIndex)) {
                plan(group, group.transferPauseTicks);
            } else {
                transfers++;
                group.call(node -> node.transferLeadership(target));
                // A transfer that fails blocks writes for an election timeout.
                plan(group, Math.min(2 * group.transferPauseTicks, 64 * steadyTicks));
            }
        }
    }

    private void plan(Group group, long pauseTicks) {
        group.transferPauseTicks = pauseTicks;
        attempts.add(new Attempt(group, host.now() + pauseTicks));
    }
}

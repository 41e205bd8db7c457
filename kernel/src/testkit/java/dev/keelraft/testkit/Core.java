package dev.keelraft.testkit;

import dev.keelraft.model.ConfState;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Selects a core: members that are enough for the group to make progress, if they run and reach each other.
 *
 * <p>A majority of the newest configuration is not always enough. A change takes effect when a member applies it, so a
 * member that has not learned of the commit still campaigns among the earlier voters. But one voter that knows a
 * configuration tells the others, in its requests for votes. So a core is a majority of both halves of each
 * configuration, from the newest one that a voter in the core knows to the newest one of the group.
 */
final class Core {
    private final SimulatedCluster cluster;

    Core(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Returns a core without spare members, or an empty set if all candidates together are not a core.
     *
     * @param candidates the members that can run; the first ones are left out first
     * @param kept candidates that stay in the core even if they are spare
     */
    Set<Long> select(List<Long> candidates, Set<Long> kept) {
        Set<Long> core = new TreeSet<>(candidates);
        if (!isCore(core)) {
            return Set.of();
        }
        for (long id : candidates) {
            if (!kept.contains(id)) {
                core.remove(id);
                if (!isCore(core)) {
                    core.add(id);
                }
            }
        }
        return Collections.unmodifiableSet(core);
    }

    /** Returns whether these members are enough for progress. */
    boolean isCore(Set<Long> some) {
        ConfigurationHistory history = cluster.safetyChecker().configurations();
        long known = -1;
        for (SimulatedMember member : cluster.members().values()) {
            long commit = member.expectedLog().written().hardState().commit();
            if (some.contains(member.id()) && Members.votesIn(history.at(commit), member)) {
                known = Math.max(known, commit);
            }
        }
        return known >= 0 && history.from(known).stream().allMatch(members -> isQuorum(members, some));
    }

    private boolean isQuorum(ConfState members, Set<Long> some) {
        Set<Long> voters = new TreeSet<>();
        for (SimulatedMember member : cluster.members().values()) {
            if (some.contains(member.id()) && Members.votesIn(members, member)) {
                voters.add(member.id());
            }
        }
        return Members.isQuorum(members, voters);
    }
}

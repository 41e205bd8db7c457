package dev.keelraft.host.internal.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/** Knows through which groups each process can pass a member or a leader on to another process. */
final class Paths {
    /** One process passes something of a group on to another one. */
    record Hop(long group, long from, long to) {}

    /** The groups, by the process that gives and the process that takes. */
    private final Map<Long, Map<Long, SortedSet<Long>>> groups = new HashMap<>();

    void add(long group, long from, long to) {
        groupsOf(from, to).add(group);
    }

    void remove(long group, long from, long to) {
        groupsOf(from, to).remove(group);
    }

    private SortedSet<Long> groupsOf(long from, long to) {
        return groups.computeIfAbsent(from, any -> new TreeMap<>()).computeIfAbsent(to, any -> new TreeSet<>());
    }

    /**
     * Returns the hops of a shortest path to a goal over usable processes, the last hop first; empty if there is none.
     */
    List<Hop> shortest(long first, LongPredicate isUsable, LongPredicate isGoal) {
        Map<Long, Hop> reachedBy = new HashMap<>();
        ArrayDeque<Long> next = new ArrayDeque<>(List.of(first));
        while (!next.isEmpty()) {
            long process = next.remove();
            if (isGoal.test(process)) {
                List<Hop> path = new ArrayList<>();
                for (Hop hop = reachedBy.get(process); hop != null; hop = reachedBy.get(hop.from)) {
                    path.add(hop);
                }
                return List.copyOf(path);
            }
            groups.getOrDefault(process, Map.of()).forEach((to, through) -> {
                if (!through.isEmpty() && to != first && isUsable.test(to) && !reachedBy.containsKey(to)) {
                    reachedBy.put(to, new Hop(through.first(), process, to));
                    next.add(to);
                }
            });
        }
        return List.of();
    }
}

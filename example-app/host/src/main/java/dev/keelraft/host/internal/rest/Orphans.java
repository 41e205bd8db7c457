package dev.keelraft.host.internal.rest;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The groups that rest and have no leader: those that have just started here, and those whose leader's process was lost. Belongs to one
 * thread of the host, as its groups do.
 *
 * <p>One member of each group campaigns, when the voters no longer protect the old leader. All processes choose the same member, without a
 * word. So the candidate seldom has a rival, and the other members rest until it asks for their votes. If there is still no leader some time-outs
 * later, each member campaigns as if it had not rested.
 */
final class Orphans {
    /** How many election time-outs the other members give the chosen one. */
    private static final int PATIENCE = 3;

    /**
     * What is to be decided about a group, if it still has no leader then.
     *
     * @param isLate whether the chosen member has had its time
     */
    private record Decision(RestableGroup group, boolean isLate) {}

    private final int electionTicks;
    private final ToLongFunction<RestableGroup> chosen;

    /** By the tick at which it is time to decide about them. */
    private final TreeMap<Long, Queue<Decision>> waiting = new TreeMap<>();

    /** The groups for which this member is to campaign, as soon as there is room. */
    private final Queue<RestableGroup> ours = new ArrayDeque<>();

    /** The groups for which the chosen member has had its time. */
    private final ArrayDeque<RestableGroup> late = new ArrayDeque<>();

    /**
     * Begins without groups.
     *
     * @param chosen returns the member that is to lead a group
     */
    Orphans(int electionTicks, ToLongFunction<RestableGroup> chosen) {
        this.electionTicks = electionTicks;
        this.chosen = chosen;
    }

    /**
     * Adds a group.
     *
     * @param since the tick at which the group has last heard of a leader, or has asked for one
     */
    void add(RestableGroup group, long since) {
        if (group.campaigns().leadsFirst()) {
            ours.add(group);
        } else {
            decideAt(since + electionTicks, new Decision(group, false));
        }
    }

    /** Returns how many ticks a group has still to make up for: less than an election time-out, after which the member could campaign. */
    int ticksToPass(RestableGroup group, long now) {
        int passed = group.passedTicks;
        group.passedTicks = (int) Math.min(now - group.orphanedAt, electionTicks - 1);
        return group.passedTicks - passed;
    }

    private void decideAt(long tick, Decision decision) {
        waiting.computeIfAbsent(tick, at -> new ArrayDeque<>()).add(decision);
    }

    /** Chooses again for all groups, because a member that was chosen may be lost. */
    void chooseAgain(long now) {
        List<RestableGroup> all = new ArrayList<>(late);
        late.clear();
        waiting.values().forEach(decisions -> decisions.removeIf(next -> next.isLate && all.add(next.group)));
        all.forEach(group -> decideAt(now, new Decision(group, false)));
    }

    /** Returns whether a decision is due at the tick with this number. */
    boolean hasDue(long now) {
        return !waiting.isEmpty() && waiting.firstKey() <= now;
    }

    /** Decides what is due at the tick with this number, for so many groups at most. */
    void decide(long now, int most) {
        for (int i = 0; i < most && hasDue(now); i++) {
            Decision next = waiting.firstEntry().getValue().poll();
            if (next == null) {
                waiting.pollFirstEntry();
            } else if (next.group.isOrphan()) {
                choose(next, now);
            }
        }
    }

    /** Returns whether {@link #next} may have a group. */
    boolean hasNext() {
        return !ours.isEmpty() || !late.isEmpty();
    }

    /** Removes and returns the next group to wake; null if there is none. */
    @Nullable
    RestableGroup next() {
        while (!ours.isEmpty()) {
            RestableGroup next = ours.remove();
            if (next.isOrphan()) {
                next.campaigns().leadFirst();
                return next;
            }
        }
        // These wait for their time-outs. The chosen member may only be slow, and it begins at the other end.
        while (!late.isEmpty()) {
            RestableGroup next = late.removeLast();
            if (next.isOrphan()) {
                return next;
            }
        }
        return null;
    }

    private void choose(Decision due, long now) {
        RestableGroup group = due.group;
        if (due.isLate) {
            late.add(group);
        } else if (chosen.applyAsLong(group) == group.member()) {
            ours.add(group);
        } else {
            decideAt(now + (long) PATIENCE * electionTicks, new Decision(group, true));
        }
    }
}

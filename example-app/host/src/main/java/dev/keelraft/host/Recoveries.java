package dev.keelraft.host;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many groups recover at a time: they elect a leader, or send a member what it has missed. Belongs to one thread of the host, as
 * its groups do.
 *
 * <p>The next group wakes as soon as another one has finished. So the groups recover as fast as the slowest of the processors, disks and
 * networks allows, and the request of a client waits for the work of these few groups at most.
 */
final class Recoveries {
    /** After so many election time-outs, a group that has not finished leaves its place to another one. */
    private static final int PATIENCE = 2;

    private final int most;
    private final int electionTicks;

    /** The groups that recover, and the last tick for which each keeps its place. */
    private final Map<GroupLoop<?, ?, ?>, Long> running = new LinkedHashMap<>();

    /** The leaders that are to wake, because a process was lost or has come back. */
    private final Queue<GroupLoop<?, ?, ?>> leaders = new ArrayDeque<>();

    Recoveries(int most, int electionTicks) {
        this.most = most;
        this.electionTicks = electionTicks;
    }

    boolean hasRoom() {
        return running.size() < most;
    }

    /**
     * Gives a group a place.
     *
     * @param now the number of the current tick
     * @param canLead whether this member votes, and a majority is running. Otherwise the group cannot finish, and soon leaves its place
     */
    void begin(GroupLoop<?, ?, ?> group, long now, boolean canLead) {
        running.put(group, now + (canLead ? (long) PATIENCE * electionTicks : electionTicks / 2));
    }

    boolean isRunning(GroupLoop<?, ?, ?> group) {
        return !running.isEmpty() && running.containsKey(group);
    }

    void finish(GroupLoop<?, ?, ?> group) {
        running.remove(group);
    }

    /** Frees the places of the groups that have rested or ended by themselves, or take too long. */
    void tick(long now) {
        running.entrySet()
                .removeIf(each -> each.getKey().rest.isResting || each.getKey().hasEnded() || each.getValue() < now);
    }

    /** Adds a leader that is to wake when there is room, unless all members agree on another rest before that. */
    void addLeader(GroupLoop<?, ?, ?> group) {
        group.rest.agreedIndex = 0;
        if (!group.rest.isWaking) {
            group.rest.isWaking = true;
            leaders.add(group);
        }
    }

    boolean hasLeaders() {
        return !leaders.isEmpty();
    }

    /** Removes and returns the next leader to wake; null if there is none. */
    @Nullable
    GroupLoop<?, ?, ?> nextLeader() {
        while (!leaders.isEmpty()) {
            GroupLoop<?, ?, ?> next = leaders.remove();
            next.rest.isWaking = false;
            if (next.rest.isResting && next.leads() && next.rest.agreedIndex == 0) {
                return next;
            }
        }
        return null;
    }
}

package dev.keelraft.host.internal.loop;

import dev.keelraft.host.internal.group.Bootstrap;
import dev.keelraft.host.internal.group.GroupDriver;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The groups of a thread that wait for a {@link Bootstrap}. They get ticks only for the requests that wait. Belongs to
 * that thread.
 */
final class PendingBootstraps {
    /** How many groups are notified of the time in one tick. */
    private static final int MOST_TICKING = 2000;

    /**
     * About how many groups ask again in one tick, in addition to those that a client waits for. If many groups wait,
     * their answers are usually on their way, and more questions would only delay them.
     */
    private static final int MOST_ASKING = 64;

    /**
     * With so many open questions, no further group begins. A question makes the other members begin the group too.
     * Without a limit, the fastest member would fill their inboxes, and each message of a client's group would wait
     * there.
     */
    private static final int MOST_OPEN = 32;

    /**
     * The groups that have begun since the last tick, and expect an answer. Older questions do not count: they may
     * never get one.
     */
    private final Set<ScheduledGroup> open = new HashSet<>();

    private final Set<ScheduledGroup> waiting = new LinkedHashSet<>();
    private final Set<ScheduledGroup> awaited = new LinkedHashSet<>();
    private long now;

    /** Adds a group, which asks the other founders. */
    void add(ScheduledGroup group) {
        waiting.add(group);
        open.add(group);
        decideAfter(group, bootstrap -> bootstrap.begin(now));
    }

    /** Returns whether a group may begin that no client waits for. */
    boolean hasRoom() {
        return open.size() < MOST_OPEN;
    }

    /** Notes that a client waits for a group. */
    void awaits(ScheduledGroup group) {
        awaited.add(group);
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        now++;
        open.clear();
        int pauseTicks = 1 + waiting.size() / MOST_ASKING;
        for (ScheduledGroup group : waiting.stream().limit(MOST_TICKING).toList()) {
            // To the end of the queue.
            waiting.remove(group);
            waiting.add(group);
            decideAfter(group, bootstrap -> bootstrap.tick(now, pauseTicks));
        }
        List.copyOf(awaited).forEach(group -> decideAfter(group, bootstrap -> bootstrap.tick(now, 1)));
        awaited.removeIf(group -> !waiting.contains(group) || !group.driver().isAwaited());
        List.copyOf(awaited).forEach(group -> group.run(() -> group.driver().tick(nowNanos)));
    }

    /** Tells a group that waits some news. */
    void decideAfter(ScheduledGroup group, Consumer<Bootstrap> news) {
        if (!waiting.contains(group)) {
            return;
        }
        GroupDriver driver = group.driver();
        group.guard(() -> driver.bootstrapper().decideAfter(news));
        if (!driver.bootstrapper().expectsAnswer()) {
            open.remove(group);
        }
        if (driver.hasEnded() || !driver.bootstrapper().waits()) {
            waiting.remove(group);
            if (!driver.hasEnded()) {
                group.takePart();
            }
        }
    }

    /** Ends all groups that wait, because the host stops. */
    void end() {
        List.copyOf(waiting).forEach(group -> group.driver().end(Optional.empty()));
    }
}

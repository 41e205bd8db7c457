package dev.keelraft.host;

import dev.keelraft.model.Message;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** The groups of a thread that wait for a {@link Founding}. They get ticks only for the requests that wait. Belongs to that thread. */
final class Foundings {
    /** How many groups ask again in one tick. All at once would keep the other processes busy. */
    private static final int MOST_ASKING = 2000;

    private final Map<GroupLoop<?, ?, ?>, Founding> waiting = new LinkedHashMap<>();
    private final Set<GroupLoop<?, ?, ?>> awaited = new LinkedHashSet<>();
    private final Consumer<GroupLoop<?, ?, ?>> decided;
    private long now;

    /** Begins without groups. A group that takes part from now on goes to {@code decided}. */
    Foundings(Consumer<GroupLoop<?, ?, ?>> decided) {
        this.decided = decided;
    }

    /** Adds a group, which asks the other founders. */
    void add(GroupLoop<?, ?, ?> group, Founding founding) {
        waiting.put(group, founding);
        decideAfter(group, each -> each.begin(now));
    }

    /** Notes that a client waits for a group. */
    void awaits(GroupLoop<?, ?, ?> group) {
        awaited.add(group);
    }

    /** Takes a message for a group. */
    void heard(GroupLoop<?, ?, ?> group, Message message) {
        decideAfter(group, founding -> founding.heard(message));
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        now++;
        for (GroupLoop<?, ?, ?> group :
                waiting.keySet().stream().limit(MOST_ASKING).toList()) {
            // To the end of the queue.
            waiting.put(group, waiting.remove(group));
            decideAfter(group, founding -> founding.tick(now));
        }
        awaited.removeIf(group -> !waiting.containsKey(group) || !group.isAwaited());
        List.copyOf(awaited).forEach(group -> group.host().run(group, () -> group.tick(nowNanos)));
    }

    private void decideAfter(GroupLoop<?, ?, ?> group, Consumer<Founding> news) {
        Founding founding = waiting.get(group);
        if (founding == null) {
            return;
        }
        group.host().guard(group, () -> {
            news.accept(founding);
            group.follow(founding.decision());
        });
        if (group.hasEnded() || group.founding().isEmpty()) {
            waiting.remove(group);
            if (!group.hasEnded()) {
                decided.accept(group);
            }
        }
    }

    /** Returns all groups that wait. */
    List<GroupLoop<?, ?, ?>> all() {
        return List.copyOf(waiting.keySet());
    }
}

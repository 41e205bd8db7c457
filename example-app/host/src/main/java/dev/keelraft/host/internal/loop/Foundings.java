package dev.keelraft.host.internal.loop;

import dev.keelraft.host.internal.group.Founding;
import dev.keelraft.host.internal.group.GroupLoop;
import dev.keelraft.model.Message;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The groups of a thread that wait for a {@link Founding}. They get ticks only for the requests that wait. Belongs to that thread. */
final class Foundings {
    /** How many groups ask again in one tick. All at once would keep the other processes busy. */
    private static final int MOST_ASKING = 2000;

    private final Set<ScheduledGroup<?, ?, ?>> waiting = new LinkedHashSet<>();
    private final Set<ScheduledGroup<?, ?, ?>> awaited = new LinkedHashSet<>();
    private long now;

    /** Adds a group, which asks the other founders. */
    void add(ScheduledGroup<?, ?, ?> group) {
        waiting.add(group);
        decideAfter(group, founding -> founding.begin(now));
    }

    /** Notes that a client waits for a group. */
    void awaits(ScheduledGroup<?, ?, ?> group) {
        awaited.add(group);
    }

    /** Takes a message for a group. */
    void heard(ScheduledGroup<?, ?, ?> group, Message message) {
        decideAfter(group, founding -> founding.heard(message));
    }

    /** Lets a tick pass. */
    void tick(long nowNanos) {
        now++;
        for (ScheduledGroup<?, ?, ?> group : waiting.stream().limit(MOST_ASKING).toList()) {
            // To the end of the queue.
            waiting.remove(group);
            waiting.add(group);
            decideAfter(group, founding -> founding.tick(now));
        }
        awaited.removeIf(group -> !waiting.contains(group) || !group.loop().isAwaited());
        List.copyOf(awaited).forEach(group -> group.run(() -> group.loop().tick(nowNanos)));
    }

    private void decideAfter(ScheduledGroup<?, ?, ?> group, Consumer<Founding> news) {
        if (!waiting.contains(group)) {
            return;
        }
        GroupLoop<?, ?, ?> loop = group.loop();
        group.guard(() -> loop.founder().decideAfter(news));
        if (loop.hasEnded() || !loop.founder().waits()) {
            waiting.remove(group);
            if (!loop.hasEnded()) {
                group.takePart();
            }
        }
    }

    /** Ends all groups that wait, because the host stops. */
    void end() {
        List.copyOf(waiting).forEach(group -> group.loop().end(Optional.empty()));
    }
}

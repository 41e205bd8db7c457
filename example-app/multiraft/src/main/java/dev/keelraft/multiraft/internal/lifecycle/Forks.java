package dev.keelraft.multiraft.internal.lifecycle;

import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import java.util.LinkedHashMap;
import java.util.Map;

/** Names the groups whose leader has committed other entries than the member here. Such a member takes no further ones, and serves no read. */
public final class Forks {
    private static final int FORGET_TIMEOUTS = 5;

    private record Refusal(int leader, long tick) {}

    private final Clock clock;
    private final Events events;
    private final Map<Group, Refusal> refusals = new LinkedHashMap<>();

    public Forks(Clock clock, Events events) {
        this.clock = clock;
        this.events = events;
    }

    /** Notes that a member has refused an append for that reason. The leader repeats it. */
    public void note(Group own, long leader) {
        Refusal refusal = new Refusal(Ids.process(leader), clock.now());
        if (refusals.put(own, refusal) == null && own.isCatalog()) {
            events.warn(
                    "the catalog: " + describe(refusal) + ". Replace the directory of one of the two as a lost disk");
        }
    }

    private static String describe(Refusal refusal) {
        return "its leader on process " + refusal.leader()
                + " has another history: an older copy of a directory has voted";
    }

    public void addFaults(Map<Long, String> faults) {
        refusals.forEach((group, refusal) -> {
            if (!group.isCatalog()) {
                faults.put(
                        group.id,
                        describe(refusal) + ". Call discard on each process whose history you give up. Then repair"
                                + " those, or rescue the group if no majority remains");
            }
        });
    }

    public void tick() {
        long oldest = clock.now() - (long) FORGET_TIMEOUTS * clock.timeout;
        refusals.entrySet()
                .removeIf(each -> each.getKey().hasEnded() || each.getValue().tick() < oldest);
    }
}

package dev.keelraft.host.internal.member;

import dev.keelraft.host.Transport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Tells the transport where the members of all groups are. Any thread may call all methods. None waits for another: a
 * thread that finds another one at work leaves its change to that thread.
 *
 * <p>A member that leaves its last group stays in the book for a while, because the leader still has to tell it that it
 * was removed.
 */
public final class AddressBook {
    private static final int LEAVING_TIMEOUTS = 10;
    private static final int MIN_LEAVING_TICKS = 3;

    /** A transport warns of a member that it has not reached for 30 s, and a planned replacement needs no warning. */
    private static final Duration MAX_LEAVING = Duration.ofSeconds(10);

    private final Consumer<Map<Long, String>> transport;
    private final long self;
    private final int leavingTicks;

    /** The changes that are still to be made, and whether a thread makes them. The rest belongs to that thread. */
    private final Queue<Runnable> changes = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean isChanging = new AtomicBoolean();

    /** The members of each group, by the id of the group. */
    private final Map<Long, Map<Long, String>> groups = new HashMap<>();

    private Map<Long, String> latest = Map.of();

    /** In how many groups each member is. */
    private final Map<Long, Integer> uses = new ConcurrentHashMap<>();

    private final TreeMap<Long, String> addresses = new TreeMap<>();

    /** The members that are in no group any more, and for how many ticks they stay in the book. */
    private final Map<Long, Integer> leaving = new HashMap<>();

    /**
     * Begins with an empty book.
     *
     * @param transport gets the addresses when they have changed: see {@link Transport#members}
     * @param self the id of this member, which is not in the book
     * @param leavingTicks how long a member stays in the book after it has left its last group
     */
    public AddressBook(Consumer<Map<Long, String>> transport, long self, int leavingTicks) {
        this.transport = transport;
        this.self = self;
        this.leavingTicks = leavingTicks;
    }

    /** Returns for how many ticks a member that was removed from its last group can still be reached. */
    public static int leavingTicks(Duration tick, int electionTicks) {
        return (int) Math.min(
                (long) LEAVING_TIMEOUTS * electionTicks, Math.max(MIN_LEAVING_TICKS, MAX_LEAVING.dividedBy(tick)));
    }

    private void sequential(Runnable change) {
        changes.add(change);
        // Another thread may have added a change just before the flag was reset.
        while (!changes.isEmpty() && isChanging.compareAndSet(false, true)) {
            try {
                for (Runnable next = changes.poll(); next != null; next = changes.poll()) {
                    next.run();
                }
            } finally {
                isChanging.set(false);
            }
        }
    }

    /** Replaces the members of a group. */
    public void update(long group, Map<Long, String> current) {
        sequential(() -> replace(group, current));
    }

    /** Forgets a group that is deleted. */
    public void forget(long group) {
        sequential(() -> {
            replace(group, Map.of());
            groups.remove(group);
        });
    }

    private void replace(long group, Map<Long, String> current) {
        // Most groups of a process have the same members.
        Map<Long, String> members = current.equals(latest) ? latest : current;
        latest = members;
        Map<Long, String> before = Objects.requireNonNullElse(groups.put(group, members), Map.of());
        if (before.equals(members)) {
            return;
        }
        boolean changed = false;
        for (Map.Entry<Long, String> member : members.entrySet()) {
            long id = member.getKey();
            if (id == self) {
                continue;
            }
            if (!before.containsKey(id)) {
                uses.merge(id, 1, Integer::sum);
                leaving.remove(id);
            }
            if (!member.getValue().isEmpty()) {
                changed |= !member.getValue().equals(addresses.put(id, member.getValue()));
            }
        }
        for (long id : before.keySet()) {
            if (id != self && !members.containsKey(id) && uses.merge(id, -1, Integer::sum) == 0) {
                leaving.put(id, leavingTicks);
            }
        }
        if (changed) {
            transport.accept(Map.copyOf(addresses));
        }
    }

    /** Returns the ids of the members of all groups, and of those that have just left. */
    public Set<Long> members() {
        return uses.keySet();
    }

    /** Lets a tick pass. */
    public void tick() {
        sequential(this::forgetLeaving);
    }

    private void forgetLeaving() {
        if (leaving.isEmpty()) {
            return;
        }
        leaving.replaceAll((id, ticks) -> ticks - 1);
        boolean changed = leaving.entrySet().removeIf(member -> {
            boolean over = member.getValue() <= 0;
            if (over) {
                addresses.remove(member.getKey());
                uses.remove(member.getKey());
            }
            return over;
        });
        if (changed) {
            transport.accept(Map.copyOf(addresses));
        }
    }
}

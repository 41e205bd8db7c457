package dev.keelraft.host.internal.member;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.threads.Clock;
import dev.keelraft.host.internal.threads.Inbox;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** What the groups of one loop thread share. Belongs to that thread. */
public final class LoopParts {
    private final Inbox inbox;
    private final DiskSpace disk;
    private final IntSupplier groups;
    private final int manyGroups;
    private final Clocks clocks = new Clocks();
    private List<GroupMember> lastMembers = List.of();
    /** Null until the first wait for a change. */
    private @Nullable WaiterShare waiterShare;

    /**
     * Describes a thread.
     *
     * @param groups returns how many groups the host has
     * @param manyGroups from how many on they quiesce
     */
    public LoopParts(Inbox inbox, DiskSpace disk, IntSupplier groups, int manyGroups) {
        this.inbox = inbox;
        this.disk = disk;
        this.groups = groups;
        this.manyGroups = manyGroups;
    }

    /** Returns where other threads leave tasks for this one. */
    public Inbox inbox() {
        return inbox;
    }

    public Clocks clocks() {
        return clocks;
    }

    public DiskSpace disk() {
        return disk;
    }

    /** Returns how many groups the host has. */
    public int groups() {
        return groups.getAsInt();
    }

    /** Returns whether the host has more than one group. */
    public boolean hasOtherGroups() {
        return groups.getAsInt() > 1;
    }

    /** Returns whether the host has so many groups that they quiesce. */
    public boolean hasManyGroups() {
        return groups.getAsInt() >= manyGroups;
    }

    /** Returns an equal list. Most groups have the same members, and need no list of their own. */
    public List<GroupMember> shared(List<GroupMember> members) {
        if (!members.isEmpty() && !members.equals(lastMembers)) {
            lastMembers = members;
        }
        return members.isEmpty() ? members : lastMembers;
    }

    /** Returns the share of the waiters, and begins to measure the load of the thread. */
    public WaiterShare openWaiterShare(Clock clock) {
        waiterShare = waiterShare == null ? new WaiterShare(clock) : waiterShare;
        return waiterShare;
    }

    /** Returns null until the first wait for a change, so that other hosts pay nothing. */
    public @Nullable WaiterShare waiterShare() {
        return waiterShare;
    }

    /** Notes that a group has applied commands. */
    public void applied(int commands) {
        if (waiterShare != null) {
            waiterShare.applied(commands);
        }
    }
}

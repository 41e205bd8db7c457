package dev.keelraft.host.internal.loop;

import dev.keelraft.host.internal.disk.LogThread;
import dev.keelraft.host.internal.quiescence.Quiescence;
import dev.keelraft.host.internal.quiescence.QuiescibleGroup;
import dev.keelraft.host.internal.threads.Inbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Bounds the log of all groups together. Groups take snapshots when their own part of the log has grown. With many
 * groups, a few entries of each would keep the log growing for long. So the groups that keep the oldest segments are
 * asked to release them, some at a time. Belongs to one loop thread, and asks the groups of that thread.
 */
final class OldSegments {
    /** How often to look, in election timeouts. */
    private static final int PAUSE = 5;

    /** How many groups write snapshots for this reason at a time. */
    private static final int MAX_BUSY = 8;

    /**
     * For each so many groups, the log may have one segment more: each release of a group costs the disk some syncs.
     */
    private static final int GROUPS_PER_SEGMENT = 4096;

    private final LogThread log;
    private final Inbox inbox;
    private final Quiescence groups;
    private final int segments;
    private final int pauseTicks;
    private int ticks;
    private boolean isAsking;
    private final ArrayDeque<Long> holders = new ArrayDeque<>();
    private final List<QuiescibleGroup> busy = new ArrayList<>();

    /**
     * Watches the log.
     *
     * @param inbox of the thread that this object belongs to
     * @param segments how many segments the log may have with few groups
     */
    OldSegments(LogThread log, Inbox inbox, Quiescence groups, int segments, int electionTicks) {
        this.log = log;
        this.inbox = inbox;
        this.groups = groups;
        this.segments = segments;
        this.pauseTicks = PAUSE * electionTicks;
    }

    /** Lets a tick pass. */
    void tick() {
        busy.removeIf(group -> group.work().hasEnded() || !group.work().mustReleaseLog());
        while (busy.size() < MAX_BUSY && !holders.isEmpty()) {
            QuiescibleGroup holder = groups.find(holders.remove());
            if (holder != null) {
                busy.add(holder);
                holder.work().releaseLog();
            }
        }
        if (++ticks >= pauseTicks && !isAsking && holders.isEmpty()) {
            ticks = 0;
            isAsking = true;
            // A single group bounds its log itself. The question also syncs, which frees the space of an idle log.
            int allowed = groups.count() > 1 ? segments + groups.count() / GROUPS_PER_SEGMENT : Integer.MAX_VALUE;
            log.findHolders(allowed, inbox, found -> {
                isAsking = false;
                holders.addAll(found);
            });
        }
    }
}

package dev.keelraft.host.internal.disk;

import dev.keelraft.Ready;
import dev.keelraft.host.internal.threads.Inbox;
import dev.keelraft.model.Entry;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Decides what this member may still take when its disk is full. Belongs to one loop thread, and shares the space with
 * those of its other threads.
 *
 * <p>The disk counts as full when the log finds no space for its next segment. The last segment has some space left
 * then, which is reserved for what keeps the groups alive: terms, votes, the first entry of a leader, and changes of
 * the members. So leaders continue to lead and to serve reads, and elections are possible, although all disks are full.
 * The member accepts no commands. As a follower it takes the entries that it lacks as long as there is enough space,
 * because a leader needs a majority that has them. It drops later entries, as if the network had lost them, and the
 * leader sends them again.
 */
public final class DiskSpace {
    /**
     * How many Readys may wait for a log that has no space. Each is small, but there is one for each heartbeat, for
     * days.
     */
    public static final int MAX_READYS_OUT = 4096;

    /** How much of the last segment is reserved: enough for thousands of elections. */
    static final long RESERVED_BYTES = 256 << 10;

    private final LogThread log;
    private final int pauseTicks;

    /** As the log has told this thread. */
    private boolean isFull;

    /** How many Readys of this thread are with the log. */
    private int readysOut;

    /** How many bytes the entries have that are with the log, for all threads together. */
    private final LongAdder bytesOut;

    /** The ticks since the disk is full. */
    private long ticks;

    /**
     * Watches the disk of a log.
     *
     * @param inbox of the thread that this object belongs to
     * @param pauseTicks the time between two attempts to find space; each may write a whole segment
     */
    public DiskSpace(LogThread log, Inbox inbox, int pauseTicks) {
        this(log, inbox, pauseTicks, new LongAdder());
    }

    private DiskSpace(LogThread log, Inbox inbox, int pauseTicks, LongAdder bytesOut) {
        this.log = log;
        this.pauseTicks = pauseTicks;
        this.bytesOut = bytesOut;
        log.watch(inbox, full -> isFull = full);
    }

    /** Returns the view that another thread of the host has of the same disk. */
    public DiskSpace another(Inbox inbox) {
        return new DiskSpace(log, inbox, pauseTicks, bytesOut);
    }

    /**
     * Lets a tick pass, on one thread of the host only. When the disk is full, the log looks for space now and then.
     * What it has in hand it tries again by itself.
     */
    public void tick() {
        if (!isFull) {
            ticks = 0;
        } else if (!log.isBlocked() && ++ticks % pauseTicks == 0) {
            log.lookForSpace();
        }
    }

    /** Notes that the log gets a Ready. */
    public void handedOut(Ready ready) {
        readysOut++;
        bytesOut.add(Entry.wireBytes(ready.entries()));
    }

    /** Notes that the log has stored a Ready. */
    public void stored(Ready ready) {
        readysOut--;
        bytesOut.add(-Entry.wireBytes(ready.entries()));
    }

    /** Returns whether the disk is full. */
    public boolean isFull() {
        return isFull;
    }

    /** Returns whether a Ready waits for space. */
    public boolean isBlocked() {
        return isFull && log.isBlocked();
    }

    /**
     * Returns whether too much waits for a disk that has been full for hours. The member then ignores the others, which
     * continue without it.
     */
    public boolean standsStill() {
        return isFull && readysOut >= MAX_READYS_OUT;
    }

    /** Returns whether the kernel may have entries of a leader, or their space is reserved. */
    public boolean hasSpaceFor(List<Entry> entries) {
        return !isFull
                || entries.stream().allMatch(DiskSpace::isVital)
                || bytesOut.sum() + Entry.wireBytes(entries) + RESERVED_BYTES <= log.room();
    }

    private static boolean isVital(Entry entry) {
        return entry.payloadBytes() == 0 || entry.type().isConfChange();
    }
}

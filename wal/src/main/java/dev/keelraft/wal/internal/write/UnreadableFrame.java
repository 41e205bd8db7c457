package dev.keelraft.wal.internal.write;

import dev.keelraft.wal.internal.directory.ErrorText;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.read.FramePlace;
import java.io.IOException;

/** A frame whose entries the log had to copy, but could not read. */
record UnreadableFrame(Group group, FramePlace frame, Exception cause) {
    /** Returns the number of the frame's segment. */
    long sequence() {
        return frame.segment().sequence();
    }

    /** Returns whether the group may still need an entry of the frame. */
    boolean isNeeded() {
        return !group.isRemoved() && group.hasEntryBefore(frame.endLsn(), frame.firstIndex());
    }

    /** Returns what is wrong, and what the operator can do. */
    String describe() {
        return "entry " + frame.firstIndex() + " of group " + Long.toUnsignedString(group.id()) + " cannot be read: "
                + (cause instanceof IOException ? ErrorText.of(cause) : cause.getMessage())
                + " (" + frame.segment().path() + ", offset "
                + (frame.lsn() - frame.segment().startLsn())
                + "). The log continues, but frees no disk space. Do not restart the member while this file exists:"
                + " an open refuses a damaged log. Let the group save a snapshot and release its entries up to "
                + (frame.endIndex() - 1) + " at least, or remove the group. If the file stays, do the same for the"
                + " groups that Wal.groupsHolding names. If that is impossible, replace the member. Check the disk.";
    }
}

package dev.keelraft.wal.internal.write;

import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.internal.directory.ErrorText;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.read.FramePlace;
import java.io.IOException;

/** A frame whose entries the log could not read. */
record UnreadableFrame(Group group, FramePlace frame, Exception cause) {
    /** Returns the number of the frame's segment. */
    long sequence() {
        return frame.segment().sequence();
    }

    /** Returns whether the group may still need an entry of the frame. */
    boolean isNeeded() {
        synchronized (group.frames()) {
            return !group.isRemoved()
                    && group.frames().firstIndexBefore(frame.endLsn(), frame.firstIndex()) < frame.endIndex();
        }
    }

    UnreadableEntries entries() {
        return new UnreadableEntries(frame.segment().path(), group.id(), frame.firstIndex(), frame.endIndex() - 1);
    }

    /** Returns what is wrong, and what the operator can do. */
    String describe() {
        return "entry " + frame.firstIndex() + " of group " + Long.toUnsignedString(group.id()) + " cannot be read: "
                + reason()
                + " (" + frame.segment().path() + ", offset "
                + (frame.lsn() - frame.segment().startLsn())
                + "). The log continues, but frees no disk space. Do not restart the member while this file exists:"
                + " an open refuses a damaged log. Let the group save a snapshot and release its entries up to "
                + (frame.endIndex() - 1) + " at least, or remove the group. The next syncs then delete the file."
                + " If the group can do neither, replace the member. Check the disk.";
    }

    private String reason() {
        return cause instanceof IOException ? ErrorText.of(cause) : "its frame is damaged";
    }
}

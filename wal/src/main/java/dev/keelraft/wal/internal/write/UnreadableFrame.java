package dev.keelraft.wal.internal.write;

import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.internal.directory.ErrorText;
import dev.keelraft.wal.internal.index.FrameIndex;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.read.FramePlace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A frame whose entries the log could not read. */
record UnreadableFrame(Group group, FramePlace frame, Exception cause) {
    /** Returns the number of the frame's segment. */
    long sequence() {
        return frame.segment().sequence();
    }

    boolean isNeeded() {
        return !neededEntries().isEmpty();
    }

    /** Returns the entries that the group would still read there. The index may have split or joined their rows since. */
    List<UnreadableEntries> neededEntries() {
        List<UnreadableEntries> needed = new ArrayList<>(1);
        FrameIndex rows = group.frames();
        synchronized (rows) {
            long index = Math.max(frame.firstIndex(), rows.firstIndex());
            while (index < frame.endIndex() && rows.has(index) && !group.isRemoved()) {
                int row = rows.rowOf(index);
                long end = Math.min(rows.endIndex(row), frame.endIndex());
                if (rows.lsn(row) < frame.endLsn() && rows.lsn(row) + rows.bytes(row) > frame.lsn()) {
                    needed.add(new UnreadableEntries(frame.segment().path(), group.id(), index, end - 1));
                }
                index = end;
            }
        }
        return needed;
    }

    /** Returns whether the next open would read the frame, and so refuse the log. */
    boolean stopsOpen() {
        return !frame.segment().groups().isSummarized();
    }

    /** Returns what is wrong, and what the operator can do. */
    String describe() {
        String ofGroup = isNeeded()
                ? " The log continues, but frees no disk space. Restore the entries up to " + (frame.endIndex() - 1)
                        + " from another member, or let the group save a snapshot and release them, or remove the group."
                : " No group needs it any more.";
        String ofOpen = stopsOpen()
                ? " An open refuses the log until this segment has a summary, or is deleted. The next sync tries to write it,"
                        + " which needs disk space."
                : "";
        return "entry " + frame.firstIndex() + " of group " + Long.toUnsignedString(group.id()) + " cannot be read: "
                + reason() + " (" + frame.segment().path() + ", offset "
                + (frame.lsn() - frame.segment().startLsn()) + ")." + ofGroup + ofOpen + " Check the disk.";
    }

    private String reason() {
        return cause instanceof IOException ? ErrorText.of(cause) : "its frame is damaged";
    }
}

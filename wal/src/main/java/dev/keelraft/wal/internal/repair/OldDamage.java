package dev.keelraft.wal.internal.repair;

import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Segments;
import dev.keelraft.wal.internal.read.FramePlace;
import dev.keelraft.wal.internal.read.FramePlaces;
import dev.keelraft.wal.internal.recovery.Recovery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds what the damage costs in a log that opens from its summaries. */
final class OldDamage {
    private OldDamage() {}

    /**
     * Reads the entries that the groups need, as an open log would.
     *
     * @param opened has accepted the log, and its segments are still open
     * @param soundLsn the frames before this position are known to be whole
     */
    static List<UnreadableEntries> unreadableEntries(FileLayer files, Recovery opened, long soundLsn) {
        Segments segments = new Segments(opened.segments());
        List<UnreadableEntries> found = new ArrayList<>();
        for (Group group : opened.groups().unpacked()) {
            FramePlaces places = new FramePlaces(
                    segments, group.id(), group.frames(), group.state().terms());
            for (long index = group.state().startIndex() + 1;
                    index <= group.state().lastIndex(); ) {
                FramePlace place = places.of(index);
                boolean isReadable = place.endLsn() <= soundLsn || isReadable(place);
                if (!place.isCurrent()) {
                    continue; // Its frames have their own places now.
                }
                // A running member may release a segment meanwhile, and reuse its file.
                if (!isReadable && files.exists(place.segment().path())) {
                    add(found, new UnreadableEntries(place.segment().path(), group.id(), index, place.endIndex() - 1));
                }
                index = place.endIndex();
            }
        }
        return found;
    }

    private static boolean isReadable(FramePlace place) {
        try {
            place.readEntries();
            return true;
        } catch (IOException | MalformedRecordException e) {
            return false;
        }
    }

    private static void add(List<UnreadableEntries> found, UnreadableEntries next) {
        boolean continues = !found.isEmpty()
                && found.getLast().file().equals(next.file())
                && found.getLast().group() == next.group()
                && found.getLast().lastIndex() + 1 == next.firstIndex();
        long first = continues ? found.removeLast().firstIndex() : next.firstIndex();
        found.add(new UnreadableEntries(next.file(), next.group(), first, next.lastIndex()));
    }
}

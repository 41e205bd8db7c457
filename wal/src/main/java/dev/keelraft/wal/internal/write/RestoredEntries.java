package dev.keelraft.wal.internal.write;

import dev.keelraft.model.Entry;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordWriter;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Segments;
import dev.keelraft.wal.internal.read.FramePlace;
import dev.keelraft.wal.internal.write.NeededEntries.Copy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Chooses those entries from another member that this log cannot read. Entries with equal indexes and terms are
 * equal (paper, 5.3, log matching), so a copy of them changes only a position.
 */
record RestoredEntries(Segments segments, Damage damage, Group group) {
    /**
     * Returns the frames of copies to write; empty if the log can read other entries in the place of some. All frames of the
     * log must be in their files.
     */
    Optional<List<Copy>> copiesOf(List<Entry> entries) {
        List<Copy> copies = new ArrayList<>();
        long first = entries.getFirst().index();
        long end = first + entries.size();
        FramePlace place = NeededEntries.placeOf(segments, group, first, end);
        while (place != null) {
            List<Entry> given = entries.subList((int) (place.firstIndex() - first), (int) (place.endIndex() - first));
            List<Entry> own = read(place);
            boolean isTakenApart = !place.isCurrent();
            if (own.isEmpty() && !isTakenApart) {
                Copy copy = new Copy(group);
                copy.entries.addAll(given);
                copy.payloadBytes = RecordWriter.entriesBytes(given);
                copies.add(copy);
            } else if (!own.isEmpty() && !own.equals(given)) {
                return Optional.empty();
            }
            place = NeededEntries.placeOf(segments, group, isTakenApart ? place.firstIndex() : place.endIndex(), end);
        }
        return Optional.of(copies);
    }

    /* A read that has failed once is not repeated: it may take seconds, or succeed only by chance. */
    private List<Entry> read(FramePlace place) {
        try {
            return damage.isAt(place) ? List.of() : place.readEntries();
        } catch (IOException | MalformedRecordException e) {
            if (place.isCurrent()) {
                damage.add(group, place, e);
            }
            return List.of();
        }
    }
}

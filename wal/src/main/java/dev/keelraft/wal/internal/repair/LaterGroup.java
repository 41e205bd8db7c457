package dev.keelraft.wal.internal.repair;

import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordReader;
import dev.keelraft.wal.internal.format.RecordType;
import dev.keelraft.wal.internal.index.Group;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the readable frames after the damage of a log say about one group, since its last removal.
 *
 * <p>Unreadable frames may have removed the group and created another one with its id, whose indexes and terms can be the
 * same. Each of these facts proves that they have not:
 *
 * <ul>
 *   <li>Only one frame is missing, and a new group cannot begin with the next record. A removal has its own frame.
 *   <li>A later state has the same count of removals.
 *   <li>A copied entry follows in the same segment, because its original is in an earlier segment.
 * </ul>
 */
final class LaterGroup {
    /** The log before the first possible removal, and the log after the last one. */
    private record Doubt(LaterEntries before, LaterEntries after) {}

    /** The log if no unreadable frame has removed the group. */
    private LaterEntries continued;

    private @Nullable Doubt doubt;
    private long removals;
    private long startIndex;
    private boolean exists;

    /** How many frames the scan had missed at the last record of this group, and at the last one without a doubt. */
    private long missedAtRecord;

    private long missedAtProof;

    LaterGroup(Group before) {
        continued = new LaterEntries(before.state());
        removals = before.removals();
    }

    /**
     * Takes the next record of this group.
     *
     * @param missed how many frames the scan has missed so far
     * @param missedEarlier how many of them are in earlier segments
     */
    void take(RecordReader record, boolean isCopy, boolean endsFrame, long missed, long missedEarlier)
            throws MalformedRecordException {
        if (missed > missedAtRecord) {
            missedFrames(missed - missedAtRecord > 1 || canBeginGroup(record));
            missedAtRecord = missed;
        }
        switch (record.type()) {
            case RecordType.REMOVED -> removed(record.removals(), endsFrame);
            case RecordType.STATE -> {
                // After a removal, a record REMOVED precedes each state.
                doubt = null;
                startIndex = record.state().startIndex();
                exists |= !record.state().isEmpty();
            }
            case RecordType.COMPACT -> startIndex = record.index();
            default -> exists = true;
        }
        if (doubt == null || (isCopy && missedAtProof >= missedEarlier)) {
            doubt = null;
            missedAtProof = missed;
        } else {
            doubt.after().take(record, isCopy);
        }
        continued.take(record, isCopy);
    }

    private static boolean canBeginGroup(RecordReader record) throws MalformedRecordException {
        return switch (record.type()) {
            case RecordType.ENTRY -> record.index() == 1;
            case RecordType.HARD_STATE -> record.hardState().commit() == 0;
            case RecordType.SNAPSHOT, RecordType.COMPACT -> false;
            default -> true;
        };
    }

    private void missedFrames(boolean mayBeRemoved) {
        if (mayBeRemoved) {
            doubt = new Doubt(doubt == null ? new LaterEntries(continued) : doubt.before(), new LaterEntries());
        } else if (doubt != null) {
            doubt.after().missedFrames();
        }
        continued.missedFrames();
    }

    /* If the record only repeats the removal of an earlier group, more records follow in its frame. */
    private void removed(long count, boolean endsFrame) {
        if (endsFrame) {
            continued = new LaterEntries();
        } else if (count != removals && doubt != null) {
            continued = doubt.after();
        }
        doubt = null;
        removals = count;
        exists = false;
    }

    void locate(EntryRange range) {
        continued.locate(range);
        if (doubt != null) {
            doubt.after().locate(range);
        }
    }

    void namedByDamagedFrame() {
        exists = true;
    }

    /** Ends the scan. A contradiction proves a removal that no readable record has counted. */
    void finish() {
        if (doubt != null && continued.isContradicted() && !doubt.before().isContradicted()) {
            continued = doubt.after();
            doubt = null;
            removals++;
        }
    }

    /** Returns the logs of which a cut may keep one. There are two if they may belong to different groups. */
    List<LaterEntries> provenLogs() {
        return doubt == null ? List.of(continued) : List.of(doubt.before(), doubt.after());
    }

    /** Returns all that was read, with or without a proof. */
    LaterEntries seen() {
        return continued;
    }

    long removals() {
        return removals;
    }

    long startIndex() {
        return startIndex;
    }

    /** Returns whether the group has stored anything after the damage. */
    boolean exists() {
        return exists;
    }
}

package dev.keelraft.wal.internal.recovery;

import dev.keelraft.wal.internal.format.Frame;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordReader;
import dev.keelraft.wal.internal.format.RecordType;
import dev.keelraft.wal.internal.format.SegmentHeader;
import dev.keelraft.wal.internal.format.SegmentReader;
import dev.keelraft.wal.internal.format.SummaryReader;
import dev.keelraft.wal.internal.format.Version;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Groups;
import dev.keelraft.wal.internal.index.SegmentGroups;
import dev.keelraft.wal.internal.state.Batch;
import dev.keelraft.wal.internal.state.GroupState;
import org.jspecify.annotations.Nullable;

/**
 * Applies the frames of a log in their order, and so restores the states of its groups. Makes the same checks as the
 * writer.
 */
final class Replay {
    private final Batch batch = new Batch();
    private final Groups groups = new Groups();

    /** The groups of the segment that is being read, and its header. */
    private SegmentGroups here = new SegmentGroups(groups);

    private long segment;
    private boolean isSparse;

    /** The group of which the current frame has told only that it was removed before, and how often. */
    private @Nullable Group introduced;

    /** The group of the last record of a removal in the current frame. A later record there may give it a state. */
    private @Nullable Group lastRemoved;

    /** Whether each group that has stored something is known. Otherwise its first state is accepted as it is. */
    private boolean complete;

    private long bootCount;
    private int minorVersion = Version.MINOR;

    /** Returns the oldest minor version of the format that has everything read so far. */
    int minorVersion() {
        return minorVersion;
    }

    Groups groups() {
        return groups;
    }

    /** Returns the highest count of opens in the log. */
    long bootCount() {
        return bootCount;
    }

    /** Begins with a segment, and notes its groups. */
    void begin(SegmentHeader header, SegmentGroups found) {

        here = found;
        segment = header.sequence();
        isSparse = header.sparse();
        minorVersion = Math.max(minorVersion, isSparse ? Version.SPARSE_MINOR : Version.MINOR);
    }

    /**
     * Takes the first frame of a segment, which records the states of all groups, or of group 0 alone. They must match
     * the frames before it. For the first segment that is read, there are no frames before it, so its states are
     * accepted.
     *
     * @throws MalformedRecordException if the states do not match, or are missing
     */
    void checkpoint(SegmentReader reader) throws MalformedRecordException {
        RecordReader records = reader.records();
        takeStates(records);
        checkCount(records, reader);
    }

    private void takeStates(RecordReader records) throws MalformedRecordException {
        if (isSparse) {
            takeFirstGroup(records);
        } else {
            takeAllGroups(records);
        }
    }

    private void takeFirstGroup(RecordReader records) throws MalformedRecordException {
        while (records.next()) {
            boolean isState = records.type() == RecordType.STATE;
            if (records.group() != Groups.FIRST || (!isState && records.type() != RecordType.REMOVED)) {
                throw new MalformedRecordException("the first frame of the segment has more than the state of group 0");
            }
            if (isState) {
                stated(records);
            } else {
                removed(records);
            }
        }
    }

    private void takeAllGroups(RecordReader records) throws MalformedRecordException {
        int expected = groups.statedCount();
        int stated = 0;
        long before = 0;
        while (records.next()) {
            if (records.type() != RecordType.STATE) {
                throw new MalformedRecordException("the first frame of the segment has a record that is not a state");
            }
            if (stated == 0 ? records.group() != Groups.FIRST : Long.compareUnsigned(records.group(), before) <= 0) {
                throw new MalformedRecordException("the first frame of the segment has the groups in a wrong order");
            }
            before = records.group();
            stated(records);
            stated++;
        }
        if (stated == 0 || (complete && stated != expected)) {
            throw new MalformedRecordException(
                    "the first frame of the segment has the state of " + stated + " groups instead of " + expected);
        }
        complete = true;
    }

    private static void checkCount(RecordReader records, SegmentReader reader) throws MalformedRecordException {
        if (records.count() != reader.recordCount()) {
            throw new MalformedRecordException(
                    "it has " + records.count() + " records instead of " + reader.recordCount());
        }
    }

    private void stated(RecordReader record) throws MalformedRecordException {
        GroupState claimed = record.state();
        Group group = groups.toWrite(record.group());
        boolean isNews = isNews(group) || group.equals(introduced);
        isHere(group);
        if (isNews) {
            group.begin(claimed);
            return;
        }
        String difference = group.state().disagreement(claimed);
        if (difference != null) {
            throw new MalformedRecordException(difference);
        }
        // If an open has found a damaged snapshot file, it has recorded the state without this snapshot.
        group.state().retain(claimed.snapshots());
    }

    /** Returns whether the segments before this one, which were deleted, may have had records of a group. */
    private boolean isNews(Group group) {
        return !complete && group.home() == 0;
    }

    /** Notes that the segment has the state of a group. */
    private void isHere(Group group) {
        if (group.home() != segment) {
            group.home(segment);
            here.add(group);
        }
    }

    /* The record either removes the group, or repeats that earlier groups with its id were removed. */
    private void removed(RecordReader record) throws MalformedRecordException {
        Group group = groups.toWrite(record.group());
        long removals = record.removals();
        boolean isNews = isNews(group);
        if (!isNews && removals != group.removals() && removals != group.removals() + 1) {
            throw new MalformedRecordException("group " + Long.toUnsignedString(group.id()) + " was removed "
                    + group.removals() + " times before, not " + (removals - 1));
        }
        if (removals != group.removals()) {
            group = groups.remove(group.id(), removals);
        }
        introduced = isNews ? group : null;
        isHere(group);
        lastRemoved = group;
    }

    /**
     * Takes any other frame.
     *
     * @throws MalformedRecordException if the frame is invalid, or breaks a rule of {@link GroupState}
     */
    void frame(SegmentReader reader, long lsn) throws MalformedRecordException {
        if (!UsualFrames.take(reader, lsn, groups, segment)) {
            decode(reader, lsn);
        }
    }

    /** Does the same as {@link #frame}, without the fast path. */
    void decode(SegmentReader reader, long lsn) throws MalformedRecordException {
        RecordReader records = reader.records();
        Group group = collect(records);
        checkCount(records, reader);
        apply(group, reader.frameFlags(), lsn, reader.frameBytes());
    }

    /** Takes a row of a summary, with the same checks as its frames. */
    void row(SummaryReader row, long lsn, boolean isFirst, long endLsn) throws MalformedRecordException {
        if (isFirst && !row.hasRecords()) {
            throw new MalformedRecordException("its first row has no states");
        } else if (isFirst) {
            takeStates(row.records());
        } else if (row.hasRecords()) {
            apply(collect(row.records()), row.frameFlags(), lsn, row.frameBytes());
        } else if (!UsualFrames.take(row, lsn, groups.toWrite(row.group()), segment, endLsn)) {
            batch.clear();
            batch.hardState(row.hardState());
            if (row.commandCount() > 0) {
                batch.entries(row.firstIndex(), row.commandCount(), row.term());
            }
            apply(writer(row.group()), 0, lsn, row.frameBytes());
        }
    }

    /* Takes the states and the removals of a frame, and puts the rest into the batch. Returns the group of that batch. */
    private Group collect(RecordReader records) throws MalformedRecordException {
        batch.clear();
        introduced = null;
        Group group = groups.toWrite(Groups.FIRST);
        boolean begun = false;
        while (records.next()) {
            if (records.type() == RecordType.STATE) {
                stated(records);
                continue;
            }
            if (records.type() == RecordType.REMOVED && batch.isEmpty()) {
                removed(records);
                continue;
            }
            if (!begun || group.isRemoved()) {
                begun = true;
                group = writer(records.group());
            } else if (records.group() != group.id()) {
                throw new MalformedRecordException("it has records of two groups");
            }
            take(records);
        }
        return group;
    }

    private Group writer(long id) throws MalformedRecordException {
        Group group = groups.toWrite(id);
        if (isSparse && group.home() != segment) {
            throw new MalformedRecordException(
                    "group " + Long.toUnsignedString(id) + " writes in the segment, which does not have its state");
        }
        isHere(group);
        return group;
    }

    private void apply(Group group, int flags, long lsn, int bytes) throws MalformedRecordException {
        boolean hasCopies = (flags & Frame.COPIES) != 0;
        String violation =
                hasCopies ? group.state().copyViolation(batch) : group.state().violation(batch);
        if (violation != null) {
            throw new MalformedRecordException(violation);
        }
        if (flags != 0) {
            minorVersion = Version.FLAGS_MINOR;
        }
        if (hasCopies) {
            group.state().learn(batch);
            group.frames().move(batch.firstIndex(), batch.entryCount(), lsn, bytes);
        } else {
            change(group, lsn, bytes);
        }
        if (lastRemoved != null) {
            groups.pack(lastRemoved);
            lastRemoved = null;
        }
    }

    private void change(Group group, long lsn, int bytes) {
        group.state().apply(batch);
        if (batch.isInstalled()) {
            group.frames().reset(batch.snapshot().index() + 1);
        }
        if (batch.entryCount() > 0) {
            group.frames().add(batch.firstIndex(), batch.entryCount(), batch.lastTerm(), lsn, bytes);
        }
        if (batch.compactIndex() != 0) {
            group.frames().removeThrough(batch.compactIndex());
        }
    }

    private void take(RecordReader record) throws MalformedRecordException {
        switch (record.type()) {
            case RecordType.ENTRY -> {
                if (!record.addTo(batch)) {
                    throw new MalformedRecordException("its entries are not consecutive");
                }
                if (record.entryType().isConfChange()) {
                    batch.confChange(record.entry());
                }
            }
            case RecordType.HARD_STATE -> {
                checkOnce(batch.hardState().isEmpty());
                batch.hardState(record.hardState());
            }
            case RecordType.SNAPSHOT, RecordType.INSTALL -> {
                checkOnce(batch.snapshot().isNone());
                batch.snapshot(record.snapshot(), record.type() == RecordType.INSTALL);
            }
            case RecordType.COMPACT -> {
                checkOnce(batch.compactIndex() == 0);
                batch.compact(record.index(), record.term());
            }
            case RecordType.BOOT -> {
                if (record.group() != Groups.FIRST) {
                    throw new MalformedRecordException("it has a BOOT record that does not belong to group 0");
                }
                bootCount = Math.max(bootCount, record.bootCount());
            }
            case RecordType.REMOVED -> throw new MalformedRecordException("it removes a group that it changes");
            default -> throw new IllegalStateException("no case for record type " + record.type());
        }
    }

    private static void checkOnce(boolean first) throws MalformedRecordException {
        if (!first) {
            throw new MalformedRecordException("it has two records of the same type");
        }
    }
}

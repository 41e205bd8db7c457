package dev.keelraft.wal.internal.repair;

import dev.keelraft.model.HardState;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordReader;
import dev.keelraft.wal.internal.format.RecordType;
import dev.keelraft.wal.internal.state.GroupState;
import dev.keelraft.wal.internal.state.SavedSnapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The entries and snapshots of one group that can be read after the damage of a log. The entries may have gaps, but they
 * all belong to one log, unless an unreadable frame has removed the group: {@link LaterGroup} decides that.
 */
final class LaterEntries {
    /** In the order of their indexes. The ranges do not overlap. */
    private final List<EntryRange> ranges = new ArrayList<>();

    private final List<SavedSnapshot> snapshots = new ArrayList<>();

    /** For each term, the index up to which the log is known to equal that of the term's leader. */
    private final Map<Long, Long> matches = new HashMap<>();

    private long highestMatch;
    private long commitIndex;
    private long lastIndex;

    /** The entries before the damage do not count from this index on. */
    private long firstReplaced;

    /** Whether an unreadable frame may have replaced the uncommitted entries. */
    private boolean isUnconfirmed;

    private boolean isContradicted;

    /** Begins a log that shares nothing with the frames before it. */
    LaterEntries() {}

    /** Continues the log before the damage. */
    LaterEntries(GroupState before) {
        commitIndex = before.commitIndex();
        firstReplaced = Long.MAX_VALUE;
        saw(before.lastIndex(), before.lastTerm());
    }

    LaterEntries(LaterEntries other) {
        ranges.addAll(other.ranges);
        snapshots.addAll(other.snapshots);
        matches.putAll(other.matches);
        highestMatch = other.highestMatch;
        commitIndex = other.commitIndex;
        lastIndex = other.lastIndex;
        firstReplaced = other.firstReplaced;
        isUnconfirmed = other.isUnconfirmed;
        isContradicted = other.isContradicted;
    }

    void take(RecordReader record, boolean isCopy) throws MalformedRecordException {
        switch (record.type()) {
            case RecordType.ENTRY -> {
                if (!isCopy) {
                    appended(record.index());
                }
                saw(record.index(), record.term());
            }
            case RecordType.HARD_STATE -> take(record.hardState());
            case RecordType.SNAPSHOT -> add(record.snapshot());
            case RecordType.INSTALL -> {
                isContradicted |= record.snapshot().index() <= commitIndex;
                dropFrom(commitIndex + 1);
                lastIndex = commitIndex;
                add(record.snapshot());
            }
            case RecordType.STATE -> {
                GroupState state = record.state();
                saw(state.lastIndex(), state.lastTerm());
                take(state.hardState());
                state.snapshots().forEach(this::add);
                lastIndex = state.lastIndex();
            }
            default -> {}
        }
    }

    private void take(HardState state) {
        // Only the leader of a higher term replaces entries of this term.
        confirm(Long.MAX_VALUE, state.term());
        isContradicted |= state.commit() < commitIndex;
        commitIndex = isContradicted ? commitIndex : state.commit();
        lastIndex = Math.max(lastIndex, commitIndex);
    }

    private void appended(long index) {
        isContradicted |= index <= commitIndex;
        if (!isContradicted) {
            dropFrom(index);
            firstReplaced = Math.min(firstReplaced, index);
            lastIndex = index;
        }
    }

    private void add(SavedSnapshot saved) {
        saw(saved.index(), saved.term());
        snapshots.remove(saved);
        snapshots.add(saved);
        if (snapshots.size() > GroupState.MAX_SNAPSHOTS) {
            snapshots.remove(0);
        }
    }

    /* Notes that the log has an entry of a term at an index. */
    private void saw(long index, long term) {
        if (index > commitIndex) {
            confirm(index, term);
        }
        matches.merge(term, index, Math::max);
        highestMatch = Math.max(highestMatch, index);
        lastIndex = Math.max(lastIndex, index);
    }

    void missedFrames() {
        isUnconfirmed = true;
    }

    /* After unreadable frames, keeps the entries that are committed, or that the leader of a term has up to an index. */
    private void confirm(long index, long term) {
        if (isUnconfirmed) {
            isUnconfirmed = false;
            dropFrom(Math.max(commitIndex, Math.min(index, matches.getOrDefault(term, 0L))) + 1);
        }
    }

    private void dropFrom(long index) {
        if (index <= highestMatch) {
            int first = splitAt(index);
            ranges.subList(first, ranges.size()).clear();
            highestMatch = index - 1;
            matches.replaceAll((term, match) -> Math.min(match, highestMatch));
        }
    }

    /** Notes the position of entries whose records were taken. */
    void locate(EntryRange range) {
        if (!isContradicted) {
            int first = splitAt(range.firstIndex());
            ranges.subList(first, splitAt(range.endIndex())).clear();
            ranges.add(first, range);
        }
    }

    /* Returns how many ranges are before the index afterwards. */
    private int splitAt(long index) {
        int row = countBefore(index);
        if (row == ranges.size() || ranges.get(row).firstIndex() >= index) {
            return row;
        }
        EntryRange whole = ranges.get(row);
        ranges.set(row, whole.within(0, index));
        ranges.add(row + 1, whole.within(index, Long.MAX_VALUE));
        return row + 1;
    }

    private int countBefore(long index) {
        int low = 0;
        for (int high = ranges.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (ranges.get(middle).endIndex() <= index) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the entries of one frame from an index on; null if no frame has that index. */
    @Nullable
    EntryRange from(long index) {
        int row = countBefore(index);
        return row == ranges.size() || ranges.get(row).firstIndex() > index
                ? null
                : ranges.get(row).within(index, Long.MAX_VALUE);
    }

    /** Returns whether the logs before and after the damage are proven equal up to an index (paper, 5.3, log matching). */
    boolean agreesWith(GroupState before, long index) {
        return index <= before.commitIndex()
                || (index <= before.lastIndex()
                        && LongStream.of(before.term(index), before.term(index + 1), before.lastTerm())
                                .anyMatch(term -> matches.getOrDefault(term, 0L) >= index));
    }

    /** Returns the newest snapshots, from old to new. */
    List<SavedSnapshot> snapshots() {
        return snapshots;
    }

    long commitIndex() {
        return commitIndex;
    }

    /** Returns the last index that the group is known to have had, even if that entry is unreadable. */
    long lastIndex() {
        return lastIndex;
    }

    long firstReplaced() {
        return firstReplaced;
    }

    /** Returns whether this log may use nothing from before the damage. */
    boolean isSeparate() {
        return firstReplaced == 0;
    }

    /** Returns whether a record has undone a commit, which only a new group with the same id can do. */
    boolean isContradicted() {
        return isContradicted;
    }
}

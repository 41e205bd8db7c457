package dev.keelraft.wal;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The complete data of a log, as a value: an open must find the same data again. */
public record LogState(
        HardState hardState,
        long startIndex,
        long startTerm,
        List<Entry> entries,
        Snapshot snapshot,
        SnapshotFile snapshotFile) {

    public static final LogState EMPTY =
            new LogState(HardState.EMPTY, 0, 0, List.of(), Snapshot.NONE, SnapshotFile.NONE);

    /** Returns the data of an open log, read as the kernel reads it. */
    public static LogState of(Wal wal) {
        return of(wal, 0);
    }

    /** Returns the data of one of several groups. */
    public static LogState of(Wal wal, long group) {
        return of(wal, group, null);
    }

    /** Does the same, and asks for a substitute of each entry that is damaged. */
    static LogState of(Wal wal, long group, @Nullable LongFunction<Entry> substitute) {
        WalStorage storage = wal.storage(group);
        long first = storage.firstIndex();
        long last = storage.lastIndex();
        List<Entry> entries = new ArrayList<>();
        for (long index = first; index <= last; ) {
            List<Entry> some;
            try {
                some = storage.entries(index, last + 1, 5000);
            } catch (WalCorrupt e) {
                if (substitute == null) {
                    throw e;
                }
                some = List.of(substitute.apply(index));
            }
            entries.addAll(some);
            index += some.size();
        }
        for (Entry entry : entries) {
            if (storage.term(entry.index()) != entry.term()) {
                throw new AssertionError("term " + storage.term(entry.index()) + " of entry " + entry);
            }
        }
        return new LogState(
                storage.hardState(),
                first - 1,
                storage.term(first - 1),
                entries,
                storage.snapshot(),
                storage.snapshot().isNone() ? SnapshotFile.NONE : newest(wal, group));
    }

    private static SnapshotFile newest(Wal wal, long group) {
        List<SnapshotFile> files = wal.referencedSnapshots(group);
        return files.get(files.size() - 1);
    }

    public long lastIndex() {
        return startIndex + entries.size();
    }

    public long term(long index) {
        return index == startIndex
                ? startTerm
                : entries.get((int) (index - startIndex - 1)).term();
    }

    long lastTerm() {
        return term(lastIndex());
    }

    public LogState with(HardState changed) {
        HardState next = changed.isEmpty() ? hardState : changed;
        return new LogState(next, startIndex, startTerm, entries, snapshot, snapshotFile);
    }

    public LogState with(List<Entry> added) {
        if (added.isEmpty()) {
            return this;
        }
        long kept = added.get(0).index() - 1 - startIndex;
        List<Entry> joined = new ArrayList<>(entries.subList(0, (int) kept));
        joined.addAll(added);
        return new LogState(hardState, startIndex, startTerm, List.copyOf(joined), snapshot, snapshotFile);
    }

    public LogState saved(Snapshot made, SnapshotFile file) {
        return new LogState(hardState, startIndex, startTerm, entries, made, file);
    }

    LogState installed(Snapshot received, SnapshotFile file) {
        return new LogState(hardState, received.index(), received.term(), List.of(), received, file);
    }

    LogState released(long index) {
        return new LogState(
                hardState,
                index,
                term(index),
                List.copyOf(entries.subList((int) (index - startIndex), entries.size())),
                snapshot,
                snapshotFile);
    }

    @Override
    public String toString() {
        return hardState + ", entries (" + startIndex + ", " + lastIndex() + "] " + entries + ", " + snapshot + " in "
                + snapshotFile;
    }
}

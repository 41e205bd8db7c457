package dev.keelraft.testkit;

import dev.keelraft.MemoryStorage;
import dev.keelraft.Storage;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;

/** Operations on logs in memory. */
final class MemoryLogs {
    private MemoryLogs() {}

    /** Returns a copy of a log. */
    static MemoryStorage copy(Storage log) {
        long start = log.firstIndex() - 1;
        Snapshot newest = log.snapshot();
        MemoryStorage copy;
        if (start == 0) {
            copy = new MemoryStorage();
        } else if (newest.index() == start) {
            copy = new MemoryStorage(newest);
        } else {
            copy = new MemoryStorage(new Snapshot(start, log.term(start), ConfState.EMPTY, new byte[0]));
        }
        if (log.lastIndex() > start) {
            copy.append(log.entries(start + 1, log.lastIndex() + 1, Long.MAX_VALUE));
        }
        if (newest.index() > copy.snapshot().index()) {
            copy.saveSnapshot(newest);
        }
        copy.setHardState(log.hardState());
        return copy;
    }

    /** Stores a snapshot of the application and compacts the log. */
    static void saveSnapshot(MemoryStorage log, Snapshot snapshot, long compactTo) {
        if (snapshot.index() > log.snapshot().index()) {
            log.saveSnapshot(snapshot);
        }
        if (compactTo >= log.firstIndex()) {
            log.compact(compactTo);
        }
    }

    /** Lowers the commit index of a log, if it is above a limit. */
    static void limitCommit(MemoryStorage log, long limit) {
        HardState state = log.hardState();
        if (state.commit() > limit) {
            log.setHardState(new HardState(state.term(), state.vote(), limit));
        }
    }

    static Entry entry(Storage log, long index) {
        return log.entries(index, index + 1, 0).get(0);
    }

    /** Returns whether a log contains an entry, or a snapshot in its place. */
    static boolean holds(Storage log, Entry entry) {
        return entry.index() < log.firstIndex()
                || (entry.index() <= log.lastIndex() && log.term(entry.index()) == entry.term());
    }

    /** Returns the first difference between two logs, or an empty text. Compacted entries are not compared. */
    static String difference(Storage one, Storage other) {
        HardState hardState = one.hardState();
        if (!hardState.equals(other.hardState())) {
            return hardState + ", not " + other.hardState();
        }
        if (one.lastIndex() != other.lastIndex()) {
            return "a log that ends at " + one.lastIndex() + ", not " + other.lastIndex();
        }
        if (one.snapshot().index() != other.snapshot().index()) {
            return "a snapshot at " + one.snapshot().index() + ", not "
                    + other.snapshot().index();
        }
        for (long i = Math.max(one.firstIndex(), other.firstIndex()); i <= one.lastIndex(); i++) {
            if (!entry(one, i).equals(entry(other, i))) {
                return entry(one, i) + ", not " + entry(other, i);
            }
        }
        return "";
    }
}

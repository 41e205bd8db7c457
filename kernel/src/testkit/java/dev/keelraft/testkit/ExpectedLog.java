package dev.keelraft.testkit;

import dev.keelraft.MemoryStorage;
import dev.keelraft.Ready;
import dev.keelraft.Storage;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;

/**
 * The expected content of a member's log: a model of its synced and its appended data, to compare with the log under
 * test.
 */
final class ExpectedLog {
    private MemoryStorage durable = new MemoryStorage();
    private MemoryStorage written = new MemoryStorage();
    private final List<Change> unsynced = new ArrayList<>();

    /** What was durable on the member's earlier disks. */
    private final List<Storage> replaced = new ArrayList<>();

    private interface Change {
        void applyTo(MemoryStorage log);
    }

    /** Returns what survives any crash. */
    Storage durable() {
        return durable;
    }

    /** Returns whether this disk or a replaced one has an entry. A leader may still count the old disk's acknowledgement. */
    boolean isDurableOnAnyDisk(Entry entry) {
        return MemoryLogs.holds(durable, entry) || replaced.stream().anyMatch(log -> MemoryLogs.holds(log, entry));
    }

    /** Returns what was appended, synced or not. */
    Storage written() {
        return written;
    }

    /** Returns how many changes a power loss may undo. */
    int unsynced() {
        return unsynced.size();
    }

    void append(Ready ready) {
        change(log -> log.append(ready.snapshot(), ready.hardState(), ready.entries()));
    }

    void saveSnapshot(Snapshot snapshot, long compactTo) {
        change(log -> MemoryLogs.saveSnapshot(log, snapshot, compactTo));
    }

    private void change(Change change) {
        change.applyTo(written);
        unsynced.add(change);
    }

    /** Undoes the last change. */
    void undo() {
        unsynced.remove(unsynced.size() - 1);
        written = MemoryLogs.copy(durable);
        unsynced.forEach(change -> change.applyTo(written));
    }

    void sync() {
        unsynced.forEach(change -> change.applyTo(durable));
        unsynced.clear();
    }

    /**
     * Compares the log after a crash with the model. The log must hold everything that was synced, then the later
     * changes up to some point. This holds also when only the process ended: a log may keep in memory what it need not
     * sync.
     *
     * @param highestCommit a limit for the expected commit index, see {@link LaggingCommitDisk}
     * @return how many changes after the last sync were lost
     */
    int recovered(Storage found, long highestCommit) {
        MemoryStorage candidate = MemoryLogs.copy(durable);
        int survived = 0;
        MemoryLogs.limitCommit(candidate, highestCommit);
        String difference = MemoryLogs.difference(found, candidate);
        while (!difference.isEmpty() && survived < unsynced.size()) {
            unsynced.get(survived++).applyTo(candidate);
            MemoryLogs.limitCommit(candidate, highestCommit);
            difference = MemoryLogs.difference(found, candidate);
        }
        if (!difference.isEmpty()) {
            throw new Violation(
                    Violation.Rule.LOG_RECOVERY,
                    "unexpected content of the log after a crash: " + difference
                            + " (compared with everything that was appended)",
                    Duty.KEEP_WHAT_IS_DURABLE);
        }
        int lost = unsynced.size() - survived;
        // A log must not show content on opening that a later crash could undo: this content is durable now.
        durable = MemoryLogs.copy(candidate);
        written = MemoryLogs.copy(candidate);
        unsynced.clear();
        return lost;
    }

    /** Replaces the content, as a replaced disk does. */
    void becomes(Storage content) {
        replaced.add(durable);
        durable = MemoryLogs.copy(content);
        written = MemoryLogs.copy(content);
        unsynced.clear();
    }
}

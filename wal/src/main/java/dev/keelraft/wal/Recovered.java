package dev.keelraft.wal;

import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.UUID;

/**
 * The result of {@link Wal#open}. The entries are in {@link Wal#storage()}.
 *
 * @param hardState the newest hard state, or {@link HardState#EMPTY}
 * @param firstIndex the index of the first entry; if there is no entry yet, the index that the first one will have. At
 *     least 1
 * @param lastIndex the index of the last entry, or {@code firstIndex - 1} if there is no entry
 * @param snapshot the newest snapshot whose file is whole, or {@link Snapshot#NONE}. The state machine starts from this
 *     snapshot
 * @param snapshotFile the file of that snapshot, or {@link SnapshotFile#NONE}
 * @param damagedSnapshots the files of newer snapshots that are missing or damaged. An older snapshot, or the log
 *     alone, is used instead, and the log no longer refers to these files
 * @param cleanClose whether {@link Wal#close} has closed the log
 * @param droppedBytes how many bytes after the end of the log were overwritten with zeros. The process or the machine
 *     stopped while these bytes were being written, and they were not acknowledged. If the last segment is in a reused
 *     file ({@link WalOptions#preparer}), the number includes the rest of the earlier segment. 0 after a clean close
 * @param bootCount how often the log was opened, including this time
 * @param incarnation a random number that was drawn when the log was created, or another one for a group that was
 *     {@linkplain Wal#remove removed} before. A member that returns with another incarnation has lost its data.
 *     {@link Wal#incarnation} is the number of the directory, which no removal changes
 */
public record Recovered(
        HardState hardState,
        long firstIndex,
        long lastIndex,
        Snapshot snapshot,
        SnapshotFile snapshotFile,
        List<SnapshotFile> damagedSnapshots,
        boolean cleanClose,
        long droppedBytes,
        long bootCount,
        UUID incarnation) {
    /**
     * Copies the list.
     *
     * @param hardState see above
     * @param firstIndex see above
     * @param lastIndex see above
     * @param snapshot see above
     * @param snapshotFile see above
     * @param damagedSnapshots see above
     * @param cleanClose see above
     * @param droppedBytes see above
     * @param bootCount see above
     * @param incarnation see above
     */
    public Recovered {
        damagedSnapshots = List.copyOf(damagedSnapshots);
    }
}

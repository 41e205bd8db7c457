package dev.keelraft.loop;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Begins a founder's log with a backup, which becomes its first snapshot. The data of that snapshot is the backup's id: the
 * <i>origin</i> of the group. {@link Peers} stores it among the directories before the member acts.
 */
final class Origin {
    private Origin() {}

    /** The file {@code BACKUP_DUE} keeps a start without the backup from beginning an empty group after a failure. */
    static void begin(Wal wal, @Nullable InputStream backup, List<Long> founders) throws IOException {
        StoredFile due = StoredFile.of(wal, "BACKUP_DUE");
        if (backup != null) {
            if (wal.storage().isNew()) {
                due.save(new byte[0]);
            }
            store(wal, backup, founders);
        } else if (wal.storage().isNew() && Files.exists(due.path())) {
            throw new IOException("an earlier start has not stored its backup. Give this start a backup too,"
                    + " or begin an empty group in an empty directory");
        }
        due.delete();
    }

    /** Does nothing if the log has begun from this backup. */
    private static void store(Wal wal, InputStream source, List<Long> founders) throws IOException {
        BackupFile.Reader backup = new BackupFile.Reader(source);
        BackupFile.Head head = backup.head;
        if (!wal.storage().isNew()) {
            if (head.id() != of(wal)
                    && head.id()
                            != Directories.readFile(Directories.fileOf(wal)).origin()) {
                throw new IOException("this member has a log that has not begun from this backup."
                        + " A new group needs empty directories, and a restart needs no backup");
            }
            return;
        }
        try (SnapshotInUse file = wal.newSnapshotFile()) {
            CRC32C crc = new CRC32C();
            try (OutputStream out =
                    new CheckedOutputStream(Files.newOutputStream(file.path(), StandardOpenOption.CREATE_NEW), crc)) {
                backup.copyState(out);
            } catch (IOException e) {
                Files.deleteIfExists(file.path());
                throw e;
            }
            byte[] id = ByteBuffer.allocate(Long.BYTES).putLong(head.id()).array();
            String name = String.valueOf(file.path().getFileName());
            wal.begin(
                    0,
                    new Snapshot(head.index(), head.term(), ConfState.of(founders), id),
                    wal.prepare(new SnapshotFile(name, Files.size(file.path()), (int) crc.getValue())));
        }
    }

    /** Returns the origin that the log's snapshot names, or 0. */
    static long of(Wal wal) {
        byte[] data = wal.recovered().snapshot().data();
        return data.length == Long.BYTES ? ByteBuffer.wrap(data).getLong() : 0;
    }

    /** Returns whether the log has a backup, and has stored nothing since. Each vote and each entry has a later term. */
    static boolean isAllOf(Wal wal) {
        return of(wal) != 0
                && wal.storage().hardState().term()
                        == wal.recovered().snapshot().term();
    }
}

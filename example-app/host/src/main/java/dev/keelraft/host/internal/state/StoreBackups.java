package dev.keelraft.host.internal.state;

import dev.keelraft.host.Backup;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.model.ConfState;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Turns the snapshot of a store into a backup and back, without a group. */
public final class StoreBackups {
    /** A restore gives a group as many voters as it had, if there are enough founders. */
    private static final List<Long> VOTERS = List.of(1L, 2L, 3L);

    /** Reads the snapshot of a state machine. */
    public interface Reader {
        void read(InputStream snapshot) throws IOException;
    }

    private StoreBackups() {}

    /** Writes the backup of a group that has never run, and whose store has passed its gate. */
    public static Backup write(Path file, long group, int version, SnapshotWriter state) throws IOException {
        SnapshotPoint point = new SnapshotPoint(0, group, 1, 1, ConfState.of(VOTERS));
        HostData empty = HostData.empty();
        HostData data = new HostData(
                empty.sessions(),
                empty.clients(),
                empty.members(),
                version,
                ReplicatedState.SQL_FORMAT,
                0,
                MemberHistory.NONE,
                Optional.empty(),
                SqlFacts.NONE);
        return BackupFile.write(
                file,
                new BackupFile.Source(point, point.index(), true, Lineage.NONE),
                SnapshotFormat.writerOf(data, state, point),
                () -> true);
    }

    /** Reads the state in a backup, and then checks the file. */
    public static Backup read(Path file, Reader reader) throws IOException {
        return BackupFile.read(file, (point, in) -> {
            SnapshotFormat.readHostData(in, point);
            reader.read(in);
        });
    }
}

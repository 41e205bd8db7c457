package dev.keelraft.wal.testkit;

import dev.keelraft.Ready;
import dev.keelraft.Storage;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.HostLog;
import dev.keelraft.testkit.NoRoomException;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalSpaceExhausted;
import java.io.IOException;
import java.nio.file.Files;
import java.util.function.Consumer;

/** Adapts the log for hosts that let the simulator write it. The file of a snapshot holds the snapshot's data. */
record WalLog(Wal wal, long group) implements HostLog {
    @Override
    public Storage storage() {
        return wal.storage(group);
    }

    @Override
    public void append(Ready ready) throws IOException, NoRoomException {
        store(ready.snapshot(), file -> wal.append(group, ready, file));
    }

    @Override
    public void saveSnapshot(Snapshot snapshot) throws IOException, NoRoomException {
        store(snapshot, file -> wal.saveSnapshot(group, snapshot, file));
    }

    private void store(Snapshot snapshot, Consumer<SnapshotFile> call) throws IOException, NoRoomException {
        try {
            if (snapshot.isNone()) {
                call.accept(SnapshotFile.NONE);
            } else {
                wal.deleteUnusedSnapshots();
                try (SnapshotInUse file = wal.newSnapshotFile()) {
                    call.accept(SnapshotFile.of(Files.write(file.path(), snapshot.data())));
                }
            }
        } catch (WalSpaceExhausted | Device.FullException full) {
            throw new NoRoomException(full);
        }
        wal.storage(group).catchUp();
    }

    @Override
    public void sync() {
        wal.sync();
    }

    @Override
    public void compact(long index) {
        try {
            wal.release(group, index);
        } catch (WalSpaceExhausted full) {
            // The log may keep any entries.
        }
        wal.storage(group).catchUp();
        wal.sync();
    }

    @Override
    public void close() {
        wal.close();
    }
}

package dev.keelraft.host.internal.state;

import dev.keelraft.Storage;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.model.Snapshot;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;

/** Finds the state with which a group starts on this member. */
public interface StateSource {
    /**
     * A state, and the place in the log that it continues from.
     *
     * @param place {@link Snapshot#NONE} before the first entry
     */
    record First(ReplicatedState state, Snapshot place) {}

    /** Reads a snapshot. */
    interface Reader {
        ReplicatedState read(InputStream snapshot, SnapshotPoint point) throws IOException;
    }

    /**
     * Opens the state.
     *
     * @param newest the snapshot or checkpoint that the log refers to
     * @param point its place
     */
    First open(Stored newest, SnapshotPoint point, SnapshotFiles files, Storage log) throws IOException;

    /** Makes a log that was cut fit the state, and returns its newest snapshot. Comes before {@link #open}. */
    default Stored reconcile(Stored newest, StoreAfterCut cut) throws IOException {
        return newest;
    }

    /** Notes that this member is about to bootstrap the group. Comes before {@link #open}. */
    default void bootstraps() {}

    /** Returns the source of a state of which the log has whole snapshots. */
    static StateSource ofSnapshots(Supplier<ReplicatedState> empty, Reader reader) {
        return (newest, point, files, log) -> {
            if (newest.snapshot().isNone()) {
                return new First(empty.get(), Snapshot.NONE);
            }
            try (InputStream in = new BufferedInputStream(files.read(newest.file()))) {
                return new First(reader.read(in, point), newest.snapshot());
            }
        };
    }
}

package dev.keelraft.host.internal.state;

import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.Wal;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Tells a rescue whether a member has lost its store. A rescue cannot open a store, so a start that finds one behind
 * the log leaves an empty file in its directory.
 */
final class LostStore {
    private static final Logger LOG = System.getLogger(LostStore.class.getName());

    private LostStore() {}

    private static Path markIn(Path directory) {
        return directory.resolve("keel-state-lost");
    }

    /** Marks the store in a directory. */
    static void mark(Path directory) {
        try {
            if (!Files.exists(markIn(directory))) {
                Files.createFile(markIn(directory));
            }
            StoreDirectories.sync(directory);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "before a rescue, move " + directory + " away. It cannot be marked as lost: " + e);
        }
    }

    /** Removes the mark, if there is one: the operator may have put the store back. */
    static void unmark(Path directory) throws IOException {
        if (Files.exists(markIn(directory))) {
            Files.delete(markIn(directory));
        }
    }

    /** Returns whether a group needs a store that is missing, empty or marked. No host uses the log. */
    static boolean isLost(Wal wal, long group) throws IOException {
        Optional<Long> number = wal.storage(group).firstIndex() == 1 ? Optional.empty() : numberIn(wal, group);
        if (number.isEmpty()) {
            return false;
        }
        Path directory = new StoreDirectories(wal, group).of(number.get());
        return StoreDirectories.list(directory).isEmpty()
                || Files.exists(markIn(directory))
                || Files.exists(FailedSync.markIn(directory));
    }

    /** Returns the number of the store that the newest checkpoint of a group names, if there is a checkpoint. */
    static Optional<Long> numberIn(Wal wal, long group) throws IOException {
        Recovered found = wal.recovered(group);
        if (found.snapshot().isNone()) {
            return Optional.empty();
        }
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(
                wal.snapshotDirectory().resolve(found.snapshotFile().name()))))) {
            return SnapshotFormat.directoryIn(in);
        }
    }
}

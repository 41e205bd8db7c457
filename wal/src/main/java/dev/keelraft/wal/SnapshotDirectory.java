package dev.keelraft.wal;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.FileStamp;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.files.TooManyFilesException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The directory of the host's snapshot files. A snapshot is useless without its file, and the log deletes entries
 * because a snapshot has replaced them. So the log does not rely on the host to check and sync the file: if a host
 * forgot this, a power loss would destroy the state of the group permanently. Thread-safe.
 */
final class SnapshotDirectory {
    private static final String WRITE_AGAIN = "Write the snapshot again, under another name";

    /** The value in {@link #inUse} for a file that is about to be deleted. */
    private static final int DELETED = -1;

    private final FileLayer files;
    private final Path path;
    private final long bootCount;
    private final AtomicLong lastName = new AtomicLong();

    /** Needs the monitor. */
    private boolean isClosed;

    /** The number of uses of each file, by its name. */
    private final Map<String, Integer> inUse = new ConcurrentHashMap<>();

    /** Files whose sync has failed. A second sync would report success, and write nothing. */
    private final Set<String> unforced = ConcurrentHashMap.newKeySet();

    /**
     * Creates the directory object of an open log.
     *
     * @param bootCount how often the log was opened. It makes the names of new files unique
     */
    SnapshotDirectory(FileLayer files, Path path, long bootCount) {
        this.files = files;
        this.path = path;
        this.bootCount = bootCount;
    }

    Path path(SnapshotFile file) {
        return path.resolve(file.name());
    }

    /**
     * Reads a file, and syncs the file and its name.
     *
     * @throws WalAppendRefused if the file does not match its description, or an earlier sync of the file has failed
     * @throws IOException if the file cannot be read or synced
     */
    PreparedSnapshot prepare(SnapshotFile described) throws IOException {
        Path file = path(described);
        if (unforced.contains(described.name())) {
            throw new WalAppendRefused(
                    "an earlier sync of the snapshot file " + file + " has failed, and a second sync may report success"
                            + " for data that is not on the disk",
                    WRITE_AGAIN);
        }
        try {
            FileStamp before = files.stamp(file);
            SnapshotFile found = SnapshotFile.of(files, file);
            if (!found.equals(described)) {
                throw new WalAppendRefused(
                        "the snapshot file " + file + " does not match its description: it is " + found + ", not "
                                + described,
                        WRITE_AGAIN);
            }
            force(file, described.name());
            // A write after this check is detected as a change of a prepared file.
            if (!files.stamp(file).equals(before)) {
                throw changed(file);
            }
            return new PreparedSnapshot(this, described, before);
        } catch (NoSuchFileException e) {
            throw missing(file);
        }
    }

    private void force(Path file, String name) throws IOException {
        try (OpenFile open = files.openToRead(file)) {
            open.force(true);
            files.syncDirectory(path);
        } catch (TooManyFilesException e) {
            throw e;
        } catch (IOException e) {
            unforced.add(name);
            throw e;
        }
    }

    /**
     * Checks that a file is unchanged since it was prepared.
     *
     * @throws WalAppendRefused if the file has changed, or was prepared for another log
     * @throws IOException if the file cannot be checked
     */
    void check(PreparedSnapshot prepared) throws IOException {
        Path file = path(prepared.file());
        if (!prepared.isOf(this)) {
            throw new WalAppendRefused(
                    "the snapshot file " + file + " was prepared for another log, or before the log was opened",
                    "Prepare the file with this log");
        }
        try {
            if (!files.stamp(file).equals(prepared.stamp())) {
                throw changed(file);
            }
        } catch (NoSuchFileException e) {
            throw missing(file);
        }
    }

    private static WalAppendRefused changed(Path file) {
        return new WalAppendRefused(
                "the snapshot file " + file + " was changed or replaced during or after its preparation", WRITE_AGAIN);
    }

    private static WalAppendRefused missing(Path file) {
        return new WalAppendRefused("the snapshot file " + file + " is missing", WRITE_AGAIN);
    }

    /** Chooses the name of a new file, and marks the file as in use. */
    SnapshotInUse create() {
        String name;
        do {
            name = String.format("%x-%x.snap", bootCount, lastName.incrementAndGet());
            // The file may exist if an operator has restored an older copy of the log, but not of this directory.
        } while (files.exists(path.resolve(name)));
        inUse.put(name, 1);
        return new SnapshotInUse(this, path.resolve(name), SnapshotFile.NONE);
    }

    /**
     * Marks a file that the log refers to as in use.
     *
     * @param isReferenced returns whether the log still refers to the file. It is called when the file can no longer be
     *     deleted
     * @return empty if the file is being deleted, or may already be deleted
     */
    Optional<SnapshotInUse> use(SnapshotFile file, BooleanSupplier isReferenced) {
        int uses = inUse.merge(file.name(), 1, (before, one) -> before == DELETED ? DELETED : before + one);
        if (uses == DELETED) {
            return Optional.empty();
        }
        SnapshotInUse use = new SnapshotInUse(this, path(file), file);
        if (!isReferenced.getAsBoolean()) {
            use.close();
            return Optional.empty();
        }
        return Optional.of(use);
    }

    /**
     * Marks a file that the log is about to refer to as in use, even if the host has not.
     *
     * @throws WalAppendRefused if the file is being deleted
     */
    SnapshotInUse useToStore(SnapshotFile file) {
        return use(file, () -> true).orElseThrow(() -> missing(path(file)));
    }

    void endUse(String name) {
        inUse.computeIfPresent(name, (same, uses) -> uses == 1 ? null : uses - 1);
    }

    /**
     * Deletes all files that are neither in use nor referenced.
     *
     * @param referenced returns the names that the log refers to; it is called twice
     * @throws IOException if some files could not be deleted; the others are deleted
     */
    /*
     * A host ends the use of a new file after the log has started to refer to the file. So the names are requested
     * again after the unused files were marked: the second result has every file that was stored in the meantime.
     */
    void deleteUnused(Supplier<Set<String>> referenced) throws IOException {
        Set<String> before = referenced.get();
        List<String> unused = new ArrayList<>();
        for (String name : files.list(path)) {
            if (!before.contains(name) && inUse.putIfAbsent(name, DELETED) == null) {
                unused.add(name);
            }
        }
        Set<String> now = referenced.get();
        IOException first = null;
        for (String name : unused) {
            try {
                if (!now.contains(name)) {
                    deleteUnlessClosed(name);
                }
            } catch (IOException e) {
                first = first == null ? e : first;
            } finally {
                inUse.remove(name);
            }
        }
        if (first != null) {
            throw first;
        }
    }

    private synchronized void deleteUnlessClosed(String name) throws IOException {
        if (!isClosed) {
            files.delete(path.resolve(name));
        }
    }

    /** Waits for a running deletion, and prevents later ones: the files may then belong to the next open. */
    synchronized void close() {
        isClosed = true;
    }
}

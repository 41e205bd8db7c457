package dev.keelraft.host.internal.disk;

import static java.util.Objects.requireNonNull;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The directories of the stores of one group, {@code stores/GROUP/NUMBER} next to the log. The newest checkpoint in the
 * log names the one that counts; without a checkpoint it is number 0. Any thread may call all methods, for different
 * numbers.
 */
public final class StoreDirectories {
    public static final String ALL = "stores";

    /** The name of number 0 while it is being filled or deleted. */
    private static final String UNFINISHED = "unfinished";

    private final Path data;
    private final Path group;

    /** Describes the directories; none has to exist. */
    public StoreDirectories(Wal wal, long group) {
        this.data = dataOf(wal);
        this.group = data.resolve(ALL).resolve(Long.toUnsignedString(group));
    }

    /** Returns the directory of the host. */
    static Path dataOf(Wal wal) {
        return requireNonNull(logOf(wal).getParent());
    }

    /** Returns the directory that has all files of a log, and its snapshots. */
    public static Path logOf(Wal wal) {
        return requireNonNull(wal.snapshotDirectory().toAbsolutePath().getParent());
    }

    /** Returns whether the directory of a host has had stores. */
    public static boolean areIn(Path directory) {
        return Files.exists(directory.resolve(ALL));
    }

    /** Returns the bytes of a file, or of all files in a directory. A file that is deleted meanwhile has none. */
    public static long bytesOf(Path path) throws IOException {
        try {
            if (!Files.isDirectory(path)) {
                return Files.size(path);
            }
            long bytes = 0;
            for (Path child : list(path)) {
                bytes += bytesOf(child);
            }
            return bytes;
        } catch (NoSuchFileException e) {
            return 0;
        }
    }

    /** Deletes the stores that a crash has left of groups that were deleted. */
    public static void deleteRemoved(Wal wal) throws IOException {
        for (Path group : list(dataOf(wal).resolve(ALL))) {
            String name = String.valueOf(group.getFileName());
            if (name.matches("\\d{1,20}") && wal.isRemoved(new BigInteger(name).longValue())) {
                delete(group);
            }
        }
    }

    /** Returns whether the group has had a store. */
    public boolean exist() {
        return Files.exists(group);
    }

    /** Returns the directory with a number. */
    public Path of(long number) {
        return group.resolve(Long.toString(number));
    }

    /** Returns the directory with a number, which exists then, also after a loss of power. */
    public Path create(long number) throws IOException {
        return create(of(number));
    }

    private Path create(Path store) throws IOException {
        for (Path directory : List.of(data.resolve(ALL), group, store)) {
            try {
                Files.createDirectory(directory);
            } catch (FileAlreadyExistsException e) {
                // Another group or an earlier run has made it, and may not have synced it.
            }
            sync(requireNonNull(directory.getParent()));
        }
        return store;
    }

    /**
     * Deletes number 0, and returns an empty directory that {@link #finishFirst} makes the new one. So no start finds a
     * store there that is half made, or half deleted.
     */
    public Path beginFirst() throws IOException {
        if (Files.exists(of(0))) {
            FileNames.rename(of(0), group.resolve(UNFINISHED));
            sync(group);
        }
        return createScratch();
    }

    /** Returns an empty directory that no start takes for a store. */
    public Path createScratch() throws IOException {
        Path unfinished = group.resolve(UNFINISHED);
        delete(unfinished);
        return create(unfinished);
    }

    /** Gives the directory of {@link #beginFirst} the number 0. Its store is durable and closed. */
    public void finishFirst() throws IOException {
        FileNames.rename(group.resolve(UNFINISHED), of(0));
        sync(group);
    }

    /**
     * Returns whether there are stores, but none with this number. No crash leaves that: a store is deleted only when
     * the log names a later one.
     */
    public boolean hasOnlyOthersThan(long number) throws IOException {
        return !Files.exists(of(number))
                && list(group).stream()
                        .anyMatch(store -> String.valueOf(store.getFileName()).matches("\\d+"));
    }

    /** Deletes what earlier runs have left. */
    public void deleteAllBut(long number) throws IOException {
        for (Path store : list(group)) {
            if (!store.equals(of(number))) {
                delete(store);
            }
        }
    }

    /** Deletes all stores of the group. None is open. */
    public void deleteAll() throws IOException {
        delete(group);
    }

    /** Makes the names in a directory durable, which many stores leave to their user. */
    public static void sync(Path directory) throws IOException {
        FileNames.sync(directory);
    }

    /** Deletes a file, or a directory with all that is in it. It follows no link. */
    public static void delete(Path path) throws IOException {
        try {
            Files.deleteIfExists(path);
        } catch (DirectoryNotEmptyException e) {
            for (Path child : list(path)) {
                delete(child);
            }
            Files.deleteIfExists(path);
        }
    }

    /** Returns what is in a directory; nothing if it does not exist. */
    public static List<Path> list(Path directory) throws IOException {
        List<Path> children = new ArrayList<>();
        if (Files.exists(directory)) {
            try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
                stream.forEach(children::add);
            }
        }
        return children;
    }
}

package dev.keelraft.host.internal.disk;

import static java.util.Objects.requireNonNull;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.math.BigInteger;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The directories of the stores of one group, {@code stores/GROUP/NUMBER} next to the log. The newest checkpoint in the
 * log names the one that counts; without a checkpoint it is number 0. Any thread may call all methods, for different
 * numbers.
 *
 * <p>A number is no proof that the host has made a directory. So the host <i>claims</i> each of its stores with an empty
 * file {@code NUMBER.keel}, and deletes only claimed stores. That file is next to the directory, because a new store
 * expects an empty one.
 */
public final class StoreDirectories {
    private static final Logger LOG = System.getLogger(StoreDirectories.class.getName());

    public static final String ALL = "stores";

    /** The name of number 0 while it is being filled or deleted. */
    private static final String UNFINISHED = "keel-unfinished";

    private static final String CLAIM = ".keel";

    private final Path data;
    private final Path group;

    /** Describes the directories; none has to exist. */
    public StoreDirectories(Wal wal, long group) {
        this.data = dataOf(wal);
        this.group = data.resolve(ALL).resolve(Long.toUnsignedString(group));
    }

    /** Returns the directory of the host. */
    public static Path dataOf(Wal wal) {
        return requireNonNull(logOf(wal).getParent());
    }

    /** Returns the directory that has all files of a log, and its snapshots. */
    public static Path logOf(Wal wal) {
        return requireNonNull(wal.snapshotDirectory().toAbsolutePath().getParent());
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
                new StoreDirectories(wal, new BigInteger(name).longValue()).deleteAll();
            }
        }
    }

    /**
     * Renames the stores of groups whose whole log a cut has dropped, so that no start deletes these last copies. Then
     * records these groups as removed, because they have run here, and must not look new.
     */
    public static void setAsideWithoutLog(Wal wal) throws IOException {
        for (Path group : list(dataOf(wal).resolve(ALL))) {
            if (!isNumber(group)) {
                continue;
            }
            long id = new BigInteger(String.valueOf(group.getFileName())).longValue();
            if (wal.storage(id).lastIndex() == 0) {
                StoreDirectories directories = new StoreDirectories(wal, id);
                for (Path store : directories.stores()) {
                    directories.setAside(store);
                }
                if (!wal.isRemoved(id)) {
                    wal.remove(id);
                }
            }
        }
    }

    /** Returns the directories that have a number. */
    public List<Path> stores() throws IOException {
        return list(group).stream().filter(StoreDirectories::isNumber).toList();
    }

    /** Gives the only store the number that the log names. A cut may have dropped the switch to this store. */
    public void renumberOnlyStore(long number) throws IOException {
        List<Path> stores = stores();
        if (stores.size() == 1 && !isTaken(number) && Files.exists(claimOf(stores.get(0)))) {
            FileNames.rename(stores.get(0), of(number));
            sync(group);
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

    /** Returns whether a file, a directory or a link has this number. */
    public boolean isTaken(long number) {
        return Files.exists(of(number)) || isLink(of(number));
    }

    /** Returns the directory with a number, which exists and is claimed then, also after a loss of power. */
    public Path create(long number) throws IOException {
        createGroup();
        claim(number);
        return create(of(number));
    }

    private void createGroup() throws IOException {
        create(data.resolve(ALL));
        create(group);
    }

    private static Path create(Path directory) throws IOException {
        try {
            OwnerOnly.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            // Another group or an earlier run has made it, and may not have synced it.
        }
        sync(requireNonNull(directory.getParent()));
        return directory;
    }

    private void claim(long number) throws IOException {
        if (!Files.exists(claimOf(of(number)))) {
            Files.createFile(claimOf(of(number)));
            sync(group);
        }
    }

    private Path claimOf(Path store) {
        return group.resolve(store.getFileName() + CLAIM);
    }

    /**
     * Deletes number 0, and returns an empty directory that {@link #finishFirst} makes the new one. So no start finds a
     * store there that is half made, or half deleted.
     */
    public Path beginFirst() throws IOException {
        if (isLink(of(0))) {
            throw new IOException("the host must make a new store in place of the symbolic link " + of(0)
                    + ": move the link away. To keep the stores on another disk, link " + data.resolve(ALL));
        }
        if (Files.exists(of(0))) {
            delete(group.resolve(UNFINISHED));
            FileNames.rename(of(0), group.resolve(UNFINISHED));
            sync(group);
        }
        return createScratch();
    }

    /** Returns an empty directory that no start takes for a store. */
    public Path createScratch() throws IOException {
        Path unfinished = group.resolve(UNFINISHED);
        delete(unfinished);
        createGroup();
        return create(unfinished);
    }

    /** Gives the directory of {@link #beginFirst} the number 0. Its store is durable and closed. */
    public void finishFirst() throws IOException {
        claim(0);
        FileNames.rename(group.resolve(UNFINISHED), of(0));
        sync(group);
    }

    /**
     * Returns whether there are stores, but none with this number. No crash leaves that: a store is deleted only when
     * the log names a later one.
     */
    public boolean hasOnlyOthersThan(long number) throws IOException {
        return !Files.exists(of(number)) && list(group).stream().anyMatch(StoreDirectories::isNumber);
    }

    static boolean isNumber(Path path) {
        return String.valueOf(path.getFileName()).matches("\\d+");
    }

    /** Deletes the stores that earlier runs have left. */
    public void deleteAllBut(long number) throws IOException {
        deleteClaimed(store -> !store.equals(of(number)));
        list(group).stream()
                .filter(path -> !path.equals(of(number)) && !path.equals(claimOf(of(number))))
                .filter(path -> !String.valueOf(path.getFileName()).startsWith(FormerData.FORMER))
                .forEach(StoreDirectories::warnOfUnknown);
    }

    /** Deletes all stores of the group, and frees all numbers for its return. No store is open. */
    public void deleteAll() throws IOException {
        deleteClaimed(store -> true);
        for (Path path : list(group)) {
            if (isNumber(path)) {
                setAside(path);
            } else {
                warnOfUnknown(path);
            }
        }
        if (list(group).isEmpty() && !isLink(group)) {
            Files.deleteIfExists(group);
        }
    }

    private void deleteClaimed(Predicate<Path> which) throws IOException {
        delete(group.resolve(UNFINISHED));
        for (Path path : list(group)) {
            Path store = group.resolve(String.valueOf(path.getFileName()).replace(CLAIM, ""));
            if (isNumber(store) && path.equals(claimOf(store)) && which.test(store)) {
                deleteStore(store);
            }
        }
    }

    /** Deletes a store of the host, and then its claim. */
    public void deleteStore(Path store) throws IOException {
        if (isLink(store)) {
            warnOfUnknown(store);
        } else {
            delete(store);
            sync(group);
        }
        Files.deleteIfExists(claimOf(store));
    }

    /** Renames a directory whose number the host needs, and whose files may be those of the user. */
    public void setAside(Path store) throws IOException {
        List<Path> taken = list(group);
        Path kept = store;
        for (int count = 1; taken.contains(kept); count++) {
            kept = group.resolve(store.getFileName() + ".kept-" + count);
        }
        FileNames.rename(store, kept);
        sync(group);
        LOG.log(Level.WARNING, store + " is not known to be a store of this member, and was renamed to " + kept);
    }

    static void warnOfUnknown(Path path) {
        LOG.log(
                Level.WARNING,
                "the host does not use " + path + ", and keeps it because it may be yours: move it away");
    }

    /** Returns whether a path is a symbolic link, on any file system. */
    public static boolean isLink(Path path) {
        try {
            Files.readSymbolicLink(path);
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            return false;
        }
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

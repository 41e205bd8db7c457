package dev.keelraft.host.internal.disk;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.files.DiskFiles;
import dev.keelraft.wal.files.HeldLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Decides <b>whether a directory is new, whole or partial</b>, before a start writes to it. */
public final class DataDirectory {
    public static final String LOG = "raft";
    public static final String JOINING = "keel-joining";

    // Files of the log: see wal/docs/format.md.
    static final String IDENTITY = "IDENTITY";
    static final String LOCK = "LOCK";
    static final String NEW = "NEW";

    /** The small files next to the log. */
    static final List<String> FILES = List.of(KnownGroups.NAME, LostMembers.NAME, IdentityFile.NAME);

    private DataDirectory() {}

    /**
     * Returns whether a directory has nothing of a member, and false if it has a log.
     *
     * @throws IOException if a part is missing. A new log would disown the other parts
     */
    public static boolean isNew(Path directory) throws IOException {
        Path stores = directory.resolve(StoreDirectories.ALL);
        for (Path path : List.of(directory, stores)) {
            if (StoreDirectories.isLink(path) && !Files.exists(path)) {
                throw new IOException(
                        "the link " + path + " leads nowhere. Nothing was changed. Mount its disk, or create "
                                + Files.readSymbolicLink(path));
            }
        }
        if (Wal.exists(directory)) {
            return false;
        }
        List<Path> found = storesIn(directory);
        FILES.stream().map(directory::resolve).filter(Files::exists).forEach(found::add);
        if (!found.isEmpty()) {
            throw new IOException(
                    "the log " + directory.resolve(LOG) + " is missing, but the directory has "
                            + found.subList(0, Math.min(found.size(), 5))
                            + ". Nothing was changed. Put the log back, or mount its disk. To start a new member, move these files away");
        }
        return true;
    }

    /**
     * Returns whether the node of a directory has begun to join a cluster, and has not got its role yet. Such a node
     * never bootstraps, and no other node asks for a vote.
     */
    public static boolean isJoining(Path directory) {
        return Files.exists(directory.resolve(JOINING));
    }

    public static void setJoining(Path directory, boolean isJoining) throws IOException {
        if (isJoining && !isJoining(directory)) {
            TextFile.write(directory, JOINING, "");
        } else if (!isJoining && Files.deleteIfExists(directory.resolve(JOINING))) {
            StoreDirectories.sync(directory);
        }
    }

    /** Moves the data of a restore into a directory without a log. The log becomes valid with the last step. */
    public static void moveIn(Path restored, Path directory) throws IOException {
        Path from = restored.resolve(LOG);
        Path log = directory.resolve(LOG);
        TextFile.write(directory, KnownGroups.NAME, Files.readString(restored.resolve(KnownGroups.NAME)));
        if (!restored.startsWith(log)) {
            new DiskFiles().rename(from, log);
            StoreDirectories.sync(directory);
            return;
        }
        if (!Files.exists(log.resolve(LOCK))) {
            Files.createFile(log.resolve(LOCK));
        }
        try (HeldLock lock = new DiskFiles().lock(log.resolve(LOCK))) {
            if (lock == null || Wal.exists(directory)) {
                throw new IOException(
                        "another process has begun a log in " + log + ": stop it, and restore into an empty directory");
            }
            // As in Wal.create, an identity in the file NEW marks the other parts as unfinished.
            new DiskFiles().rename(from.resolve(IDENTITY), log.resolve(NEW));
            StoreDirectories.sync(log);
            Files.delete(from.resolve(LOCK));
            for (Path part : StoreDirectories.list(from)) {
                Path target = log.resolve(part.getFileName());
                StoreDirectories.delete(target);
                new DiskFiles().rename(part, target);
            }
            StoreDirectories.sync(log);
            new DiskFiles().rename(log.resolve(NEW), log.resolve(IDENTITY));
            StoreDirectories.sync(log);
        }
    }

    /** Returns the stores that have files. Empty folders and links only say where the operator wants the stores. */
    public static List<Path> storesIn(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path group : numberedIn(directory.resolve(StoreDirectories.ALL))) {
            for (Path store : numberedIn(group)) {
                if (!StoreDirectories.list(store).isEmpty()) {
                    found.add(store);
                }
            }
        }
        return found;
    }

    private static List<Path> numberedIn(Path folder) throws IOException {
        return StoreDirectories.list(folder).stream()
                .filter(path -> StoreDirectories.isNumber(path) && Files.isDirectory(path))
                .toList();
    }
}

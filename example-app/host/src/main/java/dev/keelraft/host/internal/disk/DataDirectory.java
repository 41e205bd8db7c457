package dev.keelraft.host.internal.disk;

import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Decides <b>whether a directory is new, whole or partial</b>, before a start writes to it. */
public final class DataDirectory {
    public static final String LOG = "raft";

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

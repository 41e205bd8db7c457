package dev.keelraft.host.internal.disk;

import dev.keelraft.wal.files.DiskFiles;
import dev.keelraft.wal.files.FileNames;
import dev.keelraft.wal.files.HeldLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Moves the data of a former member into a folder {@code former}, which only the operator deletes. A link or a mount
 * stays in place, and gets such a folder of its own, so no file changes its disk.
 */
public final class FormerData {
    /** Exists during a move, and has the name of the folder. */
    private static final String UNFINISHED = "keel-setting-aside";

    static final String FORMER = "former";

    private final Path directory;
    private final Path log;

    /** The folders that may be on other disks: those of the log, of the stores, and of each group's stores. */
    private final List<Path> folders = new ArrayList<>();

    private FormerData(Path directory) throws IOException {
        this.directory = directory;
        this.log = directory.resolve(DataDirectory.LOG);
        Path stores = directory.resolve(StoreDirectories.ALL);
        folders.addAll(List.of(directory, log, stores));
        folders.addAll(dataIn(stores));
    }

    /** Moves the data to {@code former}, or to the first of {@code former-2} and so on that does not exist. */
    public static void setAside(Path directory) throws IOException {
        FormerData data = new FormerData(directory);
        for (Path part : dataIn(data.log)) {
            if (isFixed(part)) {
                throw new IOException("this member was removed, but its data cannot be set aside, because " + part
                        + " is a link or a mount. Nothing was changed. Start the node with an empty directory");
            }
        }
        String name = FORMER;
        for (int number = 2; data.isTaken(name); number++) {
            name = FORMER + "-" + number;
        }
        TextFile.write(directory, UNFINISHED, name);
        data.moveAll(name);
    }

    /** Completes a move that a crash has interrupted. The log goes first, so nothing has moved while that is whole. */
    public static void finish(Path directory) throws IOException {
        List<String> name = TextFile.read(directory.resolve(UNFINISHED));
        if (!name.isEmpty()
                && !Files.exists(directory.resolve(DataDirectory.LOG).resolve("IDENTITY"))) {
            new FormerData(directory).moveAll(name.get(0));
        }
    }

    private boolean isTaken(String name) {
        return folders.stream().anyMatch(folder -> Files.exists(folder.resolve(name), LinkOption.NOFOLLOW_LINKS));
    }

    private void moveAll(String name) throws IOException {
        try (HeldLock lock = new DiskFiles().lock(directory.resolve(UNFINISHED))) {
            if (lock == null) {
                throw new IOException("another process is moving the data in " + directory + ": stop one of the two");
            }
            if (isFixed(log)) {
                move(log.resolve("IDENTITY"), name);
            }
            move(log, name);
            move(directory.resolve(StoreDirectories.ALL), name);
            for (String file : DataDirectory.FILES) {
                move(directory.resolve(file), name);
            }
            if (Files.exists(log)) {
                // See Wal.exists.
                TextFile.write(log, "NEW", "");
            }
        }
        Files.delete(directory.resolve(UNFINISHED));
        StoreDirectories.sync(directory);
    }

    private void move(Path path, String name) throws IOException {
        boolean stays = false;
        for (Path folder : folders) {
            stays |= folder.startsWith(path) && isFixed(folder);
        }
        if (stays) {
            for (Path child : dataIn(path)) {
                move(child, name);
            }
        } else if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            Path former = Files.createDirectories(path.resolveSibling(name));
            FileNames.rename(path, former.resolve(path.getFileName()));
            StoreDirectories.sync(former);
            StoreDirectories.sync(former.resolve(".."));
        }
    }

    /* A disk may also have files of its owner. */
    private static List<Path> dataIn(Path folder) throws IOException {
        return StoreDirectories.list(folder).stream()
                .filter(path -> String.valueOf(path.getFileName())
                        .matches("\\d+(\\.keel)?|IDENTITY|MARK|LOCK|OWNER|wal|snap|quarantine"))
                .toList();
    }

    /** Returns whether a path is a link or a mount. */
    private static boolean isFixed(Path path) throws IOException {
        return StoreDirectories.isLink(path)
                || (Files.isDirectory(path)
                        && !Files.getFileStore(path).equals(Files.getFileStore(path.resolve(".."))));
    }
}

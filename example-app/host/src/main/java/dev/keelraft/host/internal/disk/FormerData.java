package dev.keelraft.host.internal.disk;

import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.files.DiskFiles;
import dev.keelraft.wal.files.FileNames;
import dev.keelraft.wal.files.HeldLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves the data of a former member into a folder {@code former}, which only the operator deletes. A link or a mount
 * stays in place, and gets such a folder of its own, so no file changes its disk.
 */
public final class FormerData {
    /** Exists during a move, and has the name of the folder, and then the links and mounts. */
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
    public static void setAside(Path directory, WalIdentity removed) throws IOException {
        FormerData data = new FormerData(directory);
        // Windows moves no open file. But once the log lacks its identity, no process can open it.
        try (HeldLock lock = new DiskFiles().lock(data.log.resolve(DataDirectory.LOCK))) {
            if (lock == null || !Wal.identityIn(directory).equals(Optional.of(removed))) {
                throw new IOException(
                        "another process uses " + directory + ". Nothing was changed. Stop one of the two");
            }
            data.begin();
        }
        finish(directory);
    }

    private void begin() throws IOException {
        for (Path part : dataIn(log)) {
            if (isFixed(part)) {
                throw new IOException("this member was removed, but its data cannot be set aside, because " + part
                        + " is a link or a mount. Nothing was changed. Start the node with an empty directory");
            }
        }
        String name = FORMER;
        for (int number = 2; isTaken(name); number++) {
            name = FORMER + "-" + number;
        }
        List<String> lines = new ArrayList<>(List.of(name));
        for (Path folder : folders) {
            if (!folder.equals(directory) && isFixed(folder)) {
                Files.createDirectory(folder.resolve(name));
                StoreDirectories.sync(folder);
                lines.add(directory.relativize(folder).toString());
            }
        }
        Files.createDirectories(formerLog(name));
        TextFile.write(directory, UNFINISHED, String.join("\n", lines));
        moveInto(formerLog(name), log.resolve(DataDirectory.IDENTITY));
    }

    /**
     * Completes a move that has begun with the identity of the log.
     *
     * @throws IOException if a disk is missing. Its empty mount point must not pass for data that has moved
     */
    public static void finish(Path directory) throws IOException {
        List<String> lines = TextFile.read(directory.resolve(UNFINISHED));
        if (lines.isEmpty() || Files.exists(directory.resolve(DataDirectory.LOG).resolve(DataDirectory.IDENTITY))) {
            return;
        }
        FormerData data = new FormerData(directory);
        String name = lines.get(0);
        List<Path> proofs = new ArrayList<>();
        lines.stream()
                .skip(1)
                .forEach(fixed -> proofs.add(directory.resolve(fixed).resolve(name)));
        proofs.add(data.formerLog(name).resolve(DataDirectory.IDENTITY));
        for (Path proof : proofs) {
            if (!Files.exists(proof)) {
                throw new IOException(
                        "the data of a removed member was being set aside, but " + proof
                                + " is missing. Nothing was changed. Mount its disk, or start the node with an empty directory");
            }
        }
        data.moveAll(name);
    }

    private Path formerLog(String name) throws IOException {
        return isFixed(log) ? log.resolve(name) : directory.resolve(name).resolve(DataDirectory.LOG);
    }

    private boolean isTaken(String name) {
        return folders.stream().anyMatch(folder -> Files.exists(folder.resolve(name), LinkOption.NOFOLLOW_LINKS));
    }

    private void moveAll(String name) throws IOException {
        try (HeldLock lock = new DiskFiles().lock(directory.resolve(UNFINISHED))) {
            if (lock == null) {
                throw new IOException("another process is moving the data in " + directory + ": stop one of the two");
            }
            for (Path part : isFixed(log) ? dataIn(log) : StoreDirectories.list(log)) {
                moveInto(formerLog(name), part);
            }
            move(directory.resolve(StoreDirectories.ALL), name);
            for (String file : DataDirectory.FILES) {
                move(directory.resolve(file), name);
            }
            DataDirectory.setJoining(directory, true);
            if (isFixed(log)) {
                // See Wal.exists.
                TextFile.write(log, DataDirectory.NEW, "");
            } else {
                Files.deleteIfExists(log);
                StoreDirectories.sync(directory);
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
            moveInto(path.resolveSibling(name), path);
        }
    }

    private static void moveInto(Path former, Path path) throws IOException {
        Files.createDirectories(former);
        StoreDirectories.sync(former.resolve(".."));
        FileNames.rename(path, former.resolve(path.getFileName()));
        StoreDirectories.sync(former);
        StoreDirectories.sync(path.resolveSibling("."));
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

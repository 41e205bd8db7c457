package dev.keelraft.multiraft.internal.files;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes the small files of a process durable, which lie beside its log. */
public final class Directory {
    private Directory() {}

    /** Replaces a file, so that a crash leaves the old one or the new one. */
    public static void replace(Path file, byte[] content) throws IOException {
        Path draft = Files.write(file.resolveSibling(file.getFileName() + ".new"), content);
        sync(draft);
        Files.move(draft, file, ATOMIC_MOVE);
        if (isOnWindows(file)) {
            sync(file); // NTFS then commits its journal, which has the new name.
        }
        syncNames(file.resolveSibling("."));
    }

    private static void sync(Path file) throws IOException {
        try (FileChannel written = FileChannel.open(file, WRITE)) {
            written.force(true);
        }
    }

    private static boolean isOnWindows(Path path) {
        return path.getFileSystem().getSeparator().equals("\\");
    }

    /** Makes the names in a directory durable. Windows cannot open a directory, and journals its names. */
    public static void syncNames(Path directory) throws IOException {
        if (!isOnWindows(directory)) {
            try (FileChannel names = FileChannel.open(directory.normalize(), READ)) {
                names.force(true);
            }
        }
    }
}

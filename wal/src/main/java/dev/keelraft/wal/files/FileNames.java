package dev.keelraft.wal.files;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/** Renames files and makes their names durable, as far as the operating system allows. Keel's hosts use this too. */
public final class FileNames {
    /** The pauses between the attempts to rename double from 1 ms up to this one, and last 2 s together. */
    private static final int LAST_PAUSE_MILLIS = 1024;

    private FileNames() {}

    /**
     * Returns whether a path is in a file system of Windows. This does not depend on an error: on other systems, a
     * directory that cannot be opened must not look as if it was synced.
     */
    static boolean isOfWindows(Path path) {
        Set<String> views = path.getFileSystem().supportedFileAttributeViews();
        return views.contains("dos") && !views.contains("posix");
    }

    /**
     * Makes the names in a directory durable. Does nothing on Windows, where the JDK cannot open a directory. Unlike
     * {@link DiskFiles#syncDirectory}, this fails on an interrupted thread.
     */
    public static void sync(Path directory) throws IOException {
        if (!isOfWindows(directory)) {
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    /**
     * Writes a small file durably, so that a crash leaves the old content or the new one. A crash may also leave a draft
     * with the suffix {@code .new}, which the next call overwrites. Calls for one file must not overlap.
     */
    public static void replace(Path file, byte[] content) throws IOException {
        Path draft = Files.write(file.resolveSibling(file.getFileName() + ".new"), content);
        flush(draft);
        rename(draft, file);
        if (isOfWindows(file)) {
            flush(file); // NTFS then makes the new name durable: see DiskFiles.
        }
        sync(file.resolveSibling(""));
    }

    private static void flush(Path file) throws IOException {
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    /**
     * Renames a file or a directory atomically, and replaces an existing file. Windows refuses to replace a file that
     * is open, and to rename a directory with an open file, so the caller closes such files first. A virus scanner may
     * open any new file for a moment. Therefore a rename that Windows has refused is repeated for two seconds.
     */
    public static void rename(Path from, Path to) throws IOException {
        for (int pauseMillis = 1; ; pauseMillis *= 2) {
            try {
                Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
                return;
            } catch (FileSystemException e) {
                if (!isOfWindows(from) || !mayBeInUse(e) || pauseMillis > LAST_PAUSE_MILLIS) {
                    throw e;
                }
            }
            pause(pauseMillis);
        }
    }

    /* ERROR_SHARING_VIOLATION has no exception class of its own, and its text is in the user's language. */
    private static boolean mayBeInUse(FileSystemException e) {
        return e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
    }

    private static void pause(int millis) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            wasInterrupted = true;
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

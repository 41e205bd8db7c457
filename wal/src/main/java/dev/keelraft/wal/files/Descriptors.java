package dev.keelraft.wal.files;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Finds the open files of another process. Only Linux shows them, to the same user and to root. */
public final class Descriptors {
    private Descriptors() {}

    /** Returns whether a process is known to have a file open. This does not open the file, and so ends no lock. */
    public static boolean hasOpen(ProcessHandle process, Path file) {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
            return descriptors.anyMatch(descriptor -> isSame(descriptor, file));
        } catch (IOException | UncheckedIOException _) {
            return false;
        }
    }

    private static boolean isSame(Path descriptor, Path file) {
        try {
            return Files.isSameFile(descriptor, file);
        } catch (IOException _) {
            return false; // The process has closed the descriptor meanwhile.
        }
    }
}

package dev.keelraft.sqlite;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Measures the files in which SQLite sorts and keeps intermediate rows. SQLite has no limit for them, and deletes their
 * names at once. Only Linux shows them; elsewhere both numbers are 0.
 */
final class TemporaryFiles {
    private TemporaryFiles() {}

    /** Returns how many bytes the calling thread has written to any file. */
    static long writtenByThread() {
        try {
            return Files.readAllLines(Path.of("/proc/thread-self/io")).stream()
                    .filter(line -> line.startsWith("wchar: "))
                    .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                    .sum();
        } catch (IOException otherSystem) {
            return 0;
        }
    }

    /** Returns the size of the temporary files of all connections in this process. */
    static long bytes() {
        return Stream.of(Objects.requireNonNullElse(new File("/proc/self/fd").listFiles(), new File[0]))
                .filter(TemporaryFiles::isOfSqlite)
                .mapToLong(File::length)
                .sum();
    }

    private static boolean isOfSqlite(File descriptor) {
        try {
            return Files.readSymbolicLink(descriptor.toPath()).toString().contains("/etilqs_");
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }
}

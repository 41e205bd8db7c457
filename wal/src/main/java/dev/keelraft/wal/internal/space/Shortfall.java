package dev.keelraft.wal.internal.space;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.NoSpaceException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Refuses to fill a file that is known not to fit. Each attempt would fill the rest of the disk, only to delete the file
 * again. Thread-safe.
 */
/*
 * The free space that a file system reports is no proof: root may use more, and zeros take no space if they are
 * compressed. So an attempt is omitted only if an earlier one has failed that lacked no more bytes.
 */
final class Shortfall {
    private final FileLayer files;
    private final Path directory;

    /** How many bytes the last failed attempt lacked, by the report of the file system. */
    private volatile long failedBytes = Long.MAX_VALUE;

    interface Attempt {
        void run() throws IOException;
    }

    Shortfall(FileLayer files, Path directory) {
        this.files = files;
        this.directory = directory;
    }

    /** Runs an attempt that needs so many new bytes, or throws {@link NoSpaceException} at once. */
    void take(long bytes, Attempt attempt) throws IOException {
        long usable = bytes > 0 ? files.usableBytes(directory) : -1;
        // A report of 0 stays the same while the blocks that are reserved for root become free.
        long lackingBytes = usable > 0 ? bytes - usable : 0;
        if (lackingBytes >= failedBytes) {
            throw new NoSpaceException("the log needs " + bytes + " more bytes, but only " + usable + " are free");
        }
        try {
            attempt.run();
        } catch (NoSpaceException e) {
            if (lackingBytes > 0) {
                failedBytes = lackingBytes;
            }
            throw e;
        }
    }

    /** Allows the next attempt, because the log has deleted files, which a file system may report late. */
    void forget() {
        failedBytes = Long.MAX_VALUE;
    }
}

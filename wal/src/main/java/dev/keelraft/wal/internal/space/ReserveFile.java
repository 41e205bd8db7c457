package dev.keelraft.wal.internal.space;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.NoSpaceException;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The file that keeps the disk space of the {@link Reserve}, also while the log is closed. On a full disk it
 * becomes the next segment. No data depends on it, so it may be missing, or have any length and content.
 */
final class ReserveFile {
    private static final long MAX_EXTRA_BYTES = 1 << 20;
    private static final int PIECE_BYTES = 64 << 10;

    private final FileLayer files;
    private final Layout layout;
    private final Shortfall shortfall;
    private long bytes;

    ReserveFile(FileLayer files, Layout layout, Shortfall shortfall) throws IOException {
        this.files = files;
        this.layout = layout;
        this.shortfall = shortfall;
        measure();
    }

    long bytes() {
        return bytes;
    }

    /** Reads the length again, because an operator may have deleted the file, or have made it part of a copy. */
    void measure() throws IOException {
        if (files.exists(layout.reserve()) && files.isLinked(layout.reserve())) {
            files.delete(layout.reserve());
        }
        bytes = files.exists(layout.reserve()) ? files.stamp(layout.reserve()).bytes() : 0;
    }

    /**
     * Lets the file grow a little beyond a length, so that few new groups wait for a sync.
     *
     * @throws NoSpaceException if there is no space; the file keeps at least its old length
     */
    void growTo(long leastBytes) throws IOException {
        measure();
        Path path = layout.reserve();
        boolean isNew = !files.exists(path);
        try (OpenFile file = isNew ? files.create(path) : files.open(path)) {
            long wanted = SegmentHeader.wholePages(leastBytes + Math.min(leastBytes / 8, MAX_EXTRA_BYTES));
            if (isNew) {
                shortfall.take(wanted, () -> fill(file, 0, wanted));
            } else {
                fill(file, bytes, wanted);
            }
            file.force(true);
        } catch (NoSpaceException e) {
            if (isNew) {
                delete(); // The host needs the last bytes of the disk for its snapshots.
            }
            throw e;
        }
        files.syncDirectory(layout.segments());
        measure();
    }

    /* Not with zeros: a copy of the directory may turn those into a hole. */
    private static void fill(OpenFile file, long from, long to) throws IOException {
        byte[] ones = new byte[PIECE_BYTES];
        Arrays.fill(ones, (byte) 1);
        for (long at = from; at < to; at += PIECE_BYTES) {
            file.write(ByteBuffer.wrap(ones, 0, (int) Math.min(PIECE_BYTES, to - at)), at);
        }
    }

    /** Opens the file, which then belongs to the caller. */
    OpenFile take() throws IOException {
        OpenFile file = files.open(layout.reserve());
        bytes = 0;
        return file;
    }

    /** Gives the space back to the file system. Returns whether there was a file. */
    boolean delete() throws IOException {
        bytes = 0;
        boolean exists = files.exists(layout.reserve());
        if (exists) {
            files.delete(layout.reserve());
        }
        return exists;
    }
}

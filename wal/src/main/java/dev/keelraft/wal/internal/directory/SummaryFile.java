package dev.keelraft.wal.internal.directory;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.internal.format.SegmentHeader;
import dev.keelraft.wal.internal.format.SummaryReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** Reads and writes the file with the summary of a segment. The log works without that file, so no failure is thrown. */
public final class SummaryFile {
    /** The limit of a single call. The JDK keeps a direct buffer for each thread, as large as its largest call. */
    private static final int PIECE_BYTES = 256 << 10;

    private SummaryFile() {}

    /** Returns the summary of a segment; empty if it is missing, damaged, or not of these frames. */
    public static Optional<SummaryReader> read(
            FileLayer files, Layout layout, SegmentHeader header, SegmentHeader next) {
        try (OpenFile file = files.openToRead(layout.summary(header.sequence()))) {
            if (file.size() > Math.min(header.fileBytes(), Integer.MAX_VALUE - PIECE_BYTES)) {
                return Optional.empty();
            }
            return SummaryReader.of(readInPieces(file, (int) file.size()), header, next);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Replaces the summary of a segment, and syncs it. Returns whether it is durable after the next sync of its directory. */
    public static boolean write(FileLayer files, Layout layout, long sequence, ByteBuffer content) {
        Path path = layout.summary(sequence);
        try {
            files.deleteIfExists(path);
            try (OpenFile file = files.create(path)) {
                writeInPieces(file, content, 0);
                file.force(true);
            }
            return true;
        } catch (IOException e) {
            discard(files, path);
            return false;
        }
    }

    /** Returns the first bytes of a file. */
    public static ByteBuffer readInPieces(OpenFile file, int bytes) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(bytes);
        for (int at = 0; at < bytes; at += PIECE_BYTES) {
            file.read(pieceOf(content, at), at);
        }
        return content;
    }

    /** Writes a buffer at an offset of a file, and leaves its position at 0. */
    public static void writeInPieces(OpenFile file, ByteBuffer content, long offset) throws IOException {
        for (int at = 0; at < content.limit(); at += PIECE_BYTES) {
            file.write(pieceOf(content, at), offset + at);
        }
    }

    private static ByteBuffer pieceOf(ByteBuffer content, int at) {
        return content.slice(at, Math.min(PIECE_BYTES, content.limit() - at));
    }

    /* A part would keep space of a full disk. After a failed sync, the file may be whole only in the page cache. */
    private static void discard(FileLayer files, Path path) {
        try {
            files.deleteIfExists(path);
        } catch (IOException e) {
            // Each open checks the file.
        }
    }
}

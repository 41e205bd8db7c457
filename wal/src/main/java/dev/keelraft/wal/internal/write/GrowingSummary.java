package dev.keelraft.wal.internal.write;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.directory.SummaryFile;
import dev.keelraft.wal.internal.format.FrameBuffer;
import dev.keelraft.wal.internal.format.LogEnd;
import dev.keelraft.wal.internal.format.SegmentHeader;
import dev.keelraft.wal.internal.format.Summary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The summary of the last segment. Creations and removals of groups make it nearly as long as the segment. So its first rows then
 * wait in its file, and not on the heap. No open uses that file until it is complete.
 */
final class GrowingSummary {
    /** The limit for whole records on the heap. The states of a few thousand groups stay below it. */
    private static final int MAX_RECORD_BYTES = 512 << 10;

    private final FileLayer files;
    private final Layout layout;
    private final Summary rows;

    /** The rows in the file. */
    private final CRC32C checksum = new CRC32C();

    private int storedBytes;

    /** After a failed write, all further rows of the segment stay on the heap. */
    private boolean hasFailed;

    GrowingSummary(FileLayer files, Layout layout, Summary rows) {
        this.files = files;
        this.layout = layout;
        this.rows = rows;
    }

    void addLastOf(FrameBuffer frames) {
        frames.addLastTo(rows);
    }

    /** Moves the rows to the file if they are too long. The open must have deleted its leftovers. */
    void relieveHeap(long sequence) {
        if (hasFailed || rows.recordBytes() <= MAX_RECORD_BYTES) {
            return;
        }
        Path path = layout.summary(sequence);
        ByteBuffer complete = rows.completeRows();
        try (OpenFile file = storedBytes == 0 ? files.create(path) : files.open(path)) {
            SummaryFile.writeInPieces(file, complete, storedBytes);
        } catch (IOException e) {
            hasFailed = true;
            return;
        }
        storedBytes += complete.limit();
        checksum.update(complete);
        rows.dropCompleteRows();
    }

    /** Returns the content of the file, valid until the next change; empty if the first rows are lost. */
    Optional<ByteBuffer> finish(SegmentHeader header, LogEnd end) {
        if (storedBytes > 0) {
            try (OpenFile file = files.openToRead(layout.summary(header.sequence()))) {
                ByteBuffer stored = SummaryFile.readInPieces(file, storedBytes);
                CRC32C found = new CRC32C();
                found.update(stored.duplicate());
                if (found.getValue() != checksum.getValue()) {
                    return Optional.empty();
                }
                rows.prepend(stored);
            } catch (IOException e) {
                return Optional.empty();
            }
        }
        return Optional.of(rows.finish(header, end));
    }

    /** Begins the next segment. */
    void clear() {
        if (storedBytes > 0) {
            rows.dropCompleteRows();
        }
        rows.clear();
        checksum.reset();
        storedBytes = 0;
        hasFailed = false;
    }
}

package dev.keelraft.wal;

import dev.keelraft.testkit.internal.Inode;
import dev.keelraft.wal.internal.format.Frame;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** What a program has done with {@link MemoryFiles} since the counting began. */
final class FileCounts {
    long reads;
    long readBytes;

    /** Reads that begin before the previous read of the same file. */
    long backwardReads;

    /** The bytes of writes that begin with a frame. */
    long frameBytes;

    long writtenBytes;

    /** Opens of files for reading. */
    long opens;

    long syncs;
    long listedNames;

    /** Segments that were deleted, or renamed for reuse. */
    long freedSegments;

    private final Map<Inode, Long> readPositions = new HashMap<>();

    void read(Inode file, long position, int bytes) {
        reads++;
        readBytes += bytes;
        backwardReads += position < readPositions.getOrDefault(file, 0L) ? 1 : 0;
        readPositions.put(file, position);
    }

    void write(ByteBuffer bytes) {
        writtenBytes += bytes.remaining();
        if (bytes.remaining() >= Frame.HEADER_BYTES && bytes.getInt(bytes.position()) == Frame.MAGIC) {
            frameBytes += bytes.remaining();
        }
    }

    void change(String verb, String name) {
        switch (verb) {
            case "force", "sync" -> syncs++;
            case "delete", "rename" -> freedSegments += name.endsWith(".wal") ? 1 : 0;
            default -> {}
        }
    }
}

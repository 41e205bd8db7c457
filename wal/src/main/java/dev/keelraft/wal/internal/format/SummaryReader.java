package dev.keelraft.wal.internal.format;

import dev.keelraft.model.HardState;
import dev.keelraft.wal.files.OpenFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the rows of a {@link Summary} one after the other. Not thread-safe. */
public final class SummaryReader {
    private final byte[] in;
    private final int end;
    private final RecordReader records;
    private int at = Summary.HEAD_BYTES;

    /* The last row. */
    private int kind;
    private int rowBytes;
    private int flags;
    private int count;
    private long group;
    private long firstIndex;
    private long term;
    private long currentTerm;
    private long vote;
    private long commitIndex;

    @SuppressWarnings("ByteBufferBackingArray") // The buffer begins at 0.
    private SummaryReader(ByteBuffer file) {
        this.in = file.array();
        this.end = file.limit() - Integer.BYTES;
        this.records = new RecordReader(file, RecordReader.Source.SUMMARY);
    }

    /**
     * Returns a reader if a file is an intact summary of a segment. The chain in the header of the next segment fixes the
     * whole content, so no summary of other frames passes.
     *
     * @param file has an array, and begins at 0
     */
    public static Optional<SummaryReader> of(ByteBuffer file, SegmentHeader header, SegmentHeader next) {
        int end = file.order(ByteOrder.LITTLE_ENDIAN).limit() - Integer.BYTES;
        boolean fits = end > Summary.HEAD_BYTES
                && file.getInt(end) == new Checksum().of(file, 0, end)
                && file.getLong(0) == Summary.MAGIC
                && file.getLong(8) == header.salt()
                && file.getLong(16) == next.previousBytes()
                && file.getLong(24) == next.firstBatch() - 1
                && file.getInt(32) == next.previousChain();
        return fits ? Optional.of(new SummaryReader(file)) : Optional.empty();
    }

    /**
     * Returns whether a segment lacks the last frame of this summary, and has other intact frames. A copy of a directory that has run
     * by itself has such segments. Their entries can have the right indexes and terms, so no read would notice.
     */
    public boolean isOfOtherHistory(Path path, OpenFile segment, SegmentHeader next) {
        ByteBuffer last = ByteBuffer.allocate(Frame.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        try {
            segment.read(last, Math.max(0, next.previousBytes() - (int) Summary.INTS.get(in, 36)));
            if (last.getInt(Frame.CHAIN) == next.previousChain()) {
                return false;
            }
            SegmentReader frames = new SegmentReader(path, segment, SegmentReader.noScratch());
            Summary intact = new Summary();
            long offset = SegmentHeader.BYTES;
            for (; frames.nextFrame(offset); offset += frames.frameBytes()) {
                frames.addTo(intact);
            }
            return offset >= next.previousBytes() || !intact.isStartOf(in);
        } catch (IOException | MalformedRecordException damage) {
            return false;
        }
    }

    /** Moves to the next row. Returns false at the end. */
    public boolean next() throws MalformedRecordException {
        if (at == end) {
            return false;
        }
        kind = upTo(Summary.COMMANDS_AND_STATE);
        rowBytes = 8 * upTo((Frame.HEADER_BYTES + Frame.MAX_PAYLOAD_BYTES) / 8);
        if (hasRecords()) {
            flags = upTo(Frame.COPIES | Frame.EARLY_REMOVAL);
            check(Integer.BYTES <= end - at);
            int bytes = (int) Summary.INTS.get(in, at);
            at += Integer.BYTES;
            check(bytes >= 0 && bytes <= end - at);
            records.begin(at, at + bytes);
            at += bytes;
            return true;
        }
        group = number();
        count = upTo(rowBytes);
        firstIndex = count > 0 ? number() : 0;
        term = count > 0 ? number() : 0;
        currentTerm = hasHardState() ? number() : 0;
        vote = hasHardState() ? number() : 0;
        commitIndex = hasHardState() ? number() : 0;
        check((firstIndex | (firstIndex + count) | term | currentTerm | commitIndex) >= 0);
        return true;
    }

    private int upTo(long max) throws MalformedRecordException {
        long found = number();
        check(found >= 0 && found <= max);
        return (int) found;
    }

    private long number() throws MalformedRecordException {
        check(at < end);
        int first = in[at++];
        if (first >= 0) {
            return first;
        }
        // The checksum follows the rows, so the array has this byte.
        int second = in[at];
        if (second >= 0 && at < end) {
            at++;
            return (first & 127) | second << 7;
        }
        return rest(first & 127);
    }

    private long rest(long low) throws MalformedRecordException {
        long value = low;
        for (int shift = 7; ; shift += 7) {
            check(at < end && shift < Long.SIZE);
            int part = in[at++];
            value |= (long) (part & 127) << shift;
            if (part >= 0) {
                return value;
            }
        }
    }

    private static void check(boolean holds) throws MalformedRecordException {
        if (!holds) {
            throw new MalformedRecordException("a row is cut off, or has an invalid number");
        }
    }

    /** Returns whether the row is one frame with its records. Otherwise it has only commands of one term, and a hard state. */
    public boolean hasRecords() {
        return kind == Summary.RECORDS;
    }

    public RecordReader records() {
        return records;
    }

    public int frameFlags() {
        return flags;
    }

    /** Returns the length of all frames of the row. */
    public int frameBytes() {
        return rowBytes;
    }

    public long group() {
        return group;
    }

    public int commandCount() {
        return count;
    }

    public long firstIndex() {
        return firstIndex;
    }

    public long term() {
        return term;
    }

    private boolean hasHardState() {
        return kind == Summary.COMMANDS_AND_STATE;
    }

    /** Returns the last hard state in the frames of the row, or {@link HardState#EMPTY}. */
    public HardState hardState() {
        return new HardState(currentTerm, vote, commitIndex);
    }
}

package dev.keelraft.wal.internal.read;

import dev.keelraft.wal.internal.index.FrameIndex;
import dev.keelraft.wal.internal.index.Segments;
import dev.keelraft.wal.internal.state.TermRuns;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the frames of a group's entries.
 *
 * @param terms change together with the index of the frames
 */
public record FramePlaces(Segments segments, long group, FrameIndex frames, TermRuns terms) {
    /** Returns the frame of an entry. Any thread may call this. */
    public FramePlace of(long index) {
        synchronized (frames) {
            return ofRow(frames.rowOf(index));
        }
    }

    /**
     * Returns the frame of an entry, and the next ones before the index {@code end}, until they have so many bytes or are so
     * many. The index of the frames must not change meanwhile.
     */
    public List<FramePlace> from(long index, long end, long bytes, int maxCount) {
        List<FramePlace> places = new ArrayList<>();
        long leftBytes = bytes;
        int row = frames.rowOf(index);
        do {
            places.add(ofRow(row++));
            leftBytes -= places.getLast().bytes();
        } while (leftBytes > 0 && places.getLast().endIndex() < end && places.size() < maxCount);
        return places;
    }

    private FramePlace ofRow(int row) {
        long lsn = frames.lsn(row);
        long end = frames.endIndex(row);
        return new FramePlace(
                segments.holding(lsn),
                lsn,
                frames.bytes(row),
                frames.firstIndex(row),
                end,
                group,
                terms.term(end - 1),
                frames);
    }
}

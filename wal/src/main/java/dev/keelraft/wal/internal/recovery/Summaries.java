package dev.keelraft.wal.internal.recovery;

import dev.keelraft.wal.files.FileLayer;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.directory.SummaryFile;
import dev.keelraft.wal.internal.format.LogEnd;
import dev.keelraft.wal.internal.format.SegmentReader;
import dev.keelraft.wal.internal.format.Summary;
import dev.keelraft.wal.internal.index.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The summaries of the segments that an open has had to read. They wait on the heap until the log is accepted. So a refused
 * log stays unchanged, and a damaged segment never replaces its own summary.
 */
public final class Summaries {
    private final Summary last = new Summary();
    private final List<Unwritten> unwritten = new ArrayList<>();

    private record Unwritten(Segment segment, ByteBuffer content) {}

    void add(SegmentReader frame) {
        frame.addTo(last);
    }

    /** Ends a segment that has a successor. */
    void seal(Segment segment, LogEnd end) {
        ByteBuffer content = last.finish(segment.header(), end);
        unwritten.add(
                new Unwritten(segment, ByteBuffer.allocate(content.limit()).put(content)));
        last.clear();
    }

    /** Returns the frames of the last segment, for the writer. */
    public Summary ofLastSegment() {
        return last;
    }

    /** Writes the summaries, as far as the disk takes them. MARK must durably name the last segment. */
    public void write(FileLayer files, Layout layout) {
        unwritten.removeIf(
                each -> !SummaryFile.write(files, layout, each.segment().sequence(), each.content()));
        try {
            if (!unwritten.isEmpty()) {
                files.syncDirectory(layout.segments());
            }
            unwritten.forEach(each -> each.segment().groups().markSummarized());
        } catch (IOException e) {
            // A power loss may cost the next open the same reads.
        }
        unwritten.clear();
    }
}

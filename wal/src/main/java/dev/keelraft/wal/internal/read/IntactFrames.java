package dev.keelraft.wal.internal.read;

import dev.keelraft.wal.internal.format.Checksum;
import dev.keelraft.wal.internal.format.Frame;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordReader;
import dev.keelraft.wal.internal.format.SegmentHeader;
import dev.keelraft.wal.internal.index.FrameIndex.Found;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Finds the frames that are left of a joined row whose read has failed. A read checks each of them again, also its terms. */
final class IntactFrames {
    private static final int PAGE_BYTES = SegmentHeader.BYTES;

    private IntactFrames() {}

    /** Returns those with entries of the group, in the order of the file. */
    static List<Found> in(FramePlace row) {
        ByteBuffer bytes = readPages(row);
        Checksum checksum = new Checksum();
        List<Found> found = new ArrayList<>();
        for (int at = 0; at < row.bytes(); ) {
            int length = row.lengthOfWhole(bytes, at, checksum);
            if (length > 0) {
                add(found, row, bytes.slice(at, length).order(ByteOrder.LITTLE_ENDIAN), row.lsn() + at);
            }
            at += Math.max(Long.BYTES, length);
        }
        return found;
    }

    private static ByteBuffer readPages(FramePlace row) {
        ByteBuffer bytes = ByteBuffer.allocate(row.bytes()).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at < row.bytes() && row.offset() >= 0; ) {
            int length = (int) Math.min(row.bytes() - at, PAGE_BYTES - (row.offset() + at) % PAGE_BYTES);
            try {
                row.segment().file().read(bytes.slice(at, length), row.offset() + at);
            } catch (IOException badBlock) {
                // The checksums of its frames fail.
            }
            at += length;
        }
        return bytes;
    }

    private static void add(List<Found> found, FramePlace row, ByteBuffer frame, long lsn) {
        RecordReader records = new RecordReader(frame.position(Frame.HEADER_BYTES));
        long first = Long.MAX_VALUE;
        long end = 0;
        try {
            while (records.next()) {
                if (row.isOwnEntry(records)) {
                    first = Math.min(first, records.index());
                    end = records.index() + 1;
                }
            }
        } catch (MalformedRecordException e) {
            return;
        }
        if (first < end) {
            found.add(new Found(first, end, lsn, frame.limit()));
        }
    }
}

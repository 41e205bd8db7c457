package dev.keelraft.wal.internal.read;

import dev.keelraft.wal.internal.format.MalformedRecordException;
import dev.keelraft.wal.internal.format.RecordReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads frames for one consumer. It keeps the last one, and its position in there, and decodes only what is requested. */
public final class FrameCursor {
    private static final long NONE = -1;

    /** A frame that could not be read at its place. */
    public static final class Unreadable extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient FramePlace place;
        private final Exception reason;

        Unreadable(FramePlace place, Exception reason) {
            super(reason);
            this.place = place;
            this.reason = reason;
        }

        public FramePlace place() {
            return place;
        }

        public Exception reason() {
            return reason;
        }
    }

    private final FileReads fileReads;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    /* The last frame, and the entry at which its records stand, or 0. */
    private long lsn = NONE;
    private ByteBuffer payload = buffer;
    private RecordReader records = new RecordReader(buffer);
    private long index;

    public FrameCursor(FileReads fileReads) {
        this.fileReads = fileReads;
    }

    /** Adds at least one entry to a request, or completes it. The first frame has its next entry. */
    public void read(List<FramePlace> frames, long lastIndex, EntryRequest request) throws Unreadable {
        FramePlace place = frames.getFirst();
        try {
            if (place.lsn() == lsn && place.bytes() == payload.limit()) {
                addEntries(place, lastIndex, request);
                return;
            }
            lsn = NONE;
            // With gaps of at most half a frame, a scan reads less than twice the frames of its group.
            FrameScanner scanner =
                    new FrameScanner(frames, bufferFor(frames), length -> length / 2, fileReads::countForConsumer);
            for (int i = 0; i < frames.size() && !request.isComplete(); i++) {
                place = frames.get(i);
                payload = scanner.nextPayload();
                lsn = place.lsn();
                rewind();
                addEntries(place, lastIndex, request);
            }
        } catch (IOException | MalformedRecordException e) {
            lsn = NONE;
            throw new Unreadable(place, e);
        }
    }

    private ByteBuffer bufferFor(List<FramePlace> frames) {
        int bytes = FrameScanner.bufferBytesFor(frames);
        if (bytes > buffer.capacity() || buffer.capacity() > Math.max(FrameScanner.WINDOW_BYTES, 2L * bytes)) {
            buffer = ByteBuffer.allocate(bytes < FrameScanner.WINDOW_BYTES / 2 ? 2 * bytes : bytes);
        }
        return buffer;
    }

    private void rewind() {
        records = FramePlace.recordsOf(payload);
        index = 0;
    }

    private void addEntries(FramePlace place, long lastIndex, EntryRequest request) throws MalformedRecordException {
        if (index > request.next()) {
            rewind();
        }
        long end = Math.min(place.endIndex(), lastIndex + 1);
        request.maybeSkip(end, place.bytes());
        while (request.next() < end && !request.isComplete()) {
            while (index != request.next()) {
                if (!records.next()) {
                    throw new MalformedRecordException("its frame no longer has entry " + request.next());
                }
                index = place.isOwnEntry(records) ? records.index() : index;
            }
            if (request.admits(records.dataBytes())) {
                request.offer(records.entry());
            }
        }
    }
}

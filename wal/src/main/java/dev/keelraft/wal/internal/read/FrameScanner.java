package dev.keelraft.wal.internal.read;

import dev.keelraft.wal.internal.format.Checksum;
import dev.keelraft.wal.internal.format.MalformedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntUnaryOperator;

/** Reads a list of frames in its order. Frames that follow each other closely in a file share one read. */
public final class FrameScanner {
    /** The limit of a read for several frames. */
    public static final int WINDOW_BYTES = 256 << 10;

    private final List<FramePlace> frames;
    private final IntUnaryOperator maxGapBytes;
    private final IntConsumer counter;
    private final Checksum checksum = new Checksum();
    private ByteBuffer window;
    private long windowLsn;

    /** The first frame that is not decoded yet, and the first that is not read yet. */
    private int next;

    private int end;

    /** Whether a read has failed. The cause may be in a gap, or in a frame that is not needed. */
    private boolean readsSingly;

    /**
     * Prepares the reads.
     *
     * @param buffer is used if it is large enough
     * @param maxGapBytes returns how many other bytes may be read to reach a frame of a given length
     * @param counter gets the length of each read
     */
    public FrameScanner(List<FramePlace> frames, ByteBuffer buffer, IntUnaryOperator maxGapBytes, IntConsumer counter) {
        this.counter = counter;
        this.frames = frames;
        this.window = buffer;
        this.maxGapBytes = maxGapBytes;
    }

    /** Returns a length of the buffer that is usually enough. */
    static int bufferBytesFor(List<FramePlace> frames) {
        int bytes = frames.get(0).bytes();
        for (int i = 1; i < frames.size() && bytes < WINDOW_BYTES; i++) {
            bytes = Math.min(WINDOW_BYTES, bytes + frames.get(i).bytes());
        }
        return bytes;
    }

    /** Returns all valid entries of the next frame. */
    public Block next() throws IOException, MalformedRecordException {
        long first = frames.get(next).firstIndex();
        return next(first, first, Long.MAX_VALUE);
    }

    /** Returns entries of the next frame, as {@link FramePlace#decode} describes. */
    Block next(long from, long index, long atMostBytes) throws IOException, MalformedRecordException {
        FramePlace frame = frames.get(next);
        try {
            return frame.decode(nextBytes(), checksum, from, index, atMostBytes);
        } catch (IOException | MalformedRecordException e) {
            frame.isolateDamage();
            throw e;
        }
    }

    /** Returns the checked bytes of the next frame. They are valid until the next call. */
    ByteBuffer nextPayload() throws IOException, MalformedRecordException {
        FramePlace frame = frames.get(next);
        try {
            return frame.checked(nextBytes(), checksum);
        } catch (IOException | MalformedRecordException e) {
            frame.isolateDamage();
            throw e;
        }
    }

    private ByteBuffer nextBytes() throws IOException {
        if (next == end) {
            fill();
        }
        FramePlace frame = frames.get(next++);
        return window.slice((int) (frame.lsn() - windowLsn), frame.bytes()).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void fill() throws IOException {
        FramePlace first = frames.get(next);
        windowLsn = first.lsn();
        end = next + 1;
        while (!readsSingly && end < frames.size() && isClose(frames.get(end - 1), frames.get(end))) {
            end++;
        }
        int bytes = (int) (frames.get(end - 1).endLsn() - windowLsn);
        if (window.capacity() < bytes) {
            window = ByteBuffer.allocate(bytes);
        }
        try {
            first.read(window, bytes);
            counter.accept(bytes);
        } catch (IOException e) {
            if (end == next + 1) {
                throw e;
            }
            readsSingly = true;
            fill();
        }
    }

    private boolean isClose(FramePlace before, FramePlace frame) {
        return frame.segment().sequence() == before.segment().sequence()
                && frame.lsn() >= before.lsn()
                && frame.lsn() - before.endLsn() <= maxGapBytes.applyAsInt(frame.bytes())
                && frame.endLsn() - windowLsn <= WINDOW_BYTES;
    }
}

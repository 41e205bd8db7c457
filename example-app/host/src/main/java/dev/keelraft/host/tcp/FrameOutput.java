package dev.keelraft.host.tcp;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Writes frames. They are collected, so that many small frames need one system call. For one thread at a time.
 *
 * <pre>
 *  0  4 bytes  length of the body
 *  4  4 bytes  CRC32C of the body
 *  8           body: one byte {@link FrameType}, then the content
 * </pre>
 *
 * <p>All numbers are big-endian.
 */
final class FrameOutput {
    static final int HEADER_BYTES = 8;

    private OutputStream out;
    private final CRC32C checksum = new CRC32C();
    private final Buffers buffers;
    private ByteBuffer buffer;
    private int frameStart;

    FrameOutput(OutputStream out, Buffers buffers) {
        this.out = out;
        this.buffers = buffers;
        this.buffer = ByteBuffer.allocate(buffers.usualBytes());
    }

    /** Writes further bytes to another stream of the same connection. */
    void continueWith(OutputStream next) {
        out = next;
    }

    /**
     * Begins a frame. May write earlier frames, to make room.
     *
     * @param contentBytes the length of the content
     * @return exactly this many bytes must be put into the buffer before {@link #end}
     */
    ByteBuffer begin(byte type, int contentBytes) throws IOException {
        int frameBytes = Math.addExact(HEADER_BYTES + 1, contentBytes);
        if (frameBytes > buffer.capacity() - frameStart) {
            flush();
            if (frameBytes > buffer.capacity()) {
                buffer = buffers.forFrame(frameBytes);
            }
        }
        return buffer.limit(frameStart + frameBytes)
                .position(frameStart + HEADER_BYTES)
                .put(type);
    }

    /** Ends the frame that was begun last. */
    void end() {
        if (buffer.hasRemaining()) {
            throw new IllegalStateException("the content of a frame lacks " + buffer.remaining() + " bytes");
        }
        int bodyStart = frameStart + HEADER_BYTES;
        int frameEnd = buffer.limit();
        checksum.reset();
        checksum.update(buffer.array(), bodyStart, frameEnd - bodyStart);
        buffer.putInt(frameStart, frameEnd - bodyStart).putInt(frameStart + 4, (int) checksum.getValue());
        buffer.limit(buffer.capacity());
        frameStart = frameEnd;
    }

    /** Writes a frame without content. */
    void empty(byte type) throws IOException {
        begin(type, 0);
        end();
    }

    /** Gives the network as many bytes as it takes at once. Returns false if some are left for {@link #flush}. */
    boolean offerTo(ChannelStreams streams) throws IOException {
        int taken = streams.offer(buffer.array(), 0, frameStart);
        frameStart -= taken;
        System.arraycopy(buffer.array(), taken, buffer.array(), 0, frameStart);
        return frameStart == 0;
    }

    /** Gives all complete frames to the network. */
    void flush() throws IOException {
        if (frameStart > 0) {
            out.write(buffer.array(), 0, frameStart);
            frameStart = 0;
        }
        if (buffer.capacity() > buffers.keptBytes()) {
            buffer = ByteBuffer.allocate(buffers.usualBytes());
        }
    }
}

package dev.keelraft.host.tcp;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames that {@link FrameOutput} writes: as many with one system call as have arrived. With a blocking
 * channel, call {@link #next}. Otherwise call {@link #receive}, and then {@link #poll} until it returns null. For one
 * thread at a time.
 */
final class FrameInput {
    private final ReadableByteChannel in;
    private final Buffers buffers;
    private final CRC32C checksum = new CRC32C();

    /** The remaining bytes have arrived and are not read yet. */
    private ByteBuffer buffer = Buffers.NONE;

    /** The length of the incomplete frame with its header, if it is known and valid. Otherwise 0. */
    private int wantedBytes;

    // The frame that is being skipped.
    private @Nullable ByteBuffer skippedStart;
    private int skippedBytes;
    private int skippedChecksum;
    private int bytesToSkip;

    FrameInput(ReadableByteChannel in, Buffers buffers) {
        this.in = in;
        this.buffers = buffers;
    }

    /**
     * Reads from the channel once, and returns whether bytes have arrived.
     *
     * @throws EOFException if the other process has closed the connection
     */
    boolean receive() throws IOException {
        // A header alone gets no memory for the length that it states.
        int bytes = buffer.remaining() < buffers.usualBytes ? 0 : wantedBytes;
        buffer = buffers.compact(buffer, Math.max(bytes, buffers.usualBytes));
        int read;
        try {
            read = in.read(buffer);
        } finally {
            buffer.flip();
        }
        if (read < 0) {
            throw new EOFException("the other process has closed the connection");
        }
        return read > 0;
    }

    /** Waits for the next frame; see {@link #poll}. */
    ByteBuffer next(int bodyBytesMax) throws IOException {
        ByteBuffer body = poll(bodyBytesMax);
        while (body == null) {
            receive();
            body = poll(bodyBytesMax);
        }
        return body;
    }

    /**
     * Returns the next frame, or null if it has not arrived completely.
     *
     * @param bodyBytesMax the maximum length of the body. It is checked before memory is allocated for the frame
     * @return the body: its first byte is the {@link FrameType}. Valid until the next call of any method
     * @throws MalformedFrameException if the bytes are not a valid frame
     */
    @Nullable
    ByteBuffer poll(int bodyBytesMax) throws MalformedFrameException {
        if (!hasHeader()) {
            return null;
        }
        int bodyBytes = nextBytes();
        if (bodyBytes < 1 || bodyBytes > bodyBytesMax) {
            throw new MalformedFrameException("a frame has an invalid length: " + Integer.toUnsignedString(bodyBytes)
                    + " bytes, expected 1 to " + bodyBytesMax);
        }
        wantedBytes = FrameOutput.HEADER_BYTES + bodyBytes;
        if (buffer.remaining() < wantedBytes) {
            return null;
        }
        wantedBytes = 0;
        int expected = (int) buffer.getLong();
        ByteBuffer body = buffer.slice(buffer.position(), bodyBytes);
        checksum.reset();
        pass(bodyBytes);
        check(expected, bodyBytes);
        return body;
    }

    /** Returns whether a frame has begun to arrive. Call it when {@link #poll} has returned null. */
    boolean hasPart() {
        return buffer.hasRemaining() || skippedStart != null;
    }

    /** Returns whether the header of the next frame has arrived. */
    boolean hasHeader() {
        return buffer.remaining() >= FrameOutput.HEADER_BYTES;
    }

    /** Returns the length of the next body, as its {@linkplain #hasHeader header} states it. */
    int nextBytes() {
        return buffer.getInt(buffer.position());
    }

    /**
     * Checks and drops the next frame, without memory for its length. Returns the first bytes of its body, which must
     * have so many. Returns null if the frame has not arrived completely: then the next call must be this one again.
     */
    @Nullable
    ByteBuffer skip(int firstBytes) throws MalformedFrameException {
        ByteBuffer start = skippedStart;
        if (start == null) {
            if (buffer.remaining() < FrameOutput.HEADER_BYTES + firstBytes) {
                return null;
            }
            skippedBytes = buffer.getInt();
            skippedChecksum = buffer.getInt();
            bytesToSkip = skippedBytes;
            start = ByteBuffer.allocate(firstBytes).put(0, buffer, buffer.position(), firstBytes);
            skippedStart = start;
            checksum.reset();
        }
        int count = Math.min(bytesToSkip, buffer.remaining());
        pass(count);
        bytesToSkip -= count;
        if (bytesToSkip > 0) {
            return null;
        }
        skippedStart = null;
        check(skippedChecksum, skippedBytes);
        return start;
    }

    private void pass(int bytes) {
        checksum.update(buffer.array(), buffer.arrayOffset() + buffer.position(), bytes);
        buffer.position(buffer.position() + bytes);
    }

    private void check(int expected, int bodyBytes) throws MalformedFrameException {
        if ((int) checksum.getValue() != expected) {
            throw new MalformedFrameException("a frame of " + bodyBytes + " bytes has an invalid checksum");
        }
    }

    /** Waits for the next frame, which must have no content beyond {@code type}. */
    void expectEmpty(byte type) throws IOException {
        while (!pollEmpty(type)) {
            receive();
        }
    }

    /** Returns whether the next frame has arrived, which must have no content beyond {@code type}. */
    boolean pollEmpty(byte type) throws MalformedFrameException {
        ByteBuffer body = poll(1);
        if (body != null && body.get(0) != type) {
            throw new MalformedFrameException("unexpected frame of type " + body.get(0) + ", expected type " + type);
        }
        return body != null;
    }

    /** Gives the buffer back if it has no unread bytes. */
    void release() {
        if (!buffer.hasRemaining()) {
            buffer = buffers.giveBack(buffer);
        }
    }
}

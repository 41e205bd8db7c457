package dev.keelraft.multiraft.internal.tcp;

import static dev.keelraft.multiraft.internal.tcp.FrameWriter.INITIAL_BYTES;
import static dev.keelraft.multiraft.internal.tcp.FrameWriter.MAX_FRAME_BYTES;
import static dev.keelraft.multiraft.internal.tcp.FrameWriter.MAX_KEPT_BYTES;

import com.google.protobuf.CodedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/** Reads and checks the frames of one connection, and tells their sender that its bytes arrive. */
final class FrameReader<P> {
    /** The acknowledgement of a receiver that does not find the sender at its address. The usual one is 0. */
    static final int WRONG_ADDRESS = 1;

    interface Decoder<P> {
        P decode(CodedInputStream in) throws IOException;
    }

    private final DataInputStream in;
    private final OutputStream out;
    private final Decoder<P> decoder;
    private final long acknowledgeNanos;
    private final BooleanSupplier missesSender;
    private final CRC32C checksum = new CRC32C();
    private byte[] buffer = new byte[INITIAL_BYTES];
    private long acknowledgedAt = System.nanoTime();
    private int sign;

    FrameReader(
            DataInputStream in,
            OutputStream out,
            Decoder<P> decoder,
            int acknowledgeMillis,
            BooleanSupplier missesSender) {
        this.missesSender = missesSender;
        this.in = in;
        this.out = out;
        this.decoder = decoder;
        acknowledgeNanos = acknowledgeMillis * 1_000_000L;
    }

    /** Returns the packets of the next frame. Throws {@link ProtocolException} if the frame is malformed. */
    List<P> read() throws IOException {
        long header = in.readLong();
        int length = (int) (header >> 32);
        if (length < 1 || length > MAX_FRAME_BYTES) {
            throw new ProtocolException("invalid length of a frame: it must be from 1 to " + MAX_FRAME_BYTES);
        }
        byte[] frame = fill(length);
        buffer = frame.length > MAX_KEPT_BYTES ? buffer : frame;
        checksum.reset();
        checksum.update(frame, 0, length);
        Greeting.require((int) checksum.getValue() == (int) header, "wrong checksum of a frame");
        return decode(CodedInputStream.newInstance(frame, 0, length));
    }

    /** The buffer grows only with the bytes that arrive, because the length is not checked yet. */
    private byte[] fill(int length) throws IOException {
        byte[] frame = buffer;
        for (int done = 0; done < length; ) {
            if (done == frame.length) {
                frame = Arrays.copyOf(frame, 2 * done);
            }
            int count = in.read(frame, done, Math.min(length, frame.length) - done);
            if (count < 0) {
                throw new EOFException();
            }
            done += count;
            acknowledge();
        }
        return frame;
    }

    private void acknowledge() throws IOException {
        long now = System.nanoTime();
        int next = missesSender.getAsBoolean() ? WRONG_ADDRESS : 0;
        if (now - acknowledgedAt >= acknowledgeNanos || next != sign) {
            acknowledgedAt = now;
            sign = next;
            out.write(sign);
            out.flush();
        }
    }

    private List<P> decode(CodedInputStream coded) throws ProtocolException {
        List<P> packets = new ArrayList<>();
        try {
            while (!coded.isAtEnd()) {
                int start = coded.getTotalBytesRead();
                packets.add(decoder.decode(coded));
                Greeting.require(coded.getTotalBytesRead() > start, "the codec has read no byte");
            }
            return packets;
        } catch (IOException | RuntimeException e) {
            throw new ProtocolException("malformed packet: " + e);
        }
    }
}

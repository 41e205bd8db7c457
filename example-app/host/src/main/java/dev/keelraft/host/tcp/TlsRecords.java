package dev.keelraft.host.tcp;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedChannelException;

/**
 * The encrypted side of a {@link TlsChannel}: the socket that its {@code SSLSocket} is layered over. This socket never
 * waits, unless the channel below does. It collects what is written until {@link #flush}. It lets only whole records be
 * read, and says otherwise that its timeout is over, which leaves an {@code SSLSocket} usable.
 */
final class TlsRecords extends Socket {
    // RFC 5246, 6.2: a content type, a version, and the length of what follows.
    private static final int HEADER_BYTES = 5;
    private static final int LENGTH_OFFSET = 3;
    private static final int FIRST_TYPE = 20;
    private static final int LAST_TYPE = 23;
    private static final int RECORD_BYTES_MAX = HEADER_BYTES + (1 << 14) + 2048;

    /** Says that the next record has not arrived completely. */
    static final class Incomplete extends SocketTimeoutException {
        private static final long serialVersionUID = 1;
    }

    private final ByteChannel wire;
    private final Socket described;
    private final Buffers buffers;
    private ByteBuffer received = Buffers.NONE;
    private ByteBuffer unsent = Buffers.NONE;
    /** How many of the received bytes may be read. */
    private int readableBytes;

    private boolean hasEnded;
    /** Whether a read waits for its record, as in the handshake. */
    boolean waits;

    /** Runs before each such wait. */
    Runnable beforeWaiting = () -> {};

    /**
     * Creates a socket.
     *
     * @param described has the addresses that key managers and trust managers may ask for
     */
    TlsRecords(ByteChannel wire, Socket described, Buffers buffers) {
        this.wire = wire;
        this.described = described;
        this.buffers = buffers;
    }

    /** Reads from the channel once. */
    void receive() throws IOException {
        received = buffers.compact(received, Math.max(buffers.usualBytes, RECORD_BYTES_MAX));
        try {
            hasEnded = wire.read(received) < 0;
        } finally {
            received.flip();
        }
    }

    /** Returns whether a record can be read, or the end of the connection. */
    boolean isReadable() {
        int start = received.position();
        if (readableBytes == 0 && received.remaining() >= HEADER_BYTES) {
            int bytes = HEADER_BYTES + Short.toUnsignedInt(received.getShort(start + LENGTH_OFFSET));
            if (received.get(start) < FIRST_TYPE || received.get(start) > LAST_TYPE || bytes > RECORD_BYTES_MAX) {
                // The SSLSocket says what is wrong.
                readableBytes = received.remaining();
            } else if (bytes <= received.remaining()) {
                readableBytes = bytes;
            }
        }
        return readableBytes > 0 || hasEnded;
    }

    /** Gives the buffer back if it has no unread bytes. */
    void release() {
        received = received.hasRemaining() ? received : buffers.giveBack(received);
    }

    /** Writes the records that wait. Returns false if the channel has not taken all of them. */
    boolean flush() throws IOException {
        while (unsent.hasRemaining()) {
            if (wire.write(unsent) == 0) {
                return false;
            }
        }
        unsent = buffers.giveBack(unsent);
        return true;
    }

    private final class Input extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            while (!isReadable()) {
                if (!waits) {
                    throw new Incomplete();
                }
                beforeWaiting.run();
                flush();
                receive();
            }
            if (readableBytes == 0) {
                return -1;
            }
            int count = Math.min(length, readableBytes);
            received.get(target, offset, count);
            readableBytes -= count;
            return count;
        }
    }

    private final class Output extends OutputStream {
        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] source, int offset, int length) throws IOException {
            if (!wire.isOpen()) {
                throw new ClosedChannelException();
            }
            int bytes = unsent.remaining() + length;
            if (bytes > 2 * (buffers.usualBytes + RECORD_BYTES_MAX) && !waits) {
                throw new IOException("the other process asks for new TLS keys, and does not read the answers");
            }
            unsent = buffers.compact(unsent, bytes).put(source, offset, length).flip();
        }
    }

    @Override
    public InputStream getInputStream() {
        return new Input();
    }

    @Override
    public OutputStream getOutputStream() {
        return new Output();
    }

    // The inherited methods for the rest would open a socket of the operating system.

    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public int getSoTimeout() {
        return 0;
    }

    @Override
    public int getSoLinger() {
        return -1;
    }

    @Override
    public void shutdownInput() {}

    @Override
    public void shutdownOutput() {}

    @Override
    public InetAddress getInetAddress() {
        return described.getInetAddress();
    }

    @Override
    public int getPort() {
        return described.getPort();
    }

    @Override
    public InetAddress getLocalAddress() {
        return described.getLocalAddress();
    }

    @Override
    public int getLocalPort() {
        return described.getLocalPort();
    }

    @Override
    public boolean isBound() {
        return true;
    }
}

package dev.keelraft.host.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;

/**
 * The bytes of a TCP connection. While the channel is blocking, reading has the timeout of the socket, which the
 * channel itself would ignore. All buffers must be backed by arrays.
 */
final class Wire implements ByteChannel {
    /** The JDK copies the bytes of each call to a buffer outside of the heap, which it keeps. */
    private static final int MOST_BYTES = 128 << 10;

    private static final int DISCARDED_BYTES_MAX = 1 << 20;

    final SocketChannel channel;

    /** The byte that {@link #peek} has read; -1 if there is none. */
    private int peeked = -1;

    private long written;

    // For other threads, while the channel is blocking.
    private volatile boolean isWaiting;
    private volatile boolean expectsReply;

    /** When the present wait would have begun if all waits had been one. */
    private volatile long waitBeginNanos;

    private long earlierWaitsNanos;

    Wire(SocketChannel channel) {
        this.channel = channel;
    }

    /** Waits for the first byte, and leaves it unread. Returns -1 at the end of the connection. */
    int peek() throws IOException {
        byte[] one = new byte[1];
        peeked = await(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        return peeked;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        if (peeked >= 0) {
            target.put((byte) peeked);
            peeked = -1;
            return 1;
        }
        int most = Math.min(target.remaining(), MOST_BYTES);
        int read = channel.isBlocking()
                ? await(target.array(), target.arrayOffset() + target.position(), most)
                : channel.read(target.slice(target.position(), most));
        target.position(target.position() + Math.max(0, read));
        return read;
    }

    private int await(byte[] target, int offset, int length) throws IOException {
        expectsReply = written > 0 && !channel.socket().isOutputShutdown();
        waitBeginNanos = System.nanoTime() - earlierWaitsNanos;
        isWaiting = true;
        try {
            return channel.socket().getInputStream().read(target, offset, length);
        } finally {
            isWaiting = false;
            earlierWaitsNanos = System.nanoTime() - waitBeginNanos;
        }
    }

    /** Any thread: returns how long all blocking reads have waited; 0 unless one waits for the other process now. */
    long waitedNanos() {
        try {
            return isWaiting && channel.socket().getInputStream().available() == 0
                    ? System.nanoTime() - waitBeginNanos
                    : 0;
        } catch (IOException e) {
            return 0; // closed
        }
    }

    /** Any thread: returns whether the blocking read waits for a reply to bytes of this process. */
    boolean expectsReply() {
        return expectsReply;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        int taken = channel.write(source.slice(source.position(), Math.min(source.remaining(), MOST_BYTES)));
        source.position(source.position() + taken);
        written += taken;
        return taken;
    }

    /** Returns how many bytes the operating system has taken. For the thread that writes. */
    long written() {
        return written;
    }

    /**
     * Ends the output, and waits until the other process closes the connection. If unread bytes are left when a socket
     * is closed, the other process may lose the last bytes that it was sent.
     */
    void linger() {
        try {
            channel.shutdownOutput();
            ByteBuffer discarded = ByteBuffer.allocate(1 << 10);
            int bytes = 0;
            for (int read = 0; read >= 0 && bytes < DISCARDED_BYTES_MAX; bytes += read) {
                read = read(discarded.clear());
            }
        } catch (IOException e) {
            // The other process has closed the connection already, or does not listen.
        }
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            // Nothing is left to be closed.
        }
    }
}

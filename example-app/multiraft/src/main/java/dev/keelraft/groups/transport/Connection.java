package dev.keelraft.groups.transport;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** A connected socket with buffered streams, and with one timeout for reads and writes. */
final class Connection implements Closeable {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int CHUNK_BYTES = 128 << 10;
    private static final long NOT_WRITING = Long.MIN_VALUE;

    final Socket socket;
    final DataInputStream in;
    final DataOutputStream out;
    private volatile int timeoutMillis;
    private volatile long writingSince = NOT_WRITING;
    private volatile boolean stalled;

    Connection(Socket socket, int timeoutMillis) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        setTimeout(timeoutMillis);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
        out = new DataOutputStream(new BufferedOutputStream(new TimedOutput(), BUFFER_BYTES));
    }

    void setTimeout(int millis) throws IOException {
        timeoutMillis = millis;
        socket.setSoTimeout(millis);
    }

    /** A socket has no timeout for writes. Only another thread can end a write, by closing the socket. */
    void closeIfStalled() {
        long since = writingSince;
        if (since != NOT_WRITING && (System.nanoTime() - since) / 1_000_000 > timeoutMillis) {
            stalled = true;
            close();
        }
    }

    @Override
    public void close() {
        closeQuietly(socket);
    }

    static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // The socket is of no use any more.
        }
    }

    /** Writes in chunks, so that a slow write that makes progress does not count as stalled. */
    private final class TimedOutput extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                for (int done = 0; done < length; done += CHUNK_BYTES) {
                    writingSince = System.nanoTime();
                    socket.getOutputStream().write(bytes, offset + done, Math.min(CHUNK_BYTES, length - done));
                }
            } catch (IOException e) {
                throw stalled ? new SocketTimeoutException("Write timed out") : e;
            } finally {
                writingSince = NOT_WRITING;
            }
        }
    }
}

package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Resumption;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/**
 * TLS over a channel that may be blocking or not. Reading returns 0 until a record is complete. If the channel is
 * non-blocking, the caller must also read while {@link #hasUnread} says so, and repeat {@link #flush} until it
 * succeeds.
 */
/*
 * An SSLEngine is the usual choice. But it never asks a plain X509KeyManager for its key, and users have written such
 * key managers, for example to load new certificates. An SSLSocket works with all kinds.
 */
final class TlsChannel implements ByteChannel {
    final SSLSocket socket;

    private final TlsRecords records;
    private final ByteChannel wire;
    private final InputStream in;
    private final OutputStream out;
    private final int writeBytes;
    private boolean hasEnded;

    /** Creates a channel from a socket that is layered over the records. */
    TlsChannel(SSLSocket socket, TlsRecords records, ByteChannel wire, Buffers buffers) throws IOException {
        this.socket = socket;
        this.records = records;
        this.wire = wire;
        in = socket.getInputStream();
        out = socket.getOutputStream();
        writeBytes = buffers.usualBytes;
    }

    /** Does the whole handshake, on a thread that may wait. After a failure, the other process is sent an alert. */
    synchronized void shakeHands() throws IOException {
        records.waits = true;
        try {
            Resumption.shakeHandsAndForget(socket);
            records.flush();
        } catch (SSLException | RuntimeException e) { // the latter from a key manager or a trust manager
            endOutput();
            throw e instanceof SSLException failure ? failure : new SSLException(e.toString(), e);
        } finally {
            records.waits = false;
        }
    }

    @Override
    public synchronized int read(ByteBuffer target) throws IOException {
        int start = target.position();
        if (!hasUnread()) {
            records.receive();
        }
        try {
            while (target.hasRemaining() && !hasEnded && hasUnread()) {
                int count = in.read(target.array(), target.arrayOffset() + target.position(), target.remaining());
                hasEnded = count < 0;
                target.position(target.position() + Math.max(0, count));
            }
        } catch (TlsRecords.Incomplete e) {
            // The last record had no data. It may need an answer, as when TLS 1.3 changes its keys.
            records.flush();
        }
        records.release();
        return target.position() == start && hasEnded ? -1 : target.position() - start;
    }

    /** Returns whether {@link #read} may have a result without new bytes from the channel below. */
    synchronized boolean hasUnread() throws IOException {
        return hasEnded || records.isReadable() || in.available() > 0;
    }

    /** Encrypts some of the bytes, unless earlier ones are still unsent. */
    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        if (!flush()) {
            return 0;
        }
        int count = Math.min(source.remaining(), writeBytes);
        out.write(source.array(), source.arrayOffset() + source.position(), count);
        source.position(source.position() + count);
        flush();
        return count;
    }

    /** Writes the bytes that are encrypted already. Returns false if the channel has not taken all of them. */
    synchronized boolean flush() throws IOException {
        return records.flush();
    }

    /** Tells the other process that no more bytes follow, or why the handshake has failed. */
    synchronized void endOutput() {
        try {
            socket.shutdownOutput();
            records.flush();
        } catch (IOException e) {
            // The other process has closed the connection already.
        }
    }

    @Override
    public boolean isOpen() {
        return wire.isOpen();
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}

package dev.keelraft.host.tcp;

import dev.keelraft.host.tcp.RefusedException.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A connection to another process, with or without TLS. Each direction begins with the four bytes {@code KEEL}; then
 * frames follow. A new connection is blocking, and stays so for a snapshot. Otherwise it is handed over to a
 * {@link FrameChannel} after the first frames.
 */
final class Connection implements Closeable {
    private static final byte[] START = "KEEL".getBytes(StandardCharsets.US_ASCII);
    /** What follows is a frame. Its text is readable, and its few other bytes do no harm. */
    private static final byte[] HTTP_ANSWER =
            "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"
                    .getBytes(StandardCharsets.US_ASCII);

    final FrameInput in;
    final FrameOutput out;
    final Wire wire;
    final @Nullable TlsChannel tls;

    private final Sockets sockets;

    /** The bytes of the frames: the wire itself, or TLS over it. */
    private final ByteChannel bytes;

    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private boolean http;
    private volatile @Nullable Runnable whenClosed;

    Connection(Sockets sockets, Wire wire, @Nullable TlsChannel tls) {
        this.sockets = sockets;
        this.wire = wire;
        this.tls = tls;
        bytes = tls == null ? wire : tls;
        in = new FrameInput(bytes, sockets.buffers);
        out = new FrameOutput(bytes, sockets.buffers);
    }

    /** Sends the first frame. */
    void greet(Hello hello) throws IOException {
        bytes.write(ByteBuffer.wrap(START));
        hello.write(out);
        out.flush();
    }

    /** Reads the first bytes. */
    void expectStart() throws IOException {
        byte[] first = new byte[START.length];
        ByteBuffer target = ByteBuffer.wrap(first);
        try {
            while (target.hasRemaining() && bytes.read(target) >= 0) {
                // They may arrive one by one.
            }
        } catch (SSLException e) {
            // With TLS 1.3, a client learns only now that its certificate is refused.
            throw Tls.explain(e);
        }
        if (target.position() == 0) {
            throw new IOException("the other process has closed the connection without a response");
        }
        if (!Arrays.equals(first, START)) {
            throw new RefusedException(describe(first), Kind.OTHER_PROTOCOL);
        }
    }

    private String describe(byte[] first) {
        String text = new String(first, StandardCharsets.ISO_8859_1);
        if (text.matches("HTTP|GET |POST|PUT |HEAD|PRI |OPTI|DELE|PATC|CONN")) {
            http = true;
            return "the other process speaks HTTP, not the protocol of Keel";
        }
        if (first[0] == Tls.HANDSHAKE || first[0] == Tls.ALERT) {
            return "the other process uses TLS, this one does not";
        }
        return "the other process begins with \"" + text.replaceAll("[^\\x20-\\x7e]", "?")
                + "\", not with the protocol of Keel";
    }

    /** Reads the first frame. */
    Hello hello() throws IOException {
        ByteBuffer body = in.next(Hello.BYTES_MAX);
        byte type = body.get();
        if (type == FrameType.REFUSED && body.hasRemaining()) {
            Kind kind = Kind.of(body.get());
            throw new RefusedException("the other process refuses the connection: " + Frame.decodeText(body), kind);
        }
        if (type != FrameType.HELLO) {
            throw new MalformedFrameException("unexpected first frame of type " + type);
        }
        return Hello.read(body);
    }

    /** Tells the other process, which waits for the first frame, why there will be no connection. */
    void refuse(RefusedException cause) {
        try {
            byte[] text = Frame.encodeText(String.valueOf(cause.getMessage()));
            bytes.write(ByteBuffer.wrap(http ? HTTP_ANSWER : START));
            out.begin(FrameType.REFUSED, 1 + text.length).put(cause.kind().code).put(text);
            out.end();
            out.flush();
            if (tls != null) {
                tls.endOutput();
            }
            wire.linger();
        } catch (IOException e) {
            // The other process has closed the connection already, or does not listen.
        }
    }

    /** Notes that the right process has answered, so that the next connection tries the same IP address first. */
    void confirmAddress() {
        sockets.names.confirm(remoteAddress());
    }

    /** Lets the next connection try the other IP addresses of the name first. */
    void postponeAddress() {
        sockets.names.postpone(remoteAddress());
    }

    private InetSocketAddress remoteAddress() {
        return (InetSocketAddress) wire.channel.socket().getRemoteSocketAddress();
    }

    /** Sets after which time without a byte a blocking read fails. */
    void timeout(long millis) throws IOException {
        wire.channel.socket().setSoTimeout((int) millis);
    }

    /** Writes the frames of {@link #out}. Returns false if a non-blocking socket has not taken all bytes. */
    boolean flush() throws IOException {
        return out.flush() && (tls == null || tls.flush());
    }

    /** Returns whether {@link #in} may receive bytes that the socket has delivered already. */
    boolean hasUnread() throws IOException {
        return tls != null && tls.hasUnread();
    }

    /** Notes that a network serves the connection from now on. The action tells the network of the end. */
    void handOver(Runnable action) {
        whenClosed = action;
    }

    /** Ends the work of the thread that has opened or accepted the connection. */
    void closeUnlessHandedOver() {
        if (whenClosed == null) {
            close();
        }
    }

    /** Closes the connection. The cause is kept, unless the connection was closed before. */
    void fail(Throwable cause) {
        if (!isClosed()) {
            failure.compareAndSet(null, cause);
        }
        close();
    }

    /** Returns why the connection was closed. */
    Throwable failure() {
        Throwable cause = failure.get();
        return cause == null ? new IOException("this process has closed the connection") : cause;
    }

    /** Closes the connection at once. Threads that read or write fail. */
    @Override
    public void close() {
        boolean wasOpen = !isClosed();
        sockets.close(wire);
        Runnable action = whenClosed;
        if (wasOpen && action != null) {
            action.run();
        }
    }

    boolean isClosed() {
        return !wire.isOpen();
    }
}

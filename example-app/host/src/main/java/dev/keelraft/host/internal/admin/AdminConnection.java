package dev.keelraft.host.internal.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.internal.net.Resumption;
import dev.keelraft.host.internal.threads.Clock;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** Serves the one request of a connection to the admin port, on the caller's thread. */
final class AdminConnection {
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int REQUEST_SECONDS = 5;
    private static final int TEXT_CHARS_MAX = 2000;

    /** Enough for the longest address of a member. */
    private static final int MAX_REQUEST_BYTES = 16 << 10;

    private static final int MAX_LINGER_BYTES = 128 << 10;

    /** A tool that stops reading would hold up all later backups of the host. */
    private static final int STALLED_SECONDS = 60;

    private final Socket socket;
    private final Administration administration;
    private final Object writing = new Object();

    private final Clock clock;
    private volatile long deadlineNanos;

    AdminConnection(Socket socket, Administration administration, Clock clock) {
        this.socket = socket;
        this.administration = administration;
        this.clock = clock;
        allow(REQUEST_SECONDS);
    }

    private void allow(int seconds) {
        deadlineNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(seconds);
    }

    InetAddress origin() {
        return socket.getInetAddress();
    }

    /**
     * Reads the request, and replies. With TLS, the other process must have a certificate. Without, it may need the token.
     *
     * @param admission decides whether the port has capacity for a valid request
     */
    void serve(Optional<Supplier<SSLContext>> tls, BooleanSupplier admission) throws IOException {
        socket.setTcpNoDelay(true);
        PushbackInputStream plain = new PushbackInputStream(socket.getInputStream());
        int first = plain.read();
        plain.unread(first);
        boolean isSecured = tls.isPresent() && first == TLS_HANDSHAKE;
        Socket channel = isSecured ? secure(tls.get().get(), plain) : socket;
        DataInputStream in = new DataInputStream(isSecured ? channel.getInputStream() : plain);
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(channel.getOutputStream()));
        out.writeInt(AdminWire.MAGIC);
        if (in.readInt() != AdminWire.MAGIC) {
            fail("this is the admin port, which only keel-tool can use", out);
            return;
        }

        if (tls.isPresent() && !isSecured) {
            fail("this port needs TLS and a certificate: see --keystore and --truststore", out);
            return;
        }
        List<String> request;
        try {
            request = AdminWire.read(in, MAX_REQUEST_BYTES);
        } catch (ProtocolException e) {
            fail(String.valueOf(e.getMessage()), out);
            return;
        }
        if (!isSecured && !Administration.isHarmless(request) && !isOwner(in, out)) {
            return;
        }
        if (admission.getAsBoolean()) {
            allow(STALLED_SECONDS);
            reply(request, out);
        } else {
            fail(AdminWire.BUSY, out);
        }
    }

    /** Returns whether the tool has read the {@link AdminToken}. If not, tells it why the request fails. */
    private boolean isOwner(DataInputStream in, DataOutputStream out) throws IOException {
        String challenge = UUID.randomUUID().toString();
        Path file;
        String expected;
        try {
            file = administration.token().file();
            expected = AdminToken.proof(file, challenge, (InetSocketAddress) socket.getLocalSocketAddress());
        } catch (IOException e) {
            fail("this request needs the member's token, which the member cannot write or read: " + e, out);
            return false;
        }
        String rule = "without TLS, this request needs the file " + file
                + ". Run keel-tool 0.13.0 or later on the member's machine, as the owner of that file, and without a proxy."
                + " Or open the admin port with TLS";
        out.writeByte(AdminWire.CHALLENGE);
        for (String text : List.of(rule, file.toString(), challenge)) {
            out.writeUTF(text);
        }
        out.flush();
        boolean isRight = MessageDigest.isEqual(in.readUTF().getBytes(UTF_8), expected.getBytes(UTF_8));
        if (!isRight) {
            fail(rule, out);
        }
        return isRight;
    }

    private Socket secure(SSLContext context, InputStream plain) throws IOException {
        TlsInput input = new TlsInput(plain);
        SSLSocket secured = (SSLSocket) context.getSocketFactory().createSocket(socket, input, false);
        secured.setNeedClientAuth(true);
        input.beforeReading = () -> Resumption.withholdTicket(secured);
        Resumption.shakeHandsAndForget(secured);
        return secured;
    }

    /** The encrypted input. Its reads are the only way to act in the middle of a handshake. */
    private static final class TlsInput extends FilterInputStream {
        Runnable beforeReading = () -> {};

        TlsInput(InputStream plain) {
            super(plain);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            beforeReading.run();
            return super.read(target, offset, length);
        }

        /** Leaves the socket open for {@link AdminConnection#linger}. */
        @Override
        public void close() {}
    }

    private void reply(List<String> request, DataOutputStream out) throws IOException {
        CompletableFuture<List<List<String>>> answer;
        try {
            answer = administration.run(request, dataTo(out));
        } catch (RuntimeException e) {
            answer = CompletableFuture.failedFuture(e);
        }
        try {
            List<List<String>> rows = await(answer, out);
            out.writeByte(AdminWire.ROWS);
            out.writeInt(rows.size());
            for (List<String> row : rows) {
                AdminWire.write(row.stream().map(AdminConnection::shortened).toList(), out);
            }
            out.flush();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            fail(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), AdminWire.codeOf(cause), out);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            answer.cancel(false);
        }
    }

    private <T> T await(Future<T> answer, DataOutputStream out)
            throws IOException, ExecutionException, InterruptedException {
        while (true) {
            try {
                return answer.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                signWaiting(out);
            }
        }
    }

    private void signWaiting(DataOutputStream out) throws IOException {
        synchronized (writing) {
            out.writeByte(AdminWire.WAITING);
            out.flush();
            allow(STALLED_SECONDS);
        }
    }

    private OutputStream dataTo(DataOutputStream out) {
        return new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                synchronized (writing) {
                    out.writeByte(AdminWire.DATA);
                    out.writeInt(length);
                    out.write(bytes, offset, length);
                    allow(STALLED_SECONDS);
                }
            }
        };
    }

    private static void fail(String text, DataOutputStream out) throws IOException {
        fail(text, "", out);
    }

    private static void fail(String text, String code, DataOutputStream out) throws IOException {
        out.writeByte(AdminWire.FAILED);
        out.writeUTF(shortened(text));
        out.writeUTF(code);
        out.flush();
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX));
    }

    /** Waits for the other side to close. A close with unread bytes could destroy the reason of a refusal on its way. */
    void linger() {
        try {
            socket.shutdownOutput();
            socket.getInputStream().skipNBytes(MAX_LINGER_BYTES);
        } catch (IOException e) {
            // The other side has closed, or its time is over.
        }
    }

    /** Closes the connection if its time is over. Any thread, because each thread that uses it can be blocked. */
    void closeIfOverdue() {
        if (clock.nanos() - deadlineNanos > 0) {
            close();
        }
    }

    /** Closes the connection. Any thread. */
    void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // It is closed all the same.
        }
    }
}

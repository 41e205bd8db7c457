package dev.keelraft.host.internal.admin;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/** Serves the one request of a connection to the admin port, on the caller's thread. */
public final class AdminConnection {
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int REQUEST_SECONDS = 10;
    private static final int TEXT_CHARS_MAX = 2000;

    /** A tool that stops reading would hold up all later backups of the host. */
    private static final int STALLED_SECONDS = 60;

    private final Socket socket;
    private final Administration administration;
    private final Object writing = new Object();

    /** Counts the writes. */
    private final AtomicLong progress = new AtomicLong();

    public AdminConnection(Socket socket, Administration administration) {
        this.socket = socket;
        this.administration = administration;
    }

    /** Reads the request, and replies. With TLS, the other process must have a certificate. */
    public void serve(Optional<Supplier<SSLContext>> tls) throws IOException {
        CompletableFuture<Boolean> read = new CompletableFuture<>();
        var unused = read.completeOnTimeout(false, REQUEST_SECONDS, TimeUnit.SECONDS)
                .thenAccept(inTime -> {
                    if (!inTime) {
                        close();
                    }
                });
        PushbackInputStream plain = new PushbackInputStream(socket.getInputStream());
        int first = plain.read();
        plain.unread(first);
        boolean isSecured = tls.isPresent() && first == TLS_HANDSHAKE;
        Socket channel = isSecured ? secure(tls.get().get(), first) : socket;
        DataInputStream in = new DataInputStream(isSecured ? channel.getInputStream() : plain);
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(channel.getOutputStream()));
        out.writeInt(AdminWire.MAGIC);
        if (in.readInt() != AdminWire.MAGIC) {
            fail("this is the admin port, which only keel-tool can use", out);
            return;
        }
        List<String> request = AdminWire.read(in);
        read.complete(true);
        if (tls.isPresent() && !isSecured) {
            fail("this port needs TLS and a certificate: see --keystore and --truststore", out);
            return;
        }
        reply(request, out);
    }

    private Socket secure(SSLContext context, int first) throws IOException {
        SSLSocket secured = (SSLSocket) context.getSocketFactory()
                .createSocket(socket, new ByteArrayInputStream(new byte[] {(byte) first}), true);
        secured.setNeedClientAuth(true);
        secured.startHandshake();
        return secured;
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
            fail(Objects.requireNonNullElse(cause.getMessage(), cause.toString()), out);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            answer.cancel(false);
        }
    }

    private <T> T await(Future<T> answer, DataOutputStream out)
            throws IOException, ExecutionException, InterruptedException {
        closeIfStalled(-1);
        while (true) {
            try {
                return answer.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                signWaiting(out);
            }
        }
    }

    /* On a timer, because each thread that writes can be the one that is blocked. */
    private void closeIfStalled(long before) {
        long now = progress.get();
        if (now == before) {
            close();
        } else if (!socket.isClosed()) {
            CompletableFuture.delayedExecutor(STALLED_SECONDS, TimeUnit.SECONDS).execute(() -> closeIfStalled(now));
        }
    }

    private void signWaiting(DataOutputStream out) throws IOException {
        synchronized (writing) {
            out.writeByte(AdminWire.WAITING);
            out.flush();
            progress.incrementAndGet();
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
                    progress.incrementAndGet();
                }
            }
        };
    }

    private static void fail(String text, DataOutputStream out) throws IOException {
        out.writeByte(AdminWire.FAILED);
        out.writeUTF(shortened(text));
        out.flush();
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX));
    }

    /** Closes the connection. Any thread. */
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // It is closed all the same.
        }
    }
}

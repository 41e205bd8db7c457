package dev.keelraft.tool;

import dev.keelraft.host.internal.admin.AdminToken;
import dev.keelraft.host.internal.admin.AdminWire;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.PeerCertificates;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** One request to one admin port. Whatever the port does, the exchange ends by its deadline. */
final class Exchange {
    private static final int CONNECT_MILLIS = 3_000;

    /** A member that works sends a sign each second. */
    private static final int SILENCE_MILLIS = 10_000;

    /** How the ports for members and for clients begin: "KEEL". */
    private static final int OTHER_PORT = 0x4b45454c;

    private final Address address;
    private final InetAddress ip;
    private final @Nullable SSLContext tls;
    private final List<String> request;
    private final long idleNanos;
    private final long endNanos;
    private volatile long deadlineNanos;
    private volatile boolean isLate;
    private boolean hasBegun;
    private boolean isSent;
    private String code = "";

    /**
     * Begins to count the time.
     *
     * @param idleNanos how long the member may take without sending a result, or a part of a backup
     * @param totalNanos how long it may take in all
     */
    Exchange(
            Address address,
            InetAddress ip,
            @Nullable SSLContext tls,
            List<String> request,
            long idleNanos,
            long totalNanos) {
        this.address = address;
        this.ip = ip;
        this.tls = tls;
        this.request = request;
        this.idleNanos = idleNanos;
        this.endNanos = System.nanoTime() + totalNanos;
        this.deadlineNanos = System.nanoTime() + idleNanos;
    }

    /** Returns whether {@link #run} was called. */
    boolean hasBegun() {
        return hasBegun;
    }

    /** Returns whether the member may have accepted the request. */
    boolean isSent() {
        return isSent;
    }

    /** Returns the code with which the member has refused the request; empty if there is none. */
    String code() {
        return code;
    }

    /** Returns the rows of the reply, or throws a {@link Failure}. */
    List<Map<String, String>> run(OutputStream data, Runnable waiting) {
        hasBegun = true;
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(ip, address.port()), millisLeft(CONNECT_MILLIS));
            var _ = timer.scheduleWithFixedDelay(() -> closeIfLate(socket), 50, 50, TimeUnit.MILLISECONDS);
            socket.setSoTimeout(SILENCE_MILLIS);
            Socket channel = tls == null ? socket : secure(socket, tls);
            return receive(channel, send(channel), data, waiting);
        } catch (IOException e) {
            isSent &= !PeerCertificates.isRefusal(e);
            throw new Failure(Failure.UNREACHABLE, describe(e));
        } finally {
            timer.shutdownNow();
        }
    }

    private int millisLeft(int max) {
        return (int) Math.max(1, Math.min(max, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime())));
    }

    private void closeIfLate(Socket socket) {
        long now = System.nanoTime();
        if (now - deadlineNanos >= 0 || now - endNanos >= 0) {
            isLate = true;
            try {
                socket.close();
            } catch (IOException e) {
                // It is closed all the same.
            }
        }
    }

    private Socket secure(Socket plain, SSLContext context) throws IOException {
        SSLSocket secured =
                (SSLSocket) context.getSocketFactory().createSocket(plain, address.host(), address.port(), true);
        secured.startHandshake();
        PeerCertificates.checkDates(secured.getSession(), Instant.now());
        PeerCertificates.checkHost(secured.getSession(), List.of(address));
        return secured;
    }

    private DataInputStream send(Socket socket) throws IOException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        out.writeInt(AdminWire.MAGIC);
        AdminWire.write(request, out);
        out.flush();
        isSent = true;
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        int magic = in.readInt();
        if (magic != AdminWire.MAGIC) {
            isSent = false;
            throw new Failure(
                    Failure.UNREACHABLE,
                    magic == OTHER_PORT
                            ? "this is a port for members or clients, and not the admin port"
                            : "this is not a port of Keel");
        }
        return in;
    }

    private List<Map<String, String>> receive(Socket socket, DataInputStream in, OutputStream data, Runnable waiting)
            throws IOException {
        byte[] buffer = new byte[64 << 10];
        byte tag = in.readByte();
        if (tag == AdminWire.CHALLENGE) {
            answerChallenge(socket, in);
            tag = in.readByte();
        }
        for (; tag == AdminWire.WAITING || tag == AdminWire.DATA; tag = in.readByte()) {
            for (int left = tag == AdminWire.DATA ? in.readInt() : 0; left > 0; left -= buffer.length) {
                in.readFully(buffer, 0, Math.min(left, buffer.length));
                store(buffer, Math.min(left, buffer.length), data);
                deadlineNanos = System.nanoTime() + idleNanos;
            }
            waiting.run();
        }
        if (tag != AdminWire.ROWS) {
            String text = in.readUTF();
            code = in.readUTF();
            throw new Failure(Failure.FAILED, text);
        }
        List<Map<String, String>> rows = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            rows.add(Terminal.row(AdminWire.read(in, Integer.MAX_VALUE)));
        }
        return rows;
    }

    private static void answerChallenge(Socket socket, DataInputStream in) throws IOException {
        String rule = in.readUTF();
        String file = in.readUTF();
        String challenge = in.readUTF();
        String proof;
        try {
            proof = AdminToken.proof(Path.of(file), challenge, (InetSocketAddress) socket.getRemoteSocketAddress());
        } catch (IOException | InvalidPathException e) {
            throw new Failure(Failure.FAILED, rule + " (" + e + ")");
        }
        new DataOutputStream(socket.getOutputStream()).writeUTF(proof);
    }

    /* A full disk on this machine is no failure of the member. */
    private static void store(byte[] bytes, int length, OutputStream data) {
        try {
            data.write(bytes, 0, length);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the backup: " + e.getMessage(), e);
        }
    }

    private String describe(IOException failure) {
        if (isLate) {
            return "no result in time: see --timeout";
        }
        if (failure instanceof ConnectException) {
            return "nothing listens there. Is the member running, and does it open an AdminPort?";
        }
        if (failure instanceof SocketTimeoutException) {
            return "the port does not answer";
        }
        if (PeerCertificates.isRefusal(failure)) {
            boolean isOwnVerdict =
                    failure instanceof SSLPeerUnverifiedException || failure.getCause() instanceof CertificateException;
            return (isOwnVerdict
                            ? "the tool refuses the member's certificate; see --truststore and --at: "
                            : "the member refuses the operator's certificate; --keystore needs a valid one from the operators' authority: ")
                    + failure.getMessage();
        }
        if (PeerCertificates.isBrokenConnection(failure)) {
            return failure.getMessage() == null
                    ? "the port has closed the connection"
                    : "the connection has failed: " + failure.getMessage();
        }
        return (failure instanceof SSLException ? "the port may have no TLS: " : "") + failure.getMessage();
    }
}

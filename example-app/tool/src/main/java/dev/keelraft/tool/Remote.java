package dev.keelraft.tool;

import dev.keelraft.host.internal.admin.AdminWire;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach a member, and the requests to it. */
final class Remote {
    private static final int CONNECT_MILLIS = 3_000;

    /** A member that works sends a sign each second. */
    private static final int SILENCE_MILLIS = 10_000;

    /** How the ports for members and for clients begin: "KEEL". */
    private static final int OTHER_PORT = 0x4b45454c;

    private static final String PASSWORD = "KEEL_STORE_PASSWORD";

    @Option(
            names = "--at",
            split = ",",
            paramLabel = "HOST:PORT",
            defaultValue = "${env:KEEL_AT:-127.0.0.1:7200}",
            description =
                    "Admin ports; the first one that responds is used. Default: the environment variable KEEL_AT, or 127.0.0.1:7200.")
    List<String> addresses = List.of();

    @Option(names = "--group", paramLabel = "ID", description = "Id of the group, if the member runs several groups.")
    @Nullable
    Long group;

    @Option(
            names = "--keystore",
            paramLabel = "FILE",
            description =
                    "PKCS12 file with the operator's key; enables TLS. The password is read from the environment variable "
                            + PASSWORD + ".")
    @Nullable
    Path keystore;

    @Option(
            names = "--truststore",
            paramLabel = "FILE",
            description = "PKCS12 file with the certificate authority of the members. Default: the keystore.")
    @Nullable
    Path truststore;

    /** Sends a request to the first member that answers and takes it, and returns the rows of its reply. */
    List<Map<String, String>> ask(OutputStream data, Runnable waiting, String verb, String... arguments)
            throws IOException {
        List<String> request = Stream.concat(
                        Stream.of(verb, group == null ? "" : group.toString()), Stream.of(arguments))
                .toList();
        SSLContext tls = tls();
        List<String> problems = new ArrayList<>();
        int exitCode = Failure.UNREACHABLE;
        for (String address : addresses.stream().filter(text -> !text.isBlank()).toList()) {
            try (Socket socket = new Socket()) {
                DataInputStream in;
                try {
                    in = send(socket, address, tls, request);
                } catch (IOException e) {
                    problems.add(address + ": " + describe(e));
                    continue;
                }
                try {
                    return receive(in, data, waiting, address);
                } catch (Failure e) {
                    if (!AdminWire.NOT_LEADER.equals(e.getMessage())) {
                        throw e;
                    }
                    problems.add(address + ": " + e.getMessage() + "; add the leader's admin port to --at");
                    exitCode = Failure.FAILED;
                }
            }
        }
        throw new Failure(exitCode, "no member has accepted the request. " + String.join("; ", problems));
    }

    private static String describe(IOException failure) {
        if (failure instanceof UnknownHostException) {
            return "the host name is unknown";
        }
        if (failure instanceof ConnectException) {
            return "nothing listens there. Is the member running, and does it open an AdminPort?";
        }
        return failure instanceof SSLException
                ? "TLS has failed, so the port has no TLS, or one side does not trust the other: "
                        + failure.getMessage()
                : failure instanceof EOFException
                        ? "the port has closed the connection"
                        : String.valueOf(failure.getMessage());
    }

    private static DataInputStream send(Socket plain, String text, @Nullable SSLContext tls, List<String> request)
            throws IOException {
        InetSocketAddress address;
        try {
            address = AdminWire.address(text);
        } catch (IllegalArgumentException e) {
            throw new Failure(Failure.USAGE, "--at has an " + e.getMessage());
        }
        plain.connect(address, CONNECT_MILLIS);
        plain.setSoTimeout(SILENCE_MILLIS);
        Socket socket = plain;
        if (tls != null) {
            SSLSocket secured = (SSLSocket)
                    tls.getSocketFactory().createSocket(plain, address.getHostString(), address.getPort(), true);
            SSLParameters parameters = secured.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            secured.setSSLParameters(parameters);
            socket = secured;
        }
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        out.writeInt(AdminWire.MAGIC);
        AdminWire.write(request, out);
        out.flush();
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        int magic = in.readInt();
        if (magic != AdminWire.MAGIC) {
            throw new IOException(
                    magic == OTHER_PORT
                            ? "this is a port for members or clients, and not the admin port"
                            : "this is not a port of Keel");
        }
        return in;
    }

    private static List<Map<String, String>> receive(
            DataInputStream in, OutputStream data, Runnable waiting, String address) throws IOException {
        byte[] buffer = new byte[64 << 10];
        try {
            byte tag;
            while ((tag = in.readByte()) == AdminWire.WAITING || tag == AdminWire.DATA) {
                for (int left = tag == AdminWire.DATA ? in.readInt() : 0; left > 0; left -= buffer.length) {
                    in.readFully(buffer, 0, Math.min(left, buffer.length));
                    data.write(buffer, 0, Math.min(left, buffer.length));
                }
                waiting.run();
            }
            if (tag != AdminWire.ROWS) {
                throw new Failure(Failure.FAILED, in.readUTF());
            }
            List<Map<String, String>> rows = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                rows.add(Terminal.row(AdminWire.read(in)));
            }
            return rows;
        } catch (EOFException | SocketException | SocketTimeoutException | SSLException e) {
            throw new Failure(
                    Failure.UNREACHABLE,
                    address + " has stopped answering, and the change may or may not have been made: " + describe(e));
        }
    }

    private @Nullable SSLContext tls() {
        if (keystore == null) {
            if (truststore != null) {
                throw new Failure(
                        Failure.USAGE, "--truststore needs --keystore: the port asks for the operator's certificate");
            }
            return null;
        }
        char[] password = System.getProperty(PASSWORD, System.getenv().getOrDefault(PASSWORD, ""))
                .toCharArray();
        Path file = keystore;
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(KeyStore.getInstance(file.toFile(), password), password);
            file = Objects.requireNonNullElse(truststore, keystore);
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(KeyStore.getInstance(file.toFile(), password));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new Failure(
                    Failure.USAGE,
                    "cannot use " + file + " as a PKCS12 file with the password in " + PASSWORD + ": "
                            + e.getMessage());
        }
    }
}

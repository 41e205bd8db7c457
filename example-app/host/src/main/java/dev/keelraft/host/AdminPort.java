package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.admin.AdminServer;
import dev.keelraft.host.internal.admin.Administration;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.OwnAddress;
import dev.keelraft.host.internal.threads.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * The admin port of a host, through which operators use keel-tool on all of its groups: to list and change the members,
 * take backups, and raise the version.
 *
 * <pre>{@code
 * AdminPort.open(host, "127.0.0.1:7200");
 * }</pre>
 *
 * <p>Without TLS, the port listens only on a loopback address. Every user of the machine can then see the status, the
 * health and the members. For a backup or a change, the tool must be able to read the file {@code admin-token} in the
 * host's directory. The port closes when the host stops.
 *
 * <p>The port serves 32 requests at a time. A new connection has five seconds to show its certificate and send its
 * request. Beyond 64 such connections, a new one displaces an old one.
 */
public final class AdminPort implements AutoCloseable {
    private final AdminServer server;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    private AdminPort(AdminServer server) {
        this.server = server;
    }

    /**
     * Opens an admin port without TLS. Waits up to a minute until a name leads to this machine.
     *
     * @param listen a loopback address, as {@code host:port} or {@code [IPv6 address]:port}. With port 0, the system
     *     chooses a free one: see {@link #port}
     * @throws IllegalArgumentException if other machines could reach the address
     * @throws IOException if the address is in use
     */
    public static AdminPort open(RaftHost host, String listen) throws IOException {
        return open(host, listen, Optional.empty());
    }

    /**
     * Opens an admin port with TLS, on any address of this machine. The tool must present a certificate that the
     * {@code SSLContext} trusts. Use different certificate authorities for operators and for clients.
     * Waits up to a minute until a name leads to this machine.
     *
     * @param tls supplies the {@code SSLContext}; called for each new connection
     * @throws IOException if the address is in use, or is not an address of this machine
     */
    public static AdminPort open(RaftHost host, String listen, Supplier<SSLContext> tls) throws IOException {
        return open(host, listen, Optional.of(requireNonNull(tls, "tls")));
    }

    private static AdminPort open(RaftHost host, String listen, Optional<Supplier<SSLContext>> tls) throws IOException {
        Administration administration = requireNonNull(host, "host").administration();
        Address parsed = Address.toListenAt(requireNonNull(listen, "listen"));
        AdminPort port;
        try {
            InetSocketAddress address = OwnAddress.of(parsed);
            if (tls.isEmpty() && !address.getAddress().isLoopbackAddress()) {
                throw new IllegalArgumentException(
                        "without TLS, the admin port listens only on a loopback address, such as 127.0.0.1: " + listen);
            }
            if (tls.isEmpty()) {
                writeToken(administration);
            }
            port = new AdminPort(new AdminServer(address, administration, tls, Clock.SYSTEM));
        } catch (IOException e) {
            throw new IOException("cannot listen at " + listen + ": " + e.getMessage(), e);
        }
        // An action on the host's future alone would keep a closed port on the heap.
        var _ = CompletableFuture.anyOf(host.ended(), port.closed).thenRun(port.server::close);
        return port;
    }

    /* The disk may be full when the first backup needs the token. */
    private static void writeToken(Administration administration) {
        try {
            var _ = administration.token().file();
        } catch (IOException e) {
            // The port still shows the health. Each request that needs the token tries again, and says why it fails.
        }
    }

    /** Returns the local port number. */
    public int port() {
        return server.port();
    }

    /** Closes the port and its connections. A membership change in progress stops before its next step. */
    @Override
    public void close() {
        server.close();
        closed.complete(true);
    }
}

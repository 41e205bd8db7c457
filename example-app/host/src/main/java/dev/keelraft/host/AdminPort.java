package dev.keelraft.host;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.admin.AdminConnection;
import dev.keelraft.host.internal.admin.AdminWire;
import dev.keelraft.host.internal.admin.Administration;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * The admin port of a host, through which operators use keel-tool on all of its groups: to list and change the members,
 * take backups, and raise the version.
 *
 * <pre>{@code
 * AdminPort.open(host, "127.0.0.1:7200");
 * }</pre>
 *
 * <p><b>Any process that can connect can remove members and read the whole state.</b> Without TLS, the port therefore
 * listens only on a loopback address, which every user of the machine can still reach. The port closes when the host
 * stops.
 *
 * @since 0.4.0
 */
public final class AdminPort implements AutoCloseable {
    private static final Logger LOG = System.getLogger(AdminPort.class.getName());
    private static final int CONNECTIONS_MAX = 32;

    private final ServerSocket server;
    private final Administration administration;
    private final Optional<Supplier<SSLContext>> tls;
    private final Set<AdminConnection> connections = ConcurrentHashMap.newKeySet();

    private AdminPort(ServerSocket server, Administration administration, Optional<Supplier<SSLContext>> tls) {
        this.server = server;
        this.administration = administration;
        this.tls = tls;
    }

    /**
     * Opens an admin port without TLS.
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
     *
     * @param tls supplies the {@code SSLContext}; called for each new connection
     * @throws IOException if the address is in use, or is not an address of this machine
     */
    public static AdminPort open(RaftHost host, String listen, Supplier<SSLContext> tls) throws IOException {
        return open(host, listen, Optional.of(requireNonNull(tls, "tls")));
    }

    private static AdminPort open(RaftHost host, String listen, Optional<Supplier<SSLContext>> tls) throws IOException {
        Administration administration = requireNonNull(host, "host").administration();
        InetSocketAddress address = AdminWire.address(requireNonNull(listen, "listen"));
        if (tls.isEmpty() && !address.isUnresolved() && !address.getAddress().isLoopbackAddress()) {
            throw new IllegalArgumentException(
                    "without TLS, the admin port listens only on a loopback address, such as 127.0.0.1: " + listen);
        }
        ServerSocket server = new ServerSocket();
        try {
            server.setReuseAddress(true);
            server.bind(address);
        } catch (IOException e) {
            server.close();
            throw new IOException("cannot listen at " + listen + ": " + e.getMessage(), e);
        }
        AdminPort port = new AdminPort(server, administration, tls);
        start(port::accept);
        var unused = host.ended().thenRun(port::close);
        return port;
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "keel-admin");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                AdminConnection connection = new AdminConnection(server.accept(), administration);
                if (connections.size() < CONNECTIONS_MAX && connections.add(connection) && !server.isClosed()) {
                    start(() -> serve(connection));
                } else {
                    connection.close();
                }
            } catch (IOException | OutOfMemoryError e) {
                // The port is closed, or the process has too many files or threads.
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(server.isClosed() ? 0 : 100));
            }
        }
    }

    private void serve(AdminConnection connection) {
        try {
            connection.serve(tls);
        } catch (SSLException | RuntimeException e) {
            LOG.log(Level.WARNING, "the admin port has refused a connection: " + e);
        } catch (IOException e) {
            // The tool has gone.
        } finally {
            connections.remove(connection);
            connection.close();
        }
    }

    /** Returns the local port number. */
    public int port() {
        return server.getLocalPort();
    }

    /** Closes the port and its connections. A membership change in progress stops before its next step. */
    @Override
    public void close() {
        try {
            server.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "cannot close the admin port: " + e);
        }
        connections.forEach(AdminConnection::close);
    }
}

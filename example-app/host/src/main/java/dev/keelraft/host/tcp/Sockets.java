package dev.keelraft.host.tcp;

import static java.util.Objects.requireNonNull;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.Names;
import dev.keelraft.wal.files.SocketOwners;
import dev.keelraft.wal.files.SocketOwners.End;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Opens the sockets of a transport, and closes all of them at its end. */
final class Sockets {
    final Buffers buffers;
    final Names names;

    private final TcpOptions options;
    private final @Nullable Tls tls;
    private final boolean checksUser;
    private final Set<Wire> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    Sockets(TcpOptions options, Buffers buffers, boolean isBetweenMembers) {
        this.buffers = buffers;
        this.options = options;
        checksUser = isBetweenMembers && options.trustsOnlyOwnMachine();
        // Not the threads of the network, whose end must not wait for a name server.
        Threads lookups = new Threads(options.threads);
        names = new Names(InetAddress::getAllByName, task -> lookups.start("lookup", task), System::nanoTime);
        tls = options.tls == null ? null : new Tls(options.tls, options, buffers);
    }

    /** Connects to the first IP address of a host that answers. The name is looked up each time. Unless the caller {@linkplain Connection#confirmAddress confirms} that IP address, the next call begins with another one. */
    Connection connect(Address address) throws IOException {

        IOException failure = new IOException("the host name has no IP address");
        for (InetSocketAddress target : names.find(address, timeoutMillis())) {
            names.postpone(target);
            Wire wire = add(SocketChannel.open());
            try {
                setOptions(wire);
                connect(wire, target);
                checkUser(wire, false);
                return new Connection(this, wire, tls == null ? null : tls.client(wire, address));
            } catch (IOException e) {
                close(wire);
                failure = failure instanceof RefusedException ? failure : e;
            }
        }
        throw failure;
    }

    /* The JDK has no class for an unreachable network. Like a missing route, that says nothing about the process. */
    private void connect(Wire wire, InetSocketAddress target) throws IOException {
        try {
            wire.channel.socket().connect(target, timeoutMillis());
        } catch (SocketException e) {
            throw e instanceof ConnectException ? e : new NoRouteToHostException(e.getMessage());
        }
    }

    /**
     * Prepares a connection that another process has opened, and reads the first bytes.
     *
     * @throws RefusedException if the other process does not speak this protocol, or belongs to another user. It has been told
     */
    Connection accept(Wire wire) throws IOException {
        setOptions(wire);
        int first = wire.peek();
        if (first < 0) {
            throw new IOException("the other process has closed the connection without a response");
        }
        if (tls != null && first == Tls.HANDSHAKE) {
            Connection secured = new Connection(this, wire, tls.server(wire));
            expectStart(secured);
            return secured;
        }
        Connection plain = new Connection(this, wire, null);
        expectStart(plain);
        if (tls != null) {
            throw refused(plain, new RefusedException("this process expects TLS, the other one does not use it"));
        }
        try {
            checkUser(wire, true);
        } catch (RefusedException e) {
            throw refused(plain, e);
        }
        return plain;
    }

    /** Without TLS, only the owner of its socket tells a member from another user of this machine. */
    private void checkUser(Wire wire, boolean isAccepted) throws IOException {
        if (checksUser) {
            Optional<String> refusal = SocketOwners.SYSTEM.refusal(
                    end(wire.channel.getLocalAddress()), end(wire.channel.getRemoteAddress()), isAccepted);
            if (refusal.isPresent()) {
                throw new RefusedException(refusal.get());
            }
        }
    }

    private static End end(SocketAddress address) {
        InetSocketAddress end = (InetSocketAddress) address;
        return End.of(end.getAddress().getAddress(), end.getPort());
    }

    private static void expectStart(Connection connection) throws IOException {
        try {
            connection.expectStart();
        } catch (RefusedException e) {
            throw refused(connection, e);
        }
    }

    private static RefusedException refused(Connection connection, RefusedException cause) {
        connection.refuse(cause);
        return cause;
    }

    /** Checks the certificate of the other process, if there is TLS; see {@link Tls#checkMember}. */
    void checkMember(Connection connection, long member) throws RefusedException {
        if (tls != null) {
            tls.checkMember(requireNonNull(connection.tls), member);
        }
    }

    /** Checks the certificate of the other process, if there is TLS; see {@link Tls#checkHost}. */
    void checkHost(Connection connection, List<Address> addresses) throws RefusedException {
        if (tls != null) {
            tls.checkHost(requireNonNull(connection.tls), addresses);
        }
    }

    /** Takes a new channel, which {@link #close} or {@link #closeAll} must close. */
    Wire add(SocketChannel channel) throws IOException {
        Wire wire = new Wire(channel);
        open.add(wire);
        if (closed) {
            close(wire);
            throw new IOException("the transport is closed");
        }
        return wire;
    }

    private void setOptions(Wire wire) throws IOException {
        wire.channel.socket().setTcpNoDelay(true);
        wire.channel.socket().setSoTimeout(timeoutMillis());
    }

    private int timeoutMillis() {
        return (int) options.connectTimeout.toMillis();
    }

    void close(Wire wire) {
        open.remove(wire);
        wire.close();
    }

    /** Closes all sockets, and those that are opened later. */
    void closeAll() {
        closed = true;
        names.close();
        open.forEach(this::close);
    }
}

package dev.keelraft.multiraft.internal.tcp;

import dev.keelraft.wal.files.SocketOwners;
import dev.keelraft.wal.files.SocketOwners.End;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Owns all sockets and threads of a transport. It ends stalled writes, and ends everything when it is closed. */
final class Sockets {
    private static final int CONNECT_MILLIS = 2000;

    /** The work of a thread. It reports its own problems: a checked exception only ends it. */
    interface Job {
        void run() throws IOException, InterruptedException;
    }

    private final Set<Socket> connecting = ConcurrentHashMap.newKeySet();
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final Map<String, InetSocketAddress> accepted = new ConcurrentHashMap<>();
    private final List<Runnable> checks = new CopyOnWriteArrayList<>();
    private final ExecutorService threads;
    private final OwnThreads owner;
    private final boolean checksUser;

    Sockets(int checkMillis, boolean checksUser, Consumer<Throwable> failed) {
        this.checksUser = checksUser;
        owner = new OwnThreads(failed);
        threads = owner.pool("transport", Executors::newCachedThreadPool);
        spawn("timeouts", () -> {
            while (!isClosed()) {
                Thread.sleep(checkMillis);
                connections.forEach(Connection::closeIfStalled);
                checks.forEach(Runnable::run);
            }
        });
    }

    /** Repeats a job that never blocks, together with the check of the writes. */
    void addCheck(Runnable check) {
        checks.add(check);
    }

    /** Runs the job on a thread of its own, unless the transport is closed. */
    void spawn(String name, Job job) {
        try {
            threads.execute(() -> {
                Thread.currentThread().setName("transport " + name);
                try {
                    job.run();
                } catch (IOException | InterruptedException ended) {
                    // The job's connection or the transport is closed.
                }
            });
        } catch (RejectedExecutionException closed) {
            // close() also closes the job's socket.
        }
    }

    Connection connect(InetSocketAddress address, int timeoutMillis) throws IOException {
        return connect(
                address.getHostString() + ":" + address.getPort(),
                Stream.of(InetAddress.getAllByName(address.getHostString()))
                        .map(each -> new InetSocketAddress(each, address.getPort()))
                        .toList(),
                timeoutMillis);
    }

    /**
     * Tries each address of a name in turn. Throws a {@link ConnectException} only if that proves that the process has ended:
     * the address that has last accepted a connection has refused, or else each one.
     */
    Connection connect(String name, List<InetSocketAddress> addresses, int timeoutMillis) throws IOException {
        IOException failure = new ConnectException("no address");
        boolean isProof = false;
        for (InetSocketAddress address : addresses) {
            try {
                Connection connection = connectOnly(address, timeoutMillis);
                accepted.put(name, address);
                return connection;
            } catch (IOException e) {
                boolean wasThere = address.equals(accepted.get(name));
                failure = wasThere || (!isProof && failure instanceof ConnectException) ? e : failure;
                isProof |= wasThere;
            }
        }
        throw failure;
    }

    private Connection connectOnly(InetSocketAddress address, int timeoutMillis) throws IOException {
        Socket socket = new Socket();
        connecting.add(socket);
        try {
            checkOpen();
            socket.connect(address, CONNECT_MILLIS);
            checkUser(socket, false);
            return adopt(socket, timeoutMillis);
        } catch (IOException e) {
            socket.close();
            throw e;
        } finally {
            connecting.remove(socket);
        }
    }

    /** Without TLS, only the owner of its socket tells a process of the cluster from another user of this machine. */
    void checkUser(Socket socket, boolean isAccepted) throws IOException {
        if (checksUser) {
            End own = End.of(socket.getLocalAddress().getAddress(), socket.getLocalPort());
            End other = End.of(socket.getInetAddress().getAddress(), socket.getPort());
            Optional<String> refusal = SocketOwners.SYSTEM.refusal(own, other, isAccepted);
            Greeting.require(refusal.isEmpty(), refusal.orElse(""));
        }
    }

    Connection adopt(Socket socket, int timeoutMillis) throws IOException {
        try {
            Connection connection = new Connection(socket, timeoutMillis);

            connections.removeIf(other -> other.socket.isClosed());
            connections.add(connection);
            checkOpen();
            return connection;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Call this after a socket is registered: then either this thread or {@link #close} closes the socket. */
    private void checkOpen() throws SocketException {
        if (isClosed()) {
            throw new SocketException("the transport is closed");
        }
    }

    boolean isClosed() {
        return threads.isShutdown();
    }

    void close() {
        threads.shutdownNow();
        connecting.forEach(Connection::closeQuietly);
        connections.forEach(Connection::close);
        owner.close();
    }
}

package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.transport.Traffic.Drop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Listens, and reads the first frame of each incoming connection, on a thread that may wait. */
final class Port {
    /**
     * How many processes may introduce themselves at a time. Others wait in the backlog. An unknown process can hold
     * such a place for a few seconds only.
     */
    private static final int UNKNOWN_MAX = 64;

    private static final int BACKLOG = 1024;

    /** Decides about a process that has said who it is. */
    interface Admission {
        /** Returns what uses the connection. That task may wait, and must close the connection or hand it over. */
        Runnable admit(Connection connection, Hello hello) throws RefusedException;
    }

    private final Context context;
    private final Admission admission;
    private final ServerSocketChannel server;
    private final SelectionKey key;
    private final Semaphore unknown = new Semaphore(UNKNOWN_MAX);

    /**
     * Starts the network of the context, and binds the port. No connection is accepted before {@link #start}.
     *
     * @throws IOException if the address is in use, or is not an address of this machine
     */
    Port(Context context, Address address, Admission admission) throws IOException {
        this.context = context;
        this.admission = admission;
        server = ServerSocketChannel.open();
        try {
            server.socket().setReuseAddress(true);
            // The channel itself would throw an unchecked exception for a kind of address that this JVM lacks.
            server.socket().bind(new InetSocketAddress(InetAddress.getByName(address.host()), address.port()), BACKLOG);
            context.network.start();
            key = context.network.register(server, this::accept, () -> {});
        } catch (IOException e) {
            server.close();
            throw new IOException("cannot listen at " + address + ": " + e.getMessage(), e);
        }
    }

    void start() {
        context.network.execute(this::resume);
        context.network.repeat(this::resume, Network.TICK_MILLIS);
    }

    int number() {
        return server.socket().getLocalPort();
    }

    /** Accepts no more connections. The port is free when the network is closed too. */
    void close() {
        try {
            server.close();
        } catch (IOException e) {
            context.log.warn("Cannot close the port: " + e);
        }
    }

    private void resume() {
        key.interestOps(SelectionKey.OP_ACCEPT);
    }

    private void accept() {
        if (!unknown.tryAcquire()) {
            key.interestOps(0);
            return;
        }
        try {
            SocketChannel accepted = server.accept();
            if (accepted == null) {
                unknown.release();
                return;
            }
            Wire wire = context.sockets.add(accepted);
            context.network.runBlocking(0, () -> serve(wire));
        } catch (IOException | OutOfMemoryError e) {
            unknown.release();
            if (server.isOpen()) {
                // The process may have too many open files, so the port pauses until the next tick.
                key.interestOps(0);
                context.log.warn("Cannot accept connections: " + e);
            }
        }
    }

    private void serve(Wire wire) {
        Optional<Runnable> use = Optional.empty();
        try {
            use = introduce(wire);
        } finally {
            unknown.release();
            context.network.execute(this::resume);
            if (use.isEmpty()) {
                context.sockets.close(wire);
            }
        }
        use.ifPresent(Runnable::run);
    }

    /** Reads who it is. Returns empty if the connection is not wanted, or has failed. */
    private Optional<Runnable> introduce(Wire wire) {
        Future<?> watchdog;
        try {
            // The timeout of the socket alone would allow an unknown process to keep the connection by sending a byte
            // now and then.
            watchdog = context.timer.schedule(
                    () -> context.sockets.close(wire),
                    2 * context.options.connectTimeout.toMillis(),
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            return Optional.empty(); // the transport is closed
        }
        InetAddress from = wire.channel.socket().getInetAddress();
        String problem;
        try {
            Connection connection = context.sockets.accept(wire);
            try {
                return Optional.of(admission.admit(connection, connection.hello()));
            } catch (RefusedException e) {
                connection.refuse(e);
                throw e;
            }
        } catch (RefusedException e) {
            context.counters.refused.increment();
            problem = String.valueOf(e.getMessage());
        } catch (MalformedFrameException e) {
            context.traffic.drop(Drop.MALFORMED, 1);
            problem = String.valueOf(e.getMessage());
        } catch (IOException e) {
            // Port scanners and health checks connect and leave.
            return Optional.empty();
        } finally {
            watchdog.cancel(false);
        }
        context.log.warn("Refused a connection from " + from.getHostAddress() + ": " + problem);
        return Optional.empty();
    }
}

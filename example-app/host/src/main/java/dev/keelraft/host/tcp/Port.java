package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.OwnAddress;
import dev.keelraft.host.tcp.RefusedException.Kind;
import dev.keelraft.host.transport.Traffic.Drop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Listens, and reads the first frame of each incoming connection, on a thread that may wait. */
final class Port {
    /** How soon a port with too many handshakes looks for one to close again. */
    private static final long CROWDED_TICK_MILLIS = 10;

    private static final int BACKLOG = 1024;

    /** Decides about a process that has said who it is. */
    interface Admission {
        /** Returns what uses the connection. That task may wait, and must close the connection or hand it over. */
        Runnable admit(Connection connection, Hello hello) throws IOException;
    }

    private final Context context;
    private final Admission admission;
    private final ServerSocketChannel server;
    private final SelectionKey key;
    private final Handshakes handshakes;
    private final Runnable resumeSoon = this::resume;

    /** One for each kind, so that a port scan does not hide a refused certificate. */
    private final Map<Kind, LogOnce> refusals = new ConcurrentHashMap<>();

    /**
     * Starts the network of the context, and binds the port. No connection is accepted before {@link #start}.
     *
     * @throws IOException if the address is in use, or is not an address of this machine
     * @throws IllegalArgumentException if strangers could use the port, and the options do not allow that
     */
    Port(Context context, Address address, Admission admission) throws IOException {
        this.context = context;
        this.admission = admission;
        handshakes = new Handshakes(ProcessLimits.now().handshakes(), context.options.connectTimeout);
        context.handshakes = handshakes;
        server = ServerSocketChannel.open();
        try {
            server.socket().setReuseAddress(true);
            InetSocketAddress own = OwnAddress.of(address);
            context.options.checkPort(own);
            // The channel itself would throw an unchecked exception for a kind of address that this JVM lacks.
            server.socket().bind(own, BACKLOG);
            context.network.start();
            key = context.network.register(server, this::accept, () -> {});
        } catch (IllegalArgumentException e) {
            server.close();
            throw e;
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
        context.network.forget(resumeSoon);
        key.interestOps(SelectionKey.OP_ACCEPT);
    }

    private void accept() {
        if (!handshakes.makeSpace()) {
            context.network.repeat(resumeSoon, CROWDED_TICK_MILLIS);
            key.interestOps(0);
            return;
        }
        try {
            SocketChannel accepted = server.accept();
            if (accepted == null) {

                return;
            }
            Wire wire = context.sockets.add(accepted);
            handshakes.add(wire);
            context.network.runBlocking(0, () -> serve(wire));
        } catch (IOException | OutOfMemoryError e) {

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
            handshakes.remove(wire);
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
        RefusedException refusal;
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
            refusal = e;
        } catch (MalformedFrameException e) {
            context.traffic.drop(Drop.MALFORMED, 1);
            refusal = new RefusedException(String.valueOf(e.getMessage()), Kind.OTHER_PROTOCOL);
        } catch (IOException e) {
            // Port scanners and health checks connect and leave.
            return Optional.empty();
        } finally {
            watchdog.cancel(false);
        }
        LogOnce log = refusals.computeIfAbsent(refusal.kind(), any -> new LogOnce());
        String text = "Refused a connection from " + from.getHostAddress() + ": " + refusal.getMessage();
        if (refusal.needsOperator()) {
            log.warn(text);
        } else {
            log.info(text);
        }
        return Optional.empty();
    }
}

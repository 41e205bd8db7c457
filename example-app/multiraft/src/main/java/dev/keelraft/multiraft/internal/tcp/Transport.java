package dev.keelraft.multiraft.internal.tcp;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ServerSocket;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;

/**
 * Connects a process with its peers. Packets to one peer arrive in order or not at all, and a loss is not reported.
 * Send each peer a packet at least once a second: a connection that is silent for ten seconds is closed.
 *
 * @param <P> the type of the packets
 */
public final class Transport<P> implements AutoCloseable {
    /** The version of all bytes between processes. A later release must still talk this one, for a rolling upgrade. */
    public static final int VERSION = Greeting.VERSION;

    private static final int BACKLOG = 1024;

    /** Turns packets into bytes and back. Several threads call it at once. */
    public interface Codec<P> {
        /** Writes from one byte to 63 MiB, in a form that shows where the packet ends. */
        void encode(P packet, CodedOutputStream out) throws IOException;

        /** Reads one packet. Any exception means that the packet is malformed, and closes the connection. */
        P decode(CodedInputStream in) throws IOException;
    }

    /** Gets what arrives, on the transport's threads. Only {@link #converse} may block. */
    public interface Receiver<P> extends Peers {
        /** Takes packets. Run {@code taken} once, on any thread: after four calls without it, the peer must wait. */
        void receive(long from, List<P> packets, Runnable taken);

        /** Reports that the process has closed its connection, and that its address refuses a new one. */
        void ended(long process);

        /**
         * Serves the far end of {@link Transport#call}. The output is flushed afterwards. Returns true if both ends have
         * read all of the call, so that a further one may follow. Otherwise the connection closes.
         */
        boolean converse(long from, DataInputStream in, DataOutputStream out) throws IOException;

        /** Reports a refusal, or a link that fails. A problem that lasts is reported once. */
        void warn(String problem);

        /** Reports the end of a problem. */
        void inform(String line);

        /** Reports that a thread of the transport has died. */
        default void failed(Throwable cause) {
            warn("a thread of the transport has died: " + cause);
        }
    }

    /** The near end of a call. The streams are buffered: flush before you wait for an answer. */
    public interface Call<R> {
        R run(DataInputStream in, DataOutputStream out) throws IOException;
    }

    private final Addresses addresses;
    private final ServerSocket port;
    private final Codec<P> codec;
    private final Receiver<P> receiver;
    private final SocketLimits limits;
    private final Warnings warnings;
    private final Sockets sockets;
    private final Optional<Tls> tls;
    private final Handshake handshake;
    private final Acceptor listener;
    private final CallConnections calls;
    private final Map<Long, Link<P>> links = new ConcurrentHashMap<>();
    private final Map<Long, Inlet<P>> inlets = new ConcurrentHashMap<>();

    /** Takes ownership of {@code port}. */
    public Transport(
            String cluster,
            Addresses addresses,
            ServerSocket port,
            Optional<SSLContext> tls,
            boolean allowsPlaintext,
            Codec<P> codec,
            Receiver<P> receiver) {
        this(cluster, addresses, port, tls, allowsPlaintext, codec, receiver, SocketLimits.DEFAULT);
    }

    Transport(
            String cluster,
            Addresses addresses,
            ServerSocket port,
            Optional<SSLContext> tls,
            boolean allowsPlaintext,
            Codec<P> codec,
            Receiver<P> receiver,
            SocketLimits limits) {
        this.addresses = addresses;
        this.port = port;
        this.codec = codec;
        this.receiver = receiver;
        this.limits = limits;
        warnings = new Warnings(receiver::warn, receiver::inform);
        sockets = new Sockets(limits.silenceMillis() / 10, tls.isEmpty() && !allowsPlaintext, receiver::failed);
        this.tls = tls.map(Tls::new);
        handshake = new Handshake(cluster, addresses, sockets, this.tls, warnings, receiver);
        listener = new Acceptor(limits, sockets, warnings);
        calls = new CallConnections(handshake, limits);
        sockets.addCheck(calls::closeExpired);
    }

    /** Opens a port, even if connections of an earlier process still linger there. */
    public static ServerSocket listen(String address) throws IOException {
        ServerSocket port = null;
        try {
            port = new ServerSocket();
            port.setReuseAddress(true);
            port.bind(Addresses.resolve(address), BACKLOG);
            return port;
        } catch (IOException | IllegalArgumentException e) {
            if (port != null) {
                Connection.closeQuietly(port);
            }
            throw new IOException("cannot listen at " + address + ": " + e.getMessage(), e);
        }
    }

    /** Returns whether another process of this cluster runs at its address, even if it refuses this one. Does not change the addresses. */
    public static boolean answers(
            String cluster, Addresses addresses, Optional<SSLContext> tls, Map<Long, Long> proof, long process) {
        String address = addresses.book().get(process);
        if (address == null || process == addresses.self) {
            return false;
        }
        String own = Objects.requireNonNull(addresses.book().get(addresses.self));
        // A process of another user runs too, and the greeting has no data of a group.
        Sockets sockets = new Sockets(SocketLimits.DEFAULT.silenceMillis(), false, cause -> {});
        try {
            return new Presence(sockets, Addresses.resolve(address), SocketLimits.DEFAULT.silenceMillis())
                    .answers(
                            new Greeting(
                                    cluster,
                                    addresses.self,
                                    own,
                                    process,
                                    Greeting.CALL,
                                    new Book(Map.of(addresses.self, own), proof)),
                            tls.map(Tls::new));
        } finally {
            sockets.close();
        }
    }

    /** Returns the own certificate that ends first, as a caller would get it now. This may block. */
    public Optional<X509Certificate> certificate() {
        return tls.flatMap(Tls::certificate);
    }

    /** Stores the address of another process. With TLS, the others must know it before they admit its certificate. */
    public void meet(long process, String address) {
        addresses.put(process, address);
        if (tls.isPresent()) {
            sockets.spawn("addresses", handshake::exchangeBooks);
        }
    }

    /** Starts to accept connections. */
    public void start() {
        sockets.spawn("listener", () -> listener.run(port, this::serve));
    }

    /**
     * Queues a packet, and never blocks. Only one thread may call this. The packet is encoded later, so it must not
     * change. It is dropped if the peer is unknown or unreachable, or if 16,384 packets or 32 MiB wait for the peer.
     *
     * @param bytes an estimate of the packet's size
     */
    public void send(long to, P packet, long bytes) {
        Link<P> link = links.get(to);
        if (link == null && addresses.peers().contains(to)) {
            link = links.computeIfAbsent(to, this::startLink);
        }
        if (link != null) {
            link.offer(packet, bytes);
        }
    }

    /** Closes the open connection to a peer, with the packets in it. The next packet opens a new one. This never blocks. */
    public void reconnect(long to) {
        Link<P> link = links.get(to);
        if (link != null) {
            link.reconnect();
        }
    }

    private Link<P> startLink(long to) {
        Link<P> link = new Link<>(to, new FrameWriter<>(codec::encode), handshake, sockets, warnings);
        sockets.spawn("to " + to, () -> {
            try {
                link.run(limits.silenceMillis());
            } finally {
                links.remove(to);
            }
        });
        return link;
    }

    /**
     * Runs a call on a connection that carries nothing else meanwhile, on the caller's thread. The peer runs {@link Receiver#converse}.
     *
     * @throws IOException if the peer is unknown, unreachable or refuses, or if a read or write stalls for 30 seconds
     */
    public <R> R call(long to, Call<R> call) throws IOException {
        return calls.call(to, connection -> call.run(connection.in, connection.out));
    }

    private void serve(Connection connection) throws IOException, InterruptedException {
        Greeting greeting =
                handshake.answer(connection, checked -> inlet(checked.from()).admit(checked, connection));
        long from = greeting.from();
        try {
            if (greeting.kind() == Greeting.PACKETS) {
                Thread.currentThread().setName("transport from " + from);
                // The peer's last connection was dead, or it has restarted. A live link has a sign in each tenth of
                // that time.
                Optional.ofNullable(links.get(from))
                        .ifPresent(link -> link.reconnectIfSilent(limits.silenceMillis() / 5));
                long sinceNanos = System.nanoTime();
                FrameReader<P> frames = new FrameReader<>(
                        connection.in,
                        connection.out,
                        codec::decode,
                        limits.silenceMillis() / 10,
                        () -> handshake.hasMissed(from, sinceNanos));
                inlet(from).read(connection, frames, greeting.address());
            } else {
                calls.serve(connection, () -> receiver.converse(from, connection.in, connection.out));
            }
        } catch (RuntimeException e) {
            warnings.warn("closed a connection from process " + from + ": " + e);
        }
    }

    private Inlet<P> inlet(long process) {
        return inlets.computeIfAbsent(
                process,
                from -> new Inlet<>(
                        from,
                        (packets, taken) -> receiver.receive(from, packets, taken),
                        () -> receiver.ended(from),
                        sockets,
                        warnings));
    }

    /** Closes all sockets, interrupts all threads, and waits for them. The receiver gets no further call. */
    @Override
    public void close() {
        warnings.close();
        // The port closes first, so that a peer that sees its connection end finds the address refused.
        Connection.closeQuietly(port);
        sockets.close();
    }
}

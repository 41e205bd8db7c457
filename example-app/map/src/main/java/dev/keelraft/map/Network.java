package dev.keelraft.map;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.keelraft.proto.MalformedMessageException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Plain sockets, with one thread for each connection, so that a slow peer delays no other. Peers are trusted. */
final class Network implements Replica.Transport, AutoCloseable {
    static final int MAX_QUEUED_PACKETS = 256;
    private static final int MAX_INBOUND_CONNECTIONS = 16;
    private static final int TIMEOUT_MILLIS = 5000;
    private static final System.Logger LOG = System.getLogger(Network.class.getName());

    // The sockets come from channels, so an interrupt closes them.
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<Long, BlockingQueue<Packet>> outboxes = new HashMap<>();
    private final long clusterId;
    private final Consumer<Member.Input> inbox;

    Network(long clusterId, ServerSocketChannel port, Map<Long, SocketAddress> peers, Consumer<Member.Input> inbox) {
        this.clusterId = clusterId;
        this.inbox = inbox;
        peers.forEach((id, address) -> {
            BlockingQueue<Packet> outbox = new ArrayBlockingQueue<>(MAX_QUEUED_PACKETS);
            outboxes.put(id, outbox);
            threads.execute(() -> send(address, outbox));
        });
        for (int i = 0; i < MAX_INBOUND_CONNECTIONS; i++) {
            threads.execute(() -> receive(port));
        }
    }

    @Override
    public boolean offer(Packet packet) {
        BlockingQueue<Packet> outbox = outboxes.get(packet.message().to());
        return outbox != null && outbox.offer(packet);
    }

    private void send(SocketAddress address, BlockingQueue<Packet> outbox) {
        try {
            while (true) {
                connectAndSend(address, outbox.take(), outbox);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends until the connection breaks or is idle. An idle connection ends before the receiver's timeout. */
    private void connectAndSend(SocketAddress address, Packet first, BlockingQueue<Packet> outbox)
            throws InterruptedException {
        Packet packet = first;
        try (Socket socket = SocketChannel.open().socket()) {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.connect(address, TIMEOUT_MILLIS);
            var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            for (Packet next = first; next != null; next = outbox.poll(TIMEOUT_MILLIS / 10, MILLISECONDS)) {
                packet = next;
                packet.write(out, clusterId);
                if (packet.isSnapshot()) {
                    report(packet, socket.getInputStream().read() >= 0);
                }
            }
        } catch (IOException e) {
            report(packet, false); // The kernel sends again what it still needs.
        }
    }

    private void report(Packet packet, boolean arrived) {
        inbox.accept(replica -> replica.sent(packet.message(), arrived));
    }

    private void receive(ServerSocketChannel port) {
        while (port.isOpen()) {
            try (Socket socket = port.accept().socket()) {
                socket.setSoTimeout(TIMEOUT_MILLIS);
                var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
                while (true) {
                    Packet packet = Packet.read(in, clusterId);
                    inbox.accept(replica -> replica.receive(packet));
                    if (packet.isSnapshot()) {
                        socket.getOutputStream().write(1); // confirms the arrival
                    }
                }
            } catch (ProtocolException | MalformedMessageException e) {
                LOG.log(Level.WARNING, "closed a connection: {0}", e.getMessage());
            } catch (IOException e) {
                LOG.log(Level.DEBUG, "a connection has ended", e);
            }
        }
    }

    /** Closes the port and all connections, and waits for the threads, so that the port can be bound again. */
    @Override
    public void close() {
        threads.shutdownNow();
        try {
            threads.awaitTermination(Long.MAX_VALUE, MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

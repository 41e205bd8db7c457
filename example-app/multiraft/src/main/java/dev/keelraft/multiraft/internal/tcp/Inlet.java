package dev.keelraft.multiraft.internal.tcp;

import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the packets of one peer, and notices when the peer has ended. Only its newest connection counts: the lock
 * ensures that an older connection reports nothing after a newer one is admitted.
 */
final class Inlet<P> {
    static final int MAX_UNTAKEN_FRAMES = 4;
    private static final int CHECK_MILLIS = 100;

    /** The connection of a machine without power stays open for a while. No process moves as fast as this. */
    private static final long ALIVE_NANOS = 2_000_000_000L;

    private static final int MAX_PROBE_PAUSE_MILLIS = 1024;

    private final long from;
    private final BiConsumer<List<P>, Runnable> receive;
    private final Runnable ended;
    private final Sockets sockets;
    private final Warnings warnings;
    // All connections share the permits, so that a peer that reconnects cannot flood a stalled host.
    private final Semaphore permits = new Semaphore(MAX_UNTAKEN_FRAMES);
    private volatile @Nullable Connection newest;
    private String address = "";
    private volatile long heardNanos;

    Inlet(long from, BiConsumer<List<P>, Runnable> receive, Runnable ended, Sockets sockets, Warnings warnings) {
        this.from = from;
        this.receive = receive;
        this.ended = ended;
        this.sockets = sockets;
        this.warnings = warnings;
    }

    /** Refuses a second process with this id. A connection for packets replaces the older one. */
    synchronized void admit(Greeting greeting, Connection connection) throws ProtocolException {
        Connection older = newest;
        Greeting.require(
                older == null || older.socket.isClosed() || address.equals(greeting.address()),
                "process " + from + " runs at " + address + " and at " + greeting.address() + ": stop one of them"
                        + (System.nanoTime() - heardNanos < ALIVE_NANOS ? Handshake.DUPLICATE : ""));
        if (greeting.kind() == Greeting.PACKETS) {
            newest = connection;
            heardNanos = System.nanoTime();
            address = greeting.address();
            if (older != null) {
                older.close();
            }
        }
    }

    /** Delivers frames until the connection ends. */
    void read(Connection connection, FrameReader<P> frames, String peerAddress) throws InterruptedException {
        try (connection) {
            while (!connection.socket.isClosed()) {
                deliver(connection, frames.read());
                heardNanos = System.nanoTime();
            }
        } catch (ProtocolException | SocketTimeoutException e) {
            warnings.warn("closed the connection from process " + from + ": " + e.getMessage());
        } catch (IOException closed) {
            probe(connection, peerAddress);
        }
    }

    private void deliver(Connection connection, List<P> packets) throws InterruptedException {
        while (!permits.tryAcquire(CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
            if (connection.socket.isClosed()) {
                return;
            }
        }
        if (!runIfNewest(connection, () -> receive.accept(packets, permits::release))) {
            permits.release();
        }
    }

    /** Tries several times, because a process that is killed can close its port after its connections. */
    private void probe(Connection closed, String peerAddress) throws InterruptedException {
        for (int pause = 1; pause <= MAX_PROBE_PAUSE_MILLIS && newest == closed; pause *= 2) {
            try {
                sockets.connect(Addresses.resolve(peerAddress), CHECK_MILLIS).close();
            } catch (ConnectException refused) {
                runIfNewest(closed, ended);
                return;
            } catch (IOException unknown) {
                // Only a refusal proves that no process listens.
            }
            Thread.sleep(pause);
        }
    }

    private synchronized boolean runIfNewest(Connection connection, Runnable report) {
        boolean counts = newest == connection && !sockets.isClosed();
        if (counts) {
            report.run();
        }
        return counts;
    }
}

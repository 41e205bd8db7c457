package dev.keelraft.host.tcp;

import dev.keelraft.host.TransportHandler;
import dev.keelraft.host.internal.net.BusyException;
import dev.keelraft.host.transport.Backoff;
import dev.keelraft.host.transport.Traffic;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What the parts of one transport, one port for clients or one client share. */
final class Context {
    private static final System.Logger LOG = System.getLogger(TcpTransport.class.getName());

    final Identity identity;
    final TcpOptions options;
    final Traffic traffic;
    final TcpCounters counters;
    final Sockets sockets;
    final Network network;
    /** The timer of the network. */
    final ScheduledThreadPoolExecutor timer;

    final LogOnce log = new LogOnce();

    /** Those of the port, once there is one. */
    volatile @Nullable Handshakes handshakes;

    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable TransportHandler handler;

    /**
     * Creates a context.
     *
     * @param self the id of this member; 0 for a client
     * @param isBetweenMembers false for a client, and for a port for clients
     */
    Context(long cluster, long self, TcpOptions options, Network network, boolean isBetweenMembers) {
        this.network = network;
        this.options = options;
        traffic = new Traffic(self);
        counters = new TcpCounters(traffic);
        identity = new Identity(
                cluster, self, new SecureRandom().nextLong(), (int) options.silenceTimeout.toMillis(), (int)
                        options.snapshotTimeout.toMillis());
        sockets = new Sockets(options, network.buffers, isBetweenMembers);
        timer = network.timer;
    }

    void start(TransportHandler newHandler) {
        handler = newHandler;
    }

    /** Returns the handler. Only for what happens after the start. */
    TransportHandler handler() {
        return Objects.requireNonNull(handler, "the transport is not started");
    }

    /** Returns the first frame of a connection to another member, with the greeting of the host if there is one. */
    Hello hello(long to, byte purpose, long number) {
        TransportHandler own = handler;
        return identity.hello(to, purpose, number, own == null ? new byte[0] : own.greeting());
    }

    /** See {@link TransportHandler#checkGreeting}. */
    void checkGreeting(long member, byte[] greeting, boolean isIncoming) throws RefusedException {
        TransportHandler own = handler;
        try {
            if (own != null) {
                own.checkGreeting(member, greeting, isIncoming);
            }
        } catch (IOException e) {
            throw new RefusedException(
                    String.valueOf(e.getMessage()),
                    e instanceof BusyException ? RefusedException.Kind.TRANSIENT : RefusedException.Kind.MISTAKE);
        }
    }

    /** Tells the handler something, on another thread than the caller's while there is one. */
    void report(Consumer<TransportHandler> report) {
        TransportHandler to = handler;
        if (to == null) {
            return;
        }
        Runnable task = () -> {
            try {
                report.accept(to);
            } catch (RuntimeException e) {
                LOG.log(Level.ERROR, "The handler of the transport has failed", e);
            }
        };
        try {
            timer.execute(task);
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    /** Returns the pause after some failures. */
    long pauseMillis(int failures) {
        long random = 0;
        synchronized (options.jitter) {
            try {
                random = options.jitter.nextLong();
            } catch (Throwable thrown) {
                log.warn("The source of random pauses has failed: " + thrown);
            }
        }
        return Backoff.pause(failures, random).toMillis();
    }

    /**
     * Waits for the end of the transport, but not longer than {@code millis}. Returns whether the transport is closed.
     */
    boolean awaitClose(long millis) throws InterruptedException {
        return closed.await(millis, TimeUnit.MILLISECONDS);
    }

    boolean isClosed() {
        return closed.getCount() == 0;
    }

    /** Closes all connections, but not the network. */
    void close() {
        closed.countDown();
        sockets.closeAll();
    }
}

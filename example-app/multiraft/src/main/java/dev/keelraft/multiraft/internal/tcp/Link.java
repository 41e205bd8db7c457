package dev.keelraft.multiraft.internal.tcp;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.varhandle.MpscBlockingConsumerVarHandleArrayQueue;
import org.jspecify.annotations.Nullable;

/** Sends packets to one peer. It has its own queue and thread, so that a slow peer delays no other peer. */
final class Link<P> {
    static final int MAX_QUEUED_PACKETS = 1 << 14;
    static final long MAX_QUEUED_BYTES = 32 << 20;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int IDLE_SILENCES = 6;

    private record Queued<P>(P packet, long bytes) {}

    private final long to;
    private final FrameWriter<P> frame;
    private final Handshake handshake;
    private final Sockets sockets;
    private final Warnings warnings;
    private final BlockingQueue<Queued<P>> queue = new MpscBlockingConsumerVarHandleArrayQueue<>(MAX_QUEUED_PACKETS);
    private final AtomicLong queuedBytes = new AtomicLong();
    private long idleMillis;

    /* The newest connection, whether the peer has accepted it, and when it has begun or last had a sign of the peer. */
    private volatile @Nullable Connection newest;
    private volatile boolean isAccepted;
    private volatile long heardNanos;

    Link(long to, FrameWriter<P> frame, Handshake handshake, Sockets sockets, Warnings warnings) {
        this.to = to;
        this.frame = frame;
        this.handshake = handshake;
        this.sockets = sockets;
        this.warnings = warnings;
    }

    /** Drops the packet if the queue is full. One packet may exceed the bound, so that a large one is not starved. */
    void offer(P packet, long bytes) {
        if (queuedBytes.get() < MAX_QUEUED_BYTES && queue.offer(new Queued<>(packet, bytes))) {
            queuedBytes.addAndGet(bytes);
        }
    }

    /** Connects when a packet waits, and sends until the transport is closed, or no packet has come for long. */
    void run(int silenceMillis) throws InterruptedException {
        idleMillis = (long) IDLE_SILENCES * silenceMillis;
        Queued<P> next = take();
        while (!sockets.isClosed()) {
            long retryAt = System.nanoTime() + RETRY_NANOS;
            String address = handshake.addressOf(to);
            try (Connection connection = handshake.open(to, Greeting.PACKETS, silenceMillis, this::begin)) {
                isAccepted = true;
                sockets.spawn("acknowledgements from " + to, () -> watch(connection, silenceMillis));
                // A new address is tried at once. Otherwise a wrong one would show only when this connection breaks.
                for (; !connection.socket.isClosed() && address.equals(handshake.addressOf(to)); next = take()) {
                    write(next, connection);
                }
            } catch (IOException unreachable) {
                // The packets that have waited are old now. The host repeats what it still needs.
                for (int count = queue.size(); count > 0; count--) {
                    take();
                }
                next = take();
            }
            TimeUnit.NANOSECONDS.sleep(retryAt - System.nanoTime());
        }
    }

    private void begin(Connection connection) {
        isAccepted = false;
        heardNanos = System.nanoTime();
        newest = connection;
    }

    /** Leaves a handshake alone, which may take longer than a short election timeout. */
    void reconnect() {
        Connection connection = newest;
        if (connection != null && isAccepted) {
            connection.close();
        }
    }

    /** Also ends a handshake. A live connection stays, or two processes would replace theirs in turn. */
    void reconnectIfSilent(int millis) {
        Connection connection = newest;
        if (connection != null && System.nanoTime() - heardNanos > TimeUnit.MILLISECONDS.toNanos(millis)) {
            connection.close();
        }
    }

    private Queued<P> take() throws InterruptedException {
        Queued<P> next = queue.poll(idleMillis, TimeUnit.MILLISECONDS);
        if (next == null) {
            throw new InterruptedException("no packet needs this link");
        }
        queuedBytes.addAndGet(-next.bytes());
        return next;
    }

    /** Writes one frame, with the packets that wait after the first. */
    private void write(Queued<P> first, Connection connection) throws InterruptedException {
        for (Queued<P> next = first; next != null; next = frame.isFull() || queue.isEmpty() ? null : take()) {
            try {
                frame.add(next.packet());
            } catch (IOException | RuntimeException e) {
                warnings.warn("dropped a packet for process " + to + ": " + e);
            }
        }
        try {
            frame.writeTo(connection.out);
        } catch (IOException broken) {
            connection.close();
        }
    }

    /** Writes to a peer that has vanished succeed for minutes. Only its missing acknowledgements show the loss. */
    private void watch(Connection connection, int silenceMillis) throws IOException {
        try (connection) {
            for (int sign = connection.in.read(); sign >= 0; sign = connection.in.read()) {
                heardNanos = System.nanoTime();
                if (sign == FrameReader.WRONG_ADDRESS) {
                    warnings.warn("process " + to + " hears this process, but does not reach it at its address "
                            + handshake.ownAddress()
                            + ". Check that address, its certificate, and any firewall or port mapping");
                }
            }
        } catch (SocketTimeoutException e) {
            warnings.warn("process " + to + " has acknowledged nothing for " + silenceMillis + " ms: connecting again");
        }
    }
}

package dev.keelraft.host.tcp;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.channels.SelectionKey;
import java.util.concurrent.locks.Lock;

/**
 * A connection after its first frames, while a {@link Network} serves it: reads and writes frames when the socket is
 * ready, and ends the connection if the other process is silent.
 */
final class FrameChannel {
    /** The period of the checks if the usual one is too long for a timeout. */
    private static final long SHORT_TICK_MILLIS = 10;

    /** Takes what arrives. */
    interface Receiver {
        /** Handles the next frame. Returns false if it has not arrived completely. */
        boolean readFrame(FrameInput in) throws IOException;

        /**
         * Returns whether more bytes may be read. The channel asks again after each write, and at each tick.
         *
         * @param fullNanos see {@link Writer#fullNanos}
         * @throws IOException to end the connection
         */
        default boolean mayRead(long fullNanos) throws IOException {
            return true;
        }

        /** Notes that more bytes of a frame have arrived, which has been incomplete for some time. */
        default void receiving(long nanos) {}

        /** Lets a tick pass. */
        default void tick() {}

        /** Handles the end of the connection, after the last frame. Called once, unless the network is closed. */
        void ended(Throwable cause);
    }

    final Writer writer;

    private final Network network;
    private final Connection connection;
    private final long silenceNanos;
    private final long tickMillis;
    private final Lock reading;
    private final Receiver receiver;
    private final SelectionKey key;
    private final Runnable readJob = this::read;
    private final Runnable writeJob = this::write;
    private final Runnable tickJob = this::tick;

    /** Whether the selector ignores the bytes that arrive. */
    private volatile boolean isPaused = true;

    private volatile long heardNanos = System.nanoTime();

    /** Belongs to {@code reading}. */
    private boolean hasEnded;

    /** Whether a part of a frame has arrived, and since when. These belong to {@code reading} too. */
    private boolean hasPart;

    private long partSinceNanos;

    /**
     * Makes the connection non-blocking. Nothing is read or written before {@link #start}.
     *
     * @param hello the first frame of the other process
     * @param reading held while frames are read. Connections with the same lock never call their receivers at a time
     */
    FrameChannel(
            Context context, Connection connection, Hello hello, Writer.Source source, Lock reading, Receiver receiver)
            throws IOException {
        this.network = context.network;
        this.connection = connection;
        this.reading = reading;
        this.receiver = receiver;
        silenceNanos = context.options.silenceTimeout.toNanos();
        tickMillis = hello.signMillis() >= 2 * Network.TICK_MILLIS ? Network.TICK_MILLIS : SHORT_TICK_MILLIS;
        // A sign is sent at the last tick before its time.
        writer = new Writer(connection, source, hello.signMillis() - tickMillis, this::wakeUp);
        key = network.register(connection.wire.channel, readJob, writeJob);
    }

    /** Hands the connection over to the network. */
    void start() {
        network.repeat(tickJob, tickMillis);
        connection.handOver(() -> network.execute(readJob));
        network.execute(readJob);
        wakeUp();
    }

    /** Any thread: makes the network write the frames that wait. */
    void wakeUp() {
        network.execute(writeJob);
    }

    private void tick() {
        receiver.tick();
        boolean isSocketFull = writer.fullNanos() > 0;
        if (isSocketFull || writer.isSignDue()) {
            write();
        }
        if (isPaused || connection.isClosed() || isSocketFull || System.nanoTime() - heardNanos > silenceNanos) {
            read();
        }
    }

    private void write() {
        try {
            Writer.Rest rest = writer.write();
            setInterest(SelectionKey.OP_WRITE, rest == Writer.Rest.BYTES);
            if (rest == Writer.Rest.FRAMES) {
                wakeUp();
            }
        } catch (IOException | RuntimeException | Error e) {
            connection.fail(e);
        }
        if (isPaused) {
            network.execute(readJob);
        }
    }

    private void read() {
        if (!reading.tryLock()) {
            // An earlier thread of the network is stuck in the receiver. The next write or tick tries again.
            setPaused(true);
            return;
        }
        boolean endsNow;
        try {
            receive();
            endsNow = !hasEnded && connection.isClosed();
            hasEnded |= endsNow;
        } finally {
            reading.unlock();
        }
        if (endsNow) {
            network.forget(tickJob);
            receiver.ended(connection.failure());
        }
    }

    /* Silence is judged only after a read, because this process may have been the one that paused. */
    private void receive() {
        try {
            if (connection.isClosed() || !setPaused(!receiver.mayRead(writer.fullNanos()))) {
                return;
            }
            handleFrames(); // those that came with the first frames
            boolean hasHeard = false;
            do {
                hasHeard |= connection.in.receive();
                handleFrames();
            } while (connection.hasUnread() && !connection.isClosed());
            connection.in.release();
            if (hasHeard) {
                heardNanos = System.nanoTime();
                reportPart();
            } else if (System.nanoTime() - heardNanos > silenceNanos) {
                throw new SocketTimeoutException("the other process is silent");
            }
        } catch (IOException | RuntimeException | Error e) {
            connection.fail(e);
        }
    }

    private void reportPart() {
        if (hasPart) {
            receiver.receiving(heardNanos - partSinceNanos);
        } else {
            hasPart = connection.in.hasPart();
            partSinceNanos = heardNanos;
        }
    }

    private void handleFrames() throws IOException {
        while (!connection.isClosed() && receiver.readFrame(connection.in)) {
            hasPart = false;
            // Foreign code may have left an interrupt, which the code for the next frame must not see.
            Thread.interrupted();
        }
    }

    /** Returns whether the connection is read now. */
    private synchronized boolean setPaused(boolean paused) {
        if (isPaused != paused) {
            isPaused = paused;
            setInterest(SelectionKey.OP_READ, !paused);
        }
        return !paused;
    }

    private void setInterest(int operation, boolean isWanted) {
        var _ = isWanted ? key.interestOpsOr(operation) : key.interestOpsAnd(~operation);
    }
}

package dev.keelraft.host.tcp;

import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.transport.OutgoingSnapshot;
import dev.keelraft.host.transport.Progress;
import dev.keelraft.host.transport.Throttle;
import dev.keelraft.model.Message;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends one snapshot. If the connection breaks, connects again and continues where the receiver wants it, as long as
 * there is progress.
 */
final class SnapshotSender implements Runnable {
    private static final System.Logger LOG = System.getLogger(TcpTransport.class.getName());

    /** Another attempt would fail too. */
    private static final class FinalException extends IOException {
        private static final long serialVersionUID = 1L;

        FinalException(String message) {
            super(message);
        }
    }

    private final Context context;
    private final Throttle throttle;
    private final LongFunction<@Nullable Link> links;
    private final long transfer;
    private final OutgoingSnapshot snapshot;
    private final Message message;
    private final Progress progress;
    private long positionMax = -1;

    /**
     * Creates a sender.
     *
     * @param links returns the link to a member, or null for an unknown member
     * @param transfer a number that this process uses for one transfer only
     */
    SnapshotSender(
            Context context,
            Throttle throttle,
            LongFunction<@Nullable Link> links,
            long transfer,
            OutgoingSnapshot snapshot) {
        this.context = context;
        this.throttle = throttle;
        this.links = links;
        this.transfer = transfer;
        this.snapshot = snapshot;
        this.message = snapshot.message();
        this.progress = new Progress(context.options.snapshotTimeout, System::nanoTime);
    }

    @Override
    public void run() {
        boolean arrived = false;
        try {
            send();
            arrived = true;
        } catch (IOException | RuntimeException | Error e) {
            LOG.log(
                    Level.WARNING,
                    "Member {0} has not accepted a snapshot of group {1}: {2}",
                    Hello.name(message.to()),
                    Hello.name(snapshot.group()),
                    e.getMessage() == null ? e.toString() : e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        end(arrived);
    }

    /** Closes the file, and reports the end. */
    void end(boolean arrived) {
        snapshot.end(arrived, context::report);
    }

    private void send() throws IOException, InterruptedException {
        // Otherwise all snapshots for a member that is away would wait for their timeouts, and hold up those for other
        // members.
        if (link().isDown()) {
            throw new IOException("it cannot be reached");
        }
        SnapshotOffer offer = new SnapshotOffer(transfer, snapshot.group(), snapshot.bytes(), message);
        progress.made();
        for (int failures = 0; ; failures++) {
            String problem;
            try {
                if (isSent(offer)) {
                    return;
                }
                problem = "it receives too many other snapshots";
            } catch (FinalException e) {
                throw e;
            } catch (IOException e) {
                problem = e.getMessage() == null ? e.toString() : e.getMessage();
            }
            if (context.awaitClose(context.pauseMillis(failures))) {
                throw new IOException("the transport is closed");
            }
            if (progress.isStalled()) {
                throw new IOException("no progress for " + context.options.snapshotTimeout + " after "
                        + Math.max(0, positionMax) + " of " + offer.fileBytes() + " bytes: " + problem);
            }
        }
    }

    /** Tries all addresses of the member. Returns false if the member is busy. */
    private boolean isSent(SnapshotOffer offer) throws IOException {
        List<Address> addresses = link().addresses();
        for (int i = 0; ; i++) {
            try (Connection connection = context.sockets.connect(addresses.get(i))) {
                return isSent(offer, connection);
            } catch (FinalException e) {
                throw e;
            } catch (IOException e) {
                if (i == addresses.size() - 1) {
                    throw e;
                }
            }
        }
    }

    private Link link() throws FinalException {
        Link link = links.apply(message.to());
        if (link == null) {
            throw new FinalException(
                    context.isClosed() ? "the transport is closed" : "it is not a member that this member knows");
        }
        return link;
    }

    private boolean isSent(SnapshotOffer offer, Connection connection) throws IOException {
        long timeoutMillis = context.options.snapshotTimeout.toMillis();
        // Writing to a socket has no timeout of its own.
        Future<?> watchdog = context.timer.scheduleWithFixedDelay(
                () -> {
                    if (progress.isStalled()) {
                        connection.close();
                    }
                },
                timeoutMillis,
                progress.pause().toMillis(),
                TimeUnit.MILLISECONDS);
        try {
            connection.greet(context.hello(message.to(), Hello.SNAPSHOT, 0));
            Hello hello = Link.answer(context, connection, message.to());
            connection.timeout(Math.max(timeoutMillis, hello.silenceMillis()));
            offer.write(connection.out);
            connection.out.flush();
            ByteBuffer answer = nextAnswer(connection);
            if (answer.get(answer.position()) == FrameType.CONTINUE_AT) {
                answer.get();
                sendFrom(answer.remaining() == 8 ? answer.getLong() : -1, offer, connection);
                answer = nextAnswer(connection);
            }
            byte type = answer.get();
            if (type == FrameType.BUSY) {
                return false;
            }
            String text = Frame.decodeText(answer);
            connection.out.empty(FrameType.END);
            connection.out.flush();
            if (type == FrameType.ACCEPTED) {
                return true;
            }
            throw new FinalException(
                    type == FrameType.REJECTED ? "it refuses the snapshot: " + text : "unexpected answer " + type);
        } finally {
            watchdog.cancel(false);
        }
    }

    /** Returns the next frame that is more than a sign of life. */
    private ByteBuffer nextAnswer(Connection connection) throws IOException {
        while (true) {
            ByteBuffer body = connection.in.next(1 + Frame.TEXT_BYTES_MAX);
            if (body.get(body.position()) != FrameType.ALIVE) {
                return body;
            }
            progress.made();
        }
    }

    private void sendFrom(long start, SnapshotOffer offer, Connection connection) throws IOException {
        long fileBytes = offer.fileBytes();
        if (start < 0 || start > fileBytes) {
            throw new MalformedFrameException("invalid position in a file of " + fileBytes + " bytes: " + start);
        }
        int chunkBytes = throttle.chunkBytes(SnapshotReceiver.CHUNK_BYTES_MAX);
        for (long position = start; position < fileBytes; ) {
            var unused = link(); // fails if the member has been removed
            int bytes = (int) Math.min(chunkBytes, fileBytes - position);
            throttle.pass(bytes);
            read(position, connection.out.begin(FrameType.CHUNK, bytes));
            connection.out.end();
            connection.out.flush();
            position += bytes;
            // Only new bytes are progress. Otherwise a receiver that fails again and again would never be given up.
            if (position > positionMax) {
                positionMax = position;
                progress.made();
            }
        }
    }

    private void read(long start, ByteBuffer chunk) throws FinalException {
        try {
            snapshot.read(start, chunk);
        } catch (IOException e) {
            throw new FinalException("cannot read the file: " + e);
        }
    }
}

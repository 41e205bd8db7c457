package dev.keelraft.example.peer;

import dev.keelraft.example.peer.wire.SnapshotFrame;
import dev.keelraft.example.peer.wire.SnapshotHead;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.host.transport.IncomingSnapshot;
import dev.keelraft.host.transport.Progress;
import dev.keelraft.model.Message;
import dev.keelraft.proto.DecodeLimits;
import dev.keelraft.proto.MalformedMessageException;
import dev.keelraft.proto.MessageCodec;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Receives one snapshot: the head, then as many bytes as the head announced, then the end. If the call breaks, the
 * receiver waits for another call of the same transfer, until the transfer counts as stalled.
 *
 * <p>Everything happens on {@code serial}, whose threads may wait for the disk. The receiver requests the next frame when the
 * last frame is written, so that at most one frame is in memory, in addition to the data in HTTP/2's window.
 */
final class SnapshotReceiver {
    static final Status BROKEN = Status.UNAVAILABLE.withDescription("keel: the sender gave up, or cannot be reached");

    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    /** Null if the sender cannot resume. */
    private final @Nullable String transfer;

    private final boolean sendsReceipts;
    private final Peer caller;
    private final Peer self;
    private final PeerOptions options;
    private final DecodeLimits limits;
    private final TransportHandler handler;
    private final Workers workers;
    private final SerialExecutor serial;
    private final Consumer<SnapshotReceiver> onEnd;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final Progress progress;
    private @Nullable IncomingSnapshot snapshot;
    private boolean done;
    private ServerCall<SnapshotFrame, byte[]> call;
    private boolean hasHead;
    private volatile boolean isBroken;

    SnapshotReceiver(
            ServerCall<SnapshotFrame, byte[]> call,
            Metadata headers,
            Peer caller,
            Peer self,
            PeerOptions options,
            DecodeLimits limits,
            TransportHandler handler,
            Workers workers,
            Consumer<SnapshotReceiver> onEnd) {
        this.call = call;
        this.transfer = headers.get(SnapshotSender.TRANSFER);
        this.sendsReceipts = headers.containsKey(SnapshotSender.READS_RECEIPTS);
        this.caller = caller;
        this.self = self;
        this.options = options;
        this.limits = limits;
        this.handler = handler;
        this.workers = workers;
        this.serial = new SerialExecutor(workers.files());
        this.onEnd = onEnd;
        this.progress = new Progress(options.snapshotStallTimeout(), System::nanoTime);
    }

    /** Serves the first call, as soon as the host is ready for another snapshot. */
    ServerCall.Listener<SnapshotFrame> start(CompletableFuture<Void> ready) {
        Listener listener = new Listener(call);
        var _ = ready.thenRunAsync(() -> listener.runIfCurrent(this::invite), serial);
        watch();
        return listener;
    }

    /** Returns whether a call with these headers belongs to this transfer. */
    boolean isResumedBy(Metadata headers) {
        return transfer != null && transfer.equals(headers.get(SnapshotSender.TRANSFER));
    }

    /** Continues with another call. The sender may notice a broken connection before the receiver does. */
    ServerCall.Listener<SnapshotFrame> resume(ServerCall<SnapshotFrame, byte[]> next) {
        serial.execute(() -> {
            if (done) {
                next.close(BROKEN, new Metadata());
                return;
            }
            call.close(BROKEN, new Metadata());
            call = next;
            hasHead = false;
            isBroken = false;
            attempt(this::invite);
        });
        return new Listener(next);
    }

    private void invite() {
        Metadata headers = new Metadata();
        headers.put(SnapshotSender.POSITION, Long.toString(position()));
        call.sendHeaders(headers);
        call.request(1);
    }

    private long position() {
        return snapshot == null ? 0 : snapshot.position();
    }

    /** Returns whether the receiver waits for another call. */
    boolean isBroken() {
        return isBroken;
    }

    /** Gives up the snapshot unless it has already ended; the future completes when the sink knows. */
    CompletableFuture<Void> giveUp(Status status) {
        serial.execute(() -> fail(status));
        return ended;
    }

    /** Passes on the events of one call, until another call replaces it. */
    private final class Listener extends ServerCall.Listener<SnapshotFrame> {
        private final ServerCall<SnapshotFrame, byte[]> own;

        Listener(ServerCall<SnapshotFrame, byte[]> own) {
            this.own = own;
        }

        @Override
        public void onMessage(SnapshotFrame frame) {
            submit(() -> received(frame));
        }

        @Override
        public void onHalfClose() {
            submit(SnapshotReceiver.this::finish);
        }

        @Override
        public void onCancel() {
            submit(() -> {
                isBroken = true;
                if (transfer == null) {
                    fail(BROKEN);
                }
            });
        }

        /* gRPC also calls this method if it has ended the call itself, for example because of a malformed frame. */
        @Override
        public void onComplete() {
            submit(() -> fail(Status.CANCELLED.withDescription("keel: the call is over")));
        }

        private void submit(Runnable event) {
            serial.execute(() -> runIfCurrent(event));
        }

        private void runIfCurrent(Runnable event) {
            if (!done && own.equals(call)) {
                event.run();
            }
        }
    }

    private void watch() {
        var _ = workers.after(progress.pause(), () -> serial.execute(this::checkProgress));
    }

    private void checkProgress() {
        if (done) {
            return;
        }
        // This check waits until the current write has ended, and the write counts as progress. So the time that the
        // disk takes is not held against the peer.
        if (progress.isStalled()) {
            Status cause = call.isCancelled() ? BROKEN : Status.DEADLINE_EXCEEDED;
            fail(cause.withDescription(
                    "keel: no progress for " + options.snapshotStallTimeout() + " after " + position() + " bytes"));
        } else {
            watch();
        }
    }

    private void received(SnapshotFrame frame) {
        attempt(() -> {
            if (snapshot == null || !hasHead) {
                begin(frame);
            } else {
                write(snapshot, frame);
            }
            call.request(1);
        });
    }

    private interface Step {
        void run() throws IOException;
    }

    private void attempt(Step step) {
        if (done) {
            return;
        }
        try {
            step.run();
        } catch (ProtocolException e) {
            fail(Status.INVALID_ARGUMENT.withDescription("keel: " + e.getMessage()));
        } catch (IOException | RuntimeException | Error e) {
            // Errors are caught too: the host may have run out of memory, and this call must end even then.
            fail(Status.ABORTED.withDescription("keel: the snapshot is refused: " + e));
        }
    }

    private void begin(SnapshotFrame frame) throws IOException {
        if (!frame.hasHead()) {
            throw new ProtocolException("a snapshot must begin with its head");
        }
        hasHead = true;
        if (snapshot != null) {
            return;
        }
        SnapshotHead head = frame.getHead();
        Message message;
        try {
            message = MessageCodec.decode(head.getMessage().asReadOnlyByteBuffer(), limits);
        } catch (MalformedMessageException e) {
            throw new ProtocolException("invalid message of a snapshot: " + e.getMessage());
        }
        snapshot = new IncomingSnapshot(
                caller.id(), self.id(), PeerTransport.GROUP, message, head.getBytes(), options.maxSnapshotBytes());
        snapshot.begin(handler);
        progress.made();
    }

    private void write(IncomingSnapshot to, SnapshotFrame frame) throws IOException {
        if (!frame.hasChunk()) {
            throw new ProtocolException("a frame of a snapshot that is not a chunk, after " + to.position() + " bytes");
        }
        if (!frame.getChunk().isEmpty()) {
            to.write(frame.getChunk().asReadOnlyByteBuffer());
            if (sendsReceipts && call.isReady()) {
                call.sendMessage(new byte[1]);
            }
            progress.made();
        }
    }

    private void finish() {
        attempt(() -> {
            if (snapshot == null) {
                throw new ProtocolException("a snapshot that ended after 0 bytes, before its head");
            }
            snapshot.finish();
            call.sendMessage(PeerMethods.NOTHING);
            end(Status.OK);
        });
    }

    private void fail(Status status) {
        if (done) {
            return;
        }
        log.atLevel(Reasons.isRoutine(status) ? Level.INFO : Level.WARN)
                .log("Cannot receive a snapshot from {}: {}", caller.described(), status.getDescription());
        try {
            if (snapshot != null) {
                snapshot.abort();
            }
        } finally {
            end(status);
        }
    }

    private void end(Status status) {
        done = true;
        onEnd.accept(this);
        ended.complete(null);
        call.close(status, new Metadata());
    }
}

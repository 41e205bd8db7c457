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
 * Receives one snapshot: the head, then as many bytes as the head announced, then the end.
 *
 * <p>Everything happens on {@code serial}, whose threads may wait for the disk. The receiver requests the next frame when the
 * last frame is written, so that at most one frame is in memory, in addition to the data in HTTP/2's window.
 */
final class SnapshotReceiver extends ServerCall.Listener<SnapshotFrame> {
    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    private final ServerCall<SnapshotFrame, byte[]> call;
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
    private boolean sendsReceipts;

    SnapshotReceiver(
            ServerCall<SnapshotFrame, byte[]> call,
            Peer caller,
            Peer self,
            PeerOptions options,
            DecodeLimits limits,
            TransportHandler handler,
            Workers workers,
            Consumer<SnapshotReceiver> onEnd) {
        this.call = call;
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

    void start(boolean senderReadsReceipts) {
        sendsReceipts = senderReadsReceipts;
        call.sendHeaders(new Metadata());
        call.request(1);
        watch();
    }

    /** Gives up the snapshot unless it has already ended; the future completes when the sink knows. */
    CompletableFuture<Void> giveUp(Status status) {
        serial.execute(() -> fail(status));
        return ended;
    }

    @Override
    public void onMessage(SnapshotFrame frame) {
        serial.execute(() -> received(frame));
    }

    @Override
    public void onHalfClose() {
        serial.execute(this::finish);
    }

    @Override
    public void onCancel() {
        serial.execute(() -> fail(Status.CANCELLED.withDescription("keel: the sender gave up, or cannot be reached")));
    }

    /**
     * Ends the snapshot if it has not ended yet. gRPC calls this method also if gRPC itself has ended the call, for example
     * because of a frame that cannot be parsed.
     */
    @Override
    public void onComplete() {
        serial.execute(() -> fail(Status.CANCELLED.withDescription("keel: the call is over")));
    }

    private void watch() {
        var unused = workers.after(progress.pause(), () -> serial.execute(this::checkProgress));
    }

    private void checkProgress() {
        if (done) {
            return;
        }
        // This check waits until the current write has ended, and the write counts as progress. So the time that the
        // disk takes is not held against the peer.
        if (progress.isStalled()) {
            long received = snapshot == null ? 0 : snapshot.position();
            fail(Status.DEADLINE_EXCEEDED.withDescription(
                    "keel: no progress for " + options.snapshotStallTimeout() + " after " + received + " bytes"));
        } else {
            watch();
        }
    }

    private void received(SnapshotFrame frame) {
        attempt(() -> {
            if (snapshot == null) {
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

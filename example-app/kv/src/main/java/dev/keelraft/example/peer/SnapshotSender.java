package dev.keelraft.example.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.keelraft.example.peer.wire.SnapshotFrame;
import dev.keelraft.example.peer.wire.SnapshotHead;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.host.transport.OutgoingSnapshot;
import dev.keelraft.host.transport.Progress;
import dev.keelraft.proto.MessageCodec;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends one snapshot: the head, then the file in chunks; then waits for the answer. If the connection breaks,
 * another call sends the head again, and the bytes that the receiver lacks.
 *
 * <p>Everything happens on {@code serial}, whose threads may wait for the disk. The sender reads a chunk only while the call is
 * ready, and reads each chunk in its own task, so that it notices the end of the call between two chunks.
 */
final class SnapshotSender {
    /** Long enough that the cost of a frame is negligible, and short enough that the stream of messages gets its turn. */
    static final int CHUNK_BYTES = 128 * 1024;

    /**
     * Asks the receiver for a receipt, a message of one byte, after each chunk. The network takes megabytes at once, so
     * on a thin line only the receipts show progress. The final answer is empty.
     */
    static final Metadata.Key<String> READS_RECEIPTS =
            Metadata.Key.of("keel-receipts", Metadata.ASCII_STRING_MARSHALLER);

    /** Identifies a transfer in each of its calls. */
    static final Metadata.Key<String> TRANSFER = Metadata.Key.of("keel-transfer", Metadata.ASCII_STRING_MARSHALLER);

    /** How many bytes of the transfer the receiver has. A receiver that cannot resume does not send this header. */
    static final Metadata.Key<String> POSITION = Metadata.Key.of("keel-position", Metadata.ASCII_STRING_MARSHALLER);

    private static final Duration RESUME_PAUSE = Duration.ofMillis(100);

    /** More failures in a row than restarts explain are a warning. */
    private static final int MAX_QUIET_FAILURES = 2;

    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    private final String transfer = UUID.randomUUID().toString();
    private final Peer peer;
    private final OutgoingSnapshot snapshot;
    private final Progress progress;
    private final Duration stallTimeout;
    private final Workers workers;
    private final AtomicInteger failures;
    private final SerialExecutor serial;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private Consumer<Consumer<TransportHandler>> report = any -> {};
    private @Nullable ClientCall<SnapshotFrame, byte[]> call;
    private boolean canResume;
    private boolean wasBroken;
    private boolean welcome;
    private boolean headSent;
    private boolean allSent;
    private boolean answered;
    private boolean done;
    private long fileBytes;
    private long position;

    SnapshotSender(
            Peer peer, OutgoingSnapshot snapshot, Duration stallTimeout, Workers workers, AtomicInteger failures) {
        this.peer = peer;
        this.snapshot = snapshot;
        this.progress = new Progress(stallTimeout, System::nanoTime);
        this.stallTimeout = stallTimeout;
        this.workers = workers;
        this.failures = failures;
        this.serial = new SerialExecutor(workers.files());
    }

    /**
     * Starts to send the snapshot.
     *
     * @param report see {@link OutgoingSnapshot#end}
     */
    void start(Channel channel, Consumer<Consumer<TransportHandler>> report) {
        serial.execute(() -> begin(channel, report));
    }

    /** Gives up the snapshot if it was started and has not ended yet; the future completes after the report. */
    CompletableFuture<Void> giveUp(String why) {
        serial.execute(() -> end(Status.CANCELLED.withDescription(why)));
        return ended;
    }

    private void begin(Channel channel, Consumer<Consumer<TransportHandler>> report) {
        this.report = report;
        try {
            fileBytes = snapshot.bytes();
        } catch (IOException e) {
            end(Status.ABORTED.withDescription("its file cannot be read: " + e));
            return;
        }
        open(channel);
        watch();
    }

    private void open(Channel channel) {
        if (done) {
            return;
        }
        headSent = false;
        allSent = false;
        answered = false;
        ClientCall<SnapshotFrame, byte[]> next =
                channel.newCall(PeerMethods.SNAPSHOT, CallOptions.DEFAULT.withExecutor(serial));
        call = next;
        Metadata headers = new Metadata();
        headers.put(READS_RECEIPTS, "1");
        headers.put(TRANSFER, transfer);
        next.start(new Listener(channel), headers);
        next.request(Integer.MAX_VALUE);
    }

    private final class Listener extends ClientCall.Listener<byte[]> {
        private final Channel channel;

        Listener(Channel channel) {
            this.channel = channel;
        }

        @Override
        public void onHeaders(Metadata headers) {
            String received = headers.get(POSITION);
            if (received != null && (!received.matches("[0-9]{1,18}") || Long.parseLong(received) > fileBytes)) {
                end(Status.ABORTED.withDescription("the peer reports an invalid position: " + received));
                return;
            }
            canResume = received != null;
            position = received == null ? 0 : Long.parseLong(received);
            // The handshake has succeeded, so the peer may see the data of this cluster.
            welcome = true;
            pump();
        }

        @Override
        public void onReady() {
            pump();
        }

        @Override
        public void onMessage(byte[] message) {
            answered = message.length == 0;
            progress.made();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (canResume && Reasons.isBrokenConnection(status)) {
                welcome = false;
                wasBroken = true;
                var _ = workers.after(RESUME_PAUSE, () -> serial.execute(() -> open(channel)));
                return;
            }
            boolean early = status.isOk() && !(allSent && answered);
            end(early ? Status.ABORTED.withDescription("the peer ended the call early") : status);
        }
    }

    private void watch() {
        var _ = workers.after(progress.pause(), () -> serial.execute(this::checkProgress));
    }

    private void checkProgress() {
        if (done) {
            return;
        }
        if (progress.isStalled()) {
            Status cause = wasBroken && !welcome ? Status.UNAVAILABLE : Status.DEADLINE_EXCEEDED;
            end(cause.withDescription(
                    "no progress for " + stallTimeout + " after " + position + " of " + fileBytes + " bytes"));
        } else {
            watch();
        }
    }

    /** Sends one frame if the network accepts it now, and submits a task for the next frame. */
    private void pump() {
        ClientCall<SnapshotFrame, byte[]> to = call;
        if (done || allSent || !welcome || to == null || !to.isReady()) {
            return;
        }
        try {
            to.sendMessage(headSent ? chunk() : head());
        } catch (IOException e) {
            end(Status.ABORTED.withDescription("its file cannot be read: " + e));
            return;
        }
        // After a break, these bytes may have been sent before, so only receipts count.
        if (!wasBroken) {
            progress.made();
        }
        if (position == fileBytes) {
            allSent = true;
            to.halfClose();
        } else {
            serial.execute(this::pump);
        }
    }

    private SnapshotFrame head() {
        headSent = true;
        ByteString encoded = UnsafeByteOperations.unsafeWrap(MessageCodec.encode(snapshot.message()));
        return SnapshotFrame.newBuilder()
                .setHead(SnapshotHead.newBuilder().setMessage(encoded).setBytes(fileBytes))
                .build();
    }

    private SnapshotFrame chunk() throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, fileBytes - position));
        snapshot.read(position, buffer);
        position += buffer.capacity();
        // The array does not change any more.
        return SnapshotFrame.newBuilder()
                .setChunk(UnsafeByteOperations.unsafeWrap(buffer.flip()))
                .build();
    }

    private void end(Status status) {
        if (done) {
            return;
        }
        done = true;
        if (call != null) {
            call.cancel("the transfer is over", null); // has no effect if the call has already ended
        }
        if (status.isOk()) {
            failures.set(0);
            log.info("Sent a snapshot of {} bytes to {}.", fileBytes, peer.described());
        } else {
            boolean isQuiet = failures.incrementAndGet() <= MAX_QUIET_FAILURES && Reasons.isRoutine(status);
            log.atLevel(isQuiet ? Level.INFO : Level.WARN)
                    .log("Cannot send a snapshot to {}: {}", peer.described(), Reasons.of(status));
        }
        try {
            snapshot.end(status.isOk(), report);
        } finally {
            ended.complete(null);
        }
    }
}

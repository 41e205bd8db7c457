package dev.keelraft.example.peer;

import com.google.protobuf.UnsafeByteOperations;
import dev.keelraft.ProposalResult;
import dev.keelraft.example.peer.wire.Proposal;
import dev.keelraft.example.peer.wire.ProposeResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that this member has sent to one peer, and that the peer has not answered. Their number and size are limited.
 *
 * <p>All of them share one stream, because a call of its own costs as much as the rest of the way to the leader. A peer of an older
 * version does not know the stream, and gets a call for each proposal.
 */
final class Proposals {
    /**
     * The maximum number of unanswered proposals. If each answer takes a millisecond, this allows a million proposals a second.
     * So a caller that reaches the limit is waiting for a leader that is stuck.
     */
    static final int MAX_OPEN = 1024;

    private static final long REFUSED = -1;

    private static final class Open {
        final byte[] data;
        final Deadline deadline;
        final CompletableFuture<ProposalResult> future;

        /** The stream that carries the proposal, if there is one. Belongs to the thread of the network. */
        @Nullable
        Stream carrier;

        Open(byte[] data, Deadline deadline, CompletableFuture<ProposalResult> future) {
            this.data = data;
            this.deadline = deadline;
            this.future = future;
        }
    }

    private final Channel channel;
    private final Workers workers;
    private final long bytesMax;

    // Guarded by the monitor of this object.
    private final Map<Long, Open> open = new LinkedHashMap<>();
    private long lastNumber;
    private long bytes;
    private boolean closed;

    // These fields belong to the thread of the network.
    private @Nullable Stream stream;
    private boolean knowsNoStream;

    Proposals(Channel channel, Workers workers, long bytesMax) {
        this.channel = channel;
        this.workers = workers;
        this.bytesMax = bytesMax;
    }

    /** Asks the peer to propose a command; the future always completes, at the deadline at the latest. */
    CompletableFuture<ProposalResult> propose(byte[] data, Deadline deadline) {
        CompletableFuture<ProposalResult> future = new CompletableFuture<>();
        long number = admit(new Open(data, deadline, future));
        if (number == REFUSED) {
            return CompletableFuture.failedFuture(Status.RESOURCE_EXHAUSTED
                    .withDescription("keel: too many proposals wait for the peer's answer, or the transport is closed")
                    .asException());
        }
        Future<?> timer = workers.after(
                Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)),
                () -> future.completeExceptionally(Status.DEADLINE_EXCEEDED.asException()));
        var unused = future.whenComplete((result, failure) -> {
            timer.cancel(false);
            forget(number);
        });
        workers.calls().execute(() -> send(number));
        return future;
    }

    /** Hears that the peer has connected again, and may have another version now. Called on the thread of the network. */
    void reconnected() {
        knowsNoStream = false;
    }

    /** Fails the unanswered proposals, and all later ones. */
    void close() {
        List<Open> left;
        synchronized (this) {
            closed = true;
            left = List.copyOf(open.values());
        }
        Status status = Status.UNAVAILABLE.withDescription(
                "keel: the transport is closed; the proposal may or may not be in the log");
        left.forEach(proposal -> proposal.future.completeExceptionally(status.asException()));
    }

    /** Returns the number of the proposal, or {@link #REFUSED} if it is not allowed now. */
    private synchronized long admit(Open proposal) {
        int length = proposal.data.length;
        if (closed || open.size() == MAX_OPEN || (!open.isEmpty() && bytes + length > bytesMax)) {
            return REFUSED;
        }
        bytes += length;
        open.put(++lastNumber, proposal);
        return lastNumber;
    }

    private synchronized void forget(long number) {
        Open proposal = open.remove(number);
        if (proposal != null) {
            bytes -= proposal.data.length;
        }
    }

    private synchronized @Nullable Open find(long number) {
        return open.get(number);
    }

    private synchronized List<Long> numbers() {
        return List.copyOf(open.keySet());
    }

    private void send(long number) {
        Open proposal = find(number);
        if (proposal == null) {
            return;
        }
        if (knowsNoStream) {
            proposal.carrier = null;
            ClientCall<byte[], ProposeResponse> call = channel.newCall(
                    PeerMethods.PROPOSE,
                    CallOptions.DEFAULT.withDeadline(proposal.deadline).withExecutor(workers.calls()));
            ClientCalls.asyncUnaryCall(call, proposal.data, new Answer(proposal.future));
            return;
        }
        if (stream == null) {
            stream = new Stream();
            stream.start();
        }
        proposal.carrier = stream;
        stream.bundler.send(Proposal.newBuilder()
                .setNumber(number)
                .setCommand(UnsafeByteOperations.unsafeWrap(proposal.data))
                .setTimeoutMillis(Math.max(1, proposal.deadline.timeRemaining(TimeUnit.MILLISECONDS)))
                .build());
    }

    private final class Stream extends ClientCall.Listener<ProposeResponse> {
        private final ClientCall<Proposal, ProposeResponse> call =
                channel.newCall(PeerMethods.PROPOSALS, CallOptions.DEFAULT.withExecutor(workers.calls()));
        private final Bundler<Proposal> bundler = new Bundler<>(
                workers.calls(),
                (first, more) -> first.toBuilder().addAllMore(more).build(),
                call::sendMessage);

        void start() {
            call.start(this, Bundler.headers());
            call.request(MAX_OPEN);
        }

        @Override
        public void onHeaders(Metadata headers) {
            bundler.heard(headers);
        }

        @Override
        public void onMessage(ProposeResponse response) {
            call.request(1);
            answered(response);
            response.getMoreList().forEach(this::answered);
        }

        private void answered(ProposeResponse response) {
            Open proposal = find(response.getNumber());
            if (proposal != null) {
                new Answer(proposal.future).onNext(response);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            stream = null;
            knowsNoStream |= status.getCode() == Status.Code.UNIMPLEMENTED;
            for (long number : numbers()) {
                Open proposal = find(number);
                if (proposal == null || proposal.carrier != this) {
                    // Another call has it, or it has not been sent yet, and will be.
                    continue;
                }
                if (knowsNoStream) {
                    send(number);
                } else {
                    proposal.future.completeExceptionally(status.asException());
                }
            }
        }
    }

    private record Answer(CompletableFuture<ProposalResult> future) implements StreamObserver<ProposeResponse> {
        @Override
        public void onNext(ProposeResponse response) {
            try {
                if (response.getFailureCode() != 0) {
                    throw Status.fromCodeValue(response.getFailureCode())
                            .withDescription(response.getFailure())
                            .asException();
                }
                future.complete(ProposalResults.decode(response));
            } catch (StatusException e) {
                future.completeExceptionally(e);
            }
        }

        @Override
        public void onError(Throwable failure) {
            future.completeExceptionally(failure);
        }

        /** Does nothing, because gRPC guarantees that a response came before. */
        @Override
        public void onCompleted() {}
    }
}

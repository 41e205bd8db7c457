package dev.keelraft.example.peer;

import dev.keelraft.ProposalResult;
import dev.keelraft.example.net.EndpointResolver;
import dev.keelraft.example.peer.PeerCounters.Drop;
import dev.keelraft.example.peer.wire.ClusterDescription;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.model.Message;
import dev.keelraft.proto.MessageCodec;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connection to one peer: its channel, its stream of messages, and the messages that wait for the peer. */
/*
 * A link is CONNECTING at first, UP from the peer's hello on, and DOWN after the first failure until the next hello:
 *
 *   CONNECTING ──hello──► UP ──stream ends──► DOWN ──hello──► UP
 *        └────────no hello, or refused─────────►│
 *
 * While the link is CONNECTING, messages wait, so that the first vote requests of a starting cluster are not lost. While the
 * link is DOWN, messages are dropped: the peer gets missed entries from the leader's log, and other old messages are of no use
 * to the peer. In both states the link continues to try, with growing pauses, until it is closed.
 *
 * Each attempt has a number, so that the link ignores late events (a time-out, an end) of earlier attempts.
 *
 * Unless a comment says otherwise, the fields that change belong to the thread of `network`.
 */
final class PeerLink {
    /** The state of the connection to the peer. */
    private enum State {
        CONNECTING,
        UP,
        DOWN
    }

    private static final Logger log = LoggerFactory.getLogger(PeerTransport.class);

    /** With these pauses, a restarted peer is missed for at most one election time-out. More attempts would only add load. */
    private static final Duration BACKOFF_MIN = Duration.ofMillis(50);

    private static final Duration BACKOFF_MAX = Duration.ofSeconds(1);

    /** When the peer calls, an attempt that is older than this is given up: it may go to the peer's former address. */
    private static final Duration ATTEMPT_OLD = Duration.ofMillis(250);

    /** The number of messages that a link sends before it gives its thread to another link. */
    private static final int MESSAGES_PER_TURN = 64;

    private final String self;
    private final Peer peer;
    private final PeerOptions options;
    private final TransportHandler handler;
    private final PeerCounters counters;
    private final Workers workers;
    private final ManagedChannel channel;
    private final EndpointResolver addresses;
    private final Channel greeting;
    private final Executor network;

    // Any thread may use these fields.
    private final SendQueue queue;
    private final Proposals proposals;
    private final Object snapshotLock = new Object();
    private volatile State state = State.CONNECTING;
    private volatile String reason = "";

    // These two fields are guarded by `snapshotLock`.
    private @Nullable SnapshotSender snapshot;
    private boolean noMoreSnapshots;

    private @Nullable ClientCall<byte[], byte[]> call;
    private boolean closed;
    private long attempt;
    private long attemptSinceNanos;
    private int failures;
    private long upSinceNanos;

    /**
     * Creates a link that does not connect yet.
     *
     * @param channel the channel to the peer, which the link owns from now on
     * @param addresses the addresses where the channel finds the peer
     */
    PeerLink(
            Peer peer,
            Handshake handshake,
            ManagedChannel channel,
            EndpointResolver addresses,
            PeerOptions options,
            TransportHandler handler,
            PeerCounters counters,
            Workers workers) {
        this.self = handshake.self().described();
        this.peer = peer;
        this.options = options;
        this.handler = handler;
        this.counters = counters;
        this.workers = workers;
        this.channel = channel;
        this.addresses = addresses;
        greeting = ClientInterceptors.intercept(channel, new ClientHandshake(handshake, peer));
        network = workers.calls();
        queue = new SendQueue(options.queueMessages(), options.queueBytes());
        proposals = new Proposals(greeting, workers, options.queueBytes());
    }

    void start() {
        network.execute(this::connect);
    }

    /**
     * Connects again, because the peer has called this member and so can be reached now. Without this, a restarted peer would
     * have to wait for the end of a pause, or of an attempt at its former address. Any thread may call this method.
     */
    void peerHasCalled() {
        network.execute(() -> {
            if (state == State.UP || (call != null && System.nanoTime() - attemptSinceNanos < ATTEMPT_OLD.toNanos())) {
                return;
            }
            if (call != null) {
                call.cancel("the peer has called", null);
                addresses.next();
            }
            connect();
        });
    }

    /** Returns the peer at the other end of this link. */
    Peer peer() {
        return peer;
    }

    boolean isUp() {
        return state == State.UP;
    }

    /** Queues a message, or drops it. Any thread may call this method. */
    void send(Message message) {
        int bytes = MessageCodec.encodedBytes(message);
        if (bytes > options.maxEncodedBytes()) {
            counters.count(Drop.TOO_LARGE);
            return;
        }
        switch (queue.offer(message, bytes)) {
            case QUEUED -> {}
            case QUEUED_WAKE_SENDER -> network.execute(this::drain);
            case FULL -> counters.count(Drop.QUEUE_FULL);
            case FULL_FIRST -> {
                counters.count(Drop.QUEUE_FULL);
                network.execute(() -> {
                    log.warn("{} drops messages: the queue to its peer {} is full.", self, peer.described());
                    handler.unreachable(peer.id());
                });
            }
            case CLOSED -> counters.count(Drop.UNREACHABLE);
        }
    }

    /** Asks the peer to propose a command. Any thread may call this method. */
    CompletableFuture<ProposalResult> propose(byte[] data, Deadline deadline) {
        if (state == State.DOWN) {
            return CompletableFuture.failedFuture(Status.UNAVAILABLE
                    .withDescription("keel: peer " + peer.described() + " cannot be reached: " + reason)
                    .asException());
        }
        if (data.length > options.maxMessageBytes()) {
            return CompletableFuture.completedFuture(
                    new ProposalResult(ProposalResult.Outcome.TOO_LARGE, 0, 0, peer.id()));
        }
        return proposals.propose(data, deadline);
    }

    /** Starts to send a snapshot, or refuses, and reports the result in both cases. Any thread may call this method. */
    void sendSnapshot(Message message, FileChannel file) {
        SnapshotSender sender = new SnapshotSender(peer, message, file, options.snapshotStallTimeout(), workers);
        String refusal = "";
        synchronized (snapshotLock) {
            if (noMoreSnapshots) {
                refusal = "the transport is closed";
            } else if (state == State.DOWN) {
                refusal = "the peer cannot be reached: " + reason;
            } else if (snapshot != null) {
                refusal = "another snapshot is still being sent";
            } else {
                snapshot = sender;
                sender.start(greeting, arrived -> {
                    synchronized (snapshotLock) {
                        snapshot = null;
                    }
                    handler.snapshotSent(PeerTransport.GROUP, peer.id(), arrived);
                });
            }
        }
        if (!refusal.isEmpty()) {
            log.warn("Cannot send a snapshot to {}: {}", peer.described(), refusal);
            PeerTransport.close(file);
            handler.snapshotSent(PeerTransport.GROUP, peer.id(), false);
        }
    }

    /**
     * Ends the stream of messages and the transfer of a snapshot. The future completes when the snapshot's file is closed and
     * the host knows the result.
     */
    CompletableFuture<?> close() {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        network.execute(() -> {
            closed = true;
            attempt++;
            state = State.DOWN;
            reason = "the transport is closed";
            counters.count(Drop.UNREACHABLE, queue.close());
            if (call != null) {
                call.cancel(reason, null);
            }
            ended.complete(null);
        });
        synchronized (snapshotLock) {
            noMoreSnapshots = true;
            return snapshot == null
                    ? ended
                    : CompletableFuture.allOf(ended, snapshot.giveUp("the transport is closed"));
        }
    }

    /** Asks the peer how it is. */
    CompletableFuture<ClusterDescription> describe(Duration timeout) {
        return Introduction.ask(channel, timeout);
    }

    /** Does the second half of closing: fails the unanswered proposals, and waits until the channel has terminated. */
    void closeChannel(Duration patience) throws InterruptedException {
        proposals.close();
        channel.shutdownNow().awaitTermination(patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void connect() {
        if (closed) {
            return;
        }
        long number = ++attempt;
        attemptSinceNanos = System.nanoTime();
        // After this, the next call looks up the address again. It waits neither for the rest of gRPC's own back-off,
        // nor for an open connection on which the peer is silent.
        channel.enterIdle();
        ClientCall<byte[], byte[]> next =
                greeting.newCall(PeerMethods.MESSAGES, CallOptions.DEFAULT.withExecutor(network));
        call = next;
        next.start(new Listener(number), new Metadata());
        next.request(1);
        var unused = workers.after(options.connectTimeout(), () -> network.execute(() -> timeOut(number)));
    }

    private final class Listener extends ClientCall.Listener<byte[]> {
        private final long number;

        Listener(long number) {
            this.number = number;
        }

        @Override
        public void onHeaders(Metadata headers) {
            if (number == attempt) {
                up();
            }
        }

        @Override
        public void onReady() {
            drain();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (number == attempt) {
                down(Reasons.of(status));
            }
        }
    }

    private void timeOut(long number) {
        if (number != attempt || state == State.UP || call == null) {
            return;
        }
        call.cancel("no hello within " + options.connectTimeout(), null);
    }

    private void up() {
        reason = "";
        upSinceNanos = System.nanoTime();
        proposals.reconnected();
        // First the queue: who sees that the peer can be reached may send at once.
        queue.open();
        state = State.UP;
        log.info("{} is connected to its peer {}.", self, peer.described());
        drain();
    }

    private void down(String why) {
        boolean news = state != State.DOWN;
        if (state == State.UP && System.nanoTime() - upSinceNanos >= BACKOFF_MAX.toNanos()) {
            failures = 0;
        }
        if (state != State.UP) {
            addresses.next();
        }
        boolean newReason = !why.equals(reason);
        call = null;
        reason = why;
        state = State.DOWN;
        counters.count(Drop.UNREACHABLE, queue.close());
        if (newReason) {
            log.warn("{} cannot reach its peer {}: {}", self, peer.described(), why);
        }
        if (news) {
            handler.unreachable(peer.id());
        }
        long ended = attempt;
        var unused = workers.after(
                backoff(failures),
                () -> network.execute(() -> {
                    if (ended == attempt) {
                        connect();
                    }
                }));
        failures++;
    }

    /**
     * Returns the pause before the next attempt. It doubles with each failure, up to a maximum. A random part of it, up to a
     * half, is subtracted, so that members do not call at the same time.
     */
    static Duration backoff(int failures) {
        long nanos = Math.min(BACKOFF_MAX.toNanos(), BACKOFF_MIN.toNanos() << Math.min(failures, 10));
        return Duration.ofNanos(nanos - ThreadLocalRandom.current().nextLong(nanos / 2));
    }

    /** Sends the waiting messages while the network accepts them; gRPC calls {@code onReady} when it accepts more. */
    private void drain() {
        ClientCall<byte[], byte[]> to = call;
        if (to == null || state != State.UP) {
            return;
        }
        for (int sent = 0; to.isReady(); sent++) {
            if (sent == MESSAGES_PER_TURN) {
                network.execute(this::drain);
                return;
            }
            Message message = queue.poll();
            if (message == null) {
                return;
            }
            to.sendMessage(MessageCodec.encode(message));
            counters.countSent();
        }
    }
}

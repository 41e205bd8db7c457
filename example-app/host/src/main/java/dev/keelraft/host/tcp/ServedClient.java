package dev.keelraft.host.tcp;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.client.Answer;
import dev.keelraft.host.internal.client.Request;
import dev.keelraft.host.internal.client.ServedReads;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.host.internal.member.OwnIdentity;
import dev.keelraft.host.internal.protocol.ClusterIdentity;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.host.internal.threads.Clock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one client to a {@link ClientPort}: reads its requests, and keeps them and their answers within the
 * limits.
 */
final class ServedClient implements FrameChannel.Receiver {
    /** While one frame takes longer than this, the client is told so. Otherwise it would send another copy. */
    static final long SLOW_FRAME_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** While more answers wait for the client, the port reads no more of its requests. */
    private static final int ANSWERS_MAX = 1024;

    /** An answer that is no longer than a refusal always has room. */
    private static final int SHORT_ANSWER_BYTES = 256;

    /** Each client may have one such request at work, even if the long requests of others take all bytes. */
    private static final int SHORT_REQUEST_BYTES = 4 << 10;

    /** One client may take this part of the room for answers, so that others are served while it does not read. */
    private static final int SHARES = 4;

    /** What all clients of a port have at work. */
    static final class Load {
        final AtomicInteger requests = new AtomicInteger();
        final AtomicLong requestBytes = new AtomicLong();
        final AtomicLong answerBytes = new AtomicLong();

        /** The limit for the requests, and that for the answers. */
        final long maxBytes;

        Load(long maxBytes) {
            this.maxBytes = maxBytes;
        }
    }

    /** Why the request that is arriving is not served. */
    private record Refusal(RequestFailure failure, String detail) {}

    private final Context context;
    private final TcpOptions options;
    private final Connection connection;
    private final Service service;
    private final OwnIdentity identity;
    private final Load load;
    private final Outbox outbox;
    private final Hello hello;
    private final ServedReads reads;
    private final Runnable whenEnded;

    // For the request that is arriving, one of these two is set.
    private int reservedBytes;
    private @Nullable Refusal refusal;

    /** How many requests of this client are at work. */
    private final AtomicInteger requests = new AtomicInteger();

    private long signNanos = System.nanoTime();

    /** The identity that the client has been told. */
    private ClusterIdentity told;

    ServedClient(
            Context context,
            Connection connection,
            Hello hello,
            Service service,
            OwnIdentity identity,
            Load load,
            Duration requestTimeout,
            Runnable whenEnded) {
        this.context = context;
        this.options = context.options;
        this.connection = connection;
        this.service = service;
        this.identity = identity;
        this.told = identity.durable();
        this.load = load;
        this.outbox = new Outbox(load.answerBytes);
        this.hello = hello;
        this.reads = new ServedReads(Clock.SYSTEM, requestTimeout, this::send);
        this.whenEnded = whenEnded;
    }

    /** Answers the first frame, and hands the connection over to the network. */
    void start() {
        FrameChannel channel;
        try {
            connection.greet(context.identity.hello(
                    0, Hello.CLIENT, Hello.WAITS, Greeting.of(told, 0).encode()));
            channel = new FrameChannel(context, connection, hello, outbox, new ReentrantLock(), this);
        } catch (IOException | RuntimeException | Error e) {
            connection.close();
            ended(e);
            return;
        }
        outbox.wakeUpWith(channel::wakeUp);
        channel.start();
    }

    @Override
    public boolean mayRead(long fullNanos) throws IOException {
        if (fullNanos > options.silenceTimeout.toNanos()) {
            throw new IOException("the client does not read");
        }
        // A new cluster gets its identity after its first election. An idle client sends a frame each second.
        if (hello.greeting().length > 0 && !told.equals(identity.durable())) {
            told = identity.durable();
            outbox.add(new Frame.OfGreeting(Greeting.of(told, 0).encode()));
        }
        return outbox.size() <= ANSWERS_MAX;
    }

    @Override
    public boolean readFrame(FrameInput in) throws IOException {
        if (reservedBytes == 0 && refusal == null) {
            if (!in.hasHeader() || in.nextBytes() <= Request.HEAD_BYTES) {
                return in.pollEmpty(FrameType.ALIVE);
            }
            reserve(in.nextBytes());
        }
        return refusal == null ? serve(in) : refuse(in, refusal);
    }

    @Override
    public void tick() {
        reads.tick();
    }

    @Override
    public void receiving(long nanos) {
        long now = System.nanoTime();
        if (nanos >= SLOW_FRAME_NANOS && now - signNanos >= SLOW_FRAME_NANOS) {
            signNanos = now;
            send(Answer.STILL_RECEIVING);
        }
    }

    /* The room is taken before the frame is read, so that many clients with long frames cannot fill the heap. */
    private void reserve(int bytes) {
        if (bytes > options.maxMessageBytes) {
            refusal = new Refusal(
                    RequestFailure.TOO_LARGE,
                    "it has " + bytes + " bytes, and maxMessageBytes of the port is " + options.maxMessageBytes);
        } else if (takeRoom(bytes)) {
            reservedBytes = bytes;
        } else {
            freeRoom(bytes);
            refusal = new Refusal(
                    RequestFailure.TOO_MANY_REQUESTS,
                    "the port has " + options.queueMessages + " requests or " + load.maxBytes + " bytes in flight");
        }
    }

    /* A client that has nothing at work may exceed the limits a little, so that a greedy one does not starve it. */
    private boolean takeRoom(int bytes) {
        int shares = requests.getAndIncrement() == 0 ? SHARES + 1 : SHARES;
        long before = load.requestBytes.getAndAdd(bytes);
        return load.requests.incrementAndGet() <= (double) options.queueMessages * shares / SHARES
                && (before == 0
                        || (shares > SHARES && bytes <= SHORT_REQUEST_BYTES)
                        || before + bytes <= (double) load.maxBytes * shares / SHARES);
    }

    private void freeRoom(int bytes) {
        requests.decrementAndGet();
        load.requests.decrementAndGet();
        load.requestBytes.addAndGet(-bytes);
    }

    private boolean refuse(FrameInput in, Refusal why) throws IOException {
        ByteBuffer start = in.skip(1 + Long.BYTES);
        if (start != null) {
            refusal = null;
            send(Answer.failed(start.getLong(1), why.failure, why.detail));
        }
        return start != null;
    }

    private boolean serve(FrameInput in) throws IOException {
        int bytes = reservedBytes;
        ByteBuffer body = in.poll(bytes);
        if (body == null) {
            return false;
        }
        Optional<Request> read = body.get() == FrameType.REQUEST ? Request.read(body) : Optional.empty();
        Request request = read.orElseThrow(() -> new MalformedFrameException("a frame is not a valid request"));
        reservedBytes = 0;
        long group = request.group();
        // A wait has two answers, and counts against other limits after the first.
        AtomicBoolean hasRoom = new AtomicBoolean(true);
        service.answer(request, reads, answer -> {
            if (hasRoom.getAndSet(false)) {
                freeRoom(bytes);
            }
            send(group, withinLimits(answer));
        });
        return true;
    }

    private Answer withinLimits(Answer answer) {
        if (answer.bytes() <= SHORT_ANSWER_BYTES) {
            return answer;
        }
        long answerBytesMax = hello.number();
        if (answer.bytes() >= answerBytesMax) {
            return Answer.rejected(
                    answer.id(),
                    "the request was executed, but its answer has " + answer.bytes()
                            + " bytes, and maxMessageBytes of the client is " + answerBytesMax);
        }
        long own = outbox.bytes();
        boolean hasRoom =
                load.answerBytes.get() <= load.maxBytes && (own == 0 || own + answer.bytes() <= load.maxBytes / SHARES);
        // The session keeps the answer to a command for the next copy.
        return hasRoom
                ? answer
                : Answer.failed(answer.id(), RequestFailure.TIMEOUT, "clients read their answers too slowly");
    }

    private void send(Answer answer) {
        send(0, answer);
    }

    private void send(long group, Answer answer) {
        outbox.add(new Frame.OfClient(FrameType.ANSWER, group, answer.bytes(), answer::write));
    }

    /* The client connects again, if it is still there. */
    @Override
    public void ended(Throwable cause) {
        outbox.close();
        reads.close();
        service.forget(reads);
        if (reservedBytes > 0) {
            freeRoom(reservedBytes);
        }
        whenEnded.run();
        if (cause instanceof MalformedFrameException) {
            context.log.warn("Closed the connection of a client: " + cause.getMessage());
        } else if (!(cause instanceof IOException)) {
            context.log.error("Closed the connection of a client", cause);
        }
    }
}

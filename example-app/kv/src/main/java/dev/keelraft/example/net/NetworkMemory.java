package dev.keelraft.example.net;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the buffers of the network within the memory that the JVM allows outside of the heap. gRPC buffers requests that are not complete,
 * and answers that their clients do not read, and has no limit on their sum. When the memory is short, an answer is refused, and a connection
 * that sends much is closed. That frees what they hold.
 */
public final class NetworkMemory implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(NetworkMemory.class);

    /** After how many bytes of a connection, or of all answers, the memory is looked at. */
    private static final int STEP_BYTES = 64 << 10;

    private static final Status SHORT = Status.RESOURCE_EXHAUSTED.withDescription(
            "keel: the member has no memory for this answer at present. Ask for fewer keys, or try again later");

    private final long maxBytes;
    private final AtomicLong answerBytes = new AtomicLong();
    private volatile LongSupplier usedBytes = () -> 0;

    /** Creates the limit of this JVM. */
    public NetworkMemory() {
        this(PlatformDependent.maxDirectMemory());
    }

    NetworkMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the first handler for a new connection. */
    public ChannelHandler forConnection() {
        return new Reader();
    }

    private final class Reader extends ChannelInboundHandlerAdapter {
        private long bytes;

        @Override
        public void channelRegistered(ChannelHandlerContext context) {
            if (context.alloc() instanceof ByteBufAllocatorMetricProvider pool) {
                usedBytes = pool.metric()::usedDirectMemory;
            }
            context.fireChannelRegistered();
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            bytes += ((ByteBuf) message).readableBytes();
            context.fireChannelRead(message);
            if (bytes >= STEP_BYTES) {
                bytes = 0;
                if (usedBytes.getAsLong() > maxBytes / 4 * 3
                        && context.channel().isOpen()) {
                    LOG.warn(
                            "closing the connection of {}: the network buffers are full",
                            context.channel().remoteAddress());
                    var _ = context.close();
                }
            }
        }
    }

    /* One large answer may take most of the memory, while there are no others. */
    private boolean hasRoomFor(long bytes) {
        if (answerBytes.addAndGet(bytes) < STEP_BYTES) {
            return true;
        }
        long used = usedBytes.getAsLong();
        boolean hasRoom = used + bytes <= (used < maxBytes / 4 || bytes < STEP_BYTES ? maxBytes / 8 * 5 : maxBytes / 2);
        answerBytes.set(used > maxBytes / 8 * 5 ? STEP_BYTES : 0);
        return hasRoom;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Answers<Q, R> answers = new Answers<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
            @Override
            public void onComplete() {
                if (answers.isRefused) {
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }
        };
    }

    /** Ends a call in place of an answer for which there is no room. To its service the call is cancelled then. */
    private final class Answers<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private boolean isClosed;
        private volatile boolean isRefused;

        Answers(ServerCall<Q, R> call) {
            super(call);
        }

        @Override
        public void sendMessage(R answer) {
            if (!isClosed && hasRoomFor(((MessageLite) answer).getSerializedSize())) {
                super.sendMessage(answer);
            } else {
                isRefused = true;
                close(SHORT, new Metadata());
            }
        }

        @Override
        public boolean isCancelled() {
            return isRefused || super.isCancelled();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }
}

package dev.keelraft.example.server;

import dev.keelraft.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Passes all data between a member and its peers on. It sends every second forwarded proposal twice, and ends the stream
 * instead of passing on the answer: the member has received the proposal two times, and the sender does not know whether it has.
 */
final class ForgetfulProxy implements AutoCloseable {
    private final ManagedChannel member;
    private final Server server;
    private final AtomicInteger proposals = new AtomicInteger();
    private final AtomicInteger lost = new AtomicInteger();

    ForgetfulProxy(URI listen, URI target) throws IOException {
        member = NettyChannelBuilder.forAddress(target.getHost(), target.getPort())
                .usePlaintext()
                .disableRetry()
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        server = NettyServerBuilder.forAddress(new InetSocketAddress(listen.getHost(), listen.getPort()))
                .fallbackHandlerRegistry(new Everything())
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .build()
                .start();
    }

    /** Returns how many answers were lost. */
    int lost() {
        return lost.get();
    }

    @Override
    public void close() {
        server.shutdownNow();
        member.shutdownNow();
        Await.that("the end of the proxy", () -> server.isTerminated() && member.isTerminated());
    }

    private final class Everything extends HandlerRegistry {
        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
            MethodDescriptor<byte[], byte[]> method = MethodDescriptor.<byte[], byte[]>newBuilder()
                    .setType(MethodType.BIDI_STREAMING)
                    .setFullMethodName(name)
                    .setRequestMarshaller(new Bytes())
                    .setResponseMarshaller(new Bytes())
                    .build();
            return ServerMethodDefinition.create(method, new PassOn(method, name.endsWith("/Proposals")));
        }
    }

    private final class PassOn implements ServerCallHandler<byte[], byte[]> {
        private final MethodDescriptor<byte[], byte[]> method;
        private final boolean hasProposals;

        PassOn(MethodDescriptor<byte[], byte[]> method, boolean hasProposals) {
            this.method = method;
            this.hasProposals = hasProposals;
        }

        @Override
        public ServerCall.Listener<byte[]> startCall(ServerCall<byte[], byte[]> from, Metadata headers) {
            ClientCall<byte[], byte[]> to = member.newCall(method, CallOptions.DEFAULT);
            Back back = new Back(from);
            to.start(back, headers);
            to.request(Integer.MAX_VALUE);
            from.request(Integer.MAX_VALUE);
            return new ServerCall.Listener<>() {
                @Override
                public void onMessage(byte[] message) {
                    if (hasProposals && proposals.incrementAndGet() % 2 == 0) {
                        lost.incrementAndGet();
                        back.loses = true;
                        to.sendMessage(message);
                    }
                    to.sendMessage(message);
                }

                @Override
                public void onHalfClose() {
                    to.halfClose();
                }

                @Override
                public void onComplete() {
                    to.cancel("the proxy has ended the call", null);
                }

                @Override
                public void onCancel() {
                    to.cancel("the caller is gone", null);
                }
            };
        }
    }

    private static final class Back extends ClientCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> from;
        private volatile boolean loses;
        private boolean ended;

        Back(ServerCall<byte[], byte[]> from) {
            this.from = from;
        }

        @Override
        public void onHeaders(Metadata headers) {
            from.sendHeaders(headers);
        }

        @Override
        public void onMessage(byte[] message) {
            if (loses) {
                end(Status.UNAVAILABLE.withDescription("lost by the test"), new Metadata());
            } else {
                from.sendMessage(message);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end(status, trailers);
        }

        private void end(Status status, Metadata trailers) {
            if (!ended) {
                ended = true;
                from.close(status, trailers);
            }
        }
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

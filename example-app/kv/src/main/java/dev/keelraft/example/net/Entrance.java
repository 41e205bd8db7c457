package dev.keelraft.example.net;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.ProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The beginning of each connection to a port: TLS if the port has it, and then gRPC or a page over HTTP/1, whichever the first bytes ask
 * for. gRPC has no public way to share a port, so this class uses its interface for protocol negotiators.
 */
public final class Entrance implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final Logger LOG = LoggerFactory.getLogger(Entrance.class);

    /** What a connection of HTTP/2 begins with. */
    private static final String PREFACE = "PRI";

    /** A refused caller tries again and again. */
    private static final long NANOS_BETWEEN_WARNINGS = TimeUnit.SECONDS.toNanos(10);

    private final Optional<Tls> tls;
    private final Pages pages;
    private final AtomicLong nextWarning = new AtomicLong(System.nanoTime());

    /** For callers without TLS, so that stray text does not hide a refused certificate. */
    private final AtomicLong nextPlainWarning = new AtomicLong(System.nanoTime());

    /** Creates the entrance of a port. */
    public Entrance(Optional<Tls> tls, Pages pages) {
        this.tls = tls;
        this.pages = pages;
    }

    /** Returns this entrance in the form that a server of gRPC takes. */
    public ServerCredentials forGrpc() {
        return InternalNettyServerCredentials.create(this);
    }

    /** Returns the handler for a connection to a port without gRPC. */
    public ChannelHandler forPagesOnly() {
        return new FirstBytes(Optional.empty());
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new FirstBytes(Optional.of(grpc));
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of(tls.isPresent() ? "https" : "http");
    }

    @Override
    public void close() {}

    private void warn(ChannelHandlerContext context, Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        // A probe of the port, or a proxy, connects and then goes away or stays silent.
        if (cause instanceof ClosedChannelException
                || cause instanceof SslHandshakeTimeoutException
                || (cause instanceof IOException && !(failure instanceof SSLException))) {
            return;
        }
        AtomicLong next = cause instanceof NotSslRecordException ? nextPlainWarning : nextWarning;
        long now = System.nanoTime();
        long due = next.get();
        if (now - due >= 0 && next.compareAndSet(due, now + NANOS_BETWEEN_WARNINGS)) {
            String reason = String.valueOf(cause.getMessage()).replaceAll("\\p{Cntrl}", "?");
            LOG.warn(
                    "TLS with {} has failed: {}. {}",
                    context.channel().remoteAddress(),
                    reason.substring(0, Math.min(reason.length(), 300)),
                    cause instanceof NotSslRecordException
                            ? "The caller must use https"
                            : "A caller's key must be of type RSA, P-256 or P-384");
        }
    }

    /** Waits for the first bytes after the handshake, and leaves the connection to others then. */
    private final class FirstBytes extends ByteToMessageDecoder {
        private final Optional<GrpcHttp2ConnectionHandler> grpc;

        FirstBytes(Optional<GrpcHttp2ConnectionHandler> grpc) {
            this.grpc = grpc;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            tls.ifPresent(secure -> context.pipeline()
                    .addBefore(context.name(), null, secure.ofServer().newHandler(context.alloc())));
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
            if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
                warn(context, handshake.cause());
            } else if (!(event instanceof ProtocolNegotiationEvent)) {
                super.userEventTriggered(context, event);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close();
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (in.readableBytes() < PREFACE.length()) {
                return;
            }
            SslHandler handshake = context.pipeline().get(SslHandler.class);
            if (handshake != null && !handshake.handshakeFuture().isSuccess()) {
                // The check of a resumed session has failed, and the caller has sent its request with the end of the
                // handshake.
                in.skipBytes(in.readableBytes());
                var _ = context.close();
                return;
            }
            String first = in.toString(in.readerIndex(), PREFACE.length(), StandardCharsets.US_ASCII);
            ChannelPipeline pipeline = context.pipeline();
            if (!first.equals(PREFACE) && first.matches("[A-Z]+")) {
                pipeline.addAfter(context.name(), null, new PageRequest(pages));
                pipeline.addAfter(context.name(), null, new HttpServerCodec());
            } else if (grpc.isPresent()) {
                pipeline.addAfter(
                        context.name(),
                        null,
                        InternalProtocolNegotiators.serverPlaintext().newHandler(grpc.get()));
                Attributes.Builder attributes = Attributes.newBuilder();
                if (handshake != null) {
                    attributes.set(
                            Grpc.TRANSPORT_ATTR_SSL_SESSION, handshake.engine().getSession());
                }
                context.fireUserEventTriggered(InternalProtocolNegotiationEvent.withAttributes(
                        InternalProtocolNegotiationEvent.getDefault(), attributes.build()));
            } else {
                in.skipBytes(in.readableBytes());
                var _ = context.close();
            }
            // The next handler gets the bytes.
            pipeline.remove(this);
        }
    }
}

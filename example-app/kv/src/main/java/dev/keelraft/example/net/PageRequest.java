package dev.keelraft.example.net;

import dev.keelraft.example.net.Pages.Page;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderValues;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Answers the one request of a connection over HTTP/1, and closes it. It holds no thread, and keeps no body. */
final class PageRequest extends SimpleChannelInboundHandler<HttpObject> {
    /** A body up to this size is read before the answer: a connection that is closed with unread bytes can lose the answer. */
    private static final int MAX_BODY_BYTES = 64 << 10;

    /** Longer than the longest wait of a probe for its answer. */
    private static final long MAX_SECONDS = 120;

    private final Pages pages;
    private @Nullable HttpRequest request;
    private long bodyBytes;
    private boolean isAnswered;

    PageRequest(Pages pages) {
        this.pages = pages;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        Future<?> limit = context.executor()
                .schedule(
                        () -> {
                            var _ = context.close();
                        },
                        MAX_SECONDS,
                        TimeUnit.SECONDS);
        var _ = context.channel().closeFuture().addListener(closed -> limit.cancel(false));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (isAnswered) {
            // The decoder would keep the methods of further requests.
            context.channel().config().setAutoRead(false);
            return;
        }
        if (part instanceof HttpRequest head) {
            request = head;
        }
        if (part instanceof HttpContent body) {
            bodyBytes += body.content().readableBytes();
        }
        if (part.decoderResult().isFailure()) {
            answer(
                    context,
                    CompletableFuture.completedFuture(
                            Page.of(400, "invalid HTTP request, or its headers are too long\n")));
        } else if (request != null && (part instanceof LastHttpContent || bodyBytes > MAX_BODY_BYTES)) {
            answer(context, pageOf(request));
        }
    }

    private CompletableFuture<Page> pageOf(HttpRequest head) {
        QueryStringDecoder target = new QueryStringDecoder(head.uri());
        try {
            return pages.answer(head.method().name(), target.path(), target.parameters());
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(
                    Page.of(400, "the path or a parameter has an invalid escape sequence\n"));
        }
    }

    private void answer(ChannelHandlerContext context, CompletableFuture<Page> page) {
        isAnswered = true;
        var _ = page.exceptionally(failure -> Page.of(500, failure + "\n")).thenAccept(ready -> send(context, ready));
    }

    private static void send(ChannelHandlerContext context, Page page) {
        byte[] body = page.text().getBytes(StandardCharsets.UTF_8);
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(page.code()), Unpooled.wrappedBuffer(body));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, page.type())
                .setInt(HttpHeaderNames.CONTENT_LENGTH, body.length)
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
        var _ = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        var _ = context.close();
    }
}

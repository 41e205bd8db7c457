package dev.keelraft.example.server;

import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd that this service is ready, as systemd's {@code sd_notify} does: sends a datagram {@code READY=1} to the Unix
 * socket that {@code NOTIFY_SOCKET} names. The JDK does not support such sockets, but Netty does.
 */
final class ReadyNotice {
    /** The variable that systemd sets for units with {@code Type=notify}. */
    static final String VARIABLE = "NOTIFY_SOCKET";

    private static final Logger LOG = LoggerFactory.getLogger(ReadyNotice.class);

    private ReadyNotice() {}

    /** Sends the notice. If this fails, the member still serves, and the log says what to change. */
    static void send(String socket) {
        if (!Epoll.isAvailable()) {
            warn(socket, Epoll.unavailabilityCause());
            return;
        }
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            // An @ replaces the zero byte at the start of the names of abstract sockets, which have no file.
            String path = socket.startsWith("@") ? "\0" + socket.substring(1) : socket;
            ChannelFuture connected = new Bootstrap()
                    .group(group)
                    .channel(EpollDomainDatagramChannel.class)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(new DomainSocketAddress(path))
                    .awaitUninterruptibly();
            ChannelFuture sent = connected.isSuccess()
                    ? connected
                            .channel()
                            .writeAndFlush(Unpooled.copiedBuffer("READY=1", StandardCharsets.US_ASCII))
                            .awaitUninterruptibly()
                    : connected;
            if (!sent.isSuccess()) {
                warn(socket, sent.cause());
            }
        } finally {
            var _ = group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }

    private static void warn(String socket, Throwable cause) {
        LOG.warn(
                "cannot tell systemd that this member is ready, because {} {} cannot be used: {}. Use Type=exec in the"
                        + " unit.",
                VARIABLE,
                socket,
                cause.getMessage());
    }
}

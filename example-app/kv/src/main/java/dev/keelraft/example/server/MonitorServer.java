package dev.keelraft.example.server;

import dev.keelraft.example.net.Entrance;
import dev.keelraft.example.net.Pages;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.peer.EventLoops;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/** Serves the pages at the URLs for monitors. It has a thread of its own, so that the load of clients delays no probe. */
final class MonitorServer {
    /** A further connection closes the oldest one. So connections that stay silent keep no probe out. */
    static final int MAX_CONNECTIONS = 64;

    private final ThreadFactory threads;
    private volatile @Nullable EventLoops network;

    /** The oldest first. Belongs to the one thread. */
    private final Set<Channel> connections = new LinkedHashSet<>();

    MonitorServer(ThreadFactory threads) {
        this.threads = threads;
    }

    /**
     * Listens at these addresses.
     *
     * @param tls for addresses of URLs that begin with {@code https}
     * @throws ServerFailure if the server cannot listen there
     */
    void start(ListenAddresses listen, Optional<Tls> tls, Pages pages) throws ServerFailure {
        if (listen.addresses().isEmpty()) {
            return;
        }
        EventLoops loop = EventLoops.fastest(1, threads);
        network = loop;
        for (InetSocketAddress address : listen.addresses()) {
            Entrance entrance = new Entrance(listen.secure().contains(address) ? tls : Optional.empty(), pages);
            ChannelFuture bound = new ServerBootstrap()
                    .group(loop.group())
                    .channelFactory((ChannelFactory<ServerChannel>) EventLoops::fastestServerChannel)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel connection) {
                            makeRoomFor(connection);
                            connection.pipeline().addLast(entrance.forPagesOnly());
                        }
                    })
                    .bind(address)
                    .awaitUninterruptibly();
            if (!bound.isSuccess()) {
                throw new ListenAddresses(listen.flag(), List.of(address)).failure(new IOException(bound.cause()));
            }
        }
    }

    private void makeRoomFor(Channel connection) {
        if (connections.size() >= MAX_CONNECTIONS) {
            Channel oldest = connections.iterator().next();
            connections.remove(oldest);
            var _ = oldest.close();
        }
        connections.add(connection);
        var _ = connection.closeFuture().addListener(closed -> connections.remove(connection));
    }

    void close() {
        EventLoops loop = network;
        if (loop != null) {
            loop.close(Duration.ofSeconds(1));
        }
    }
}

package dev.keelraft.example.peer;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The threads that wait for the network. With netty alone, an {@link Error} can end such a thread while the process continues
 * without it: the thread's connections, and new connections that it would get, are never answered. This class reports the end
 * of the thread to its uncaught exception handler.
 */
public final class EventLoops {
    private static final String LEAK_DETECTION = "io.grpc.netty.shaded.io.netty.leakDetection.level";

    static {
        // To find leaks of its own buffers, netty records a stack trace for some of them. That takes 4 % of the time of
        // a read.
        if (System.getProperty(LEAK_DETECTION) == null) {
            ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        }
    }

    private final EventLoopGroup group;
    private volatile boolean closing;

    /**
     * Creates the event loops, but starts no thread yet.
     *
     * @param threads the number of threads; 0 for netty's default
     */
    EventLoops(int threads, ThreadFactory factory, IoHandlerFactory handlers) {
        ThreadFactory watched = task -> factory.newThread(() -> run(task));
        group = new MultiThreadIoEventLoopGroup(threads, watched, handlers);
    }

    /**
     * Returns event loops that use the operating system's own interface, epoll, if netty supports it here. All connections of a process
     * use these loops: with a second kind, the JVM would have to load and compile more code at the start.
     *
     * @param threads the number of threads; 0 for netty's default
     */
    public static EventLoops fastest(int threads, ThreadFactory factory) {
        return new EventLoops(
                threads, factory, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    }

    /** Returns a server channel for the threads of {@link #fastest}. */
    public static ServerChannel fastestServerChannel() {
        return Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    }

    /** Returns the type of the channels to servers for the threads of {@link #fastest}. */
    static Class<? extends Channel> fastestChannel() {
        return Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    private void run(Runnable loop) {
        loop.run();
        if (!closing) {
            throw new Error("a network thread has failed; the log has the error");
        }
    }

    /** Returns the event loop that runs on this thread; if there is none, returns any. */
    public Executor current() {
        for (EventExecutor loop : group) {
            if (loop.inEventLoop()) {
                return loop;
            }
        }
        return group.next();
    }

    /** Returns the threads in the form that netty's channels need. */
    public EventLoopGroup group() {
        return group;
    }

    /**
     * Ends the threads.
     *
     * @param patience the maximum time for tasks that were submitted before; this method returns after twice that time at the
     *     latest
     */
    public void close(Duration patience) {
        closing = true;
        group.shutdownGracefully(0, patience.toMillis(), TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(2 * patience.toMillis());
    }
}

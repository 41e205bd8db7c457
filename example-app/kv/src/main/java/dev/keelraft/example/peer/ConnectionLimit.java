package dev.keelraft.example.peer;

import dev.keelraft.example.net.NetworkMemory;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler.Sharable;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes new connections while the maximum number of connections is open. Each connection uses a file descriptor, even if the
 * other side never sends anything, and a process without descriptors can neither continue its log nor reach its peers.
 */
@Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
    private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

    private final NetworkMemory memory = new NetworkMemory();
    private final String whose;
    private volatile int max;
    private final AtomicInteger open = new AtomicInteger();
    private volatile boolean isRefusing;

    /** The connections that have not sent a byte, the oldest first; only if they make way for new ones. */
    private final Queue<Channel> silent = new ConcurrentLinkedQueue<>();

    private final boolean closesSilent;

    /**
     * Creates a limit; no connection is counted yet.
     *
     * @param whose the name of the connected processes for the log, in the plural
     * @param max the maximum number of open connections
     */
    public ConnectionLimit(String whose, int max) {
        this(whose, max, false);
    }

    /** Returns a limit that closes a silent connection instead of a new one, so that a few strangers cannot keep the peers out. */
    static ConnectionLimit ofPeers(int max) {
        return new ConnectionLimit("peers", max, true);
    }

    private ConnectionLimit(String whose, int max, boolean closesSilent) {
        this.closesSilent = closesSilent;
        this.whose = whose;
        this.max = max;
    }

    /**
     * Counts the connections that a channel accepts, together with those of all other channels to which this limit was applied.
     */
    public <C extends ServerChannel> C applyTo(C listening) {
        listening.pipeline().addFirst(this);
        return listening;
    }

    /** Returns the limit on the buffers of these connections. */
    public NetworkMemory memory() {
        return memory;
    }

    /** Returns the maximum number of open connections. */
    int max() {
        return max;
    }

    /** Sets the maximum number of open connections. Connections that are already open stay open. */
    void max(int connections) {
        max = connections;
    }

    /** Accepts or closes a new connection, which is not registered with an event loop yet. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel connection = (Channel) accepted;
        if (open.incrementAndGet() > max && !closeOldestSilent()) {
            open.decrementAndGet();
            connection.unsafe().closeForcibly();
            warn();
            return;
        }
        var _ = connection.closeFuture().addListener(closed -> {
            silent.remove(connection);
            if (open.decrementAndGet() <= max / 2) {
                isRefusing = false;
            }
        });
        connection.pipeline().addFirst(memory.forConnection());
        if (closesSilent) {
            watchSilence(connection);
        }
        context.fireChannelRead(connection);
    }

    private boolean closeOldestSilent() {
        Channel oldest = silent.poll();
        if (oldest != null) {
            var _ = oldest.close();
        }
        return oldest != null;
    }

    private void watchSilence(Channel connection) {
        connection.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelActive(ChannelHandlerContext context) {
                silent.add(connection);
                context.fireChannelActive();
            }

            @Override
            public void channelRead(ChannelHandlerContext context, Object bytes) {
                silent.remove(connection);
                context.pipeline().remove(this);
                context.fireChannelRead(bytes);
            }
        });
    }

    /* Logs only the first refusal until half of the connections have closed: refused processes reconnect at once. */
    private void warn() {
        if (!isRefusing) {
            isRefusing = true;
            log.warn(
                    "{} {} are connected; new connections are refused. To allow more, raise the limit on open files"
                            + " (ulimit -n), or the heap.",
                    max,
                    whose);
        }
    }
}

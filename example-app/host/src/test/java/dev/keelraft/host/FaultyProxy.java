package dev.keelraft.host;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/** Passes TCP connections on to a port of this machine, and breaks them as a test wants. */
public final class FaultyProxy implements AutoCloseable {
    private static final int BUFFER_BYTES = 16 << 10;
    private static final long POLL_NANOS = 1_000_000;

    /** Holds back the bytes of one connection, in addition to what the proxy does to all of them. */
    public interface Route {
        /**
         * Returns whether bytes that have arrived at the proxy at this time are still on their way; asked again and
         * again.
         */
        boolean holdsBack(boolean toTarget, long arrivedNanos, int bytes);
    }

    private final ServerSocket server;
    private final int target;
    private final IntFunction<Route> routes;
    private final Set<Line> lines = ConcurrentHashMap.newKeySet();
    private final AtomicLong passedBytes = new AtomicLong();
    private volatile boolean dropping;
    private volatile long delayNanos;

    /**
     * Listens at a free port of 127.0.0.1.
     *
     * @param target the port to connect to, for each incoming connection
     */
    public FaultyProxy(int target) throws IOException {
        this(0, target, caller -> (toTarget, arrived, bytes) -> false);
    }

    /**
     * Listens at a port of 127.0.0.1.
     *
     * @param routes returns the route of a connection from this port of a caller
     */
    public FaultyProxy(int port, int target, IntFunction<Route> routes) throws IOException {
        this.target = target;
        this.routes = routes;
        server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
        start(this::accept);
    }

    /** Returns the port at which the proxy listens. */
    public int port() {
        return server.getLocalPort();
    }

    /** Returns how many connections are open now. */
    public int connections() {
        return lines.size();
    }

    /** Returns how many bytes have been passed on, in both directions. */
    public long passedBytes() {
        return passedBytes.get();
    }

    /** Closes all connections of this moment. New ones are possible. */
    public void cut() {
        cut(List.of(this));
    }

    /** Closes the connections that these proxies have at this moment, and none that is opened in reaction. */
    public static void cut(List<FaultyProxy> proxies) {
        proxies.stream().flatMap(proxy -> proxy.lines.stream()).toList().forEach(Line::close);
    }

    /**
     * Holds back the bytes of all connections of this moment, until {@link #resume}. The end of a connection is held
     * back too: the other process does not notice it. New connections are not paused.
     */
    public void pause() {
        lines.forEach(line -> line.paused = true);
    }

    /** Passes on what {@link #pause} has held back. */
    public void resume() {
        lines.forEach(line -> {
            line.paused = false;
            line.pumps.forEach(LockSupport::unpark);
        });
    }

    /** Sets whether all bytes are thrown away, also of new connections, and the ends of connections too. */
    public void drop(boolean drops) {
        dropping = drops;
    }

    /** Passes on everything later by this time. */
    public void delay(Duration delay) {
        delayNanos = delay.toNanos();
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "faulty-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket near = server.accept();
                start(() -> connect(near));
            } catch (IOException e) {
                // Closed.
            }
        }
    }

    private void connect(Socket near) {
        Socket far = new Socket();
        Line line = new Line(near, far, routes.apply(near.getPort()));
        lines.add(line);
        try {
            far.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target));
            near.setTcpNoDelay(true);
            far.setTcpNoDelay(true);
            start(() -> line.pump(near, far));
            line.pump(far, near);
        } catch (IOException e) {
            line.close();
        }
    }

    private final class Line {
        private final Socket near;
        private final Socket far;
        private final Route route;
        private final Set<Thread> pumps = ConcurrentHashMap.newKeySet();
        private volatile boolean paused;
        private int ended;

        Line(Socket near, Socket far, Route route) {
            this.near = near;
            this.far = far;
            this.route = route;
        }

        @SuppressWarnings("ReferenceEquality")
        void pump(Socket from, Socket to) {
            pumps.add(Thread.currentThread());
            try {
                pass(to == far, from.getInputStream(), to.getOutputStream());
                if (!dropping) {
                    to.shutdownOutput();
                }
            } catch (IOException e) {
                // One side has gone. The other direction may still hold something back.
            }
            synchronized (this) {
                ended++;
                if (ended == 2) {
                    close();
                }
            }
        }

        private void pass(boolean toTarget, InputStream in, OutputStream out) throws IOException {
            byte[] buffer = new byte[BUFFER_BYTES];
            while (true) {
                int read = read(in, buffer);
                long arrived = System.nanoTime();
                long due = arrived + delayNanos;
                while (!near.isClosed()
                        && (paused || due - System.nanoTime() > 0 || route.holdsBack(toTarget, arrived, read))) {
                    LockSupport.parkNanos(paused ? 10_000_000 : Math.max(POLL_NANOS, due - System.nanoTime()));
                }
                if (read < 0) {
                    return;
                }
                if (!dropping) {
                    out.write(buffer, 0, read);
                    passedBytes.addAndGet(read);
                }
            }
        }

        /** Returns -1 also after a reset, because what was read before must be passed on first. */
        private int read(InputStream in, byte[] buffer) {
            try {
                return in.read(buffer);
            } catch (IOException e) {
                return -1;
            }
        }

        void close() {
            lines.remove(this);
            for (Socket socket : new Socket[] {near, far}) {
                try {
                    socket.close();
                } catch (IOException e) {
                    // Closed already.
                }
            }
        }
    }
}

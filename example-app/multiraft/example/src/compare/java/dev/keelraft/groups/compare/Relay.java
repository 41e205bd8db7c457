package dev.keelraft.groups.compare;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Puts a {@link Line} before the port of one process. All connections to that process share the line. */
final class Relay implements Closeable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int MAX_PIECE_BYTES = 16 << 10;

    /** Bounds what one direction of a connection holds while its receiver does not read. */
    private static final int MAX_PIECES = 1024;

    /** Half a round trip on the line, and a whole one in the queue before it, as in a router. Then the sender must wait. */
    private static final long MAX_AHEAD_NANOS = Line.ROUND_TRIP.toNanos() * 3 / 2;

    /** Linux would let this buffer grow to megabytes, which would be a second queue. */
    private static final int RECEIVE_BUFFER_BYTES = 128 << 10;

    /** A piece without bytes ends its stream. */
    private record Piece(byte[] bytes, long arrivalNanos) {}

    private interface Job {
        void run() throws IOException, InterruptedException;
    }

    private final ServerSocket server = new ServerSocket();
    private final int targetPort;
    private final Line inward = new Line(System.nanoTime());
    private final Line outward = new Line(System.nanoTime());
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

    Relay(int port, int targetPort) throws IOException {
        this.targetPort = targetPort;
        server.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
        server.bind(new InetSocketAddress(LOOPBACK, port));
        daemon(this::accept).start();
    }

    private void accept() {
        try {
            while (true) {
                new Connection(server.accept()).start();
            }
        } catch (IOException e) {
            // The relay is closed. A connection may have been accepted during the close.
            connections.forEach(Connection::close);
        }
    }

    private static Thread daemon(Runnable job) {
        Thread thread = new Thread(job, "relay");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void close() throws IOException {
        server.close();
        connections.forEach(Connection::close);
    }

    /** Each direction has a thread that reads, and one that writes. A failure of any of them closes both sockets. */
    private final class Connection {
        private final Socket caller;
        private final Socket target = new Socket();
        private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
        private final AtomicInteger openDirections = new AtomicInteger(2);

        Connection(Socket caller) {
            this.caller = caller;
        }

        void start() {
            connections.add(this);
            spawn(() -> {
                target.connect(new InetSocketAddress(LOOPBACK, targetPort));
                carry(caller, inward, target);
                carry(target, outward, caller);
            });
        }

        private void carry(Socket from, Line line, Socket to) throws IOException {
            to.setTcpNoDelay(true);
            BlockingQueue<Piece> pieces = new ArrayBlockingQueue<>(MAX_PIECES);
            spawn(() -> read(from.getInputStream(), line, pieces));
            spawn(() -> write(pieces, to));
        }

        private void read(InputStream from, Line line, BlockingQueue<Piece> pieces)
                throws IOException, InterruptedException {
            byte[] buffer = new byte[MAX_PIECE_BYTES];
            int count;
            do {
                count = Math.max(0, from.read(buffer));
                long arrival = line.send(count, System.nanoTime());
                pieces.put(new Piece(Arrays.copyOf(buffer, count), arrival));
                waitUntil(arrival - MAX_AHEAD_NANOS);
            } while (count > 0);
        }

        private void write(BlockingQueue<Piece> pieces, Socket to) throws IOException, InterruptedException {
            Piece piece;
            do {
                piece = pieces.take();
                waitUntil(piece.arrivalNanos);
                to.getOutputStream().write(piece.bytes);
            } while (piece.bytes.length > 0);
            to.shutdownOutput();
            if (openDirections.decrementAndGet() == 0) {
                close();
            }
        }

        private void spawn(Job job) {
            Thread thread = daemon(() -> {
                try {
                    // A close may have missed this thread, so that no interrupt would end it.
                    if (connections.contains(this)) {
                        job.run();
                    }
                } catch (IOException | InterruptedException e) {
                    close();
                }
            });
            threads.add(thread);
            thread.start();
        }

        void close() {
            connections.remove(this);
            threads.forEach(Thread::interrupt);
            try (caller) {
                target.close();
            } catch (IOException e) {
                // Neither socket is used again.
            }
        }
    }

    private static void waitUntil(long nanos) throws InterruptedException {
        for (long wait = nanos - System.nanoTime(); wait > 0; wait = nanos - System.nanoTime()) {
            LockSupport.parkNanos(wait);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }
}

package dev.keelraft.groups.compare;

import dev.keelraft.loop.Transport;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * A transport for keel-loop as a user would write it: blocking sockets, and a thread for each end of a connection. An address is a
 * port of this machine. It admits any process, so it is no transport for a real network.
 */
final class TcpTransport implements Transport.ByAddress, AutoCloseable {
    private static final int MAX_QUEUED_PACKETS = 1024;
    private static final int BUFFER_BYTES = 64 << 10;

    private final Map<String, BlockingQueue<byte[]>> queues = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket listener;

    TcpTransport(int port) throws IOException {
        listener = new ServerSocket(port, 0, InetAddress.getByName(Server.HOST));
    }

    /** Drops the packet if the queue is full. */
    @Override
    public void send(long member, String address, byte[] packet) {
        queues.computeIfAbsent(address, this::connect).offer(packet);
    }

    private BlockingQueue<byte[]> connect(String port) {
        BlockingQueue<byte[]> queue = new ArrayBlockingQueue<>(MAX_QUEUED_PACKETS);
        threads.execute(() -> {
            try (Socket socket = new Socket()) {
                socket.setTcpNoDelay(true);
                socket.connect(new InetSocketAddress(Server.HOST, Integer.parseInt(port)));
                write(queue, new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES)));
            } catch (IOException | InterruptedException _) {
                queues.remove(port); // The next packet opens a new connection.
            }
        });
        return queue;
    }

    private static void write(BlockingQueue<byte[]> queue, DataOutputStream out)
            throws IOException, InterruptedException {
        while (true) {
            byte[] packet = queue.take();
            out.writeInt(packet.length);
            out.write(packet);
            if (queue.isEmpty()) {
                out.flush();
            }
        }
    }

    void listen(Consumer<byte[]> receiver) {
        threads.execute(() -> {
            try {
                while (true) {
                    Socket socket = listener.accept();
                    threads.execute(() -> read(socket, receiver));
                }
            } catch (IOException _) {
                // The listener is closed.
            }
        });
    }

    private static void read(Socket socket, Consumer<byte[]> receiver) {
        try (socket) {
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
            while (true) {
                byte[] packet = new byte[in.readInt()];
                in.readFully(packet);
                receiver.accept(packet);
            }
        } catch (IOException _) {
            // The sender connects again.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}

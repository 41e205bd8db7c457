package dev.keelraft.host.compare;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * What the bare disk and sockets allow. Member 0 sends all commands that wait to the others; all three write them into a file that exists, and
 * sync. They are answered when member 0 and member 1 have. There is no protocol, no checksum and no copy, and each process has one thread.
 */
final class FloorMember extends Member {
    private static final int FILE_BYTES = 64 << 20;
    private static final int HEAD_BYTES = 2 * Integer.BYTES;

    private final ByteBuffer pool = ByteBuffer.allocateDirect(16 << 20);
    private final ByteBuffer head = ByteBuffer.allocateDirect(HEAD_BYTES);
    private final ByteBuffer answers = ByteBuffer.allocateDirect(1024);
    private final List<SocketChannel> followers = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // The start sets it.
    private FileChannel file;

    private long position;

    /** The requests that are not sent, and their bytes; and those that have their answer. */
    private int waiting;

    private int bytes;
    private int answered;

    /** How many batches member 2 has not confirmed. */
    private int unconfirmed;

    @Override
    void start() throws IOException {
        while (pool.hasRemaining()) {
            pool.put(POOL);
        }
        file = FileChannel.open(directory.resolve("log"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        while (file.size() < FILE_BYTES) {
            file.write(pool.clear());
        }
        file.force(true);
        if (id != 0) {
            ServerSocketChannel server = ServerSocketChannel.open()
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port(id, 0)));
            new Thread(() -> follow(server)).start();
        }
    }

    private void follow(ServerSocketChannel server) {
        try (SocketChannel leader = server.accept()) {
            leader.setOption(StandardSocketOptions.TCP_NODELAY, true);
            while (true) {
                fill(leader, head.clear());
                fill(leader, pool.clear().limit(head.getInt(Integer.BYTES)));
                store(head.getInt(0), head.getInt(Integer.BYTES));
                leader.write(answers.clear().limit(1));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void fill(SocketChannel from, ByteBuffer buffer) throws IOException {
        while (buffer.hasRemaining()) {
            if (from.read(buffer) < 0) {
                throw new EOFException();
            }
        }
    }

    /* Reads have no bytes, and need only the way there and back. */
    private void store(int commands, int length) throws IOException {
        if (length > 0) {
            position = position + length > FILE_BYTES ? 0 : position;
            for (pool.clear().limit(length); pool.hasRemaining(); ) {
                position += file.write(pool, position);
            }
            file.force(false);
            counters[0].commands.addAndGet(commands);
            counters[0].bytes.addAndGet(length);
        }
    }

    @Override
    boolean leads() throws IOException {
        try {
            while (id == 0 && followers.size() < 2) {
                followers.add(SocketChannel.open(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), port(followers.size() + 1, 0)))
                        .setOption(StandardSocketOptions.TCP_NODELAY, true));
            }
            return id == 0;
        } catch (ConnectException e) {
            return false;
        }
    }

    @Override
    void write(int slot, int group, int offset, int length) {
        waiting++;
        bytes += length;
    }

    @Override
    void read(int slot) {
        waiting++;
    }

    /* The work is in await. Commands that become due meanwhile are the next batch. */
    @Override
    boolean isAnswered(int slot, long nanos) {
        return true;
    }

    @Override
    long await(int slot) throws IOException {
        if (answered == 0) {
            for (SocketChannel follower : followers) {
                ByteBuffer[] batch = {
                    head.clear().putInt(waiting).putInt(bytes).flip(),
                    pool.clear().limit(bytes)
                };
                while (head.hasRemaining() || pool.hasRemaining()) {
                    follower.write(batch);
                }
            }
            store(waiting, bytes);
            fill(followers.get(0), answers.clear().limit(1));
            // Member 2 may be one batch behind.
            if (++unconfirmed > 1) {
                unconfirmed -= followers.get(1).read(answers.clear());
            }
            answered = waiting;
            waiting = 0;
            bytes = 0;
        }
        answered--;
        return Long.MAX_VALUE;
    }
}

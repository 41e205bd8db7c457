package dev.keelraft.host.tcp;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The buffers that the connections of a {@link Network} share. A connection has a buffer only while it has unread or
 * unsent bytes, so an idle connection needs almost no memory. Any thread.
 */
final class Buffers {
    /** Stands for no buffer. */
    static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private static final int FREE_MAX = 16;
    private static final int FREE_BYTES_MAX = 8 << 20;

    /** How many bytes one system call should read or write. */
    final int usualBytes;

    /** A longer buffer is used once. */
    private final int keptBytes;

    /** The buffer that was given back last is at the end. */
    private final List<ByteBuffer> free = new ArrayList<>();

    private int freeBytes;

    private Buffers(int usualBytes, int keptBytes) {
        this.usualBytes = usualBytes;
        this.keptBytes = keptBytes;
    }

    /** Returns buffers that are reused for appends of the kernel's default size. */
    static Buffers forMembers() {
        return new Buffers(64 << 10, 2 << 20);
    }

    /** Returns short buffers, because a port may have a thousand connections. */
    static Buffers forClients() {
        return new Buffers(16 << 10, 64 << 10);
    }

    /** Returns a cleared buffer of at least this length. Buffers that are reused have few different lengths. */
    ByteBuffer take(int bytes) {
        if (bytes > keptBytes) {
            return ByteBuffer.allocate(bytes);
        }
        int length = Math.max(usualBytes, Integer.highestOneBit(bytes - 1) << 1);
        synchronized (this) {
            for (int i = free.size() - 1; i >= 0; i--) {
                if (free.get(i).capacity() == length) {
                    freeBytes -= length;
                    return free.remove(i).clear();
                }
            }
        }
        return ByteBuffer.allocate(length);
    }

    /** Takes a buffer back. Returns {@link #NONE}, which the caller stores instead. */
    ByteBuffer giveBack(ByteBuffer buffer) {
        if (buffer.capacity() > 0 && buffer.capacity() <= keptBytes) {
            synchronized (this) {
                free.add(buffer);
                freeBytes += buffer.capacity();
                while (free.size() > FREE_MAX || freeBytes > FREE_BYTES_MAX) {
                    freeBytes -= free.remove(0).capacity();
                }
            }
        }
        return NONE;
    }

    /** Moves the remaining bytes of a buffer to the front of one of at least this length, which is ready for more. */
    ByteBuffer compact(ByteBuffer buffer, int bytes) {
        if (buffer.capacity() >= bytes) {
            return buffer.position() == 0 ? buffer.position(buffer.limit()).limit(buffer.capacity()) : buffer.compact();
        }
        ByteBuffer longer = take(bytes).put(buffer);
        var _ = giveBack(buffer);
        return longer;
    }
}

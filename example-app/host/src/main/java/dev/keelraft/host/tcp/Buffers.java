package dev.keelraft.host.tcp;

import java.nio.ByteBuffer;

/**
 * How long the two buffers of a connection are.
 *
 * @param usualBytes the length at the start
 * @param keptBytes a longer buffer is given back after its frame
 */
record Buffers(int usualBytes, int keptBytes) {
    /** An append of the kernel's default size fits. */
    static final Buffers OF_MEMBERS = new Buffers(64 << 10, 2 << 20);

    /** A port may have a thousand connections. */
    static final Buffers OF_CLIENTS = new Buffers(16 << 10, 16 << 10);

    /** Returns a buffer for a frame. Buffers that are kept have few sizes, so that they are seldom replaced. */
    ByteBuffer forFrame(int frameBytes) {
        return ByteBuffer.allocate(
                frameBytes > keptBytes ? frameBytes : Math.max(usualBytes, Integer.highestOneBit(frameBytes - 1) << 1));
    }
}

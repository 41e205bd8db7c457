package dev.keelraft.host.tcp;

import dev.keelraft.host.transport.SendQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The frames that wait for a connection between a client and a member. Groups take turns. Any thread. */
final class Outbox implements Writer.Source {
    /** The bytes in all outboxes that share a limit. */
    private final AtomicLong allBytes;

    private volatile Runnable wakeUp = () -> {};

    // These belong to the monitor of this object.
    private final SendQueue<Frame> frames = new SendQueue<>(Integer.MAX_VALUE, Long.MAX_VALUE);
    private int size;
    private long bytes;
    private long removedBytes;
    private boolean isIdle;
    private boolean isClosed;

    Outbox(AtomicLong allBytes) {
        this.allBytes = allBytes;
    }

    /** Sets what wakes the writer, before its first call. */
    void wakeUpWith(Runnable action) {
        wakeUp = action;
    }

    /** Adds a frame, unless the connection has ended. Returns whether it was added. */
    boolean add(Frame frame) {
        boolean wasIdle;
        synchronized (this) {
            if (isClosed) {
                return false;
            }
            frames.offer(frame, frame.group(), frame.bytes());
            size++;
            count(frame.bytes());
            wasIdle = isIdle;
            isIdle = false;
        }
        if (wasIdle) {
            wakeUp.run();
        }
        return true;
    }

    private void count(long more) {
        bytes += more;
        allBytes.addAndGet(more);
    }

    /** Returns how many bytes are not written yet. */
    synchronized long bytes() {
        return bytes;
    }

    /** Returns how many frames wait for the writer. */
    synchronized int size() {
        return size;
    }

    @Override
    public synchronized @Nullable Frame poll() {
        Frame frame = frames.poll().orElse(null);
        size -= frame == null ? 0 : 1;
        isIdle = frame == null;
        removedBytes += frame == null ? 0 : frame.bytes();
        return frame;
    }

    @Override
    public synchronized boolean isIdle() {
        return isIdle;
    }

    @Override
    public synchronized void written() {
        count(-removedBytes);
        removedBytes = 0;
    }

    /** Drops the frames, and takes no more. */
    synchronized void close() {
        isClosed = true;
        count(-bytes);
        removedBytes = 0;
        size -= frames.close().size();
    }
}

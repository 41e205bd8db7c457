package dev.keelraft.wal.files;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A buffered stream for a capture. It is as thread-safe as a {@link BufferedOutputStream}, because a capture may write whole
 * records from several threads. But the thread that has created it takes no lock for a field.
 */
/*
 * That thread only appends to its own array, and publishes the end. Each other write first moves the published bytes to the
 * shared stream, so no write passes one that has returned. Only the owner begins its array again, and holds the lock for that.
 */
public final class CaptureOutput extends OutputStream {
    private static final int OWN_BYTES = 8 << 10;
    private static final int SHARED_BYTES = 64 << 10;

    private final Thread owner = Thread.currentThread();
    private final byte[] own = new byte[OWN_BYTES];
    private final AtomicInteger end = new AtomicInteger();
    private final OutputStream shared;
    private int moved;

    /** Wraps the stream of a file. */
    public CaptureOutput(OutputStream file) {
        shared = new BufferedOutputStream(file, SHARED_BYTES);
    }

    @Override
    public void write(int value) throws IOException {
        if (hasOwnSpaceFor(1)) {
            int at = end.getPlain();
            own[at] = (byte) value;
            end.setRelease(at + 1);
        } else {
            writeShared(new byte[] {(byte) value}, 0, 1);
        }
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (hasOwnSpaceFor(length)) {
            int at = end.getPlain();
            System.arraycopy(bytes, offset, own, at, length);
            end.setRelease(at + length);
        } else {
            writeShared(bytes, offset, length);
        }
    }

    private boolean hasOwnSpaceFor(int length) {
        return isOwner() && length <= OWN_BYTES - end.getPlain();
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isOwner() {
        return Thread.currentThread() == owner;
    }

    private synchronized void writeShared(byte[] bytes, int offset, int length) throws IOException {
        moveOwn();
        shared.write(bytes, offset, length);
    }

    private void moveOwn() throws IOException {
        int published = end.getAcquire();
        shared.write(own, moved, published - moved);
        moved = published;
        if (isOwner()) {
            moved = 0;
            end.setRelease(0);
        }
    }

    @Override
    public synchronized void flush() throws IOException {
        moveOwn();
        shared.flush();
    }

    @Override
    public synchronized void close() throws IOException {
        try (shared) {
            moveOwn();
        }
    }
}

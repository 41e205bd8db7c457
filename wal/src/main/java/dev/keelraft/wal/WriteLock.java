package dev.keelraft.wal;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/** Lets one call at a time change the files of a log. Two calls that overlap could write bytes that no open accepts. */
final class WriteLock {
    private final ReentrantLock lock = new ReentrantLock();

    /** Whether a write has the lock, or waits for it. */
    private final AtomicBoolean hasWriter = new AtomicBoolean();

    /** Whether the call that has the lock is that write. */
    private boolean isWriting;

    /** The id of the thread that has written last, or else has opened the log. */
    private volatile long lastWriter = Thread.currentThread().threadId();

    /** Begins a write, or refuses it if another write runs. Waits for a call that any thread may make. */
    void enter() {
        checkNotWithinCall();
        if (!hasWriter.compareAndSet(false, true)) {
            throw new IllegalStateException(
                    "concurrent calls of another thread and thread \""
                            + Thread.currentThread().getName()
                            + "\": only one thread at a time may write a log. Queue the call for the thread that appends and syncs");
        }
        lock.lock();
        isWriting = true;
        if (!isLastWriter()) {
            lastWriter = Thread.currentThread().threadId();
        }
    }

    boolean isLastWriter() {
        return lastWriter == Thread.currentThread().threadId();
    }

    /** Begins a call that any thread may make, after the running one. An interrupt does not end the wait. */
    void await() {
        checkNotWithinCall();
        lock.lock();
    }

    private void checkNotWithinCall() {
        if (lock.isHeldByCurrentThread()) {
            throw new IllegalStateException(
                    "the log's executor, clock or random generator has called the log. Make this call after the running one has returned");
        }
    }

    void exit() {
        if (isWriting) {
            isWriting = false;
            hasWriter.setRelease(false);
        }
        lock.unlock();
    }
}

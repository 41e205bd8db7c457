package dev.keelraft.wal;

import java.util.concurrent.locks.ReentrantLock;

/** Lets one call at a time change the files of a log. Two calls that overlap could write bytes that no open accepts. */
final class WriteLock {
    private final ReentrantLock lock = new ReentrantLock();

    /** Begins a call, or refuses it if another call runs. */
    void enter() {
        checkNotWithinCall();
        if (!lock.tryLock()) {
            throw new IllegalStateException(
                    "concurrent calls of another thread and thread \""
                            + Thread.currentThread().getName()
                            + "\": only one thread at a time may write a log. Queue the call for the thread that appends and syncs");
        }
    }

    /** Begins a call when the call of another thread has ended. An interrupt does not end the wait. */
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
        lock.unlock();
    }
}

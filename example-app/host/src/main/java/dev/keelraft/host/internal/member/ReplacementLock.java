package dev.keelraft.host.internal.member;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Delays a process that takes over a member's connection, while a loop thread acts on the greeting of the previous
 * process. Such an action handles one message, or queues one proposal. Any thread.
 */
final class ReplacementLock {
    /** A loop thread may be stuck in the application, or wait for a lock of the transport. */
    private static final long PATIENCE_MILLIS = 250;

    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    void beginAction() {
        lock.readLock().lock();
    }

    void endAction() {
        lock.readLock().unlock();
    }

    /** Runs a replacement when the actions of other threads have ended, or have taken too long. */
    void replace(Runnable replacement) {
        // A transport without threads connects in the middle of an action.
        boolean isLocked = lock.getReadHoldCount() == 0 && tryLock();
        try {
            replacement.run();
        } finally {
            if (isLocked) {
                lock.writeLock().unlock();
            }
        }
    }

    private boolean tryLock() {
        try {
            return lock.writeLock().tryLock(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}

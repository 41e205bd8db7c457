package dev.keelraft.wal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * Refuses a call while a call of another thread runs. Threads may take turns, so no thread is the owner.
 *
 * <p>This is not a lock: it uses no fence and no atomic instruction, and so misses two calls that begin within nanoseconds
 * of each other. It never refuses a call that the host has ordered after the other one.
 */
final class ThreadGuard {
    private static final VarHandle USER;

    static {
        try {
            USER = MethodHandles.lookup().findVarHandle(ThreadGuard.class, "user", long.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("no field user", e);
        }
    }

    private final String rule;

    /**
     * The id of the thread whose call runs, or 0; a reference would cost a barrier of the garbage collector.
     * Opaque writes keep the compiler from dropping a value that it soon resets.
     */
    private long user;

    ThreadGuard(String rule) {
        this.rule = rule;
    }

    /** Begins a call, and returns the argument for {@link #exit}: false within another call of this thread. */
    boolean enter() {
        if (user != 0) {
            check();
            return false;
        }
        USER.setOpaque(this, Thread.currentThread().threadId());
        return true;
    }

    void exit(boolean entered) {
        if (entered) {
            USER.setOpaque(this, 0L);
        }
    }

    /** Throws if a call of another thread runs. */
    void check() {
        long other = user;
        if (other != 0 && other != Thread.currentThread().threadId()) {
            throw new IllegalStateException("concurrent calls of thread #" + other + " and thread \""
                    + Thread.currentThread().getName() + "\": " + rule);
        }
    }
}

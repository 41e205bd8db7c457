package dev.keelraft.wal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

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
            USER = MethodHandles.lookup().findVarHandle(ThreadGuard.class, "user", Thread.class);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("no field user", e);
        }
    }

    private final String rule;

    /** The thread whose call runs. Opaque writes keep the compiler from dropping a value that it soon resets. */
    private @Nullable Thread user;

    ThreadGuard(String rule) {
        this.rule = rule;
    }

    /** Begins a call, and returns the argument for {@link #exit}: false within another call of this thread. */
    boolean enter() {
        if (user != null) {
            check();
            return false;
        }
        USER.setOpaque(this, Thread.currentThread());
        return true;
    }

    void exit(boolean entered) {
        if (entered) {
            USER.setOpaque(this, (Thread) null);
        }
    }

    /** Throws if a call of another thread runs. */
    void check() {
        Thread other = user;
        if (other != null && !other.equals(Thread.currentThread())) {
            throw new IllegalStateException("concurrent calls of the threads \"" + other.getName() + "\" and \""
                    + Thread.currentThread().getName() + "\": " + rule);
        }
    }
}

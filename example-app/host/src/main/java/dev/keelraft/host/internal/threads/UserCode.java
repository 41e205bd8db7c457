package dev.keelraft.host.internal.threads;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Calls code of the user whose failure must cost nothing else. Any thread. */
public final class UserCode {
    private static final Logger LOG = System.getLogger(UserCode.class.getName());

    /** How often each place has failed. */
    private final Map<String, AtomicLong> failures = new ConcurrentHashMap<>();

    /** Runs a call, and logs what it throws. */
    public void run(String place, Runnable call) {
        Worker.clearInterrupt();
        try {
            call.run();
        } catch (Throwable thrown) {
            failed(place, thrown);
        }
    }

    /** Logs the first failure of a place, and then ever fewer: a listener may fail for each command. */
    public void failed(String place, Throwable thrown) {
        long count = failures.computeIfAbsent(place, any -> new AtomicLong()).incrementAndGet();
        if (Long.bitCount(count) == 1) {
            LOG.log(Level.ERROR, place + " has failed (failure " + count + "); the host continues", thrown);
        }
    }

    /** Returns whether the JVM may be damaged after something was thrown. Then the host cannot continue either. */
    public static boolean isFatal(Throwable thrown) {
        return thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError);
    }
}

package dev.keelraft.host.internal.threads;

import java.util.concurrent.TimeUnit;

/** Where a host reads the time. Tests and the simulator set their own. */
@FunctionalInterface
public interface Clock {
    /** The clock of the JVM. */
    Clock SYSTEM = new Clock() {
        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public long epochMillis() {
            return System.currentTimeMillis();
        }
    };

    /** Returns nanoseconds since any fixed point, as {@link System#nanoTime} does. Any thread. */
    long nanos();

    /** Returns the wall clock. A simulated one counts its nanoseconds from 1970. */
    default long epochMillis() {
        return TimeUnit.NANOSECONDS.toMillis(nanos());
    }
}

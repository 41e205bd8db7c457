package dev.keelraft.host.internal.threads;

/** Where a host reads the time. Tests and the simulator set their own. */
@FunctionalInterface
public interface Clock {
    /** The clock of the JVM. */
    Clock SYSTEM = System::nanoTime;

    /** Returns nanoseconds since any fixed point, as {@link System#nanoTime} does. Any thread. */
    long nanos();
}

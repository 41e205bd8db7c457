package dev.keelraft.host;

/** Where a host reads the time. Tests and the simulator set their own. */
@FunctionalInterface
interface Clock {
    /** The clock of the JVM. */
    Clock SYSTEM = System::nanoTime;

    /** Returns nanoseconds since any fixed point, as {@link System#nanoTime} does. Any thread. */
    long nanos();
}

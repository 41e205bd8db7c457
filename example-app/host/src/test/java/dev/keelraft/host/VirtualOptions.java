package dev.keelraft.host;

import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** Gives tests in other packages the settings that users do not have. */
public final class VirtualOptions {
    private VirtualOptions() {}

    /** Returns settings with which a host reads no real clock, and draws the same numbers in each run. */
    public static HostOptions of(HostOptions.Builder options, LongSupplier nanoTime, RandomGenerator random) {
        return options.clock(nanoTime::getAsLong).random(random).build();
    }
}

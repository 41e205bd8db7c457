package dev.keelraft.testsupport;

/** How many cases a {@link Sampled} test runs, and from which seed. Two builds with the same options test the same cases. */
public final class Runs {
    private static final boolean IS_LONG = Boolean.getBoolean("keel.long");

    private Runs() {}

    /** Returns the first number in the usual build, and the second one in the profile {@code long}. */
    public static int of(int usual, int inLongProfile) {
        return IS_LONG ? inLongProfile : usual;
    }

    /** Returns the number of runs of a simulation: that of {@code -Dkeel.sim.runs}, or else as {@link #of}. */
    public static int ofSimulation(int usual, int inLongProfile) {
        return Integer.getInteger("keel.sim.runs", of(usual, inLongProfile));
    }

    /** Returns the first seed of random tests: that of {@code -Dkeel.seed}, or else 1. */
    public static long firstSeed() {
        return Long.getLong("keel.seed", 1);
    }
}

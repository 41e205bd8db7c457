package dev.keelraft.testsupport;

/** How many cases a {@link Sampled} test runs. A test whose cases are seeds uses {@link Seeds}. */
public final class Runs {
    private static final boolean IS_LONG = Boolean.getBoolean("keel.long");

    private Runs() {}

    /** Returns the first number in the usual build, and the second one in the profile {@code long}. */
    public static int of(int usual, int inLongProfile) {
        return IS_LONG ? inLongProfile : usual;
    }

    /** Returns the first seed of random tests: that of {@code -Dkeel.seed}, or else 1. */
    public static long firstSeed() {
        return Long.parseLong(System.getProperty("keel.seed", "1"));
    }

    /**
     * Returns whether the seeds are those of every build. Only then may a test demand that a rare case comes up: a few other
     * seeds can miss it.
     */
    public static boolean hasFixedSeeds() {
        return System.getProperty("keel.seed") == null;
    }
}

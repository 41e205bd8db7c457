package dev.keelraft.testsupport;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The consecutive seeds of a simulation. {@code -Dkeel.seed} sets the first one, and {@code -Dkeel.sim.runs} their number. Take them
 * inside of a {@link Sampled} test method, so that {@code .ci/run soak} finds the test and can give it new ones.
 */
public record Seeds(long first, int count) {
    /** The number of seeds, and of tries of properties, that the tests in this JVM have taken. */
    static final AtomicLong TAKEN = new AtomicLong();

    /** Counts the seeds as taken. */
    public Seeds {
        TAKEN.addAndGet(count);
    }

    /** One run of a simulation. */
    public interface Run {
        /** Runs the simulation with a seed. */
        void with(long seed) throws Exception;
    }

    /**
     * Returns a sample in the usual build, and all seeds in the profile {@code long}. CI runs both, and gives the latter {@code
     * -Dkeel.sample.skip} to leave out the sample.
     */
    public static Seeds of(int sample, int all) {
        int skipped = Boolean.getBoolean("keel.sample.skip") ? Runs.of(0, sample) : 0;
        return take(Runs.firstSeed() + skipped, Runs.of(sample, all) - skipped);
    }

    /** Returns seeds of which no sample is left out: for a {@link LongRun}, or a test that samples the cases of each seed. */
    public static Seeds of(int count) {
        return take(Runs.firstSeed(), count);
    }

    private static Seeds take(long first, int count) {
        Integer asked = Integer.getInteger("keel.sim.runs");
        return asked == null ? new Seeds(first, count) : new Seeds(Runs.firstSeed(), asked);
    }

    /** Returns the seed after the last one. */
    public long end() {
        return Math.addExact(first, count);
    }

    /** Runs each seed. A failure names the option that repeats it. */
    public void forEach(Run run) {
        for (int i = 0; i < count; i++) {
            long seed = first + i;
            try {
                run.with(seed);
            } catch (Exception | AssertionError e) {
                throw new AssertionError("-Dkeel.seed=" + seed + " " + e.getMessage(), e);
            }
        }
    }

    @Override
    public String toString() {
        return count + " runs from seed " + first + " on";
    }
}

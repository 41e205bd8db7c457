package dev.keelraft.mutants;

import java.util.Locale;

/**
 * The result of running a mutant.
 *
 * @param mutant the mutant
 * @param end how the run ended
 * @param seed the seed that found the fault, or the number of seeds that did not
 * @param cpuSeconds the CPU time of the simulations; 0 if there were none
 * @param by the violated rule, the first failed test, or the reason why the mutant is invalid
 */
record MutantResult(Mutant mutant, End end, long seed, double cpuSeconds, String by) {
    /** How a run can end. */
    enum End {
        /** A simulation found a violated rule. */
        BY_SIMULATION,
        /** A simulation did not end. */
        HANGS_SIMULATION,
        /** A test failed or did not end. */
        BY_TEST,
        /** Neither a simulation nor a test found the fault. */
        SURVIVES,
        /**
         * The lines to replace are missing, the copy does not compile, or the simulation also fails without the mutant.
         */
        INVALID
    }

    boolean isBySimulation() {
        return end == End.BY_SIMULATION || end == End.HANGS_SIMULATION;
    }

    /** Returns whether the fault was found by a simulation or by a test that its entry names. */
    boolean isAsExpected() {
        return isBySimulation() || (end == End.BY_TEST && mutant.tests().contains(by.split("[.$]", 2)[0]));
    }

    @Override
    public String toString() {
        String how = switch (end) {
            case BY_SIMULATION -> "simulation, seed " + seed + ", " + seconds() + " s: " + by;
            case HANGS_SIMULATION -> "simulation, seed " + seed + ", " + seconds() + " s: does not end";
            case BY_TEST -> "test " + by + (seed == 0 ? "" : " (not by " + seed + " simulations)");
            case SURVIVES -> "SURVIVES" + (seed == 0 ? "" : " (" + seed + " simulations)");
            case INVALID -> "INVALID: " + by;
        };
        return String.format(Locale.ROOT, "%3d  %-70s  %s", mutant.number(), mutant.title(), how);
    }

    private String seconds() {
        return String.format(Locale.ROOT, "%.1f", cpuSeconds);
    }
}

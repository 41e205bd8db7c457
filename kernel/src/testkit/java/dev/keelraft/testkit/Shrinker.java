package dev.keelraft.testkit;

/** Looks for a run that fails as a given one does, with fewer faults and commands. That run is never longer. */
final class Shrinker {
    /** Each load is another run, so a failure survives only some of them. */
    private static final int LOAD_ATTEMPTS = 40;

    private final Violation violation;
    private final SimulationOptions given;
    private SimulationOptions options;
    private String changes = "";
    private Report longest;
    private Report smallest;

    Shrinker(SimulationOptions options, Report failed) {
        violation = failed.violation().orElseThrow();
        this.given = options;
        this.options = options;
        longest = failed;
        smallest = failed;
    }

    Report smallest() {
        return smallest;
    }

    SimulationOptions options() {
        return options;
    }

    /** Returns the calls that turn the given options into those of the smallest run. */
    String changes() {
        return changes;
    }

    void removeFaults() {
        if (faults() > 0) {
            tryRun(options, Schedule.NONE, longest.commits());
        }
        for (int size = Math.max(1, faults() / 2); size >= 1; ) {
            boolean isSmaller = false;
            for (int from = 0; from < faults(); ) {
                int to = Math.min(from + size, faults());
                if (tryRun(options, smallest.schedule().without(from, to), longest.commits())) {
                    isSmaller = true;
                } else {
                    from = to;
                }
            }
            size = isSmaller && size == 1 ? 1 : size / 2;
        }
    }

    /** Tries fewer and slower clients, and an earlier end of the faults. */
    void removeCommands() {
        Dice dice = new Dice(smallest.seed());
        long lastFault = smallest.schedule().faults().stream()
                .mapToLong(fault -> fault.at() + fault.millis())
                .max()
                .orElse(0);
        long millis = Math.min(given.millis(), lastFault);
        for (int attempt = 0; attempt < LOAD_ATTEMPTS && given.clients() != 0; attempt++) {
            int clients = dice.between(1, given.clients() < 0 ? 3 : given.clients());
            int thinkMillis = 100 * dice.between(1, 1 << dice.nextInt(7));
            long end = dice.nextBoolean() ? millis : given.millis();
            SimulationOptions lighter =
                    given.withClients(clients).withThinkMillis(thinkMillis).withMillis(end);
            if (tryRun(lighter, smallest.schedule(), smallest.commits() - 1)) {
                changes = ".withClients(" + clients + ").withThinkMillis(" + thinkMillis + ").withMillis(" + end + ")";
            }
        }
        if (!changes.isEmpty()) {
            longest = smallest;
            removeFaults();
        }
    }

    private int faults() {
        return smallest.schedule().faults().size();
    }

    private boolean tryRun(SimulationOptions tried, Schedule schedule, long maxCommits) {
        Report report = Simulation.run(tried, smallest.seed(), schedule, longest.millis());
        boolean isBetter = report.violation().filter(violation::isLike).isPresent()
                && report.millis() <= longest.millis()
                && report.commits() <= maxCommits;
        if (isBetter) {
            options = tried;
            smallest = report;
        }
        return isBetter;
    }
}

package dev.keelraft.testkit;

/** Looks for a run that fails as a given one does, with fewer faults and commands. That run is never longer. */
final class Shrinker {
    /** Each load is another run, so a failure survives only some of them. */
    private static final int LOAD_ATTEMPTS = 40;

    /** A host on keel-wal takes up to ten seconds for so many simulated events. A count keeps the result the same on each machine. */
    private static final long MAX_EVENTS = 1_500_000;

    private final Violation violation;
    private final SimulationOptions given;
    private SimulationOptions options;
    private String changes = "";
    private Report longest;
    private Report smallest;
    private long eventsLeft = Long.MAX_VALUE;
    private boolean isIncomplete;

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

    /** Returns whether a smaller run was not tried, for lack of budget. */
    boolean isIncomplete() {
        return isIncomplete;
    }

    /** Shrinks within a budget, because a user waits for the report. Commands get what the faults leave, and at least a third. */
    void shrinkSoon(boolean alsoCommands) {
        long forCommands = alsoCommands ? MAX_EVENTS / 3 : 0;
        eventsLeft = MAX_EVENTS - forCommands;
        int begun = (int) smallest.schedule().faults().stream()
                .filter(fault -> fault.at() <= smallest.millis())
                .count();
        if (begun < faults()) {
            tryRun(options, smallest.schedule().without(begun, faults()), longest.commits());
        }
        removeFaults();
        if (alsoCommands) {
            eventsLeft += forCommands;
            removeCommands();
        }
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
    private void removeCommands() {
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
        if (eventsLeft <= 0) {
            isIncomplete = true;
            return false;
        }
        Report report = Simulation.run(tried, smallest.seed(), schedule, longest.millis());
        eventsLeft -= report.events();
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

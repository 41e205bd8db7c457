package dev.keelraft.groups.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Measures the rows. One side runs at a time, and the processes of the others are stopped meanwhile. */
final class Schedule {
    private interface Job {
        void run(Cluster cluster) throws IOException;
    }

    private final Options options;
    private final List<Cluster> clusters;
    private final Results results;

    Schedule(Options options, List<Cluster> clusters, Results results) {
        this.options = options;
        this.clusters = clusters;
        this.results = results;
    }

    /** Fresh rows and kills come last, because a restarted JVM has lost its compiled code. */
    void run() {
        for (Row row : options.rows()) {
            for (Cluster cluster : clusters) {
                cluster.side
                        .whyNot(row)
                        .ifPresent(reason -> recorder(row, cluster).note("not measured, because " + reason));
            }
        }
        List<Row> steady = options.rows().stream()
                .filter(row -> row.kind() != Row.Kind.KILL && row.kind() != Row.Kind.FRESH)
                .toList();
        for (Side.Setup setup : steady.stream().map(Row::setup).distinct().toList()) {
            runSteady(
                    setup,
                    steady.stream().filter(row -> row.setup().equals(setup)).toList());
        }
        for (Row row : options.rows()) {
            if (row.kind() == Row.Kind.KILL) {
                takingPart(List.of(row), 0)
                        .forEach(cluster -> visit(cluster, row.groups(), _ -> {
                            open(cluster, row.setup());
                            Recovery.measure(cluster, options, recorder(row, cluster));
                        }));
            } else if (row.kind() == Row.Kind.FRESH) {
                runFresh(row);
            }
        }
    }

    private void runFresh(Row row) {
        for (int start = 0; start < options.starts(); start++) {
            int seed = start;
            for (Cluster cluster : takingPart(List.of(row), start)) {
                visit(cluster, row.groups(), _ -> {
                    cluster.end();
                    open(cluster, row.setup());
                    recorder(row, cluster).start(FreshStart.measure(cluster, row, seed, options.freshLength()));
                    check(cluster);
                });
            }
        }
    }

    private void runSteady(Side.Setup setup, List<Row> rows) {
        List<Row> loads = rows.stream().filter(Row::hasTurns).toList();
        takingPart(rows, 0).forEach(cluster -> visit(cluster, setup.groups(), _ -> prepare(cluster, setup, loads)));
        for (Row row : rows) {
            if (row.hasTurns()) {
                for (int turn = 0; turn < options.turnsOf(row); turn++) {
                    int seed = turn;
                    visitAll(List.of(row), turn, each -> takeTurn(each, row, seed));
                }
            } else if (row.kind() == Row.Kind.MEMORY) {
                visitAll(List.of(row), 0, each -> AtRest.measureMemory(each, recorder(row, each)));
            }
        }
        visitAll(rows, 0, this::check);
    }

    private void takeTurn(Cluster cluster, Row row, int seed) throws IOException {
        Turn.Run run = length -> cluster.run(row, length, results.halfRate(row, cluster.side.name()));
        recorder(row, cluster).turn(Turn.measure(cluster, row, seed, options, run));
        if (row.isOnLine()) {
            // A follower that lags would use the line in the next turn.
            cluster.check(Cluster.IDS);
        }
    }

    private void check(Cluster cluster) throws IOException {
        cluster.check(Cluster.IDS);
        results.say(cluster.side.name() + ": each member has the acknowledged writes");
    }

    private void prepare(Cluster cluster, Side.Setup setup, List<Row> loads) throws IOException {
        Duration limit = options.warmUpLimit();
        if (cluster.hasProcesses() && limit.compareTo(options.laterWarmUpLimit()) > 0) {
            limit = options.laterWarmUpLimit();
        }
        open(cluster, setup);
        for (Row row : options.rows()) {
            // Before the warm-up, because a load would leave compactions behind.
            if (row.kind() == Row.Kind.IDLE
                    && row.setup().equals(setup)
                    && cluster.side.whyNot(row).isEmpty()) {
                AtRest.measureIdle(cluster, options.idleLength(), recorder(row, cluster));
            }
        }
        if (!loads.isEmpty() && !limit.isZero()) {
            WarmUp warmUp = WarmUp.run(cluster, loads, limit);
            if (cluster.side.hasJit() && !setup.isOnLine()) {
                results.warmUp(setup.groups(), cluster.side.name(), warmUp);
            }
        }
    }

    private void open(Cluster cluster, Side.Setup setup) throws IOException {
        Side side = cluster.side;
        String scope = side.hasJit()
                ? ""
                : ", " + Figures.of(setup.groups()) + " groups" + (setup.isForKills() ? ", for the kill" : "")
                        + (setup.isOnLine() ? ", on the line" : "");
        results.note(side.name() + scope + ": " + side.describe(setup) + ".");
        Stopwatch opening = new Stopwatch();
        List<Long> leads = cluster.open(setup);
        results.say(side.name() + ": the processes " + cluster.pids() + " lead " + leads + " groups after "
                + Math.round(opening.seconds()) + " s");
    }

    private Results.Recorder recorder(Row row, Cluster cluster) {
        return results.recorder(row, cluster.side.name());
    }

    /**
     * Returns the sides that take part in any of these rows. Begins with the one at position {@code first}, so that no side
     * always has the first turn.
     */
    private List<Cluster> takingPart(List<Row> rows, int first) {
        List<Cluster> order = new ArrayList<>(clusters);
        order.removeIf(cluster ->
                rows.stream().allMatch(row -> cluster.side.whyNot(row).isPresent()));
        Collections.rotate(order, -first);
        return order;
    }

    /** The rows have the same number of groups. */
    private void visitAll(List<Row> rows, int first, Job job) {
        for (Cluster cluster : takingPart(rows, first)) {
            if (cluster.hasProcesses()) {
                visit(cluster, rows.get(0).groups(), job);
            }
        }
    }

    /** A side that fails takes part again with the next number of groups. */
    private void visit(Cluster cluster, int groups, Job job) {
        try {
            cluster.resume();
            job.run(cluster);
            cluster.suspend();
        } catch (IOException | UncheckedIOException e) {
            results.fail(cluster.side.name() + ", " + Figures.of(groups) + " groups: " + e.getMessage());
            try {
                cluster.discard();
            } catch (IOException undeleted) {
                results.fail(undeleted.toString());
            }
        }
    }
}

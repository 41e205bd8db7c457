package dev.keelraft.host.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Runs the comparison: see {@link Settings} for its options. It needs Linux.
 *
 * <p>The speed of a machine can change threefold within minutes. So all clusters run at the same time, and get their load in short turns. A ratio
 * compares turns of the same round.
 */
public final class Comparison {
    private final Settings settings;
    private final Report report = new Report();

    private Comparison(Settings settings) {
        this.settings = settings;
    }

    public static void main(String[] arguments) throws IOException {
        Settings settings = new Settings(arguments);
        switch (settings.text("mode")) {
            case "speed" -> compare(settings);
            case "latency" -> Latencies.run(settings);
            case "syncs" -> SyncCheck.run(settings);
            case "failover" -> Failovers.run(settings);
            case "overload" -> Overload.run(settings);
            default -> throw new IllegalArgumentException("the modes are speed, latency, syncs, failover and overload");
        }
    }

    private static void compare(Settings settings) throws IOException {
        Comparison comparison = new Comparison(settings);
        for (List<Row> rows : settings.rows().stream()
                .collect(Collectors.groupingBy(Row::groups, TreeMap::new, Collectors.toList()))
                .values()) {
            comparison.run(rows);
            // So a later failure does not cost the rows so far.
            Files.writeString(settings.directory().resolve("comparison.md"), comparison.report.tables());
            Files.writeString(settings.directory().resolve("comparison.svg"), Chart.of(comparison.report));
        }
        System.out.println(comparison.report.tables() + "These tables and their chart are in " + settings.directory());
    }

    /** Measures rows that have the same number of groups. */
    private void run(List<Row> rows) throws IOException {
        List<Cluster> clusters = new ArrayList<>();
        try {
            for (Library library : settings.libraries()) {
                List<Row> own = rows.stream().filter(library::has).toList();
                if (!own.isEmpty()) {
                    Cluster cluster = new Cluster(library);
                    clusters.add(cluster);
                    cluster.start(own.get(0).groups(), settings);
                    warmUp(cluster, own);
                }
            }
            for (Row row : rows) {
                measure(row, clusters);
            }
            for (Cluster cluster : clusters) {
                report.note(String.format(
                        Locale.ROOT,
                        "%s, groups: %d. Peak memory of a member: %.0f MiB. Snapshots sent: %d.",
                        cluster.library.title,
                        rows.get(0).groups(),
                        cluster.peakMebibytes(),
                        cluster.snapshots()));
            }
        } finally {
            for (Cluster cluster : clusters) {
                cluster.close();
            }
        }
    }

    /* Large commands get less time, as they fill the disk. */
    private void warmUp(Cluster cluster, List<Row> rows) throws IOException {
        boolean isWarm = cluster.warmUp(settings.number("warm"), () -> {
            for (Row row : rows) {
                cluster.run(row, (row.size() > 1024 ? 1000 : 4000) / rows.size());
            }
        });
        if (!isWarm) {
            report.note(cluster.library.title + " was NOT WARM.");
        }
    }

    private void measure(Row row, List<Cluster> clusters) throws IOException {
        List<Cluster> order = new ArrayList<>(
                clusters.stream().filter(cluster -> cluster.library.has(row)).toList());
        long begin = System.nanoTime();
        double waiting = -seconds(clusters);
        // The first round does not count.
        for (int round = -1; round < settings.number("turns"); round++) {
            for (Cluster cluster : order) {
                Cluster.Turn turn = cluster.run(row, settings.number("millis"));
                waiting -= turn.seconds();
                if (round >= 0) {
                    report.add(row, cluster.library, turn);
                }
            }
            // So none always follows the same other one, whose work in the background may go on.
            Collections.shuffle(order, new Random(round));
        }
        double machine =
                (System.nanoTime() - begin) / 1e9 * Runtime.getRuntime().availableProcessors();
        report.note(String.format(
                Locale.ROOT,
                "%s: the clusters that waited took %.0f %% of the machine.",
                row,
                100 * (waiting + seconds(clusters)) / machine));
    }

    private static double seconds(List<Cluster> clusters) throws IOException {
        double seconds = 0;
        for (Cluster cluster : clusters) {
            seconds += cluster.seconds();
        }
        return seconds;
    }
}

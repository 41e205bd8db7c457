package dev.keelraft.host.compare;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.HdrHistogram.Histogram;

/** Gives all libraries the same {@link FixedRate fixed rates} in turns, each up to its capacity. */
final class Latencies {
    private static final Row CAPACITY = new Row(1, FixedRate.COMMAND_BYTES, 1024);
    private static final List<String> PERCENTILES = List.of("50", "99", "99.9");

    private final Settings settings;
    private final Map<Library, Double> capacities = new EnumMap<>(Library.class);
    private final List<Cluster> clusters = new ArrayList<>();
    private final LineChart chart = new LineChart("commands per second");

    private Latencies(Settings settings) {
        this.settings = settings;
    }

    static void run(Settings settings) throws IOException {
        Latencies latencies = new Latencies(settings);
        try {
            for (Library library : settings.libraries()) {
                latencies.start(library);
            }
            System.out.println("Milliseconds over all turns; in brackets the median turn, and its quartiles.");
            System.out.println("| commands/s | library | p50 | p99 | p99.9 | slowest | snapshots of the leader |");
            System.out.println("| --- | --- | --- | --- | --- | --- | --- |");
            for (int rate : settings.rates()) {
                latencies.measure(rate);
            }
        } finally {
            for (Cluster cluster : latencies.clusters) {
                cluster.close();
            }
        }
        Path file = Files.writeString(settings.directory().resolve("latency.svg"), latencies.chart.logarithmic());
        System.out.println("The chart is " + file);
    }

    private void start(Library library) throws IOException {
        Cluster cluster = new Cluster(library);
        clusters.add(cluster);
        cluster.start(1, settings);
        cluster.warmUp(settings.number("warm"), () -> {
            double capacity = cluster.run(CAPACITY, 1500).rate();
            capacities.merge(library, capacity, Math::max);
            for (int rate : settings.rates()) {
                if (rate <= capacity) {
                    cluster.runAt(rate, 2500 / settings.rates().size());
                }
            }
        });
        System.out.printf(
                Locale.ROOT, "%s has a capacity of %,.0f commands/s.%n", library.title, capacities.get(library));
    }

    private void measure(int rate) throws IOException {
        List<Cluster> able = clusters.stream()
                .filter(cluster -> rate <= requireNonNull(capacities.get(cluster.library)))
                .toList();
        List<Series> all = new ArrayList<>();
        for (Cluster cluster : able) {
            all.add(new Series(cluster, cluster.snapshotsOfLeader(), new ArrayList<>()));
        }
        List<Series> order = new ArrayList<>(all);
        for (int round = 0; round < settings.number("turns"); round++) {
            for (Series series : order) {
                series.turns.add(series.cluster.runAt(rate, settings.number("millis")));
            }
            Collections.shuffle(order, new Random(round));
        }
        for (Series series : all) {
            report(rate, series);
        }
    }

    private record Series(Cluster cluster, long snapshotsBefore, List<Histogram> turns) {}

    private void report(int rate, Series series) throws IOException {
        Histogram sum = new Histogram(FixedRate.SIGNIFICANT_DIGITS);
        series.turns.forEach(sum::add);
        System.out.printf(Locale.ROOT, "| %,d | %s |", rate, series.cluster.library.title);
        for (String percentile : PERCENTILES) {
            double millis = millis(sum, percentile);
            chart.add("p" + percentile + " latency, in ms", series.cluster.library, rate, millis);
            Report.Spread turns = Report.Spread.of(series.turns.stream().mapToDouble(turn -> millis(turn, percentile)));
            System.out.printf(Locale.ROOT, " %.1f [%s] |", millis, turns.text("%.1f"));
        }
        long snapshots = series.cluster.snapshotsOfLeader() - series.snapshotsBefore;
        System.out.printf(Locale.ROOT, " %.0f | %d |%n", millis(sum, "100"), snapshots);
    }

    private static double millis(Histogram micros, String percentile) {
        return micros.getValueAtPercentile(Double.parseDouble(percentile)) / 1000.0;
    }
}

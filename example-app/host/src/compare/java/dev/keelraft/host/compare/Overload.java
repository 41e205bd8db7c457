package dev.keelraft.host.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;

/** Offers builds of Keel from a half to ten times their capacity. Each load gets a new cluster. */
final class Overload {
    private static final double[] TIMES = {0.5, 1, 2, 5, 10};
    private static final int COMMAND_MICROS = 2000;
    private static final long MILLIS = 12_000;

    private Overload() {}

    static void run(Settings settings) throws IOException {
        settings.environment.putAll(Map.of("ELECTION_MILLIS", "1000", "COMMAND_MICROS", "" + COMMAND_MICROS));
        System.out.println(
                "| build | capacity | load : capacity | answers a second | 99th percentile, ms | refused | timed out | answers again after, ms |");
        System.out.println("| --- | --- | --- | --- | --- | --- | --- | --- |");
        LineChart lines = new LineChart("offered load / capacity");
        for (Library library : settings.libraries()) {
            for (double times : TIMES) {
                measure(library, times, settings, lines);
            }
        }
        Path chart = settings.directory().resolve("overload.svg");
        Files.writeString(chart, lines.linear());
        System.out.println("The chart is " + chart);
    }

    private static void measure(Library library, double times, Settings settings, LineChart lines) throws IOException {
        try (Cluster cluster = new Cluster(library)) {
            cluster.start(1, settings);
            cluster.run(new Row(1, 128, 32), 1000);
            double capacity = cluster.run(new Row(1, 128, 32), 2000).rate();
            long[] answer = cluster.members.get(0).ask("offer " + Math.round(times * capacity) + " " + MILLIS);
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %.0f | %s | %d | %d | %d | %d | %s |%n",
                    library.title,
                    capacity,
                    times,
                    answer[0],
                    answer[1] / 1000,
                    answer[2],
                    answer[3],
                    (answer[4] == OpenLoad.MOST_RECOVERY_MILLIS ? "more than " : "") + answer[4]);
            lines.add("Throughput / capacity", library, times, answer[0] / capacity);
            if (answer[0] > 0) {
                lines.add("p99 latency, in seconds", library, times, answer[1] / 1e6);
            }
        }
    }
}

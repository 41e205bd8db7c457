package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.pages.Chart.Bar;
import dev.keelraft.pages.Chart.Verdict;
import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Draws the README's chart from the tables of the benchmark pages, and compares it with the committed file. With {@code
 * -Dkeel.chart.write}, it replaces that file first.
 */
class ReadmeChartTest {
    private static final String KERNEL = "kernel/docs/benchmarks.md";
    private static final String GROUPS = "example-app/groups/BENCHMARK.md";
    private static final String LOG = "wal/docs/benchmarks.md";
    private static final List<String> LOG_TABLES =
            List.of("| steady load |", "| latency of steady writes |", "| heap and disk |", "| fresh log |");

    @Test
    void the_chart_has_each_throughput_and_each_loss() throws IOException {
        String drawn = draw();
        Path chart = Checkout.ROOT.resolve("kernel/docs/comparison.svg");
        if (Boolean.getBoolean("keel.chart.write")) {
            Files.writeString(chart, drawn);
        }
        assertThat(Checkout.read(chart))
                .withFailMessage("the figures have changed: run this test with -Dkeel.chart.write, and check README.md")
                .isEqualTo(drawn);
    }

    @ParameterizedTest
    @CsvSource({
        "1.06 (1.04 to 1.10), WIN",
        "1.18 (0.95 to 1.33), TIE",
        "0.46 (0.18 to 2.28), TIE",
        "1.2 (1 to 1.3), TIE",
        "0.84 (0.72 to 0.96), LOSS",
        "1.57, WIN",
        "1.03, TIE",
        "0.89, LOSS"
    })
    void a_ratio_within_its_spread_of_1_is_a_tie(String cell, Verdict verdict) {
        assertThat(Bar.of("a case", cell).verdict()).isEqualTo(verdict);
    }

    private static String draw() throws IOException {
        Chart chart = new Chart();
        chart.add("Kernel and codec, compared with etcd's raft library.", "No disk or network.", etcd());
        chart.add(
                "Multi-Raft host, compared with dragonboat.",
                "Requests a second: three processes, with sockets and syncs.",
                dragonboat());
        chart.add("Kernel alone, compared with MicroRaft.", "No codec, disk or network.", microRaft());
        chart.add(
                "Kernel alone, compared with raft-rs.",
                "No codec, which favours Keel: its nodes share the entries that raft-rs copies.",
                raftRs());
        chart.add("Log under a steady load, compared with raft-engine.", "Throughput.", throughputs("| steady load |"));
        chart.add(
                "Fresh log, compared with raft-engine.",
                "Throughput, by the entries for each sync.",
                throughputs("| fresh log |"));
        chart.add("Log, compared with raft-engine.", "Each loss in latency, heap, disk and opening.", otherLosses());
        return chart.draw(
                "Keel compared with other libraries, as ratios on a logarithmic scale",
                "Not drawn: the log's other wins and ties, and RocksDB, which writes more slowly, but opens about"
                        + " four times as fast.");
    }

    private static List<Bar> etcd() throws IOException {
        List<Bar> bars = new ArrayList<>();
        List<List<String>> rows = table(KERNEL, "| compared with etcd 3.6 | compared with etcd 3.7 |");
        rows.forEach(row -> bars.add(Bar.of(withoutLetter(row.get(0)) + ", etcd 3.6", row.get(2))));
        rows.forEach(row -> bars.add(Bar.of(withoutLetter(row.get(0)) + ", etcd 3.7", row.get(3))));
        return bars;
    }

    private static List<Bar> dragonboat() throws IOException {
        return table(GROUPS, "| keel / dragonboat |").stream()
                .map(row -> Bar.of(row.get(0) + " groups: " + row.get(1), row.get(row.size() - 1)))
                .toList();
    }

    /* Only the rows with default settings. */
    private static List<Bar> microRaft() throws IOException {
        List<Bar> bars = new ArrayList<>();
        String name = "";
        for (List<String> row : Checkout.tableOf(KERNEL, "Compared with MicroRaft")) {
            name = row.get(0).isEmpty() ? name : row.get(0);
            if (!name.contains("announceCommits(false)")) {
                bars.add(Bar.of(withoutLetter(name) + ", JDK " + row.get(1), row.get(4)));
            }
        }
        return bars;
    }

    private static List<Bar> raftRs() throws IOException {
        return Checkout.tableOf(KERNEL, "Compared with raft-rs").stream()
                .map(row -> Bar.of(withoutLetter(row.get(0)), row.get(1)))
                .toList();
    }

    private static List<Bar> throughputs(String head) throws IOException {
        return table(LOG, head).stream()
                .filter(ReadmeChartTest::isThroughput)
                .map(row -> Bar.of(withoutUnit(row.get(0)), row.get(3)))
                .toList();
    }

    private static List<Bar> otherLosses() throws IOException {
        List<Bar> bars = new ArrayList<>();
        for (String head : LOG_TABLES) {
            String previous = "";
            for (List<String> row : table(LOG, head)) {
                String name = withoutUnit(row.get(0));
                Bar bar = Bar.of(name.startsWith("its ") ? previous + ": longest write" : name, row.get(3));
                if (!isThroughput(row) && bar.verdict() == Verdict.LOSS) {
                    bars.add(bar);
                }
                previous = name;
            }
        }
        return bars;
    }

    private static boolean isThroughput(List<String> row) {
        return row.get(0).endsWith("/s");
    }

    private static String withoutLetter(String name) {
        return name.replaceFirst("^\\w+: ", "");
    }

    private static String withoutUnit(String name) {
        return name.replaceFirst(", [^,]*$", "");
    }

    /** Returns the cells of the first table whose head contains a text. */
    private static List<List<String>> table(String page, String head) throws IOException {
        List<List<String>> rows = Checkout.read(Checkout.ROOT.resolve(page))
                .lines()
                .dropWhile(line -> !line.contains(head))
                .takeWhile(line -> line.startsWith("|"))
                .skip(2)
                .map(line -> List.of(line.replaceAll("^\\| *| *\\|$|[`*]", "").split(" *\\| *", -1)))
                .toList();
        assertThat(rows).as("the table with '%s' in %s", head, page).isNotEmpty();
        return rows;
    }
}

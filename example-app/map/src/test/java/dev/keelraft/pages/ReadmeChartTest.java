package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.pages.Chart.Bar;
import dev.keelraft.pages.Chart.Verdict;
import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Draws the README's chart from the tables of the benchmark pages, and compares it with the committed file. With {@code
 * -Dkeel.chart.write}, it replaces that file first.
 */
class ReadmeChartTest {
    private static final String KERNEL = "kernel/docs/benchmarks.md";
    private static final String GROUPS = "example-app/multiraft/docs/benchmarks.md";
    private static final String LOG = "wal/docs/benchmarks.md";
    private static final List<String> LOG_TABLES =
            List.of("| steady load |", "| latency of steady writes |", "| heap and disk |", "| fresh log |");

    @Test
    void the_chart_has_the_typical_and_the_worst_case_of_each_peer() throws IOException {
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
        chart.add(
                "keel-loop and SOFAJRaft.",
                "One group in three processes, with sockets and syncs.",
                typicalAndWorst(loop(2), List.of()));
        chart.add("keel-loop and Ratis.", "The same loads.", typicalAndWorst(loop(3), List.of()));
        chart.add("keel-loop and dragonboat.", "The same loads.", typicalAndWorst(loop(4), List.of()));
        chart.add("keel-multiraft and SOFAJRaft.", "Up to three groups.", typicalAndWorst(javaLibrary(4), List.of()));
        chart.add("keel-multiraft and Ratis.", "The same loads.", typicalAndWorst(javaLibrary(5), List.of()));
        chart.add(
                "keel-multiraft and dragonboat.",
                "The same method, with up to 1,000 groups.",
                typicalAndWorst(dragonboat(), List.of()));
        chart.add(
                "Kernel with codec, and etcd's library 3.6.",
                "No disk or network.",
                typicalAndWorst(etcd(), List.of()));
        chart.add("Kernel and MicroRaft.", "No codec, disk or network.", typicalAndWorst(microRaft(), List.of()));
        chart.add(
                "Kernel and raft-rs.",
                "No codec, which favours Keel: its nodes share the entries that raft-rs copies.",
                typicalAndWorst(raftRs(), List.of()));
        chart.add(
                "Log and raft-engine.",
                "Steady throughput, and the largest loss that is no tie.",
                typicalAndWorst(throughputs("| steady load |"), losses()));
        return chart.draw(
                "How many times as fast Keel is, on two processors",
                "Typical: the median row of the table. The scale is logarithmic.");
    }

    private static List<Bar> typicalAndWorst(List<Bar> throughputs, List<Bar> others) {
        Comparator<Bar> byRatio = Comparator.comparingDouble(Bar::median);
        Bar typical = throughputs.stream().sorted(byRatio).toList().get((throughputs.size() - 1) / 2);
        Bar worst = Stream.concat(throughputs.stream(), others.stream())
                .min(byRatio)
                .orElseThrow();
        return List.of(typical.as("typical"), worst.as("worst"));
    }

    private static List<Bar> etcd() throws IOException {
        return table(KERNEL, "| compared with etcd 3.6 |").stream()
                .map(row -> Bar.of(withoutLetter(row.get(0)), row.get(2)))
                .toList();
    }

    private static List<Bar> loop(int column) throws IOException {
        return table(GROUPS, "| keel-loop, a second |").stream()
                .map(row -> Bar.of(row.get(0), row.get(column)))
                .toList();
    }

    /* With 10,000 groups, dragonboat's idle ticks take much of this small machine. */
    private static List<Bar> dragonboat() throws IOException {
        return table(GROUPS, "| keel-multiraft, a second |").stream()
                .filter(row -> !row.get(0).equals("10,000"))
                .map(row -> Bar.of(row.get(0) + " groups, " + row.get(1), row.get(3)))
                .toList();
    }

    /* With 100 groups, these libraries run hundreds of threads on this small machine. */
    private static List<Bar> javaLibrary(int column) throws IOException {
        return table(GROUPS, "| keel-multiraft, a second |").stream()
                .filter(row -> List.of("1", "3").contains(row.get(0)))
                .map(row -> Bar.of(
                        row.get(0) + (row.get(0).equals("1") ? " group, " : " groups, ") + row.get(1), row.get(column)))
                .toList();
    }

    /* Only the rows with default settings. */
    private static List<Bar> microRaft() throws IOException {
        return Checkout.tableOf(KERNEL, "Compared with MicroRaft").stream()
                .filter(row -> !row.get(0).contains("announceCommits(false)"))
                .map(row -> Bar.of(withoutLetter(row.get(0)), row.get(3)))
                .toList();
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

    private static List<Bar> losses() throws IOException {
        List<Bar> bars = new ArrayList<>();
        for (String head : LOG_TABLES) {
            String previous = "";
            for (List<String> row : table(LOG, head)) {
                String name = withoutUnit(row.get(0));
                Bar bar = Bar.of(name.startsWith("its ") ? previous + ": longest write" : name, row.get(3));
                if (bar.verdict() == Verdict.LOSS) {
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

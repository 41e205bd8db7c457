package dev.keelraft.wal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * A Markdown table of medians and quartiles, with a column for each log. Further columns compare the first log with
 * each other log. A ratio is taken within each round, because the disk's speed varies between rounds.
 */
final class ComparisonTable {
    private record Row(String title, Map<String, double[]> figures, DoubleBinaryOperator ratio) {
        double[] of(String log) {
            return figures.getOrDefault(log, new double[0]);
        }

        double[] ratios(String first, String other) {
            return IntStream.range(0, Math.min(of(first).length, of(other).length))
                    .mapToDouble(round -> ratio.applyAsDouble(of(first)[round], of(other)[round]))
                    .toArray();
        }
    }

    private final String heading;
    private final List<Row> rows = new ArrayList<>();

    ComparisonTable(String heading) {
        this.heading = heading;
    }

    /** Adds a row in which a higher figure is better. */
    <T> void speed(String title, Map<String, List<T>> found, ToDoubleFunction<T> figure) {
        rows.add(new Row(title, figures(found, figure), (first, other) -> first / other));
    }

    /** Adds a row in which a lower figure is better. */
    <T> void cost(String title, Map<String, List<T>> found, ToDoubleFunction<T> figure) {
        rows.add(new Row(title, figures(found, figure), (first, other) -> other / first));
    }

    /** Adds a row with the highest cost of all rounds, which a median would hide. */
    <T> void highestCost(String title, Map<String, List<T>> found, ToDoubleFunction<T> figure) {
        Map<String, double[]> figures = figures(found, figure);
        figures.replaceAll((log, all) -> new double[] {Arrays.stream(all).max().orElseThrow()});
        rows.add(new Row(title, figures, (first, other) -> other / first));
    }

    private static <T> Map<String, double[]> figures(Map<String, List<T>> found, ToDoubleFunction<T> figure) {
        Map<String, double[]> figures = new HashMap<>();
        found.forEach((log, turns) ->
                figures.put(log, turns.stream().mapToDouble(figure).toArray()));
        return figures;
    }

    /** Prints the table, unless it has no rows. */
    void print(List<String> logs) {
        if (rows.isEmpty()) {
            return;
        }
        List<String> others = logs.stream().skip(1).toList();
        List<String> columns = new ArrayList<>(logs);
        others.forEach(other -> columns.add(others.size() == 1 ? "ratio" : "ratio to " + other));
        System.out.println();
        printLine(heading, columns);
        printLine("---", Collections.nCopies(columns.size(), "---"));
        for (Row row : rows) {
            List<String> cells = new ArrayList<>();
            logs.forEach(log -> cells.add(cell(row.of(log))));
            others.forEach(other -> cells.add(cell(row.ratios(logs.get(0), other))));
            printLine(row.title(), cells);
        }
    }

    private static void printLine(String title, List<String> cells) {
        System.out.println("| " + title + " | " + String.join(" | ", cells) + " |");
    }

    private static String cell(double[] figures) {
        double[] sorted = Arrays.stream(figures).sorted().toArray();
        int count = sorted.length;
        if (count == 0) {
            return "";
        }
        String number = sorted[count / 2] < 10 ? "%.2f" : "%,.0f";
        String format = count == 1 ? number : number + " (" + number + " to " + number + ")";
        return String.format(Locale.ROOT, format, sorted[count / 2], sorted[count / 4], sorted[3 * count / 4]);
    }
}

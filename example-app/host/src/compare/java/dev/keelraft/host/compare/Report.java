package dev.keelraft.host.compare;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** The turns of a run, and their tables. */
final class Report {
    /** The median of some values, and their quartiles. */
    record Spread(double low, double median, double high) {
        static Spread of(DoubleStream values) {
            double[] sorted = values.sorted().toArray();
            return new Spread(sorted[sorted.length / 4], sorted[sorted.length / 2], sorted[sorted.length * 3 / 4]);
        }

        String text(String format) {
            return String.format(Locale.ROOT, format + " (" + format + " to " + format + ")", median, low, high);
        }
    }

    private final Map<Row, Map<Library, List<Cluster.Turn>>> turns = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();

    void add(Row row, Library library, Cluster.Turn turn) {
        turns.computeIfAbsent(row, any -> new EnumMap<>(Library.class))
                .computeIfAbsent(library, any -> new ArrayList<>())
                .add(turn);
    }

    void note(String text) {
        notes.add(text);
    }

    Set<Row> rows() {
        return turns.keySet();
    }

    Set<Library> libraries(Row row) {
        return requireNonNull(turns.get(row)).keySet();
    }

    private List<Cluster.Turn> of(Row row, Library library) {
        return requireNonNull(requireNonNull(turns.get(row)).get(library));
    }

    Spread spread(Row row, Library library, ToDoubleFunction<Cluster.Turn> figure) {
        return Spread.of(of(row, library).stream().mapToDouble(figure));
    }

    /** Returns Keel's rate divided by that of another library, round by round. */
    private String ratio(Row row, Optional<Library> other) {
        if (other.isEmpty() || !libraries(row).contains(Library.KEEL)) {
            return "";
        }
        List<Cluster.Turn> own = of(row, Library.KEEL);
        List<Cluster.Turn> theirs = of(row, other.get());
        DoubleStream ratios = IntStream.range(0, own.size())
                .mapToDouble(i -> own.get(i).rate() / theirs.get(i).rate());
        return Spread.of(ratios).text("%.2f") + (other.get().isPeer() ? ", " + other.get().title : "");
    }

    private Optional<Library> fastestPeer(Row row) {
        return libraries(row).stream()
                .filter(Library::isPeer)
                .max(Comparator.comparingDouble(peer -> spread(row, peer, Cluster.Turn::rate).median));
    }

    /** Returns the medians with their quartiles, in Markdown. */
    String tables() {
        List<String> lines = new ArrayList<>(
                List.of("| row | library | a second | processor time of each, µs |", "| --- | --- | --- | --- |"));
        for (Row row : rows()) {
            for (Library library : libraries(row)) {
                lines.add(line(
                        row.toString(),
                        library.title,
                        spread(row, library, Cluster.Turn::rate).text("%,.0f"),
                        spread(row, library, turn -> 1e6 * turn.seconds() / turn.requests())
                                .text("%.1f")));
            }
        }
        lines.addAll(List.of("", "| row | Keel's rate : the best other | : the floor |", "| --- | --- | --- |"));
        for (Row row : rows()) {
            lines.add(line(
                    row.toString(),
                    ratio(row, fastestPeer(row)),
                    ratio(row, Optional.of(Library.FLOOR).filter(libraries(row)::contains))));
        }
        return String.join("\n", lines) + "\n\n" + String.join("\n", notes) + "\n";
    }

    private static String line(String... cells) {
        return "| " + String.join(" | ", cells) + " |";
    }
}

package dev.keelraft.groups.compare;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Formats the results as Markdown. */
final class Report {
    private static final double MAX_OTHERS_PERCENT = 15;

    /** A library that only queues has no failures, but its clients give up. A client of Ratis does so after this time. */
    private static final Duration LATE = Duration.ofSeconds(3);

    private final Options options;
    private final List<String> sides;
    private final Results results;
    private final List<Row> loads;

    /** One line of a table, with the turns of each side. */
    private record TableLine(List<String> head, Function<String, List<Turn>> turns) {
        List<Double> values(String side, ToDoubleFunction<Turn> value) {
            return turns.apply(side).stream().map(value::applyAsDouble).toList();
        }

        List<Double> latencies(String side, double share) {
            return values(side, turn -> turn.latencyMillis(share));
        }
    }

    Report(Options options, List<String> sides, Results results) {
        this.options = options;
        this.sides = sides;
        this.results = results;
        loads = options.rows().stream()
                .filter(row -> sides.stream()
                        .anyMatch(side -> !results.turns(row, side).isEmpty()))
                .toList();
    }

    String markdown() {
        List<TableLine> warm = rows(Row.Kind.LOAD).map(this::line).toList();
        List<TableLine> fresh = rows(Row.Kind.FRESH).flatMap(this::parts).toList();
        return throughput(warm, "Requests a second: the median of " + turns() + ", with the quartiles.")
                + costs(
                        warm,
                        "Latency in ms, and the processor time of one request in microseconds,"
                                + " summed over the three processes. That time includes the JIT's share.")
                + fixedRates()
                + onLine()
                + warmUps()
                + throughput(
                        fresh,
                        "Requests a second of new processes, by the time since their load began: the median of "
                                + count(options.starts(), "start") + ", with the quartiles.")
                + costs(fresh, "Latency and processor time of those new processes.")
                + measures()
                + (options.showsThreads() ? threads() : "")
                + notes();
    }

    private Stream<Row> rows(Row.Kind kind) {
        return loads.stream().filter(row -> row.kind() == kind);
    }

    private TableLine line(Row row) {
        return new TableLine(head(row), side -> results.turns(row, side));
    }

    private Stream<TableLine> parts(Row fresh) {
        return Stream.concat(Stream.of(FreshStart.WHOLE), FreshStart.PARTS.stream())
                .map(part -> new TableLine(
                        List.of(Figures.of(fresh.groups()), fresh.title() + ", " + part.title(options.freshLength())),
                        side -> results.turns(fresh, side, part)));
    }

    private String turns() {
        return turns(options.turns(), options.turnLength());
    }

    private static String turns(int number, Duration length) {
        return count(number, "turn") + " of " + Figures.of(length.toMillis() / 1e3) + " s";
    }

    private static String count(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    private String throughput(List<TableLine> lines, String caption) {
        List<String> others = sides.subList(1, sides.size());
        Table table = new Table(caption);
        table.add(List.of("groups", "load"), sides, each(others, side -> side + " / " + sides.get(0)));
        for (TableLine line : lines) {
            table.add(
                    line.head,
                    each(sides, side -> Figures.withQuartiles(line.values(side, Turn::rate))),
                    each(others, side -> Figures.withQuartiles(ratios(line, side))));
        }
        return table.toString();
    }

    /** Divides each turn by the turn of the first side that ran next to it, so that a drift of the machine cancels. */
    private List<Double> ratios(TableLine line, String side) {
        List<Double> own = line.values(side, Turn::rate);
        List<Double> first = line.values(sides.get(0), Turn::rate);
        return IntStream.range(0, Math.min(own.size(), first.size()))
                .mapToObj(turn -> own.get(turn) / first.get(turn))
                .toList();
    }

    private String costs(List<TableLine> lines, String caption) {
        Table table = new Table(caption);
        table.add(
                List.of("groups", "load"),
                each(sides, side -> side + ": p50; p99"),
                each(sides, side -> side + ": processor time"));
        for (TableLine line : lines) {
            table.add(line.head, each(sides, side -> latency(line, side)), each(sides, side -> time(line, side)));
        }
        return table.toString();
    }

    private static String latency(TableLine line, String side) {
        return Figures.median(line.latencies(side, 0.5)) + "; " + Figures.median(line.latencies(side, 0.99));
    }

    private static String time(TableLine line, String side) {
        double jit = Figures.quantile(line.values(side, Turn::jitPercent), 0.5);
        return Figures.median(line.values(side, Turn::micros)) + (jit > 0 ? " (JIT " + Math.round(jit) + " %)" : "");
    }

    private String fixedRates() {
        Table table =
                new Table("Latency in ms at half of each side's capacity, from when a request was due: the median of "
                        + turns() + ", with the quartiles.");
        table.add(
                List.of("groups", "load", "side", "due a second"),
                List.of("p50", "p99", "longest"),
                List.of("p99 / p99 at full speed", "processor time"));
        for (Row row : rows(Row.Kind.HALF).toList()) {
            TableLine line = line(row);
            for (String side : sides) {
                double fullP99 = Figures.quantile(line(row.atFullSpeed()).latencies(side, 0.99), 0.5);
                table.add(
                        line.head,
                        List.of(side, Figures.of(results.halfRate(row, side))),
                        List.of(
                                Figures.withQuartiles(line.latencies(side, 0.5)),
                                Figures.withQuartiles(line.latencies(side, 0.99)),
                                Figures.withQuartiles(line.latencies(side, 1)),
                                Figures.withQuartiles(line.values(side, turn -> turn.latencyMillis(0.99) / fullP99)),
                                time(line, side)));
            }
        }
        return table.toString();
    }

    private String onLine() {
        Table table = new Table("On a line of " + Line.TITLE + ": the median of "
                + turns(options.lineTurns(), options.lineLength())
                + ", with the quartiles. Useful bytes are those of acknowledged commands, in % of what the line can carry"
                + " until the last answer. Refused, unknown and late writes are in % of all. A late write was acknowledged"
                + " after " + LATE.toSeconds()
                + " s or more. Latencies are in ms, from when an acknowledged write was due.");
        table.add(
                List.of("groups", "load", "side"),
                List.of("useful bytes", "refused", "unknown", "late"),
                List.of("p50", "p99"));
        for (Row row : loads.stream().filter(Row::isOnLine).toList()) {
            for (String side : sides) {
                Stream<ToDoubleFunction<Turn>> columns = Stream.of(
                        turn -> 100 * turn.rate() / row.lineCapacity(),
                        turn -> turn.percent(turn.refused()),
                        turn -> turn.percent(turn.failed() - turn.refused()),
                        turn -> turn.percent(turn.doneAfter(LATE)),
                        turn -> turn.latencyMillis(0.5),
                        turn -> turn.latencyMillis(0.99));
                table.add(
                        head(row),
                        List.of(side),
                        columns.map(value -> Figures.withQuartiles(values(row, side, value)))
                                .toList());
            }
        }
        return table.toString();
    }

    private String warmUps() {
        Table table = new Table(
                "The warm-up of the JVMs, and the JIT's largest share in a load at its end. Warm means less than "
                        + WarmUp.MAX_JIT_PERCENT + " %.");
        table.add(List.of("groups"), sides, List.of());
        for (int groups : options.rows().stream().map(Row::groups).distinct().toList()) {
            if (sides.stream().anyMatch(side -> results.warmUp(groups, side).isPresent())) {
                table.add(
                        List.of(Figures.of(groups)),
                        each(
                                sides,
                                side -> results.warmUp(groups, side)
                                        .map(WarmUp::toString)
                                        .orElse("-")),
                        List.of());
            }
        }
        return table.toString();
    }

    private String measures() {
        Table table = new Table("Without load, and after a failure.");
        table.add(List.of("groups", "what"), sides, List.of());
        for (Results.Measure measure : results.measures()) {
            table.add(
                    List.of(Figures.of(measure.groups()), measure.title()),
                    each(sides, side -> Figures.withQuartiles(results.figures(measure, side))),
                    List.of());
        }
        return table.toString();
    }

    private String threads() {
        Table table = new Table("For one request: processor time by thread in microseconds, and allocated bytes.");
        table.add(List.of("groups", "load", "what"), sides, List.of());
        for (Row row : loads.stream().filter(Row::hasTurns).toList()) {
            for (String name : busyThreads(row)) {
                table.add(head(row), List.of(name), medians(row, turn -> turn.threadMicros(name)));
            }
            table.add(
                    head(row),
                    List.of("allocated"),
                    medians(row, turn -> (double) turn.allocatedBytes() / turn.done()));
        }
        return table.toString();
    }

    /** Returns the threads that have taken a hundredth of the time in any turn. */
    private List<String> busyThreads(Row row) {
        return sides.stream()
                .flatMap(side -> results.turns(row, side).stream())
                .flatMap(turn -> turn.usage().threads().keySet().stream()
                        .filter(name -> turn.threadMicros(name) > turn.micros() / 100))
                .distinct()
                .sorted()
                .toList();
    }

    private String notes() {
        List<String> notes = new ArrayList<>(results.notes());
        for (Row row : loads) {
            for (String side : sides) {
                long failed = results.turns(row, side).stream()
                        .mapToLong(Turn::failed)
                        .sum();
                int turns = results.turns(row, side).size();
                if (takesPart(side, row) && turns < options.turnsOf(row)) {
                    notes.add(side + ", " + row + ": **only " + turns + " of the turns have run.**");
                }
                if (failed > 0 && !row.isOnLine()) {
                    notes.add(side + ", " + row + ": " + failed + " requests have failed.");
                }
                double others = Figures.quantile(values(row, side, Turn::othersPercent), 0.5);
                if (others > MAX_OTHERS_PERCENT) {
                    notes.add(side + ", " + row + ": other work took " + Math.round(others) + " % of the machine.");
                }
            }
        }
        for (String side : sides) {
            List<String> cold = loads.stream()
                    .filter(Row::hasTurns)
                    .filter(row -> Figures.quantile(values(row, side, Turn::jitPercent), 0.5) >= WarmUp.MAX_JIT_PERCENT)
                    .map(Row::toString)
                    .toList();
            if (!cold.isEmpty()) {
                notes.add(side + " was **not warm** in the turns of " + String.join(", ", cold) + ".");
            }
        }
        return String.join("", each(notes, note -> "- " + note + "\n"));
    }

    private boolean takesPart(String side, Row row) {
        return options.sides().stream()
                .noneMatch(each -> each.name().equals(side) && each.whyNot(row).isPresent());
    }

    private List<String> medians(Row row, ToDoubleFunction<Turn> value) {
        return each(sides, side -> Figures.median(values(row, side, value)));
    }

    private List<Double> values(Row row, String side, ToDoubleFunction<Turn> value) {
        return line(row).values(side, value);
    }

    private static List<String> head(Row row) {
        return List.of(Figures.of(row.groups()), row.title());
    }

    private static List<String> each(List<String> items, Function<String, String> cell) {
        return items.stream().map(cell).toList();
    }

    /** The first line is the head. A table that has no other line is left out. */
    private static final class Table {
        private final String caption;
        private final List<List<String>> lines = new ArrayList<>();

        Table(String caption) {
            this.caption = caption;
        }

        void add(List<String> left, List<String> middle, List<String> right) {
            lines.add(Stream.of(left, middle, right).flatMap(List::stream).toList());
        }

        @Override
        public String toString() {
            if (lines.size() == 1) {
                return "";
            }
            List<List<String>> all = new ArrayList<>(lines);
            all.add(1, Collections.nCopies(lines.get(0).size(), "---"));
            StringBuilder text = new StringBuilder(caption + "\n\n");
            all.forEach(
                    cells -> text.append("| ").append(String.join(" | ", cells)).append(" |\n"));
            return text + "\n";
        }
    }
}

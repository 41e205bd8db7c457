package dev.keelraft.groups.compare;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What has been measured so far. Each addition is also printed as progress. Any thread may read it. */
final class Results {
    /** A figure of a row without load. */
    record Measure(int groups, String title) {}

    private record Key(Object what, String side) {}

    private final Stopwatch running = new Stopwatch();
    private final PrintStream progress;
    private final Map<Key, List<Turn>> turns = new LinkedHashMap<>();
    private final Map<Key, List<Double>> figures = new LinkedHashMap<>();
    private final Map<Key, List<FreshStart>> starts = new LinkedHashMap<>();
    private final Map<Key, WarmUp> warmUps = new LinkedHashMap<>();
    private final List<Measure> measures = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private boolean hasFailed;
    private boolean isSilent;

    Results(PrintStream progress) {
        this.progress = progress;
    }

    /** Takes the results of one side in one row. */
    final class Recorder {
        private final Row row;
        private final String side;

        private Recorder(Row row, String side) {
            this.row = row;
            this.side = side;
        }

        void turn(Turn turn) {
            synchronized (Results.this) {
                turns.computeIfAbsent(new Key(row, side), key -> new ArrayList<>())
                        .add(turn);
            }
            say(row + " " + side + ": " + turn);
        }

        void start(FreshStart start) {
            synchronized (Results.this) {
                starts.computeIfAbsent(new Key(row, side), key -> new ArrayList<>())
                        .add(start);
            }
            start.parts().forEach(part -> say(row + " " + side + ": " + part));
        }

        void figure(String title, double value) {
            Measure measure = new Measure(row.groups(), title);
            synchronized (Results.this) {
                measures.add(measure);
                figures.computeIfAbsent(new Key(measure, side), key -> new ArrayList<>())
                        .add(value);
            }
            say(row + " " + side + ": " + title + ": " + Figures.of(value));
        }

        void note(String text) {
            Results.this.note(side + ", " + row + ": " + text + ".");
        }
    }

    Recorder recorder(Row row, String side) {
        return new Recorder(row, side);
    }

    synchronized void warmUp(int groups, String side, WarmUp warmUp) {
        warmUps.put(new Key(groups, side), warmUp);
        say(side + ": " + warmUp);
    }

    /** Ends the progress. After Ctrl-C, the schedule would report each process that is ended as a failure. */
    synchronized void silence() {
        isSilent = true;
    }

    synchronized void say(String text) {
        if (!isSilent) {
            progress.printf("%4.0f s  %s%n", running.seconds(), text);
        }
    }

    /** Adds a sentence to the report, unless the report has it already. */
    synchronized void note(String text) {
        if (!notes.contains(text)) {
            notes.add(text);
            say(text);
        }
    }

    synchronized void fail(String problem) {
        hasFailed = true;
        note("**FAILED:** " + problem);
    }

    synchronized boolean hasFailed() {
        return hasFailed;
    }

    /** In a fresh row, each start counts as one turn. */
    synchronized List<Turn> turns(Row row, String side) {
        return row.kind() == Row.Kind.FRESH
                ? turns(row, side, FreshStart.WHOLE)
                : List.copyOf(turns.getOrDefault(new Key(row, side), List.of()));
    }

    synchronized List<Turn> turns(Row fresh, String side, FreshStart.Part part) {
        return starts.getOrDefault(new Key(fresh, side), List.of()).stream()
                .map(start -> start.during(part))
                .toList();
    }

    /** Returns half of the median rate that the side has with this load at full speed. */
    double halfRate(Row row, String side) {
        return Figures.quantile(
                        turns(row.atFullSpeed(), side).stream().map(Turn::rate).toList(), 0.5)
                / 2;
    }

    synchronized List<Double> figures(Measure measure, String side) {
        return List.copyOf(figures.getOrDefault(new Key(measure, side), List.of()));
    }

    synchronized Optional<WarmUp> warmUp(int groups, String side) {
        return Optional.ofNullable(warmUps.get(new Key(groups, side)));
    }

    synchronized List<Measure> measures() {
        return measures.stream().distinct().toList();
    }

    synchronized List<String> notes() {
        return List.copyOf(notes);
    }
}

package dev.keelraft.tool;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Talks to the operator. Results go to the standard output; plans, questions and progress to the standard error. */
final class Terminal {
    /** In JSON, these are numbers. Ids are strings, because tools such as jq round large numbers. */
    private static final Set<String> NUMBERS =
            Set.of("term", "commit", "applied", "version", "code", "lag", "index", "first", "last");

    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final BufferedReader in;
    private final PrintWriter out;
    private final PrintWriter err;
    private long progressNanos = System.nanoTime();
    private volatile boolean isAsking;

    Terminal(BufferedReader in, PrintWriter out, PrintWriter err) {
        this.in = in;
        this.out = out;
        this.err = err;
    }

    /** Returns a row from names and values in turn. */
    static Map<String, String> row(List<?> namesAndValues) {
        Map<String, String> row = new LinkedHashMap<>();
        for (int i = 0; i + 1 < namesAndValues.size(); i += 2) {
            row.put(namesAndValues.get(i).toString(), namesAndValues.get(i + 1).toString());
        }
        return row;
    }

    void print(List<Map<String, String>> rows, boolean asJson) {
        if (asJson) {
            out.println(jsonOf(rows));
        } else if (!rows.isEmpty()) {
            printTable(rows);
        }
    }

    void print(String text) {
        out.println(text.strip());
    }

    private static JsonArray jsonOf(List<Map<String, String>> rows) {
        JsonArray array = new JsonArray();
        for (Map<String, String> row : rows) {
            JsonObject object = new JsonObject();
            row.forEach((name, value) -> {
                if (value.isEmpty()) {
                    object.add(name, null);
                } else if (NUMBERS.contains(name)) {
                    object.addProperty(name, Long.parseLong(value));
                } else if (name.equals("current")) {
                    object.addProperty(name, Boolean.parseBoolean(value));
                } else {
                    object.addProperty(name, value);
                }
            });
            array.add(object);
        }
        return array;
    }

    private void printTable(List<Map<String, String>> rows) {
        List<StringBuilder> lines =
                Stream.generate(StringBuilder::new).limit(rows.size() + 1L).toList();
        for (String name : rows.get(0).keySet()) {
            List<String> cells = Stream.concat(
                            Stream.of(name.toUpperCase(Locale.ROOT)),
                            rows.stream()
                                    .map(row -> row.getOrDefault(name, ""))
                                    .map(value -> value.isEmpty() ? "-" : value.replaceAll("\\p{Cntrl}", " ")))
                    .toList();
            int width = cells.stream().mapToInt(String::length).max().orElse(0) + 2;
            for (int line = 0; line < cells.size(); line++) {
                lines.get(line)
                        .append(cells.get(line))
                        .append(" ".repeat(width - cells.get(line).length()));
            }
        }
        lines.forEach(line -> out.println(line.toString().stripTrailing()));
    }

    void note(String text) {
        err.println(text.strip());
    }

    /** Shows how far long work is, every two seconds at most. */
    synchronized void progress(Supplier<String> text) {
        if (System.nanoTime() - progressNanos >= PROGRESS_NANOS) {
            progressNanos = System.nanoTime();
            note(text.get());
        }
    }

    /** Runs work that cannot say how far it is, and shows for how long it has run. */
    <T> T during(String what, Callable<T> work) throws Exception {
        long begin = System.nanoTime();
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        var _ = timer.scheduleAtFixedRate(
                () -> progress(() -> what + ": " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) + " s"),
                1,
                1,
                TimeUnit.SECONDS);
        try {
            return work.call();
        } finally {
            timer.shutdownNow();
        }
    }

    /** Shows a plan, and returns only if the operator agrees. */
    void confirm(String plan, boolean isConfirmed) throws IOException {
        note(plan);
        if (isConfirmed) {
            return;
        }
        note("This cannot be undone. Type yes to continue.");
        isAsking = true;
        String answer = in.readLine();
        isAsking = false;
        if (!Objects.requireNonNullElse(answer, "").strip().equalsIgnoreCase("yes")) {
            throw new Failure(Failure.NOT_CONFIRMED, "not confirmed, so nothing was changed. In a script, use --yes");
        }
    }

    /** Returns whether {@link #confirm} waits for the operator. Any thread. */
    boolean isAsking() {
        return isAsking;
    }
}

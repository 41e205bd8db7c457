package dev.keelraft.wal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares the log with other logs, and prints the tables of {@code wal/docs/benchmarks.md}. Runs in the directory of
 * the module.
 *
 * <p>The first argument is a directory on the disk to measure. Further arguments select some of {@link #PARTS}, and
 * the logs that {@link LogPrograms} knows. {@code steady} selects all {@link #STEADY_PARTS}, and {@code consumers} and {@code opens} likewise. The ratios compare the
 * first log with each other log.
 *
 * <ul>
 *   <li>Each log has its own process, and makes each write durable before the next one. raft-engine does not
 *       compress, because the payloads are random. The file system of the page is ext4 without a journal.
 *   <li>The logs run in at least five rounds, in random order, after two for warm-up. A process is suspended while
 *       the others run, so its background work counts.
 *   <li>Afterwards each process is killed. A new one checks the last index and compares the payloads; with many
 *       groups, those of every 37th.
 *   <li>The JVMs use G1, and touch 512 MiB of heap before they are measured. The opens of a fresh log read from the
 *       page cache.
 *   <li>Keel runs without {@code onItsOwnThread}, with which each append also passes a queue.
 * </ul>
 */
public final class LogComparison {
    private static final List<String> STEADY_PARTS =
            List.of("steady-1000", "steady-10000", "catch-up-1000", "catch-up-1");
    private static final List<String> CONSUMER_PARTS = List.of("consumers-1", "consumers-64", "consumers-8192");
    private static final List<String> OPEN_PARTS = List.of("opens-1", "opens-64", "opens-1000", "opens-1000-at-once");
    private static final List<String> DEFAULT_PARTS =
            concat(STEADY_PARTS, "small", "releases", "fresh", "groups", "reopen");
    private static final List<String> PARTS = Stream.of(DEFAULT_PARTS, List.of("reads"), CONSUMER_PARTS, OPEN_PARTS)
            .flatMap(List::stream)
            .toList();
    private static final List<String> DEFAULT_LOGS = List.of("keel", "raft-engine");

    private final LogPrograms programs;
    private final ComparisonTable steady = new ComparisonTable("steady load");
    private final ComparisonTable latency = new ComparisonTable("latency of steady writes");
    private final ComparisonTable space = new ComparisonTable("heap and disk");
    private final ComparisonTable fresh = new ComparisonTable("fresh log");
    private final ComparisonTable opens = new ComparisonTable("groups × entries in a batch");
    private final ComparisonTable consumers = new ComparisonTable("consumers");

    private LogComparison(LogPrograms programs) {
        this.programs = programs;
    }

    /** Prints the tables as Markdown, after all parts have checked their data. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length == 0) {
            throw new IllegalArgumentException(
                    "expected a directory, then any of " + PARTS + " and " + LogPrograms.NAMES);
        }
        // A suspended process does not react to Ctrl-C.
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
        List<String> words = Arrays.stream(arguments)
                .skip(1)
                .flatMap(word -> switch (word) {
                    case "steady" -> STEADY_PARTS.stream();
                    case "consumers" -> CONSUMER_PARTS.stream();
                    case "opens" -> OPEN_PARTS.stream();
                    default -> Stream.of(word);
                })
                .toList();
        List<String> parts = words.stream().filter(PARTS::contains).toList();
        List<String> logs = words.stream().filter(word -> !PARTS.contains(word)).toList();
        LogComparison comparison = new LogComparison(new LogPrograms(logs.isEmpty() ? DEFAULT_LOGS : logs));
        for (String part : parts.isEmpty() ? DEFAULT_PARTS : parts) {
            System.err.println("measuring " + part);
            try (Rounds rounds = new Rounds(Path.of(arguments[0]))) {
                comparison.run(part, rounds);
            }
        }
        comparison.print();
    }

    private void run(String part, Rounds rounds) throws IOException {
        switch (part) {
            case "steady-1000" -> new SteadyParts(programs, rounds, 1000).writes(steady, latency, space);
            case "steady-10000" -> new SteadyParts(programs, rounds, 10_000).writes(steady, latency, space);
            case "catch-up-1000" -> new SteadyParts(programs, rounds, 1000).catchUp(steady);
            case "catch-up-1" -> new SteadyParts(programs, rounds, 1).catchUp(steady);
            case "consumers-1" -> new ConsumerParts(rounds, 1).run(programs, consumers);
            case "consumers-64" -> new ConsumerParts(rounds, 64).run(programs, consumers);
            case "consumers-8192" -> new ConsumerParts(rounds, 8192).run(programs, consumers);
            case "opens-1" -> new OpenParts(rounds, 1, 1, 1).run(programs, opens);
            case "opens-64" -> new OpenParts(rounds, 1, 64, 1).run(programs, opens);
            case "opens-1000" -> new OpenParts(rounds, 1000, 1, 48).run(programs, opens);
            case "opens-1000-at-once" -> new OpenParts(rounds, 1000, 1, 1000).run(programs, opens);
            default -> new FreshParts(part, rounds, fresh).run(programs);
        }
    }

    private void print() {
        System.out.println(
                "\nThe cells are medians, with quartiles. A ratio above 1 means that the first log is better.");
        List.of(steady, latency, space, fresh, opens, consumers).forEach(table -> table.print(programs.names()));
    }

    private static List<String> concat(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }
}

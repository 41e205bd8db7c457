package dev.keelraft.wal;

import dev.keelraft.wal.LogProcess.Turn;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Compares the log with RocksDB, raft-engine and etcd's log, as {@code wal/docs/benchmarks.md} describes. Runs in the
 * directory of the module.
 *
 * <p>The first argument is a directory on the disk to measure. Further arguments select some of {@link #PARTS} and
 * {@link #LOGS}. {@code keel-own-thread} has the options of keel-host. {@code keel@PATH} takes the log's classes from
 * a jar or directory with an absolute path, to compare two versions.
 */
public final class LogComparison {
    private static final List<String> PARTS = List.of("small", "fresh", "releases", "groups", "reopen", "reads");
    private static final List<String> LOGS = List.of("keel-defaults", "keel", "rocksdb", "raft-engine", "etcd");

    private static final int WARM_UP_TURNS = 2;
    private static final int TURNS = 7;
    private static final int OPENS = 5;
    private static final int GROUPS = 1000;

    /** Writes 64 MiB in 4,096 entries. */
    private static final String LARGE = "append 1 64 64";

    private final Map<String, List<String>> commands = new LinkedHashMap<>();
    private final List<LogProcess> logs = new ArrayList<>();
    private final Random order = new Random(1);

    private LogComparison() {}

    /** Prints the table. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length == 0) {
            throw new IllegalArgumentException("expected a directory, then any of " + PARTS + " and " + LOGS);
        }
        // A suspended process does not react to Ctrl-C.
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
        List<String> names = new ArrayList<>(List.of(arguments).subList(1, arguments.length));
        List<String> parts = names.stream().filter(PARTS::contains).toList();
        names.removeAll(PARTS);
        LogComparison comparison = new LogComparison();
        (names.isEmpty() ? LOGS : names).forEach(comparison::add);
        System.out.println("| median (quartiles) | " + String.join(" | ", comparison.commands.keySet()) + " |");
        for (String part : parts.isEmpty() ? PARTS : parts) {
            comparison.run(part, Files.createTempDirectory(Path.of(arguments[0]), "keel-logs"));
        }
    }

    private void add(String name) {
        String built = Path.of("target/bench/peers").toAbsolutePath().toString();
        String classPath = System.getProperty("java.class.path");
        switch (name) {
            case "etcd" ->
                build(
                        name,
                        built + "/etcd",
                        "go",
                        "build",
                        "-C",
                        "src/bench/go",
                        "-buildvcs=false",
                        "-o",
                        built + "/etcd");
            case "raft-engine" ->
                build(
                        name,
                        built + "/release/raft-engine-worker",
                        "cargo",
                        "build",
                        "-q",
                        "--release",
                        "--manifest-path=src/bench/rust/Cargo.toml",
                        "--target-dir=" + built);
            case "rocksdb" -> commands.put(name, java(classPath, RocksWorker.class, name));
            default -> {
                String[] words = name.split("@", 2);
                String classes = words.length == 1 ? classPath : words[1] + File.pathSeparator + classPath;
                commands.put(name, java(classes, KeelWorker.class, words[0]));
            }
        }
    }

    private void build(String name, String program, String... command) {
        try {
            if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
                throw new IllegalStateException(name + " could not be built. To skip it, name the others of " + LOGS);
            }
            commands.put(name, List.of(program));
        } catch (IOException e) {
            System.out.println(name + " is skipped: " + e.getMessage());
        }
    }

    private static List<String> java(String classPath, Class<?> main, String argument) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return List.of(
                java,
                "-XX:+UseG1GC",
                "-Xms512m",
                "-XX:+AlwaysPreTouch",
                "-Djava.io.tmpdir=.",
                "-cp",
                classPath,
                main.getName(),
                argument);
    }

    private void run(String part, Path directory) throws IOException {
        int payloadBytes = part.equals("fresh") || part.equals("releases") ? 16 << 10 : 128;
        // etcd's log has one group, and is read only when it is opened.
        boolean suitsEtcd = List.of("small", "fresh", "releases").contains(part);
        try {
            for (var log : commands.entrySet()) {
                if (suitsEtcd || !log.getKey().equals("etcd")) {
                    logs.add(new LogProcess(log.getKey(), log.getValue(), directory, payloadBytes));
                }
            }
            turns(1, log -> log.open(0));
            switch (part) {
                case "small" -> small();
                case "fresh" -> fresh();
                case "releases" -> releases();
                case "groups" -> groups();
                case "reopen" -> reopen();
                default -> reads();
            }
        } finally {
            logs.forEach(LogProcess::kill);
            logs.clear();
            Trees.delete(directory);
        }
    }

    private void small() {
        turns(1, log -> log.run("append 1 1 30000"));
        row("1 × 128 B, syncs/s", warmTurns("append 1 1 1000"), turn -> 1000 / turn.seconds());
        row("100 × 128 B, syncs/s", warmTurns("append 1 100 1000"), turn -> 1000 / turn.seconds());
        check(1, 1, 30_000 + (WARM_UP_TURNS + TURNS) * 101_000);
    }

    private void fresh() {
        large("fresh directory", warmTurns(LARGE, LARGE));
        check(1, 1, (WARM_UP_TURNS + TURNS) * 8192);
    }

    private void releases() {
        turns(1, log -> log.run(LARGE));
        large("with releases", warmTurns(LARGE, "release 4096", LARGE, "release 4096"));
        long released = (WARM_UP_TURNS + TURNS) * 8192;
        check(1, released + 1, released + 4096);
    }

    private void large(String title, Map<String, List<Turn>> found) {
        row("64 × 16 KiB, " + title + ", MiB/s", found, turn -> 128 / turn.seconds());
        row("its longest write in 128 MiB, ms", found, turn -> turn.result() / 1e6);
    }

    /* A turn fills one of Keel's segments, so each turn pays for the zeros of the next one. */
    private void groups() {
        row("1,000 groups × 128 B, syncs/s", warmTurns("append " + GROUPS + " 1 270"), turn -> 270 / turn.seconds());
        check(GROUPS, 1, (WARM_UP_TURNS + TURNS) * 270);
    }

    private void reopen() {
        turns(1, log -> log.run("append " + GROUPS + " 1 1200"));
        reopenings("1,000 groups", 1200);
        check(GROUPS, 1, 1200);
    }

    private void reads() {
        int last = 1_200_000;
        turns(1, log -> log.run("append 1 100 " + last / 100));
        reopenings("one group", last);
        // That is more than Keel's cache holds.
        int count = 200_000;
        var scans = turns(TURNS, log -> log.expect(count, "check 0 " + (last - count + 1)));
        row("sequential read, ns", scans, turn -> turn.seconds() * 1e9 / count);
        row(
                "random read, µs",
                turns(TURNS, log -> log.expect(5000, "random 5000")),
                turn -> turn.seconds() * 1e6 / 5000);
    }

    /* RocksDB replays its own log only at the first open. */
    private void reopenings(String title, long last) {
        row("first open of " + title + ", ms", turns(1, log -> log.reopen(last)), turn -> turn.seconds() * 1e3);
        row("later opens, ms", turns(OPENS, log -> log.reopen(last)), turn -> turn.seconds() * 1e3);
    }

    /** Kills each process, and lets a new one compare the payloads of every 37th group, from the first to the last. */
    private void check(int groups, long first, long last) {
        for (LogProcess log : logs) {
            log.reopen(last);
            for (int group = 0; group < groups; group += 37) {
                log.expect(last - first + 1, "check " + group + " " + first);
            }
            log.kill();
        }
    }

    private Map<String, List<Turn>> warmTurns(String... turn) {
        turns(WARM_UP_TURNS, log -> log.run(turn));
        return turns(TURNS, log -> log.run(turn));
    }

    private Map<String, List<Turn>> turns(int count, Function<LogProcess, Turn> work) {
        Map<String, List<Turn>> found = new HashMap<>();
        for (int i = 0; i < count; i++) {
            Collections.shuffle(logs, order);
            for (LogProcess log : logs) {
                found.computeIfAbsent(log.name(), name -> new ArrayList<>()).add(work.apply(log));
            }
        }
        return found;
    }

    private void row(String title, Map<String, List<Turn>> found, ToDoubleFunction<Turn> figure) {
        StringBuilder row = new StringBuilder("| " + title + " |");
        for (String name : commands.keySet()) {
            double[] sorted = found.getOrDefault(name, List.of()).stream()
                    .mapToDouble(figure)
                    .sorted()
                    .toArray();
            int count = sorted.length;
            if (count > 0) {
                row.append(String.format(Locale.ROOT, " %,.0f", sorted[count / 2]));
            }
            if (count > 1) {
                row.append(String.format(Locale.ROOT, " (%,.0f to %,.0f)", sorted[count / 4], sorted[3 * count / 4]));
            }
            row.append(" |");
        }
        System.out.println(row);
    }
}

package dev.keelraft.wal;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Builds the workers of the logs in {@link LogComparison}, and knows their command lines.
 *
 * <p>{@code keel} has the default options, {@code keel-preparer} prepares segments on a second thread, and
 * {@code keel-own-thread} has the options of keel-host. {@code keel@PATH} takes the log's classes from a jar or
 * directory with an absolute path, to compare two versions. Only {@code keel}, {@code keel@PATH} and
 * {@code raft-engine} run the steady load.
 */
final class LogPrograms {
    static final List<String> NAMES = List.of("keel", "keel-preparer", "keel-own-thread", "raft-engine");

    private static final Path BUILT = Path.of("target/bench/peers").toAbsolutePath();
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final Map<String, List<String>> fresh = new LinkedHashMap<>();
    private final Map<String, List<String>> steady = new LinkedHashMap<>();

    /** Builds the workers. Skips a log whose compiler is not installed. */
    LogPrograms(List<String> names) {
        for (String name : names) {
            try {
                add(name);
            } catch (IOException e) {
                System.out.println(name + " is skipped: " + e.getMessage());
            }
        }
    }

    List<String> names() {
        return List.copyOf(fresh.keySet());
    }

    /** Returns for each log the program that runs the commands of {@link LogWorker}. */
    Map<String, List<String>> fresh() {
        return fresh;
    }

    /** Returns for each log the program that runs the commands of {@link SteadyWorker}, without its argument. */
    Map<String, List<String>> steady() {
        return steady;
    }

    private void add(String name) throws IOException {
        String[] words = name.split("@", 2);
        String classPath = words.length == 1 ? CLASS_PATH : classPathWith(Path.of(words[1]));
        switch (words[0]) {
            case "keel" -> {
                fresh.put(name, java(classPath, KeelWorker.class.getName(), "keel"));
                steady.put(name, java(classPath, "-Xmx512m", SteadyWorker.class.getName()));
            }
            case "keel-preparer", "keel-own-thread" ->
                fresh.put(name, java(classPath, KeelWorker.class.getName(), words[0]));
            case "raft-engine" -> {
                build(
                        name,
                        "cargo",
                        "build",
                        "-q",
                        "--release",
                        "--manifest-path=src/bench/rust/Cargo.toml",
                        "--target-dir=" + BUILT);
                fresh.put(name, List.of(BUILT + "/release/raft-engine-worker"));
                steady.put(name, List.of(BUILT + "/release/steady-worker"));
            }
            default -> throw new IllegalArgumentException("unknown part or log: " + name + ". The logs are " + NAMES);
        }
    }

    /* The JVM ignores a path that does not exist, and would compare this version with itself. */
    private static String classPathWith(Path classes) {
        if (!classes.isAbsolute() || !Files.exists(classes)) {
            throw new IllegalArgumentException(
                    "invalid path " + classes + ": expected the absolute path of a jar or directory");
        }
        return classes + File.pathSeparator + CLASS_PATH;
    }

    private static void build(String name, String... command) throws IOException {
        if (new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() != 0) {
            throw new IllegalStateException(name + " could not be built. To skip it, name others of " + NAMES);
        }
    }

    private static List<String> java(String classPath, String... arguments) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Stream<String> jvm = Stream.of(
                java, "-XX:+UseG1GC", "-Xms512m", "-XX:+AlwaysPreTouch", "-Djava.io.tmpdir=.", "-cp", classPath);
        return Stream.concat(jvm, Stream.of(arguments)).toList();
    }
}

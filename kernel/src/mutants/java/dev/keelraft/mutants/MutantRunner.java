package dev.keelraft.mutants;

import dev.keelraft.mutants.MutantResult.End;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Runs a mutant: compiles the sources that it changes, puts their classes first on the class path of another JVM, and
 * runs the named tests there, then simulations, then all tests.
 */
final class MutantRunner {
    /**
     * The time limit for tests. The slowest suite takes a few minutes; a test that takes longer is assumed never to
     * end.
     */
    private static final long TEST_MINUTES = 20;

    /** All tests except two: the simulation, which has run before, and the one that checks only byte code. */
    private static final String ALL_TESTS = ".*\\.(?!(Simulation|Architecture)Test$)\\w+Test";

    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private static final Set<String> OUTCOMES = Set.of("KILLED", "HANGS", "SURVIVED");

    private final Path root;
    private final int seconds;
    private final boolean testsToo;

    /** Seeds that fail without a mutant. */
    private final Set<Long> brokenAnyway = new ConcurrentSkipListSet<>();

    /**
     * Creates a runner.
     *
     * @param root the root of the repository
     * @param seconds the CPU time for the simulations of each mutant
     * @param testsToo whether to run tests if the simulations find nothing
     */
    MutantRunner(Path root, int seconds, boolean testsToo) {
        this.root = root;
        this.seconds = seconds;
        this.testsToo = testsToo;
    }

    /** Returns the seeds that failed without a mutant; there should be none. */
    Set<Long> brokenAnyway() {
        return brokenAnyway;
    }

    MutantResult run(Mutant mutant) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("keel-mutant-" + mutant.number() + "-");
        try {
            Optional<String> broken = compile(root, mutant, folder);
            return broken.isPresent() ? new MutantResult(mutant, End.INVALID, 0, 0, broken.get()) : run(mutant, folder);
        } finally {
            delete(folder);
        }
    }

    /** Compiles the changed sources into {@code classes} of a folder. Returns the reason if it fails. */
    static Optional<String> compile(Path root, Mutant mutant, Path folder) throws IOException {
        List<Path> sources = new ArrayList<>();
        try {
            for (Map.Entry<String, List<String>> file : mutant.patched(root).entrySet()) {
                Path source =
                        folder.resolve("source").resolve(Path.of(file.getKey()).getFileName());
                Files.createDirectories(source.getParent());
                Files.write(source, file.getValue());
                sources.add(source);
            }
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringWriter output = new StringWriter();
        Path classes = Files.createDirectories(folder.resolve("classes"));
        List<String> options =
                List.of("-proc:none", "-nowarn", "-parameters", "-g", "-cp", CLASS_PATH, "-d", classes.toString());
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            boolean compiled = compiler.getTask(
                            output, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
            return compiled ? Optional.empty() : Optional.of("it does not compile: " + output);
        }
    }

    private MutantResult run(Mutant mutant, Path folder) throws IOException, InterruptedException {
        if (testsToo && !mutant.tests().isEmpty()) {
            Optional<String> named = test(".*\\.(" + String.join("|", mutant.tests()) + ")", folder);
            if (named.isPresent()) {
                return new MutantResult(mutant, End.BY_TEST, 0, 0, named.get());
            }
        }
        long survived = 0;
        if (mutant.isForSimulation() || mutant.module().equals("kernel")) {
            MutantResult found = search(mutant, folder);
            if (found.end() != End.SURVIVES) {
                return found;
            }
            survived = found.seed();
        }
        if (!testsToo) {
            return new MutantResult(mutant, End.SURVIVES, survived, 0, "");
        }
        Optional<String> failed = test(ALL_TESTS, folder);
        return failed.isPresent()
                ? new MutantResult(mutant, End.BY_TEST, survived, 0, failed.get())
                : new MutantResult(mutant, End.SURVIVES, survived, 0, "");
    }

    /** Searches seed after seed. A seed that also fails without the mutant is recorded and skipped. */
    private MutantResult search(Mutant mutant, Path folder) throws IOException, InterruptedException {
        long seed = 1;
        double used = 0;
        // No test follows for such a fault, and a slow machine must reach its seed too.
        int limit = mutant.isForSimulation() ? 3 * seconds : seconds;
        while (true) {
            String[] words = search(seed, limit - used, folder);
            seed = Long.parseLong(words[1]);
            used += Double.parseDouble(words[2]);
            if (words[0].equals("SURVIVED") || used > limit) {
                return new MutantResult(mutant, End.SURVIVES, seed, used, "");
            } else if (words[0].equals("HANGS")) {
                return new MutantResult(mutant, End.HANGS_SIMULATION, seed, used, "");
            } else if (SimulationSearch.run(seed).isEmpty()) {
                return new MutantResult(mutant, End.BY_SIMULATION, seed, used, shortened(words[3]));
            }
            brokenAnyway.add(seed);
            seed++;
        }
    }

    /** Returns the words of the last line of {@link SimulationSearch}. */
    private String[] search(long firstSeed, double limit, Path folder) throws IOException, InterruptedException {
        Path output = folder.resolve("search");
        List<String> command = java(folder, "-Xmx512m");
        command.addAll(List.of(SimulationSearch.class.getName(), Double.toString(limit), Long.toString(firstSeed)));
        // The machine may be busy; the process limits its CPU time itself.
        boolean ended = run(command, output, 60L + 30L * seconds, TimeUnit.SECONDS);
        String text = Files.readString(output);
        String[] words = lastLine(text).split(" ", 4);
        if (ended && !OUTCOMES.contains(words[0])) {
            throw new IOException("unexpected output of the simulations: " + text);
        }
        return ended ? words : new String[] {"HANGS", "0", Double.toString(limit)};
    }

    private static String lastLine(String text) {
        List<String> lines = text.lines().toList();
        return lines.isEmpty() ? "" : lines.get(lines.size() - 1);
    }

    private static String shortened(String text) {
        return text.length() <= 160 ? text : text.substring(0, 160) + " ...";
    }

    /** Runs the test classes that match a pattern. Returns the first test that fails, or that a test does not end. */
    private Optional<String> test(String names, Path folder) throws IOException, InterruptedException {
        String testClasses = CLASS_PATH.substring(0, CLASS_PATH.indexOf(File.pathSeparatorChar));
        Path output = folder.resolve("trial");
        List<String> command =
                java(folder, "-Djqwik.shrinking.default=OFF", "-Dkeel.long=true", "-Dkeel.patience.seconds=30");
        command.addAll(List.of(
                TestTrial.class.getName(),
                testClasses,
                names,
                folder.resolve("jqwik").toString()));
        if (!run(command, output, TEST_MINUTES, TimeUnit.MINUTES)) {
            return Optional.of("a test that does not end");
        }
        String text = Files.readString(output);
        String last = lastLine(text);
        if (last.startsWith("FAILED ")) {
            return Optional.of(last.substring("FAILED ".length()));
        }
        if (last.startsWith("PASSED ")) {
            return Optional.empty();
        }
        throw new IOException("unexpected output of the tests: " + text);
    }

    private List<String> java(Path folder, String... options) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // The optimizing compiler would take longer than it saves.
        command.addAll(List.of("-ea", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", folder.resolve("classes") + File.pathSeparator + CLASS_PATH));
        return command;
    }

    /** Returns whether the process ended within the time limit. */
    private static boolean run(List<String> command, Path output, long time, TimeUnit unit)
            throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            return process.waitFor(time, unit);
        } finally {
            process.destroyForcibly();
        }
    }

    static void delete(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}

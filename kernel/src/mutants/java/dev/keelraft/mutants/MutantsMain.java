package dev.keelraft.mutants;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs the mutants of a module, two at a time, and prints the result of each. Run it in the module's folder, with the
 * class path of its tests, the folder of its test classes first:
 *
 * <pre>
 *   mvn -B -ntp -Pmutants                                    all modules that have some
 *   mvn -B -ntp -Pmutants -pl kernel -Dkeel.mutants=17,20-25
 * </pre>
 *
 * <p>The exit status is 0 if every mutant was found by a simulation or by a test that its entry names.
 */
public final class MutantsMain {
    private MutantsMain() {}

    /** Runs the mutants that the system properties select. */
    public static void main(String[] args) throws Exception {
        Path root = Checkout.ROOT;
        String module = root.relativize(Path.of("").toAbsolutePath()).toString();
        List<Mutant> chosen = chosen(MutantCatalog.readAll(root), module, System.getProperty("keel.mutants", ""));
        MutantRunner runner = new MutantRunner(
                root,
                Integer.getInteger("keel.mutants.seconds", 60),
                !Boolean.getBoolean("keel.mutants.simulationOnly"));
        ExecutorService workers = Executors.newFixedThreadPool(Integer.getInteger("keel.mutants.cores", 2));
        try {
            List<Future<MutantResult>> running = new ArrayList<>();
            for (Mutant mutant : chosen) {
                running.add(workers.submit(() -> printed(runner.run(mutant))));
            }
            List<MutantResult> results = new ArrayList<>();
            for (Future<MutantResult> each : running) {
                results.add(each.get());
            }
            boolean good = report(results);
            if (!runner.brokenAnyway().isEmpty()) {
                System.out.println("these seeds also fail without a mutant: " + runner.brokenAnyway());
            }
            System.exit(good && runner.brokenAnyway().isEmpty() ? 0 : 1);
        } finally {
            workers.shutdownNow();
        }
    }

    private static MutantResult printed(MutantResult result) {
        System.out.println(result);
        return result;
    }

    /** Returns the mutants of a module that a list of numbers and ranges selects; an empty list selects all. */
    static List<Mutant> chosen(List<Mutant> all, String module, String numbers) {
        List<Mutant> chosen = new ArrayList<>();
        for (Mutant mutant : all) {
            if (mutant.module().equals(module) && (numbers.isEmpty() || names(numbers, mutant.number()))) {
                chosen.add(mutant);
            }
        }
        return chosen;
    }

    private static boolean names(String numbers, int number) {
        for (String range : numbers.split(",", -1)) {
            String[] ends = range.strip().split("-", -1);
            if (Integer.parseInt(ends[0]) <= number && number <= Integer.parseInt(ends[ends.length - 1])) {
                return true;
            }
        }
        return false;
    }

    private static boolean report(List<MutantResult> results) throws IOException {
        List<String> lines = new ArrayList<>();
        results.forEach(result -> lines.add(result.toString()));
        List<MutantResult> bySimulation =
                results.stream().filter(MutantResult::isBySimulation).toList();
        List<Double> seconds =
                bySimulation.stream().map(MutantResult::cpuSeconds).sorted().toList();
        lines.add("");
        lines.add(results.size() + " mutants");
        for (MutantResult.End end : MutantResult.End.values()) {
            List<Integer> numbers = results.stream()
                    .filter(result -> result.end() == end)
                    .map(result -> result.mutant().number())
                    .toList();
            lines.add(end + ": " + numbers.size() + " " + (end == MutantResult.End.BY_SIMULATION ? "" : numbers));
        }
        if (!seconds.isEmpty()) {
            lines.add(String.format(
                    Locale.ROOT,
                    "found by simulation after %.1f CPU seconds in the median, %.1f at most",
                    seconds.get(seconds.size() / 2),
                    seconds.get(seconds.size() - 1)));
        }
        List<Integer> unexpected = results.stream()
                .filter(result -> !result.isAsExpected())
                .map(result -> result.mutant().number())
                .toList();
        lines.add("not found as the entry says: " + unexpected);
        Files.createDirectories(Path.of("target"));
        Files.write(Path.of("target", "mutants.txt"), lines);
        lines.subList(results.size(), lines.size()).forEach(System.out::println);
        return unexpected.isEmpty();
    }
}

package dev.keelraft.testsupport;

import static org.junit.platform.engine.discovery.ClassNameFilter.includeClassNamePatterns;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClasspathRoots;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the simulations and properties of a module again and again in one JVM, each time with new seeds. {@code .ci/seeds} starts it in
 * the folder of the module.
 */
final class Soak {
    private final Launcher launcher = LauncherFactory.create();
    private final List<SoakedMethod> tests;

    Soak(LauncherDiscoveryRequest request) {
        TestPlan plan = launcher.discover(request);
        tests = plan.getRoots().stream()
                .flatMap(root -> plan.getDescendants(root).stream())
                .flatMap(test -> SoakedMethod.of(test).stream())
                .sorted(Comparator.comparing(SoakedMethod::name))
                .toList();
    }

    /**
     * Without arguments, prints the weight of the module's tests. With {@code MODULE SEED SECONDS}, runs them, and prints each failure
     * and a summary. The exit status is 1 after a failure.
     */
    public static void main(String[] args) throws InterruptedException {
        // TestLogs replaces the stream.
        PrintStream console = System.out;
        Soak soak = new Soak(request()
                .selectors(selectClasspathRoots(Set.of(Path.of("target", "test-classes"))))
                .filters(includeClassNamePatterns(".*Test"))
                .build());
        if (args.length == 0) {
            console.println(soak.tests.stream().mapToInt(SoakedMethod::weight).sum());
            return;
        }
        long end =
                System.nanoTime() + Duration.ofSeconds(Long.parseLong(args[2])).toNanos();
        boolean hasPassed = soak.run(args[0], Long.parseLong(args[1]), () -> end - System.nanoTime() > 0, console);
        // A failed test may have left threads.
        System.exit(hasPassed ? 0 : 1);
    }

    /** Runs each test once, and then shares the remaining time by weight. Returns whether all have passed. */
    boolean run(String module, long seed, BooleanSupplier hasTime, PrintStream out) throws InterruptedException {
        for (SoakedMethod test : tests) {
            test.runRound(launcher, module, seed, out);
        }
        while (next().isPresent() && hasTime.getAsBoolean()) {
            next().orElseThrow().runRound(launcher, module, seed, out);
        }
        tests.forEach(test -> test.summary().ifPresent(out::println));
        return tests.stream().noneMatch(SoakedMethod::hasFailed);
    }

    private Optional<SoakedMethod> next() {
        return tests.stream()
                .filter(SoakedMethod::wantsMore)
                .min(Comparator.comparingLong(SoakedMethod::weightedNanos));
    }
}

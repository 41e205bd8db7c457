package dev.keelraft.testsupport;

import static org.junit.platform.engine.discovery.ClassNameFilter.includeClassNamePatterns;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClasspathRoots;
import static org.junit.platform.launcher.TagFilter.excludeTags;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Finds and runs the short tests of a module that use real threads, sockets or processes. They need no mark, so a new one cannot be
 * forgotten. {@code .ci/busy} starts this class in the folder of the module.
 */
final class ConcurrentTests {
    /** What a test can wait for although it starts no thread. */
    private static final Pattern WAITS = Pattern.compile("Socket|ProcessBuilder|JavaProcess|Await\\.|assertTimeout");

    /** A sampled test is a simulation, which has one thread and virtual time. */
    private static final List<String> EXCLUDED_TAGS = List.of("long", "faults", "sampled");

    private final Launcher launcher = LauncherFactory.create();

    private ConcurrentTests() {}

    /** Without arguments, prints the names of the classes. With such names, runs them; the exit status is then 1 after a failure. */
    public static void main(String[] args) throws IOException {
        // TestLogs replaces the stream.
        PrintStream console = System.out;
        ConcurrentTests tests = new ConcurrentTests();
        boolean hasPassed = true;
        if (args.length == 0) {
            for (String name : tests.classes()) {
                if (waits(name) || tests.startsThread(name)) {
                    console.println(name);
                }
            }
        } else {
            hasPassed = report(tests.run(requestFor(args)), console);
        }
        // A test may have left threads.
        System.exit(hasPassed ? 0 : 1);
    }

    private List<String> classes() {
        TestPlan plan = launcher.discover(request()
                .selectors(selectClasspathRoots(Set.of(Path.of("target", "test-classes"))))
                // BundleIT needs the release bundle.
                .filters(includeClassNamePatterns(".*Test", ".*CommandIT"), excludeTags(EXCLUDED_TAGS))
                .build());
        return plan.getRoots().stream()
                .flatMap(engine -> plan.getChildren(engine).stream())
                .flatMap(test -> test.getSource().stream())
                .map(source -> ((ClassSource) source).getClassName())
                .distinct()
                .sorted()
                .toList();
    }

    private static boolean waits(String name) throws IOException {
        Path source = Path.of("src/test/java", name.replace('.', '/') + ".java");
        return Files.exists(source) && WAITS.matcher(Files.readString(source)).find();
    }

    private boolean startsThread(String name) {
        long before = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount();
        // JUnit's timeouts start a thread of their own.
        run(requestFor(name).configurationParameter("junit.jupiter.execution.timeout.mode", "disabled"));
        return ManagementFactory.getThreadMXBean().getTotalStartedThreadCount() > before;
    }

    private static LauncherDiscoveryRequestBuilder requestFor(String... names) {
        return request()
                .selectors(Stream.of(names).map(name -> selectClass(name)).toList())
                .filters(excludeTags(EXCLUDED_TAGS));
    }

    private TestExecutionSummary run(LauncherDiscoveryRequestBuilder request) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        launcher.execute(request.build(), listener);
        return listener.getSummary();
    }

    private static boolean report(TestExecutionSummary summary, PrintStream out) {
        summary.printFailuresTo(new PrintWriter(out, true, StandardCharsets.UTF_8), 50);
        summary.getFailures()
                .forEach(failure ->
                        out.println("FAILED " + failure.getTestIdentifier().getUniqueId()));
        out.println("RAN " + summary.getTestsStartedCount());
        return summary.getTotalFailureCount() == 0;
    }
}

package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.EtcdBehaviour;
import dev.keelraft.testkit.Fault.Kind;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens the page that the build has made in a browser without a window, and uses it: {@code src/test/web/visitor.js}. */
@LongRun
class PageTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    private static final String WITHOUT = "LEASE_COUNTS_FROM_HEARTBEAT";

    @TempDir
    private Path directory;

    private static String page() throws IOException {
        return Files.readString(MODULE.resolve("target/playground.html"));
    }

    @Test
    void the_page_needs_no_network() throws IOException {
        assertThat(page()).doesNotContainPattern("(src|href)=[\"']|url\\(|@import|fetch\\(|XMLHttpRequest");
    }

    /** The widths of a screen and of a telephone. */
    @ParameterizedTest
    @CsvSource({"1280, 900", "360, 740"})
    void visitors_can_do_everything_and_see_the_same_groups_as_a_jvm(int width, int height) throws Exception {
        Optional<String> browser = browser();
        assumeTrue(browser.isPresent(), "there is no Chromium in the PATH");
        String result = result(open(browser.get(), visitedPage(), width, height));

        List<String> expected = new ArrayList<>();
        for (Story story : Stories.all()) {
            for (boolean likeEtcd :
                    story.difference().isEmpty() ? new boolean[] {false} : new boolean[] {false, true}) {
                Session session = new Session(story, likeEtcd);
                session.advance(6_000);
                String hash = Long.toHexString(session.cluster().trace().hash());
                expected.add(story.name() + " " + likeEtcd + " " + hash);
            }
        }
        expected.add("problems: none");
        assertThat(result.lines()).containsExactlyElementsOf(expected);
    }

    /** The page that the simulator writes for a failed run has the same picture, without the kernel. */
    @Test
    void the_page_of_a_failed_run_opens_at_the_broken_rule() throws Exception {
        Optional<String> browser = browser();
        assumeTrue(browser.isPresent(), "there is no Chromium in the PATH");
        String picture = SeedRun.of(brokenSeed()).picture();
        assertThat(open(browser.get(), picture, 1280, 900))
                .contains("<b>Broken rule: linearizability</b>", "aria-label=\"Member 1: ");
    }

    private static Optional<String> browser() {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .flatMap(path -> Stream.of("chromium", "chromium-browser", "google-chrome")
                        .map(name -> Path.of(path, name)))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst();
    }

    /** Returns the page with the script of the visitor in it. */
    private static String visitedPage() throws IOException {
        String errors = "<script>window.problems = []; addEventListener('error', e => problems.push(e.message));"
                + "window.seed = '" + address(brokenSeed()) + "';</script>";
        String visitor = "<script>" + Files.readString(MODULE.resolve("src/test/web/visitor.js")) + "</script>";
        return page().replace("<head>", "<head>" + errors).replace("</body>", visitor + "</body>");
    }

    private static String address(Map<String, String> options) {
        return options.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining("&"));
    }

    /** Returns a page as it is after its scripts have run. */
    private String open(String browser, String page, int width, int height) throws Exception {
        Path visited = directory.resolve("page.html");
        Files.writeString(visited, page);
        Path out = directory.resolve("out.html");
        Process process = new ProcessBuilder(
                        browser,
                        "--headless",
                        "--no-sandbox",
                        "--disable-gpu",
                        "--disable-quic",
                        "--disable-sync",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--no-first-run",
                        "--user-data-dir=" + directory.resolve("profile"),
                        "--window-size=" + width + "," + height,
                        "--virtual-time-budget=2000",
                        "--dump-dom",
                        visited.toUri().toString())
                .redirectOutput(out.toFile())
                .redirectError(directory.resolve("err.txt").toFile())
                .start();
        try {
            assertThat(process.waitFor(Await.SECONDS, TimeUnit.SECONDS))
                    .as("the browser ends")
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(out);
    }

    private static String result(String page) {
        String start = "<pre id=\"result\">";
        assertThat(page).contains(start);
        int from = page.lastIndexOf(start) + start.length();
        return page.substring(from, page.indexOf("</pre>", from)).strip();
    }

    /** Returns the options of a run that ends with a stale read, because leases last too long in it. */
    private static Map<String, String> brokenSeed() {
        SimulationOptions options = SimulationOptions.defaults()
                .withConfig(EtcdBehaviour.without(WITHOUT))
                .withKinds(EnumSet.of(Kind.ISOLATION, Kind.ONE_WAY, Kind.PAUSE, Kind.PARTITION));
        for (long seed = 1; seed < 1_000; seed++) {
            String schedule = Simulation.schedule(options, seed).toString();
            Map<String, String> values = Map.of("seed", Long.toString(seed), "schedule", schedule, "without", WITHOUT);
            Optional<Violation> violation = SeedRun.of(values).violation();
            if (violation.isPresent() && violation.get().rule() == Violation.Rule.LINEARIZABILITY) {
                return values;
            }
        }
        throw new AssertionError("no run breaks the rule");
    }
}

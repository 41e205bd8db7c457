package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the kernel with etcd's raft library on new random scripts: builds the recorder in
 * {@code src/conformance/go}, which runs the scripts with that library.
 *
 * <p>Skipped, with the reason, if Go is missing or too old, or if its module cache lacks the library ({@code go mod
 * download} in that folder fetches it; the test itself does not use the network). {@code -Dkeel.seed=N}
 * selects another batch, {@code -Dkeel.conformance.scripts=N} sets its size.
 */
@LongRun
class RecordedAfreshTest {
    private static final Path BASE = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    private static final Path SOURCES = BASE.resolve("src/conformance/go");
    private static final String RECORDER = BASE.resolve("target/recorder").toString();
    private static final int TIMEOUT_SECONDS = 300;

    private record Outcome(int exitCode, String output) {}

    /** Keeps the scripts if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @BeforeEach
    void build() throws IOException, InterruptedException {
        Outcome modules;
        try {
            modules = run("go", "mod", "download");
        } catch (IOException e) {
            skip("no Go on this machine: " + e.getMessage());
            return;
        }
        if (modules.exitCode() != 0) {
            skip("Go cannot find the modules that the recorder needs: " + modules.output());
        }
        // A failure from here on is a fault of the recorder, so the test is not skipped.
        succeed("go", "build", "-buildvcs=false", "-o", RECORDER, ".");
    }

    @Test
    @Sampled
    void random_scripts_recorded_afresh_print_what_etcds_library_prints() throws IOException, InterruptedException {
        Seeds seeds = Seeds.of(Integer.getInteger("keel.conformance.scripts", 200));
        long seed = seeds.first();
        System.out.printf("conformance: recording %d scripts; repeat with -Dkeel.seed=%d%n", seeds.count(), seed);

        succeed(RECORDER, "fuzz", "-seed", "" + seed, "-scripts", "" + seeds.count(), "-out", directory + "/afresh");

        ConformanceReport report = ConformanceReport.ofDirectory(directory.resolve("afresh"));
        assertThat(report.runs()).hasSize(seeds.count());
        ConformanceTest.check(report);
    }

    @Test
    void what_is_on_record_for_scenarios_and_stories_is_what_etcds_library_still_prints()
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(RECORDER, "check"));
        ConformanceReport.scripts(ConformanceTest.scenarios()).forEach(path -> command.add(path.toString()));

        assertThat(succeed(command.toArray(String[]::new))).contains(command.size() - 2 + " scripts, 0 outputs differ");
    }

    private static void skip(String why) {
        System.out.println("conformance: no fresh recordings: " + why);
        abort("skipped: " + why);
    }

    private String succeed(String... command) throws IOException, InterruptedException {
        Outcome outcome = run(command);
        assertThat(outcome.exitCode())
                .as("%s %s: %s", command[0], command[1], outcome.output())
                .isZero();
        return outcome.output();
    }

    private Outcome run(String... command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(directory, "output", "");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(SOURCES.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("GOPROXY", "off");
        builder.environment().put("GOTOOLCHAIN", "local");
        builder.environment().put("GOFLAGS", "-mod=readonly");
        Process process = builder.start();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError(
                    command[0] + " " + command[1] + " did not end within " + TIMEOUT_SECONDS + " seconds");
        }
        return new Outcome(process.exitValue(), Files.readString(output).trim());
    }
}

package dev.keelraft.loop.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Schedule;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testsupport.LongRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The simulator finds each usual mistake of a host soon, and says what the host must do. */
@LongRun
class MistakesTest {
    private static final long FIRST_SEED = Long.getLong("keel.mistakes.seed", 1);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void a_run_of_the_first_20_fails_and_names_the_duty(Mistake mistake) throws Exception {
        assertThat(firstFailure(mistake, mistake.options(directory))).contains(mistake.duty);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ANY, names = "(APPLIES|ANSWERS|SERVES|LEADER|ENCODES|RESTORES).*")
    void so_does_a_run_with_the_service_of_a_user(Mistake mistake) throws Exception {
        assertThat(firstFailure(mistake, Accounts.in(mistake.options(directory), Accounts::new)))
                .contains(mistake.duty);
    }

    @ParameterizedTest
    @EnumSource(names = {"ENCODES_ON_A_DISK_THREAD", "ENCODES_ON_ITS_OWN_THREAD"})
    void a_state_that_another_thread_encodes_fails_most_runs(Mistake mistake) throws Exception {
        SimulationOptions options = Accounts.in(mistake.options(directory), Accounts::new);
        assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + 20)
                        .mapToObj(seed -> Simulation.run(options, seed).toString()))
                .filteredOn(report -> report.contains(mistake.duty))
                .hasSizeGreaterThan(10);
    }

    private static String firstFailure(Mistake mistake, SimulationOptions options) {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + 20; seed++) {
            Report report = Simulation.run(options, seed);
            if (report.violation().isPresent()) {
                System.out.println(mistake + ", " + report);
                return report.toString();
            }
        }
        return "no run fails";
    }

    @Test
    void one_call_shrinks_a_failure_writes_its_picture_and_says_what_repeats_it() throws Exception {
        SimulationOptions options = Mistake.NEVER_SYNCS.options(directory);
        String text = String.valueOf(catchThrowable(() -> Simulation.check(options, 1)));
        Matcher hint = Pattern.compile(
                        "Simulation.check\\(options(?:.withClients.(\\d+)..withThinkMillis.(\\d+)..withMillis.(\\d+).)?, 1L, Schedule.parse\\(\"(.*)\"\\)\\);\\R.* open (.*)")
                .matcher(text);
        assertThat(hint.find()).as(text).isTrue();

        Schedule smallest = Schedule.parse(hint.group(4));
        assertThat(smallest.faults())
                .hasSizeLessThan(Simulation.schedule(options, 1).faults().size());
        assertThat(Files.readString(Path.of(hint.group(5))))
                .contains(Mistake.NEVER_SYNCS.duty)
                .doesNotContain("--seed");
        SimulationOptions lighter = hint.group(1) == null
                ? options
                : options.withClients(Integer.parseInt(hint.group(1)))
                        .withThinkMillis(Integer.parseInt(hint.group(2)))
                        .withMillis(Integer.parseInt(hint.group(3)));
        assertThat(text)
                .contains(Simulation.run(lighter, 1, smallest)
                        .violation()
                        .orElseThrow()
                        .getMessage());
        assertThatThrownBy(() -> Simulation.run(options, 1).check()).hasMessageNotContaining("--seed");
        Simulation.check(SimulatedLoop.OPTIONS, 1, smallest);
    }
}

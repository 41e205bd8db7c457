package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Schedule;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The simulator finds each usual mistake of a host soon, and says what the host must do. */
class MistakesTest {
    /** With {@code -Dkeel.mistakes.runs=100}, the test also prints how many of that many runs fail. */
    private static final int COUNTED_RUNS = Integer.getInteger("keel.mistakes.runs", 0);

    @ParameterizedTest
    @EnumSource
    void a_run_of_the_first_20_fails_and_names_the_duty(Mistake mistake, @TempDir Path directory) throws Exception {
        try (URLClassLoader copy = mistake.compile(directory)) {
            SimulationOptions options = Mistake.optionsOf(copy);
            if (COUNTED_RUNS > 0) {
                List<String> all = failures(options, COUNTED_RUNS).toList();
                long named =
                        all.stream().filter(text -> text.contains(mistake.duty)).count();
                System.out.println(mistake + ": " + all.size() + " runs fail, " + named + " name the duty");
            }
            assertThat(failures(options, 20).findFirst().orElse("no run fails")).contains(mistake.duty);
        }
    }

    private static Stream<String> failures(SimulationOptions options, int runs) {
        return Stream.iterate(1L, seed -> seed + 1)
                .limit(runs)
                .map(seed -> Simulation.run(options, seed))
                .filter(report -> report.violation().isPresent())
                .map(Report::toString);
    }

    @Test
    void one_call_shrinks_a_failure_writes_its_picture_and_says_what_repeats_it(@TempDir Path directory)
            throws Exception {
        try (URLClassLoader copy = Mistake.NEVER_SYNCS.compile(directory)) {
            SimulationOptions options = Mistake.optionsOf(copy);
            String text = String.valueOf(catchThrowable(() -> Simulation.check(options, 1)));
            Matcher hint = Pattern.compile(
                            "Simulation.check\\(options, 1L, Schedule.parse\\(\"(.*)\"\\)\\);\\R.* open (.*)")
                    .matcher(text);
            assertThat(hint.find()).as(text).isTrue();

            Schedule smallest = Schedule.parse(hint.group(1));
            assertThat(smallest.faults())
                    .hasSizeLessThan(Simulation.schedule(options, 1).faults().size());
            assertThat(Files.readString(Path.of(hint.group(2))))
                    .contains(Mistake.NEVER_SYNCS.duty)
                    .doesNotContain("--seed");
            assertThat(catchThrowable(() -> Simulation.check(options, 1, smallest)))
                    .hasToString(text);
            assertThatThrownBy(() -> Simulation.run(options, 1).check()).hasMessageNotContaining("--seed");
            Simulation.check(SimulatedLoop.OPTIONS, 1, smallest);
        }
    }
}

package dev.keelraft.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.bank.HeapBank;
import dev.keelraft.simulator.Story.Kind;
import dev.keelraft.simulator.Story.Step;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A run ends with a member that stays broken. */
class BrokenMemberTest {
    private static final Service<HeapBank> BANK = new Service<>(
            directory -> new HeapBank(), false, Map.of(), Optional.empty(), Optional.empty(), Jobs.none());
    private static final Step COMMAND = new Step(Kind.COMMAND, 0, "open a 100 Ada".getBytes(UTF_8), 0);

    private static Step step(Kind kind, int place) {
        return new Step(kind, place, new byte[0], 0);
    }

    private static Run.Result run(Step... steps) {
        return Run.of(BANK, new Story(1, List.of(steps)), Optional.empty());
    }

    @Test
    void each_story_has_commands_after_its_permanent_fault() {
        List<Kind> kinds = Story.of(1, BankSimulationTest::command, false, false).steps().stream()
                .map(Step::kind)
                .dropWhile(kind -> !Kind.PERMANENT.contains(kind))
                .toList();

        assertThat(kinds.stream().skip(1)).isNotEmpty().containsOnly(Kind.COMMAND);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "STAYS_.*")
    void the_other_two_members_serve(Kind fault) {
        Run.Result result = run(step(fault, 0), COMMAND);

        assertThat(result.problem()).isEmpty();
        assertThat(result.commands()).isOne();
    }

    @ParameterizedTest
    @EnumSource(names = {"STAYS_DOWN", "STAYS_CUT_OFF", "STAYS_DEAF", "STAYS_MUTE"})
    void the_fault_does_not_end_so_a_second_one_fails_the_run(Kind fault) {
        assertThat(run(step(fault, 0), step(Kind.KILL, 1), COMMAND).problem())
                .hasValueSatisfying(
                        problem -> assertThat(problem).hasMessageContaining("does not serve with one broken member"));
    }
}

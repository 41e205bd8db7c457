package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.Snapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a rule of the checker that simulations rarely reach. */
class SafetyCheckerTest {
    /** A founder that has restarted knows only four of five members at index 4. */
    @Test
    void only_snapshots_among_the_bootstrap_entries_may_differ() {
        SimulationOptions options = SimulationOptions.defaults().withMembers(5);
        Dice dice = new Dice(1);
        SafetyChecker checker = new SimulatedCluster(
                        options, Setup.draw(options, 1, dice), Schedule.draw(options, 1), dice)
                .safetyChecker();
        checker.snapshot(snapshot(4, 4));
        checker.snapshot(snapshot(4, 5));
        checker.snapshot(snapshot(5, 4));
        assertThatThrownBy(() -> checker.snapshot(snapshot(5, 5))).hasMessageContaining("differ at index 5");
    }

    private static Snapshot snapshot(long index, int dataBytes) {
        return new Snapshot(index, 1, ConfState.of(List.of(1L)), new byte[dataBytes]);
    }
}

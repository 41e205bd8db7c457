package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testkit.Fault;
import dev.keelraft.testkit.Report;
import dev.keelraft.testkit.Schedule;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testsupport.LongRun;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulations with known seeds and schedules. */
@ExtendWith(QuietHosts.class)
class SimulatedSchedulesTest {
    @Test
    @LongRun
    void the_same_seed_gives_the_same_run() {
        for (long seed = 1; seed <= 5; seed++) {
            Report once = Simulation.run(SimulationTest.hosts(seed), seed);
            Report again = Simulation.run(SimulationTest.hosts(seed), seed);
            assertThat(again.traceHash()).as("seed %d", seed).isEqualTo(once.traceHash());
        }
    }

    /**
     * The log of a group of one begins after a snapshot. Without the second voter no entry is committed, and the second
     * voter accepts no snapshot that does not name it.
     */
    @Test
    @LongRun
    void a_second_voter_joins_a_group_of_one_that_has_released_its_log() {
        Fault addVoter = new Fault(10_000, Fault.Kind.JOINT_CHANGE, 0, 1, 0, 0);
        for (long seed = 1; seed <= 20; seed++) {
            SimulationOptions one = SimulationTest.hosts(seed).withMembers(1).withMillis(12_000);
            Simulation.run(one, seed, new Schedule(List.of(addVoter))).check();
        }
    }

    /** A host that took itself for the only voter campaigned with each tick, and the group had no leader. */
    @Test
    void a_member_that_is_alone_in_one_half_of_a_joint_configuration_lets_others_lead() {
        long seed = 219_692_648_058L;
        Simulation.run(SimulationTest.hosts(seed), seed).check();
    }

    /** The candidate loses an entry with its power, and then gets copies of the pre-votes that were granted before. */
    @Test
    void old_pre_votes_for_a_longer_log_break_no_rule() {
        long seed = 481_316_668_028L;
        Simulation.run(SimulationTest.hosts(seed), seed).check();
    }
}

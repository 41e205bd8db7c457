package dev.keelraft.groups;

import dev.keelraft.testkit.Simulation;
import dev.keelraft.testsupport.Sampled;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The host keeps all rules of the simulator, in each of its groups. */
@Sampled
class HostPropertyTest {
    @Property(tries = 100)
    void no_rule_is_violated(@ForAll Random random) {
        long seed = random.nextLong();
        Simulation.check(SimulatedHost.options(seed), seed);
    }

    @Example
    void a_leader_may_step_down_although_an_earlier_process_of_a_peer_has_answered() {
        long seed = 500_767;
        Simulation.check(SimulatedHost.options(seed), seed);
    }
}

package dev.keelraft.multiraft.internal.loop;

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
    void a_leader_gets_the_ticks_of_a_silence_once_although_two_processes_fail_together() {
        long seed = 199;
        Simulation.check(SimulatedHost.options(seed), seed);
    }

    @Example
    void a_joiner_that_knows_no_founder_begins_no_catalog() {
        long seed = -5522859559851686391L;
        Simulation.check(SimulatedHost.options(seed), seed);
    }

    @Example
    void the_groups_begin_although_the_catalog_refuses_their_first_creation() {
        long seed = 110;
        Simulation.check(SimulatedHost.options(seed), seed);
    }
}

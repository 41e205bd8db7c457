package dev.keelraft.wal.example;

import dev.keelraft.testkit.Simulation;
import dev.keelraft.testsupport.Sampled;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The loop keeps all rules of the simulator. */
@Sampled
class AsyncLoopPropertyTest {
    @Property(tries = 200)
    void no_rule_is_violated(@ForAll Random random) {
        Simulation.check(SimulatedLoop.OPTIONS, random.nextLong());
    }

    @Property(tries = 50)
    void nor_with_the_service_of_a_user(@ForAll Random random) {
        Simulation.check(Accounts.in(SimulatedLoop.OPTIONS, Accounts::new), random.nextLong());
    }
}

package dev.keelraft.wal.example;

import dev.keelraft.testkit.Simulation;
import dev.keelraft.testsupport.Sampled;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** The loop keeps all rules of the simulator. */
@Sampled
class AsyncLoopPropertyTest {
    @Property(tries = 200, shrinking = ShrinkingMode.OFF)
    void no_rule_is_violated(@ForAll long seed) {
        Simulation.check(SimulatedLoop.OPTIONS, seed);
    }
}

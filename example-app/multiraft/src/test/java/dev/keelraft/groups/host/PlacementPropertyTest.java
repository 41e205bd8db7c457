package dev.keelraft.groups.host;

import dev.keelraft.testsupport.Sampled;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Operators move, lose and replace members at random, under load and with faults. */
@Sampled
class PlacementPropertyTest {
    @Property(tries = 100)
    void no_write_is_lost_no_read_is_stale_and_each_answer_is_true(@ForAll Random random) {
        long seed = random.nextLong();
        try {
            new RandomMoves(seed).run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("new RandomMoves(" + seed + "L).run() fails", e);
        }
    }
}

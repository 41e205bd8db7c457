package dev.keelraft.wal;

import dev.keelraft.testsupport.Sampled;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Drives many groups through the public calls, and checks the bounds of {@code wal/README.md} besides the data. */
class BoundsTest {
    @Property(tries = 100, shrinking = ShrinkingMode.OFF)
    @Sampled
    void a_log_keeps_its_data_and_its_bounds_and_always_opens_again(@ForAll Random random) {
        long seed = random.nextLong();
        try {
            new BoundsWalk(seed).run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("new BoundsWalk(" + seed + "L): " + e, e);
        }
    }
}

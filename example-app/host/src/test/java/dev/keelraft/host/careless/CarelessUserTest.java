package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Simulates careless users and operators: see {@link CarelessRun}. {@code -Dkeel.mistakes=NAME,...} allows only some
 * mistakes.
 */
@Sampled
@ExtendWith(QuietHosts.class)
class CarelessUserTest {
    private static final List<Mistake> MISTAKES = Optional.ofNullable(System.getProperty("keel.mistakes"))
            .map(names -> Stream.of(names.split(",", -1)).map(Mistake::valueOf).toList())
            .orElse(List.of(Mistake.values()));

    @Test
    void a_mistake_costs_at_most_its_own_group_on_its_own_member() {
        int runs = Runs.ofSimulation(20, 50);
        long mistakes = 0;
        for (long seed = Runs.firstSeed(); seed < Runs.firstSeed() + runs; seed++) {
            try {
                mistakes += new CarelessRun(seed, MISTAKES).run().size() - 1;
            } catch (AssertionError e) {
                throw new AssertionError("-Dkeel.seed=" + seed + " " + e.getMessage(), e.getCause());
            }
        }
        System.out.println("CarelessUserTest: " + runs + " runs from seed " + Runs.firstSeed() + " on, " + mistakes
                + " single mistakes");
    }

    @Test
    void the_same_seed_gives_the_same_run() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(new CarelessRun(seed, MISTAKES).run()).isEqualTo(new CarelessRun(seed, MISTAKES).run());
        }
    }
}

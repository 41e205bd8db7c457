package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Simulates careless users and operators: see {@link CarelessRun}. {@code -Dkeel.mistakes=NAME,...} allows only some
 * mistakes.
 */
@ExtendWith(QuietHosts.class)
class CarelessUserTest {
    private static final List<Mistake> MISTAKES = Optional.ofNullable(System.getProperty("keel.mistakes"))
            .map(names -> Stream.of(names.split(",", -1)).map(Mistake::valueOf).toList())
            .orElse(List.of(Mistake.values()));

    @Test
    @Sampled
    void a_mistake_costs_at_most_its_own_group_on_its_own_member() {
        Seeds seeds = Seeds.of(10, 50);
        LongAdder mistakes = new LongAdder();
        SqlitePath.Coverage coverage = new SqlitePath.Coverage();
        Seeds.Run one = seed -> {
            CarelessRun run = new CarelessRun(seed, MISTAKES);
            mistakes.add(run.run().size() - 1);
            coverage.add(run.files.uses);
        };
        seeds.forEach(one);
        System.out.println("CarelessUserTest: " + seeds + ", " + mistakes + " single mistakes; " + coverage);
        if (Runs.hasFixedSeeds() && MISTAKES.size() == Mistake.values().length) {
            coverage.complete(one);
        }
    }

    @Test
    @LongRun
    void the_same_seed_gives_the_same_run() {
        for (long seed = 3; seed <= 5; seed++) {
            assertThat(new CarelessRun(seed, MISTAKES).run()).isEqualTo(new CarelessRun(seed, MISTAKES).run());
        }
    }
}

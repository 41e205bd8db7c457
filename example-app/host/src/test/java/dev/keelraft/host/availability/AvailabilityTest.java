package dev.keelraft.host.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SqlitePath;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The simulation of availability: see {@link AvailabilityRun}. {@code -Dkeel.themes=NAME,...} allows only some
 * {@linkplain Theme themes}.
 */
@ExtendWith(QuietHosts.class)
class AvailabilityTest {

    private static final Set<Theme> THEMES = Optional.ofNullable(System.getProperty("keel.themes"))
            .map(names -> EnumSet.copyOf(
                    Stream.of(names.split(",", -1)).map(Theme::valueOf).toList()))
            .orElse(EnumSet.allOf(Theme.class));

    @Test
    @Sampled
    void while_a_majority_with_the_data_runs_each_group_serves_and_each_health_is_true() {
        Seeds seeds = Seeds.of(10, 70);
        SqlitePath.Coverage coverage = new SqlitePath.Coverage();
        Seeds.Run one = seed -> {
            AvailabilityRun run = new AvailabilityRun(seed, THEMES);
            run.run();
            coverage.add(run.files.uses);
        };
        seeds.forEach(one);
        System.out.println("AvailabilityTest: " + seeds + "; " + coverage);
        if (Runs.hasFixedSeeds() && THEMES.size() == Theme.values().length) {
            coverage.complete(one);
        }
    }

    @Test
    @LongRun
    void the_same_seed_gives_the_same_run() {
        for (long seed = 3; seed <= 5; seed++) {
            assertThat(new AvailabilityRun(seed, THEMES).run()).isEqualTo(new AvailabilityRun(seed, THEMES).run());
        }
    }
}

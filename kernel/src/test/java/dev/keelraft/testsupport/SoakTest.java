package dev.keelraft.testsupport;

import static dev.keelraft.testsupport.SoakedMethod.SEEDS_PER_ROUND;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class SoakTest {
    private static final long SEED = 1L << 40;
    private static final List<Long> SEEN = new ArrayList<>();

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    /** Only the tests below run these methods. */
    static class Subjects {
        @Test
        @Sampled
        void simulation() {
            Seeds.of(2).forEach(seed -> {
                SEEN.add(seed);
                assertThat(seed).isNotEqualTo(SEED + SEEDS_PER_ROUND + 1);
            });
        }

        @Test
        @Sampled
        void withoutSeeds() {
            SEEN.add(0L);
        }

        @Test
        @Sampled
        void withoutTool() {
            abort("no tool");
        }

        @Property(tries = 5, edgeCases = EdgeCasesMode.NONE)
        void property(@ForAll long value) {
            SEEN.add(value);
        }
    }

    @Test
    void a_simulation_continues_with_new_seeds_after_a_failure() throws InterruptedException {
        long second = SEED + SEEDS_PER_ROUND;
        long third = second + SEEDS_PER_ROUND;

        assertThat(passes("simulation", 3)).isFalse();

        assertThat(SEEN).containsExactly(SEED, SEED + 1, second, second + 1, third, third + 1);
        assertThat(output.toString(UTF_8)).contains("#simulation' -Dkeel.seed=" + second, " 4 runs", " 1 failed");
    }

    @Test
    void a_property_gets_new_values_in_each_round_and_the_seed_repeats_them() throws InterruptedException {
        assertThat(passes("property(long)", 2)).isTrue();
        List<Long> values = List.copyOf(SEEN);
        assertThat(values.subList(0, 5)).isNotEqualTo(values.subList(5, 10));

        assertThat(passes("property(long)", 2)).isTrue();
        assertThat(SEEN).isEqualTo(values);
    }

    @Test
    void a_test_that_takes_no_seeds_runs_once() throws InterruptedException {
        assertThat(passes("withoutSeeds", 3)).isTrue();
        assertThat(SEEN).hasSize(1);
    }

    @Test
    void a_skipped_test_is_reported_with_its_reason() throws InterruptedException {
        assertThat(passes("withoutTool", 3)).isTrue();
        assertThat(output.toString(UTF_8)).startsWith("SKIPPED").contains("no tool");
    }

    private boolean passes(String method, int rounds) throws InterruptedException {
        SEEN.clear();
        Soak soak = new Soak(request()
                .selectors(selectMethod(Subjects.class.getName() + "#" + method))
                .build());
        AtomicInteger left = new AtomicInteger(rounds);
        Properties before = System.getProperties();
        System.setProperties((Properties) before.clone());
        System.clearProperty("keel.sim.runs");
        try {
            return soak.run("kernel", SEED, () -> left.decrementAndGet() > 0, new PrintStream(output, true, UTF_8));
        } finally {
            System.setProperties(before);
        }
    }
}

package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.testkit.Program;
import dev.keelraft.loop.testkit.SimulatedLoop;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.Site;
import dev.keelraft.wal.Wal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Runs the recipes of {@code example-app/loop/docs/recipes.md}. */
class RecipesTest {
    private final Leases leases = new Leases(2);

    @Test
    void the_time_of_the_state_passes_and_never_overtakes_the_real_time() {
        AtomicLong latest = new AtomicLong();
        SimulationOptions options = SimulatedLoop.withService(
                        () -> new Leases(2),
                        random -> "take c%d %d %s"
                                .formatted(random.nextInt(3), random.nextInt(1000), random.nextBoolean() ? "a" : "A")
                                .getBytes(UTF_8),
                        _ -> new byte[1],
                        _ -> true)
                .withHostsOfRun(() -> SimulatedLoop.hosts(site -> new Clock(site, latest)));

        for (long seed = 1; seed <= 5; seed++) {
            Simulation.check(options, seed);
        }

        assertThat(latest).hasValueGreaterThan(Leases.LEASE_SECONDS);
    }

    private static final class Clock implements Program {
        private final Site site;
        private final AtomicLong latest;
        private Optional<AsyncLoop> loop = Optional.empty();

        Clock(Site site, AtomicLong latest) {
            this.site = site;
            this.latest = latest;
        }

        @Override
        public void start(AsyncLoop started, Wal wal) {
            loop = Optional.of(started);
        }

        @Override
        public void lead(Leadership leadership) {
            Leases.keepTime(leadership, job -> site.later(1000, job));
            var _ = loop.orElseThrow().query(new byte[1], 0).thenAccept(outcome -> check(outcome.result()));
        }

        private void check(byte[] answer) {
            long seconds = Long.parseLong(new String(answer, UTF_8));
            latest.accumulateAndGet(seconds, Math::max);
            if (1000 * seconds > site.millis()) {
                site.violated("TIME", "the state is at second " + seconds + " after " + site.millis() + " ms");
            }
        }
    }

    @Test
    void a_lease_ends_by_the_time_of_the_state() {
        assertThat(apply("take ann 1 db", "second", "second", "take bob 1 db")).isEqualTo("held");
        assertThat(apply("second", "take bob 2 db")).isEqualTo("taken");
    }

    @Test
    void a_repeated_command_gets_its_first_result_and_a_late_one_has_no_effect() {
        assertThat(apply("take ann 2 db", "take ann 2 db")).isEqualTo("taken");
        assertThat(apply("take ann 1 queue")).isEqualTo("outdated");
        assertThat(apply("take bob 1 queue")).isEqualTo("taken");
    }

    @Test
    void a_new_rule_begins_with_its_command_and_an_old_member_stops_there() throws IOException {
        assertThat(apply("take ann 1 db", "take ann 2 DB")).isEqualTo("taken");
        assertThat(apply("use 2", "take ann 3 Db")).isEqualTo("held");

        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        leases.capture().writeTo(snapshot);
        assertThatThrownBy(() -> new Leases(1).apply(1, "use 2".getBytes(UTF_8)))
                .hasMessageContaining("upgrade");
        assertThatThrownBy(() -> new Leases(1).restore(new ByteArrayInputStream(snapshot.toByteArray())))
                .hasMessageContaining("upgrade");
    }

    /** Returns the last result. */
    private String apply(String... commands) {
        byte[] result = {};
        for (String command : commands) {
            result = leases.apply(1, command.getBytes(UTF_8));
        }
        return new String(result, UTF_8);
    }
}

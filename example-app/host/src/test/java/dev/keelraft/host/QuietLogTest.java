package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Fleet;
import dev.keelraft.host.fixtures.Fleet.Pod;
import dev.keelraft.host.fixtures.LogLines;
import java.util.List;
import java.util.logging.Level;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Routine work on nodes logs no warning. {@code DeploymentTest} of keel-tool adds TCP, TLS and the JDK's own output. */
class QuietLogTest {
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_slow_start_a_rolling_restart_and_replacements_log_no_warning(long seed) {
        try (LogLines warnings = new LogLines(RaftHost.class.getPackageName(), Level.WARNING)) {
            // Threads of earlier tests may still log.
            Thread own = Thread.currentThread();
            warnings.setFilter(line -> Thread.currentThread().equals(own));
            Fleet fleet = new Fleet(seed);
            List<Pod> pods = List.of(fleet.add(0), fleet.add(1), fleet.add(2));
            for (Pod pod : pods) {
                fleet.pass(15_000);
                pod.start();
            }
            fleet.requireVoters(pods, pods);
            for (Pod pod : pods) {
                pod.kill();
                startLater(pod, fleet, pods);
            }
            fleet.hosts.answer(pods.get(0).tool("remove", pods.get(2).id));
            for (Pod pod : List.of(pods.get(2), pods.get(0))) {
                pod.wipe();
                startLater(pod, fleet, pods);
            }

            assertThat(warnings.messages).isEmpty();
        }
    }

    private static void startLater(Pod pod, Fleet fleet, List<Pod> all) {
        fleet.pass(15_000);
        pod.start();
        fleet.requireVoters(all, all);
    }
}

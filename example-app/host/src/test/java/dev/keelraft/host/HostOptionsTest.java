package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What the settings do is in {@link HostOnFilesTest}. */
class HostOptionsTest {
    @Test
    void the_defaults_are_those_of_the_documentation() {
        HostOptions options = HostOptions.defaults();
        assertThat(options.tick()).isEqualTo(Duration.ofMillis(100));
        assertThat(options.electionTicks()).isEqualTo(10);
        assertThat(options.maxEntryBytes()).isEqualTo(1 << 20);
        assertThat(options.snapshotLogBytes()).isEqualTo(64 << 20);
        assertThat(options.requestTimeout()).isEqualTo(Duration.ofSeconds(5));
        assertThat(options.loopThreads())
                .isEqualTo(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
        assertThat(options.threads()).isEmpty();
    }

    @Test
    void each_setting_is_kept() {
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(7))
                .electionTicks(20)
                .maxEntryBytes(3000)
                .snapshotLogBytes(5000)
                .requestTimeout(Duration.ofSeconds(9))
                .loopThreads(7)
                .build();
        assertThat(options.tick()).isEqualTo(Duration.ofMillis(7));
        assertThat(options.electionTicks()).isEqualTo(20);
        assertThat(options.maxEntryBytes()).isEqualTo(3000);
        assertThat(options.snapshotLogBytes()).isEqualTo(5000);
        assertThat(options.requestTimeout()).isEqualTo(Duration.ofSeconds(9));
        assertThat(options.loopThreads()).isEqualTo(7);
    }

    @Test
    void a_host_that_is_turned_by_hand_has_one_loop() {
        HostOptions options =
                HostOptions.builder().loopThreads(7).turnedByHand(() -> {}).build();
        assertThat(options.loopThreads()).isEqualTo(1);
    }

    @Test
    void a_host_without_a_thread_for_its_groups_is_refused() {
        assertThatThrownBy(() -> HostOptions.builder().loopThreads(0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("loopThreads must be at least 1");
    }

    @Test
    void a_tick_without_length_is_refused() {
        for (Duration tick : new Duration[] {Duration.ZERO, Duration.ofNanos(-1)}) {
            assertThatThrownBy(() -> HostOptions.builder().tick(tick))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(tick.toString());
        }
    }
}

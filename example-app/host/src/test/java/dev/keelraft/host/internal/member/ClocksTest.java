package dev.keelraft.host.internal.member;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.protocol.Report;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClocksTest {
    private static final long MILLIS = 1_000_000;
    private static final long NOW = 9_000 * MILLIS;

    private final Clocks clocks = new Clocks();

    private void hear(int highestFormat, long askedNanos, long epochMillis) {
        Report report = new Report(
                2,
                1,
                Report.Condition.SOUND,
                1,
                1,
                highestFormat,
                false,
                0,
                false,
                List.of(),
                0,
                askedNanos,
                epochMillis);
        clocks.heard(report, () -> NOW);
    }

    @Test
    void a_slow_answer_is_no_sign_of_a_slow_clock() {
        hear(Report.HIGHEST_FORMAT, 1_000 * MILLIS, 2_000);

        Clocks.Reading reading = requireNonNull(clocks.of(2, NOW, 9_000));
        assertThat(List.of(reading.leastMillis(), reading.mostMillis())).containsExactly(-7_000L, 1_000L);
    }

    @Test
    void a_report_that_answers_no_request_of_this_process_is_no_reading() {
        hear(Report.HIGHEST_FORMAT, 0, 9_000);
        hear(Report.HIGHEST_FORMAT, NOW + 1, 9_000);

        assertThat(clocks.of(2, NOW, 9_000)).isNull();
    }

    @Test
    void a_reading_ends_when_the_own_wall_clock_jumps() {
        hear(Report.HIGHEST_FORMAT, NOW, 9_000);

        assertThat(clocks.of(2, NOW + 60_000 * MILLIS, 69_000)).isNotNull();
        assertThat(clocks.of(2, NOW, 69_000)).isNull();
        assertThat(clocks.of(2, NOW, -69_000)).isNull();
    }

    @Test
    void a_member_of_the_last_release_agrees_with_any_clock() {
        hear(Report.CLOCK_FORMAT - 1, 0, 0);

        Clocks.Reading reading = requireNonNull(clocks.of(2, NOW, 9_000));
        assertThat(reading.leastMillis()).isLessThan(-(1L << 50));
        assertThat(reading.mostMillis()).isGreaterThan(1L << 50);
    }
}

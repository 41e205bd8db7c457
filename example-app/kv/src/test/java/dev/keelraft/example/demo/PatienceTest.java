package dev.keelraft.example.demo;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PatienceTest {
    private static final long ALMOST = Patience.LIMIT.toNanos() - 1;

    private long progress;
    private long nanos;
    private final Patience patience = new Patience(() -> progress, () -> nanos);

    @Test
    void a_wait_lasts_for_as_long_as_there_is_progress() {
        for (int step = 0; step < 100; step++) {
            progress++;
            assertThat(patience.lasts()).isTrue();
            nanos += ALMOST;
            assertThat(patience.lasts()).isTrue();
        }
        nanos++;
        assertThat(patience.lasts()).isFalse();
    }

    /** A member that does not answer each time seems to go back and forth. */
    @Test
    void a_return_to_an_earlier_maximum_is_no_progress() {
        progress = 5;
        assertThat(patience.lasts()).isTrue();
        progress = 0;
        nanos += ALMOST;
        assertThat(patience.lasts()).isTrue();
        progress = 5;
        nanos++;
        assertThat(patience.lasts()).isFalse();
    }
}

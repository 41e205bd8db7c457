package dev.keelraft.groups.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BacklogTest {
    @Test
    void a_state_that_has_caught_up_by_a_copy_takes_writes_although_its_speed_is_unknown() {
        Clock clock = new Clock(10, () -> Environment.NO_CLOCK);
        Backlog backlog = new Backlog(clock);
        assertThat(backlog.admits(backlog.lagTicks(0, 5), 0)).isTrue();
        clock.now += clock.timeout;
        assertThat(backlog.admits(backlog.lagTicks(0, 5), 0)).isFalse();

        assertThat(backlog.admits(backlog.lagTicks(5, 5), 0)).isTrue();
    }
}

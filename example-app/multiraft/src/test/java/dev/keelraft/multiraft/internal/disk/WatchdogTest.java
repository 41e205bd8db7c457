package dev.keelraft.multiraft.internal.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.internal.model.Events;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WatchdogTest {
    private final Watchdog watchdog = new Watchdog(10, new Events() {});

    @Test
    void a_flood_of_one_failure_does_not_hide_the_stack_trace_of_another() {
        long lines = IntStream.range(0, 1000)
                .filter(group -> watchdog.takeLine(new IllegalStateException("the database is closed")))
                .count();

        assertThat(lines).isEqualTo(Watchdog.MAX_LINES_AT_ONCE + 1);
        assertThat(watchdog.takeLine(new IllegalStateException("a bug"))).isTrue();
    }
}

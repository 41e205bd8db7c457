package dev.keelraft.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeadlineTest {
    @Test
    @LongRun
    void a_command_that_hangs_is_given_up_but_not_while_it_asks_the_operator() {
        Semaphore disk = new Semaphore(0);
        AtomicInteger seconds = new AtomicInteger();
        try {
            assertThatThrownBy(() -> Deadline.run(1, () -> seconds.incrementAndGet() == 1, () -> {
                        disk.acquireUninterruptibly();
                        return 0;
                    }))
                    .hasMessageContaining("the time of --timeout is over");
        } finally {
            disk.release();
        }
        assertThat(seconds).hasValue(2);
    }

    @Test
    void a_command_on_a_directory_checks_its_timeout(@TempDir Path directory) {
        Call.of("inspect", directory, "--timeout", 0).failed(2, "--timeout must be at least 1");
    }
}

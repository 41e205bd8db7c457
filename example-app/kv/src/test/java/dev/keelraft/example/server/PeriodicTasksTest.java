package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PeriodicTasksTest {
    @Test
    void what_a_task_throws_is_reported() {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Error thrown = new OutOfMemoryError("in a task");
        try (PeriodicTasks tasks = new PeriodicTasks(Thread::new, failure::complete)) {
            tasks.every(Duration.ofMillis(1), () -> {
                throw thrown;
            });

            assertThat(failure).succeedsWithin(Await.PATIENCE).isSameAs(thrown);
        }
    }
}

package dev.keelraft.multiraft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** Runs each thread of a completer by hand. */
class CompleterTest {
    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final Completer completer = new Completer(threads::add, (level, line, cause) -> {});
    private final List<String> events = new ArrayList<>();

    @Test
    void a_successor_begins_as_soon_as_a_callback_waits() {
        completer.add(() -> {
            Completer.beforeWait();
            threads.remove().run();
            events.add("the wait ends");
        });
        completer.add(() -> events.add("the next callback"));
        completer.flush();

        threads.remove().run();

        assertThat(events).containsExactly("the next callback", "the wait ends");
        assertThat(threads).isEmpty();
    }

    @Test
    void a_wait_outside_of_callbacks_begins_no_thread() {
        completer.add(() -> {});
        completer.flush();

        Completer.beforeWait();

        assertThat(threads).hasSize(1);
    }

    @Test
    void a_callback_that_polls_begins_only_one_successor() {
        completer.add(() -> {
            Completer.beforeWait();
            Completer.beforeWait();
        });
        completer.flush();

        threads.remove().run();

        assertThat(threads).hasSize(1);
    }

    @Test
    void ticks_begin_no_more_threads_than_jobs_wait() {
        completer.add(() -> {}, () -> {});

        for (int tick = 0; tick < 6; tick++) {
            completer.tick();
        }

        assertThat(threads)
                .as("one for each job, and one for the job of the first tick")
                .hasSize(3);
    }

    @Test
    void a_virtual_thread_runs_the_jobs_that_the_executor_rejects() {
        Completer rejected = new Completer(
                _ -> {
                    throw new RejectedExecutionException();
                },
                (_, _, _) -> {});
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        rejected.add(() -> thread.complete(Thread.currentThread()));

        rejected.drain();

        assertThat(thread).succeedsWithin(Await.PATIENCE).matches(Thread::isVirtual);
    }
}

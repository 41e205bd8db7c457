package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.group.WaiterQueue.Waiter;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WaiterQueueTest {
    @Test
    @SuppressWarnings("NullAway") // The queue runs no query.
    void a_waiter_runs_once_more_if_the_state_has_changed_during_its_query() {
        WaiterQueue queue = new WaiterQueue();
        Waiter<String> waiter = new Waiter<>(1, 0, null, "known", new CompletableFuture<>(), false);
        queue.add(waiter);
        assertThat(queue.next()).isSameAs(waiter);

        queue.continuePass(1);
        assertThat(queue.next()).isNull();
        queue.finish(waiter, true);

        assertThat(queue.next()).isSameAs(waiter);
        queue.finish(waiter, true);
        assertThat(queue.hasWork(1)).isFalse();
    }
}

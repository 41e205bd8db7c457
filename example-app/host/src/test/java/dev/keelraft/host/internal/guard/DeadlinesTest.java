package dev.keelraft.host.internal.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.threads.HostFuture;
import dev.keelraft.host.internal.threads.HostThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeadlinesTest {
    @Test
    void many_futures_are_let_go_when_they_are_complete_and_the_others_stay_known() {
        Deadlines deadlines = new Deadlines();
        HostThreads threads = new HostThreads(Optional.empty());
        List<HostFuture<Integer>> futures = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            futures.add(new HostFuture<>(threads));
            deadlines.add(futures.get(i), 5);
            if (i % 1000 != 0) {
                futures.get(i).complete(i);
            }
        }

        assertThat(futures.stream().filter(future -> future.previous != null).count())
                .isLessThanOrEqualTo(2048);
        assertThat(deadlines.overdue(6)).hasSize(10).noneMatch(HostFuture::isDone);
    }

    @Test
    void lasting_futures_are_overdue_at_their_deadline_and_fail_at_the_close() {
        Deadlines deadlines = new Deadlines();
        List<HostFuture<?>> futures = new ArrayList<>();
        for (long deadline : new long[] {30, 10, 10}) {
            futures.add(new HostFuture<>(new HostThreads(Optional.empty())));
            deadlines.addLasting(futures.get(futures.size() - 1), deadline);
        }
        futures.get(1).cancel(false);
        assertThat(deadlines.overdue(20)).isEqualTo(futures.subList(2, 3));
        deadlines.close();
        assertThat(futures).allMatch(HostFuture::isDone);
    }
}

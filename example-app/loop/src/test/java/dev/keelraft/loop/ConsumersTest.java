package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Entry;
import dev.keelraft.wal.WalReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Consumers that wait for new entries. */
class ConsumersTest {
    private final Group group = new Group().start(1L, 2L, 3L);
    private final AsyncLoop follower = group.member(2).loop;
    private final WalReader reader = group.member(2).wal.reader();

    @Test
    void a_consumer_wakes_when_its_reader_has_the_entry_and_not_when_that_is_only_applied() {
        Group.Member leader = group.member(1);
        WalReader own = leader.wal.reader();
        long next = own.lastIndex() + 1;
        CompletableFuture<List<Entry>> read =
                leader.loop.whenCommitted(next).thenApply(last -> own.read(next, last + 1, 0));
        CompletableFuture<Long> later = leader.loop.whenCommitted(next + 1);
        leader.hangDisk();

        group.write(1, 10);
        assertThat(leader.machine.commands).isOne();
        assertThat(read).isNotDone();
        leader.resumeDisk();

        assertThat(group.settled(read)).map(Entry::payloadBytes).containsExactly(10);
        assertThat(later).isNotDone();
        assertThat(group.settled(follower.whenCommitted(1))).isEqualTo(next);
    }

    @Test
    void a_snapshot_that_passes_the_entry_wakes_it_too() {
        group.compaction = Group.keeping(true);
        group.isolate(2);
        long next = reader.lastIndex() + 1;
        CompletableFuture<Long> woken = follower.whenCommitted(next);
        group.write(40, 10);

        group.heal();
        group.tick(25);

        assertThat(group.settled(woken)).isGreaterThan(next);
        assertThat(reader.firstIndex()).isGreaterThan(next);
    }

    @Test
    void the_stop_ends_each_wait() {
        CompletableFuture<Long> waiting = follower.whenCommitted(1000);
        group.runJobs();

        group.stop(2);

        assertThat(List.of(waiting, follower.whenCommitted(1)))
                .allSatisfy(ended -> assertThat(ended.exceptionNow()).hasMessage("the member has stopped"));
    }

    @Test
    void the_waiting_consumers_are_bounded_and_a_cancelled_one_does_not_count() {
        List<CompletableFuture<Long>> all = Stream.generate(() -> follower.whenCommitted(1000))
                .limit(Consumers.MAX_WAITING + 1)
                .toList();
        group.runJobs();
        assertThat(all.getLast().exceptionNow()).hasMessageContaining("cancel a future");

        all.getFirst().cancel(false);
        group.tick(1);
        CompletableFuture<Long> further = follower.whenCommitted(1000);
        group.runJobs();

        assertThat(further).isNotDone();
    }
}

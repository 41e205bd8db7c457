package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LocalReadsTest {
    private final Group group = new Group();

    @Test
    void each_outcome_tells_its_index() {
        group.start(1L, 2L, 3L);
        long index = group.settled(group.propose(1, 5)).index();

        assertThat(index).isEqualTo(group.member(1).wal.storage().lastIndex());
        assertThat(group.settled(group.member(2).loop.read(new byte[1], ReadPolicy.LINEARIZABLE))
                        .index())
                .isEqualTo(index);
        assertThat(group.settled(query(3, 0)).index()).isEqualTo(index);
        assertThat(group.change(1, ChangeType.ADD_LEARNER, 4).index()).isEqualTo(index + 1);
        assertThat(group.settled(group.propose(2, 5)).index()).isZero();
    }

    @Test
    void a_member_that_is_cut_off_answers_from_its_state_and_waits_for_a_later_index() {
        group.start(1L, 2L, 3L).write(1, 5);
        group.isolate(3);
        long index = group.settled(group.propose(1, 5)).index();
        CompletableFuture<Outcome<byte[]>> own = query(3, index);
        CompletableFuture<Outcome<byte[]>> next = query(3, index + 1);
        group.tick(30);

        assertThat(group.settled(query(3, 0)).result()).asString().isEqualTo("1");
        assertThat(own).isNotDone();

        group.heal();
        group.tick(5);
        assertThat(group.settled(own).result()).asString().isEqualTo("2");
        assertThat(next).isNotDone();
        group.stop(3);
        assertThat(group.settled(next).kind()).isEqualTo(Kind.UNAVAILABLE);
    }

    @Test
    void a_read_waits_for_a_restore() {
        group.compaction = Group.keeping(true);
        group.start(1L, 2L, 3L);
        group.isolate(3);
        group.write(30, 5);
        Queue<Runnable> restore = group.holdRestore(3, false);
        group.heal();
        group.tick(10);
        assertThat(restore).hasSize(1);

        CompletableFuture<Outcome<byte[]>> read = query(3, 0);
        group.tick(3);
        assertThat(read).isNotDone();

        restore.remove().run();
        assertThat(group.settled(read).result()).asString().isEqualTo("30");
    }

    @Test
    void reads_that_never_end_refuse_no_write_and_cancelled_ones_are_forgotten() {
        group.start(1L);
        List<CompletableFuture<Outcome<byte[]>>> polls = Stream.generate(
                        () -> group.member(1).loop.query(new byte[1 << 20], Long.MAX_VALUE))
                .limit(65)
                .toList();
        assertThat(group.settled(polls.getLast()).kind()).isEqualTo(Kind.UNAVAILABLE);
        group.write(1, 5);

        polls.forEach(poll -> poll.cancel(false));
        group.tick(1);

        assertThat(group.settled(query(1, 0)).result()).asString().isEqualTo("1");
    }

    private CompletableFuture<Outcome<byte[]>> query(long id, long minIndex) {
        return group.member(id).loop.query(new byte[1], minIndex);
    }
}

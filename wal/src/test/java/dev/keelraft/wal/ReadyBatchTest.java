package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Ready;
import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.internal.Damage;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.Example;

/** Tests several Readys that are appended as one batch. */
class ReadyBatchTest {
    private static final long GROUP = 5;
    private static final long TERM = 2;
    private static final long VOTE = 7;
    private static final Ready WITH_SNAPSHOT =
            Readys.of(HardState.EMPTY, new Snapshot(9, TERM, Driver.MEMBERS, new byte[0]), List.of());

    private static HardState commit(long index) {
        return new HardState(TERM, VOTE, index);
    }

    private static List<Entry> entries(long... indexes) {
        return LongStream.of(indexes)
                .mapToObj(index -> Entry.normal(TERM, index, new byte[] {(byte) index}))
                .toList();
    }

    private static Ready ready(HardState hardState, long... indexes) {
        return Readys.of(hardState, Snapshot.NONE, entries(indexes));
    }

    private static ReadyBatch batchOf(Ready... readys) {
        ReadyBatch batch = new ReadyBatch(readys[0]);
        for (int i = 1; i < readys.length; i++) {
            assertThat(batch.add(readys[i])).isTrue();
        }
        return batch;
    }

    @Example
    void all_entries_and_the_last_hard_state_survive_a_crash() {
        MemoryFiles files = new MemoryFiles();
        Wal wal = Driver.create(files, Driver.smallOptions(1));
        wal.appendAll(GROUP, batchOf(ready(commit(0), 1, 2), ready(commit(1)), ready(HardState.EMPTY, 3)));
        wal.appendAll(GROUP, batchOf(ready(HardState.EMPTY, 4), ready(commit(2))));
        wal.appendAll(GROUP, batchOf(ready(commit(3)), ready(commit(4)), ready(HardState.EMPTY, 5, 6)));
        wal.sync();
        files.crash(new Random(1), Damage.GARBAGE);

        WalStorage found = Driver.open(files, Driver.smallOptions(2)).storage(GROUP);
        assertThat(found.hardState()).isEqualTo(commit(4));
        assertThat(found.entries(1, found.lastIndex() + 1, Long.MAX_VALUE)).isEqualTo(entries(1, 2, 3, 4, 5, 6));
    }

    @Example
    void the_batch_has_the_bytes_of_one_ready_with_the_same_content() {
        Wal joined = Driver.create(new MemoryFiles(), Driver.smallOptions(1));
        joined.appendAll(GROUP, batchOf(ready(commit(0), 1), ready(commit(1)), ready(commit(2), 2)));
        Wal single = Driver.create(new MemoryFiles(), Driver.smallOptions(1));
        single.append(GROUP, ready(commit(2), 1, 2));
        assertThat(joined.remainingBytes()).isEqualTo(single.remainingBytes());
    }

    @Example
    void a_ready_that_does_not_only_continue_the_batch_is_not_added() {
        ReadyBatch batch = batchOf(ready(commit(1), 1, 2), ready(HardState.EMPTY));
        assertThat(List.of(
                        ready(commit(2), 2),
                        ready(commit(2), 4),
                        ready(commit(0), 3),
                        ready(new HardState(TERM + 1, VOTE, 1), 3),
                        ready(new HardState(TERM, VOTE + 1, 1), 3),
                        WITH_SNAPSHOT))
                .noneMatch(batch::add);
        assertThat(batch.readys()).hasSize(2);
        assertThat(batch.hardState()).isEqualTo(commit(1));
        assertThat(batch.entries()).isEqualTo(entries(1, 2));
    }

    @Example
    void a_batch_does_not_hide_that_a_committed_entry_is_replaced() {
        assertThat(batchOf(ready(commit(8))).add(ready(HardState.EMPTY, 8))).isFalse();
    }

    @Example
    void only_the_first_ready_may_make_the_batch_large() {
        int third = ReadyBatch.MAX_BYTES / 3;
        assertThat(batchOf(large(1, third), large(2, third)).add(large(3, third)))
                .isFalse();
        assertThat(batchOf(large(1, 4 * third)).entries()).hasSize(1);
    }

    private static Ready large(long index, int bytes) {
        return Readys.of(HardState.EMPTY, Snapshot.NONE, List.of(Entry.normal(TERM, index, new byte[bytes])));
    }

    @Example
    void a_batch_cannot_begin_with_a_snapshot() {
        assertThatThrownBy(() -> new ReadyBatch(WITH_SNAPSHOT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("append it alone");
    }
}

package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Example;

/** Tests that a log on a full disk can free its space, whatever the host has done before. */
class ReserveTest {
    private static final Path RESERVE = Layout.in(Driver.DATA).reserve();

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host = new Driver(files, Driver.smallOptions(1).withSegmentBytes(64 << 10));

    /* Afterwards the log gets no new segment, but the host can write snapshots. */
    private void fill(int groups) {
        for (int i = 0; i < 200; i++) {
            host.group(i % groups);
            host.commit(3000);
        }
        files.noSpaceFor("next.tmp");
        host.group(0);
        repeatUntilRefused(() -> host.commit(200));
    }

    private void repeatUntilRefused(Runnable call) {
        assertThatThrownBy(() -> IntStream.range(0, 2000).forEach(i -> call.run()))
                .isInstanceOf(WalSpaceExhausted.class);
        host.withdraw();
    }

    private void compactAll(int groups) {
        for (int group = 0; group < groups; group++) {
            host.group(group);
            host.compact();
        }
    }

    @Example
    void each_group_can_release_even_if_the_reserve_is_larger_than_a_segment() {
        host.create();
        fill(200);
        long capacity = files.used() + 200 * 1400;
        compactAll(200);
        files.noSpaceFor("");
        files.limit(capacity);
        for (int i = 0; i < 300; i++) {
            host.commit(10_000);
            host.compact();
        }
        files.kill();
        host.open();
        assertThat(host.segments()).hasSizeLessThan(10);
    }

    @Example
    void restarts_and_useless_snapshots_leave_the_space_for_the_release() {
        host.create();
        fill(1);
        for (int i = 0; i < 100; i++) {
            host.close();
            host.open();
            assertThat(host.wal().recovered().cleanClose()).isTrue();
            assertThat(host.wal().recovered().bootCount()).isEqualTo(i + 2);
        }
        repeatUntilRefused(() -> host.saveSnapshot(1));
        host.compact();
        assertThat(host.segments()).hasSize(1);
        assertThat(files.exists(RESERVE)).as("a file for one group").isFalse();
    }

    @Example
    void the_small_end_of_a_large_batch_moves_into_the_reserve() {
        host.create();
        host.group(9);
        host.append(new HardState(1, 0, 1), List.of(Entry.normal(1, 1, new byte[50_000]), Entry.empty(1, 2)));
        host.compact();
        fill(1);
        host.compact();
        files.noSpaceFor("");
        files.limit(files.used());
        host.commit(3000);
        assertThat(host.segments()).hasSizeLessThanOrEqualTo(2);
        host.close();
        host.open();
    }

    @Example
    void the_first_removal_needs_no_new_segment_and_is_not_forgotten() {
        host.create();
        fill(2);
        host.group(1);
        host.remove();
        host.close();
        files.noSpaceFor("");
        host.open();
        host.group(0);
        for (int i = 0; i < 5; i++) {
            host.commit(50_000);
            host.compact();
        }
        host.close();
        host.open();
        assertThat(host.wal().isRemoved(1)).isTrue();
    }

    @Example
    void a_full_log_without_a_reserve_frees_its_space_through_short_segments() {
        host.create();
        fill(30);
        host.close();
        files.remove(RESERVE);
        files.noSpaceFor("");
        files.limit(files.used() + 63_000);
        host.open();
        compactAll(30);
        host.commit(10_000);
        assertThat(host.segments().get(0)).isGreaterThan(9);
        host.close();
        host.open();
    }

    @Example
    void the_file_may_be_deleted_and_may_have_any_content() {
        host.create();
        fill(30);
        files.remove(RESERVE);
        files.noSpaceFor("");
        fill(30);
        byte[] garbage = new byte[files.content(RESERVE).length + 3];
        new Random(1).nextBytes(garbage);
        files.put(RESERVE, garbage);
        compactAll(30);
        assertThat(files.exists(RESERVE)).as("it has become a segment").isFalse();
        files.kill();
        host.open();
        assertThat(host.wal().recovered().droppedBytes()).isZero();
    }
}

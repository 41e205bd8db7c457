package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.model.HardState;
import dev.keelraft.wal.internal.directory.Layout;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which entries after the damage a cut keeps. Group 1 begins with two committed entries. */
class LaterEntriesTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);

    private final MemoryFiles files = new MemoryFiles();
    private final Driver host = new Driver(files, Driver.smallOptions(1));
    private final List<Runnable> damages = new ArrayList<>();

    @BeforeEach
    void begin() {
        host.asWithManyGroups().create();
        commit(9, 1, 10);
        host.remove();
        commit(1, 2, 10);
    }

    @Test
    void frames_of_another_group_cost_no_entry_even_if_it_is_uncommitted_or_its_group_is_new() {
        for (int index = 3; index <= 5; index++) {
            damaged(() -> commit(0, 1, 10));
            commit(2, 1, 10);
            host.group(1);
            host.append(new HardState(2, 0, 2), host.some(2, index, 1, 10));
        }
        assertThat(cut(closed()))
                .containsEntry(1L, host.all().get(1L))
                .containsEntry(2L, host.all().get(2L));
    }

    @Test
    void a_group_is_not_continued_by_the_entries_of_another_group_with_its_id() {
        LogState old = host.now();
        damaged(host::remove);
        damaged(() -> commit(1, 1, 20));
        damaged(() -> commit(1, 1, 20));
        commit(1, 1, 20);
        assertThat(cut(closed())).containsEntry(1L, old);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void a_group_that_begins_again_after_a_lost_removal_keeps_only_its_new_entries(int laterEntries) {
        damaged(host::remove);
        commit(1, 1 + laterEntries, 1000);
        assertThat(cut(closed())).containsEntry(1L, host.now());
    }

    @Test
    void a_later_state_proves_that_several_lost_frames_have_not_removed_a_group() {
        damaged(() -> commit(0, 1, 10));
        damaged(() -> commit(0, 1, 10));
        commit(1, 20, 1000);
        assertThat(cut(closed())).containsEntry(1L, host.now());
    }

    @Test
    void an_entry_that_a_later_frame_has_replaced_is_not_kept() {
        host.append(new HardState(1, 0, 2), host.some(1, 3, 2, 10));
        LogState old = host.now();
        damaged(() -> commit(0, 1, 10));
        host.group(1);
        host.append(new HardState(2, 0, 2), host.some(2, 4, 1, 10));
        assertThat(cut(closed()).getOrDefault(1L, LogState.EMPTY).entries())
                .contains(old.entries().get(2))
                .doesNotContain(old.entries().get(3));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 50})
    void a_cut_that_has_lacked_space_or_was_interrupted_keeps_the_same_entries_when_it_is_repeated(int entries) {
        damaged(() -> commit(0, 1, 10));
        commit(0, entries, 1000);
        commit(1, entries, 1000);
        closed();
        boolean isDone = false;
        for (int step = 1; !isDone; step++) {
            MemoryFiles full = files.copy();
            full.limit(full.used() + 4000L * step);
            isDone = catchThrowable(() -> cut(full)) == null;
            full.limit(Long.MAX_VALUE);
            assertThat(cut(full)).containsEntry(1L, host.now());
        }
        isDone = false;
        for (int step = 1; !isDone; step++) {
            MemoryFiles failing = files.copy();
            failing.failAt(failing.operations() + step, new Random(step));
            isDone = catchThrowable(() -> cut(failing)) == null;
            failing.kill();
            failing.failAt(0, new Random(step));
            assertThat(cut(failing)).containsEntry(1L, host.now()).doesNotContainKey(0L);
        }
    }

    private void commit(long group, int count, int bytes) {
        host.group(group);
        for (int i = 0; i < count; i++) {
            host.commit(bytes);
        }
    }

    /* Writes a frame that is damaged after the close. */
    private void damaged(Runnable write) {
        host.sync();
        Path file = new Forger(files).tail();
        long offset = new Forger(files).endOfTail();
        write.run();
        damages.add(() -> files.flip(file, 8 * offset));
    }

    private MemoryFiles closed() {
        host.close();
        damages.forEach(Runnable::run);
        return files;
    }

    private static Map<Long, LogState> cut(MemoryFiles disk) {
        WalVerdict verdict = Driver.inspect(disk).readLocked().verdict();
        WalRepair repair = new WalRepair(disk, LAYOUT, WalProgress.NONE, Driver.smallOptions(2));
        if (verdict.cutPosition() >= 0) {
            repair.cut(verdict.cutPosition());
        }
        try (Wal wal = repair.openForRescue(Driver.IDENTITY)) {
            return Driver.allOf(wal);
        }
    }
}

package dev.keelraft.wal.internal.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.MemoryFiles;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalSpaceExhausted;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.Frame;
import dev.keelraft.wal.internal.format.RecordWriter;
import dev.keelraft.wal.internal.index.Group;
import dev.keelraft.wal.internal.index.Groups;
import dev.keelraft.wal.internal.state.Batch;
import dev.keelraft.wal.internal.state.GroupState;
import dev.keelraft.wal.internal.state.SavedSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Example;

/** Tests that a log on a full disk can free its space, whatever the host has done before. */
class ReserveTest {
    private static final Path RESERVE = Layout.in(Driver.DATA).reserve();

    private final MemoryFiles files = new MemoryFiles();
    private final WalOptions options = Driver.smallOptions(1).withSegmentBytes(64 << 10);
    private Driver host = new Driver(files, options);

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

    private void addGroups(int count) {
        for (int i = 0; i < count; i++) {
            host.group(host.all().size());
            host.commit(10);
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
        List<Driver> crashed = new ArrayList<>();
        files.before("delete 0", () -> crashed.add(host.copy()));
        host.commit(3000);
        assertThat(host.segments()).hasSizeLessThanOrEqualTo(2);
        host.close();
        host.open();

        // The copy is durable before the original is deleted.
        crashed.get(0).files().crash(new Random(1), Damage.LENGTHS_ALONE);
        crashed.get(0).open();
    }

    @Example
    void a_release_on_a_full_disk_moves_a_small_tail_without_waiting_for_an_append() {
        host.create();
        host.group(9);
        host.entries(1, 1, 1, 300);
        fill(1);
        host.compact();
        assertThat(host.segments()).hasSize(1);
    }

    @Example
    void a_full_log_copies_no_released_entry_that_a_lagging_view_still_shows() {
        host = new Driver(files, options.onItsOwnThread());
        host.create();
        host.group(9);
        host.append(new HardState(1, 0, 1), host.some(1, 1, 2, 10));
        host.saveSnapshot(1);
        host.wal().release(9, 1);
        host.group(0);
        host.commit(62_000);
        host.wal().sync();
        files.noSpaceFor("next.tmp");
        repeatUntilRefused(() -> host.commit(200));
        host.close();
        host.openUnread();
        assertThat(host.wal().storage(9).firstIndex()).isEqualTo(2);
    }

    @Example
    void a_log_opens_while_only_some_groups_have_released() {
        host.create();
        fill(27);
        compactAll(26);
        assertThat(files.exists(RESERVE)).as("it has become a segment").isFalse();
        files.kill();
        host.open();
    }

    @Example
    void the_first_removal_needs_no_new_segment_and_is_not_forgotten() {
        host.create();
        fill(2);
        host.group(1);
        host.remove();
        host.close();
        assertThat(Driver.inspect(files).read().identity())
                .hasValueSatisfying(identity -> assertThat(identity.minor()).isEqualTo(2));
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
        fill(27);
        files.remove(RESERVE);
        files.noSpaceFor("");
        fill(27);
        byte[] garbage = new byte[files.content(RESERVE).length + 3];
        new Random(1).nextBytes(garbage);
        files.put(RESERVE, garbage);
        compactAll(27);
        assertThat(files.exists(RESERVE)).as("it has become a segment").isFalse();
        files.kill();
        host.open();
        assertThat(host.wal().recovered().droppedBytes()).isZero();
    }

    @Example
    void the_file_grows_with_the_groups() {
        host.create();
        addGroups(10);
        for (int groups = 10; groups < 80; groups++) {
            addGroups(1);
            assertThat(files.content(RESERVE).length).isBetween(2200 * groups, 2700 * groups + 8192);
        }
    }

    @Example
    void a_group_that_is_removed_again_and_again_needs_no_file() {
        host.create();
        for (int i = 0; i < 10; i++) {
            host.commit(10);
            host.remove();
        }
        assertThat(files.exists(RESERVE)).isFalse();
    }

    @Example
    void the_file_survives_a_power_loss_and_counts_after_the_restart() {
        host.create();
        addGroups(20);
        host.sync();
        for (Damage damage : List.of(Damage.BYTES_ALONE, Damage.LENGTHS_ALONE)) {
            Driver crashed = host.copy();
            crashed.files().crash(new Random(1), damage);
            crashed.open();
            assertThat(crashed.files().content(RESERVE)).isEqualTo(files.content(RESERVE));
            assertThat(crashed.wal().remainingBytes()).isGreaterThan(host.wal().remainingBytes() - 200);
        }
    }

    @Example
    void a_deleted_file_comes_back_without_a_hole() {
        host.create();
        addGroups(10);
        files.remove(RESERVE);
        addGroups(10);
        assertThat(files.content(RESERVE)).isNotEmpty().doesNotContain(0);
    }

    @Example
    void if_the_file_cannot_grow_it_stays_and_appends_leave_more_of_each_segment() {
        host = new Driver(files, options, true);
        host.create();
        files.runJobs();
        addGroups(10);
        byte[] before = files.content(RESERVE);
        files.noSpaceFor("RESERVE");
        addGroups(15);
        assertThatThrownBy(() -> host.commit(50_000)).isInstanceOf(WalSpaceExhausted.class);
        host.withdraw();
        assertThat(files.content(RESERVE)).isEqualTo(before);
        files.noSpaceFor("");
        host.commit(50_000);
    }

    @Example
    void the_promised_part_shrinks_with_each_step_of_a_group_and_grows_with_its_snapshots() {
        Groups groups = new Groups();
        Group group = groups.of(Groups.FIRST);
        group.begin(new GroupState(new HardState(1, 0, 5), List.of(), 0, 0, 5, 1));
        Reserve reserve = new Reserve(64 << 10, groups, 1);
        long before = promisedBytes(reserve);
        reserve.stated(group);
        assertThat(promisedBytes(reserve)).isPositive().isEqualTo(before - reserve.stateBytes());

        Batch batch = new Batch();
        batch.snapshot(
                new SavedSnapshot(new Snapshot(5, 1, Driver.MEMBERS, new byte[1000]), new SnapshotFile("a", 1, 2)),
                false);
        group.state().apply(batch);
        reserve.stored(group, batch);
        assertThat(promisedBytes(reserve)).isEqualTo(Frame.HEADER_BYTES + RecordWriter.COMPACT_BYTES);

        batch.clear();
        batch.compact(5, 1);
        group.state().apply(batch);
        reserve.stored(group, batch);
        assertThat(promisedBytes(reserve)).isZero();

        batch.clear();
        batch.entry(6, 1);
        reserve.stored(group, batch);
        assertThat(promisedBytes(reserve)).as("another snapshot of that length").isGreaterThan(1000);
    }

    /* Copies may use all of the reserve that is not promised. */
    private static long promisedBytes(Reserve reserve) {
        return reserve.bytes() - reserve.copyBytesOf(reserve.bytes());
    }
}

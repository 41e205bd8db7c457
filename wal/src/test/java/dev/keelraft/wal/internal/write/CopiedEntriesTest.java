package dev.keelraft.wal.internal.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.Readys;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.Forger;
import dev.keelraft.wal.MemoryFiles;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.UnreadableEntries;
import dev.keelraft.wal.WalCorrupt;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalStorage;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.Frame;
import dev.keelraft.wal.internal.format.RecordWriter;
import dev.keelraft.wal.internal.format.SegmentHeader;
import dev.keelraft.wal.internal.index.FrameIndex;
import dev.keelraft.wal.internal.index.Segment;
import dev.keelraft.wal.internal.index.Segments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;

/** Tests that old entries move to the last segment when that frees enough space, and that no reader notices it. */
class CopiedEntriesTest {
    private static final long BUSY = 0;
    private static final long IDLE = 7;
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final WalOptions OPTIONS =
            Driver.smallOptions(1).withSegmentBytes(SEGMENT_BYTES).withCacheBytes(0);

    private final MemoryFiles files = new MemoryFiles();
    private Driver host = new Driver(files, OPTIONS);

    private void createWithTail(int entries, int bytes) {
        host.create();
        host.group(IDLE);
        for (int i = 1; i <= entries; i++) {
            host.append(new HardState(i, 0, 0), host.some(i, i, 1, bytes));
        }
    }

    private void fill(int segments) {
        host.group(BUSY);
        for (int i = 0; i < 5 * segments; i++) {
            host.commit(11_000);
        }
    }

    private void fillAndRelease(int segments) {
        for (int i = 0; i < segments; i++) {
            fill(1);
            host.compact();
        }
    }

    private int minorVersion() {
        return Driver.inspect(files).read().identity().orElseThrow().minor();
    }

    private void restart() {
        files.kill();
        host.open();
    }

    @Example
    void replaced_entries_keep_no_segment() {
        createWithTail(2, 10);
        fill(2);
        host.group(IDLE);
        host.append(new HardState(3, 0, 1), host.some(3, 1, 1, 0));
        host.compact();
        fillAndRelease(1);
        assertThat(host.segments()).hasSize(1);
        assertThat(minorVersion()).isZero();
    }

    @Example
    void a_small_tail_keeps_no_segment_even_if_most_of_the_log_is_needed() {
        createWithTail(3, 10);
        fill(30);
        host.saveSnapshot(25);
        host.release(25);
        assertThat(host.segments().get(0)).isEqualTo(6);
        assertThat(minorVersion()).isEqualTo(2);
        restart();
    }

    @Example
    void the_small_ends_of_large_batches_keep_no_segment() {
        host.create();
        for (int group = 1; group <= 20; group++) {
            host.group(group);
            host.append(new HardState(1, 0, 49), host.some(1, 1, 50, 1000));
            if (group % 2 == 0) {
                host.compact();
            } else {
                host.append(new HardState(2, 0, 49), host.some(2, 50, 1, 0));
                host.saveSnapshot(48);
                host.release(48);
            }
        }
        assertThat(host.segments()).hasSizeLessThanOrEqualTo(5);
        restart();
    }

    @Example
    void a_segment_counts_only_the_unreleased_part_of_a_frame() throws IOException {
        host.create();
        Segment segment = new Forger(files).openTail();
        FrameIndex frames = new FrameIndex(1);
        frames.countIn(new Segments(List.of(segment)));
        frames.add(1, 10, 1, 5000, 1000);
        frames.removeThrough(9);
        frames.add(11, 1, 1, 6000, 200);
        assertThat(segment.groups().liveBytes()).isEqualTo(300);
        frames.removeThrough(11);
        assertThat(segment.groups().liveBytes()).isZero();
    }

    @Example
    void small_frames_are_joined_into_one_for_committed_entries_and_one_for_the_others() {
        createWithTail(10, 10);
        host.hardState(10, 0, 6);
        fillAndRelease(6);
        long[] frameBytes = new long[10];
        for (int i = 0; i < frameBytes.length; i++) {
            long before = host.wal().stats().readBytes();
            assertThat(host.wal().storage(IDLE).entries(i + 1, i + 2, 0)).hasSize(1);
            frameBytes[i] = host.wal().stats().readBytes() - before;
        }
        long committed = frameBytes[0];
        long others = frameBytes[9];
        assertThat(committed).isGreaterThan(others);
        assertThat(frameBytes)
                .containsExactly(
                        committed, committed, committed, committed, committed, committed, others, others, others,
                        others);
        restart();
    }

    @Example
    void a_single_group_that_keeps_entries_for_its_followers_copies_nothing() {
        host.create();
        for (int kept = 0; kept < 40; kept++) {
            fill(1);
            host.saveSnapshot(host.now().lastIndex());
            host.release(host.now().lastIndex() - kept);
            assertThat(minorVersion()).isZero();
        }
    }

    @Example
    void a_large_tail_moves_in_pieces_and_at_most_doubles_the_writes() {
        createWithTail(550, 1000); // twelve segments
        for (int i = 0; i < 60; i++) {
            fillAndRelease(1);
            assertThat(host.segments()).hasSizeLessThanOrEqualTo(2 * 12 + 4);
            restart();
        }
        assertThat(host.segments()).allMatch(number -> number <= 12 + 2 * 60);
    }

    @Example
    void each_sync_copies_a_bounded_piece_and_an_idle_log_comes_to_rest() {
        createWithTail(1000, 1000);
        fill(60);
        host.compact();
        assertThat(host.segments().get(0)).as("after about 256 KiB").isBetween(4L, 7L);
        for (int i = 0; i < 6; i++) {
            host.sync();
        }
        assertThat(host.segments()).hasSizeLessThan(24);
        int operations = files.operations();
        host.sync();
        assertThat(files.operations()).isEqualTo(operations);
    }

    @Example
    void states_that_fill_several_segments_do_not_circle_through_the_log() {
        host.create();
        for (int group = 1; group <= 3000; group++) {
            host.wal().append(group, Readys.of(new HardState(1, 0, 0), Snapshot.NONE, List.of()));
        }
        host.wal().sync();
        int operations = files.operations();
        host.wal().sync();
        assertThat(files.operations()).isEqualTo(operations);
    }

    @Example
    void copies_still_explain_the_members_of_a_snapshot() throws IOException {
        host.create();
        Ready first = RawNode.bootstrap(
                        RaftConfig.builder(1, new Random(1)).build(), host.wal().storage(IDLE), List.of(1L, 2L))
                .ready();
        host.group(IDLE);
        host.append(first.hardState(), first.entries());
        fillAndRelease(6);
        restart();
        assertThat(host.segments()).doesNotContain(1L);
        Path path = host.wal().snapshotDirectory().resolve("state");
        files.put(path, new byte[1]);
        SnapshotFile file = Driver.describe(files, path);
        assertThatThrownBy(() -> host.wal().saveSnapshot(IDLE, new Snapshot(2, 1, Driver.MEMBERS, new byte[0]), file))
                .hasMessageContaining("no entry between them explains that");
        host.wal().saveSnapshot(IDLE, new Snapshot(2, 1, ConfState.of(List.of(1L, 2L)), new byte[0]), file);
    }

    @Example
    void entries_that_a_lagging_view_still_shows_are_neither_copied_nor_deleted() {
        host = new Driver(files, OPTIONS.onItsOwnThread());
        host.create();
        host.group(IDLE);
        host.entries(1, 1, 3, 10);
        List<Entry> shown = host.now().entries();
        fill(6);
        host.saveSnapshot(30);
        host.release(30);
        host.group(IDLE);
        host.entries(2, 2, 2, 10);
        host.wal().sync();
        assertThat(host.wal().storage(IDLE).entries(1, 4, 1000)).isEqualTo(shown);
        host.sync();
        host.sync();
        assertThat(host.segments()).hasSize(1);
        restart();
    }

    @Example
    void a_read_whose_segment_is_deleted_meanwhile_continues_in_the_copy() {
        createWithTail(1, 10);
        List<Entry> tail = host.now().entries();
        fill(6);
        WalStorage storage = host.wal().storage(IDLE);
        storage.readInBackground(
                job -> {
                    host.compact();
                    job.run();
                },
                () -> {});
        assertThat(storage.entries(1, 2, 1000)).isEqualTo(tail);
        assertThat(host.segments()).doesNotContain(1L);
    }

    @Example
    void a_damaged_tail_is_not_copied_and_stops_no_other_group() {
        createWithTail(1, 500);
        fill(2);
        files.flip(Layout.in(Driver.DATA).segment(1), 8L * (SegmentHeader.BYTES + 500));
        fillAndRelease(6);
        assertThat(host.wal().groupsHolding(2)).containsExactly(IDLE);
        host.group(IDLE);
        host.remove();
        restart();
    }

    @Example
    void a_long_log_does_not_visit_all_its_segments_in_each_sync() {
        createWithTail(1, 500);
        fill(700);
        host.sync();
        host.sync();

        host.compact();
        assertThat(host.segments())
                .as("it has not asked again whether a copy pays")
                .contains(1L);

        host.sync();
        assertThat(host.segments()).doesNotContain(1L);
    }

    @Example
    void damage_is_reported_with_a_way_out_that_also_works_on_an_idle_log() {
        createWithTail(1, 500);
        host.hardState(1, 0, 1);
        host.group(IDLE + 1);
        host.commit(10);
        fill(2);
        Path damaged = Layout.in(Driver.DATA).segment(1);
        files.flip(damaged, 8L * (SegmentHeader.BYTES + 500));
        assertThat(host.wal().damage()).isEmpty();
        fillAndRelease(6);
        assertThat(host.wal().damage().orElseThrow())
                .contains("entry 1 of group 7", damaged.toString(), "Restore the entries up to 1 ");
        int reads = files.reads();
        host.sync();
        assertThat(files.reads()).as("the read is not repeated at each sync").isEqualTo(reads);

        host.group(IDLE);
        host.compact();
        assertThat(host.segments()).doesNotContain(1L);
        assertThat(host.wal().damage()).isEmpty();
        restart();
    }

    @Example
    void a_read_that_fails_once_is_reported_until_a_later_copy_succeeds() {
        createWithTail(1, 500);
        fill(6);
        host.saveSnapshot(30);
        byte[] intact = files.content(Layout.in(Driver.DATA).segment(1));
        files.flip(Layout.in(Driver.DATA).segment(1), 8L * (SegmentHeader.BYTES + 500));
        host.release(30);
        assertThat(host.wal().damage()).isPresent();
        files.flip(Layout.in(Driver.DATA).segment(1), 8L * (SegmentHeader.BYTES + 500));
        assertThat(files.content(Layout.in(Driver.DATA).segment(1))).isEqualTo(intact);
        fillAndRelease(2);
        assertThat(host.wal().damage()).isEmpty();
    }

    @Example
    void an_open_refuses_a_copy_that_is_none() {
        createWithTail(2, 8);
        host.sync();
        for (Entry wrong : List.of(Entry.empty(2, 1), Entry.empty(2, 3))) {
            Driver forged = host.copy();
            ByteBuffer payload = ByteBuffer.allocate(32).order(ByteOrder.LITTLE_ENDIAN);
            RecordWriter records = new RecordWriter();
            records.begin(payload);
            records.of(IDLE).entry(wrong);
            new Forger(forged.files()).append(payload.array(), 1, Frame.COPIES, 1, 0);
            assertThatThrownBy(forged::open).isInstanceOf(WalCorrupt.class).hasMessageContaining("invalid frame");
        }
    }

    @Example
    void a_damaged_last_segment_may_stay_when_the_unreadable_entry_is_released() {
        healAfterFailedRead(0);
    }

    @Example
    void a_damaged_segment_stays_while_its_copies_do_not_pay() {
        healAfterFailedRead(3);
    }

    private void healAfterFailedRead(int fullSegments) {
        createWithTail(1, 500);
        host.hardState(1, 0, 1);
        host.group(IDLE + 1);
        host.commit(10);
        fill(fullSegments);
        host.sync();
        restart();
        Path damaged = Layout.in(Driver.DATA).segment(1);
        files.flip(damaged, 8L * (SegmentHeader.BYTES + 500));
        assertThatThrownBy(() -> host.wal().storage(IDLE).entries(1, 2, 0)).isInstanceOf(WalCorrupt.class);
        host.sync();
        assertThat(host.wal().unreadableEntries()).containsExactly(new UnreadableEntries(damaged, IDLE, 1, 1));

        host.group(IDLE);
        host.compact();
        assertThat(host.wal().unreadableEntries()).isEmpty();
        assertThat(host.wal().damage()).isEmpty();
        assertThat(host.segments()).contains(1L);
        restart();
        assertThat(host.wal().storage(IDLE + 1).entries(1, 2, 0)).hasSize(1);
    }
}

package dev.keelraft.wal.internal.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.LogState;
import dev.keelraft.wal.MemoryFiles;
import dev.keelraft.wal.SpareStatus;
import dev.keelraft.wal.WalSpaceExhausted;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how the last segment takes its disk space, and what happens if another program takes it first. */
class TailSpaceTest {
    private static final Layout LAYOUT = Layout.in(Driver.DATA);
    private static final int PIECE_BYTES = SegmentHeader.BYTES;
    private static final int SEGMENT_BYTES = 16 * PIECE_BYTES;

    private MemoryFiles files = new MemoryFiles();
    private Driver host = newHost(false);

    @Test
    void without_an_executor_no_write_waits_for_a_whole_segment() {
        assertPaced();
        assertThat(host.wal().spareStatus()).isEqualTo(new SpareStatus(SpareStatus.State.NONE, ""));
    }

    @Test
    void with_a_late_executor_no_write_waits_for_a_whole_segment() throws IOException {
        host = newHost(true);
        assertPaced();
        files.runJobs();
        assertThat(spares()).hasSize(1);
    }

    private void assertPaced() {
        host.create();
        while (!files.exists(LAYOUT.segment(3))) {
            long before = files.used();
            write();
            assertThat(files.used() - before).isLessThanOrEqualTo(4 * PIECE_BYTES);
        }
    }

    @Test
    void a_log_that_releases_late_in_each_segment_creates_no_more_files() throws IOException {
        host.create();
        writeUntil(SEGMENT_BYTES / 4);
        nextSegmentAndRelease();
        List<String> operations = files.log();
        for (int i = 0; i < 3; i++) {
            nextSegmentAndRelease();
        }
        assertThat(operations).noneMatch(each -> each.matches("(create|delete) .*[.](wal|tmp)"));
    }

    @Test
    void large_syncs_write_each_byte_about_once() {
        host = new Driver(files, Driver.smallOptions(1).withSegmentBytes(4 << 20), false).withOnlyCommands();
        host.create();
        long sectors = 0;
        for (int index = 1; index <= 10; index++) {
            host.entries(1, index, 1, 1 << 20);
            sectors += index > 2 ? files.unsyncedSectors() : 0;
            host.sync();
        }
        assertThat(sectors * MemoryFiles.SECTOR).isBetween(8L << 20, (long) (1.1 * (8 << 20)));
        assertThat(files.used()).isLessThan(11 << 20);
    }

    @Test
    void a_full_disk_refuses_an_append_in_the_middle_of_a_segment_until_there_is_space() {
        host.create();
        files.limit(files.used());
        writeUntilRefused();
        assertThat(host.wal().remainingBytes()).isLessThan(1584);
        files.limit(files.used() + PIECE_BYTES);
        write();
        assertThat(files.exists(LAYOUT.segment(2))).isFalse();
        files.crash(new Random(1), Damage.GARBAGE);
        host.open();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_log_that_is_full_in_the_middle_of_a_segment_releases_and_appends(boolean restarts) {
        host.create();
        writeUntil(SEGMENT_BYTES / 4);
        nextSegment();
        long last = host.now().lastIndex();
        host.hardState(1, 1, last);
        host.saveSnapshot(last);
        files.limit(files.used());
        writeUntilRefused();
        if (restarts) {
            files.kill();
            host.open();
        }
        host.release(last);
        files.limit(files.used());
        assertThat(writeUntilRefused()).isGreaterThan(30);
    }

    @Test
    void a_log_that_fills_the_disk_itself_leaves_the_rest_to_the_snapshots() {
        files.limit(4 * SEGMENT_BYTES);
        host.create();
        writeUntilRefused();
        assertThat(files.usableBytes(LAYOUT.segments())).isGreaterThan(SEGMENT_BYTES / 2);
    }

    @Test
    void a_ready_segment_is_there_when_the_last_one_cannot_grow() {
        beginSparseSegmentWithLateExecutor();
        files.runJobs();
        files.limit(files.used());
        assertThat(writeUntilRefused()).isGreaterThan(35);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 15})
    void without_a_next_segment_the_remaining_bytes_have_their_space(int freePieces) {
        beginSparseSegmentWithLateExecutor();
        files.limit(files.used() + (long) freePieces * PIECE_BYTES);
        files.runJobs();
        long remaining = host.wal().remainingBytes();
        files.limit(files.used());
        assertThat(writeUntilRefused()).isEqualTo(remaining / 1584).isGreaterThan(2L * freePieces);
    }

    @Test
    void with_an_executor_the_log_owns_two_segments_and_continues_on_a_full_disk() {
        host = newHost(true);
        host.create();
        files.runJobs();
        files.limit(files.used() + 2 * PIECE_BYTES);
        for (int i = 0; i < 5; i++) {
            nextSegmentAndRelease();
            files.runJobs();
        }
        assertThat(files.exists(LAYOUT.segment(5))).isTrue();
    }

    @Test
    void a_reused_file_has_no_hole() {
        host.create();
        write();
        host.entries(1, 2, 1, SEGMENT_BYTES);
        releaseAll();
        files.limit(files.used());
        assertThat(writeUntilRefused()).isGreaterThan(30);
    }

    @Test
    void a_release_lets_the_executor_finish_a_file_that_it_has_begun() throws IOException {
        beginSparseSegmentWithLateExecutor();
        files.before("force spare", this::releaseAll);
        files.runJobs();
        assertThat(spares()).hasSize(2);
    }

    @Test
    void a_preparation_whose_space_the_writer_takes_leaves_no_file() throws IOException {
        files.limit(5 * SEGMENT_BYTES / 2);
        beginSparseSegmentWithLateExecutor();
        files.limit(Long.MAX_VALUE);
        files.runJobs();
        host.close();
        assertThat(spares()).isEmpty();
    }

    @Test
    void a_restart_takes_little_space() {
        host = new Driver(files, Driver.smallOptions(1).withSegmentBytes(2 << 20), false);
        host.create();
        host.close();
        host.open();
        assertThat(files.used()).isLessThan(64 << 10);
    }

    @Test
    void the_reserve_has_no_zeros_that_a_copy_could_drop() {
        host.create();
        for (long group = 1; group < 10; group++) {
            host.group(group);
            write();
        }
        assertThat(files.content(LAYOUT.reserve())).isNotEmpty().doesNotContain(0);
    }

    @Test
    void frames_are_gathered_where_blocks_may_be_shared() {
        files.shareBlocks();
        host = new Driver(files, Driver.smallOptions(1).withSegmentBytes(2 << 20), false);
        host.create();
        int operations = 0;
        for (int sync = 0; sync < 20; sync++) {
            operations = files.operations();
            for (int i = 1; i <= 50; i++) {
                host.entries(1, 50L * sync + i, 1, 100);
            }
            host.sync();
        }
        assertThat(files.operations() - operations).isLessThan(12);
    }

    @Test
    void shared_blocks_on_a_full_disk_refuse_an_append_and_fail_no_sync() {
        for (int free = 0; free < 8000; free += 500) {
            files = new MemoryFiles().shareBlocks();
            host = newHost(false);
            host.create();
            write();
            files.limit(files.used() + free);
            int accepted = 0;
            while (accepts(100)) {
                accepted++;
            }
            host.sync();
            files.limit(Long.MAX_VALUE);
            write();
            files.kill();
            host.open();
            assertThat(host.now().lastIndex()).isEqualTo(accepted + 2);
        }
    }

    @Test
    @Sampled
    void a_disk_that_is_full_at_random_times_loses_nothing_and_keeps_no_spare() {
        Seeds.of(6, 30).forEach(seed -> {
            Random random = Driver.numbers(seed);
            files = seed % 3 == 0
                    ? new MemoryFiles()
                    : seed % 3 == 1 ? new MemoryFiles().copyOnWrite() : new MemoryFiles().shareBlocks();
            host = newHost(seed % 2 == 0);
            host.create();
            for (int i = 1; i <= 80; i++) {
                LogState before = host.now();
                files.limit(random.nextInt(8) == 0 ? files.used() + random.nextInt(9000) : Long.MAX_VALUE);
                try {
                    host.entries(1, before.lastIndex() + 1, 1, 1 + random.nextInt(8000));
                } catch (WalSpaceExhausted e) {
                    host.refused(before);
                }
                host.sync();
                files.limit(Long.MAX_VALUE);
                if (i % 20 == 0) {
                    releaseAll();
                } else if (random.nextInt(20) == 0) {
                    files.runJobs();
                }
            }
            Driver crashed = host.copy();
            crashed.files().crash(random, Damage.GARBAGE);
            crashed.open();
            host.close();
            files.runJobs();
            assertThat(spares()).isEmpty();
        });
    }

    private Driver newHost(boolean hasExecutor) {
        return new Driver(files, Driver.smallOptions(1).withSegmentBytes(SEGMENT_BYTES), hasExecutor)
                .asWithLargeSegments()
                .withOnlyCommands();
    }

    private void beginSparseSegmentWithLateExecutor() {
        host = newHost(true);
        host.create();
        writeUntil(SEGMENT_BYTES / 4);
        nextSegment();
    }

    private void nextSegmentAndRelease() {
        nextSegment();
        writeUntil(SEGMENT_BYTES / 4);
        releaseAll();
    }

    private void nextSegment() {
        while (host.wal().remainingBytes() < SEGMENT_BYTES / 2) {
            write();
        }
    }

    private void writeUntil(int remainingBytes) {
        while (host.wal().remainingBytes() > remainingBytes) {
            write();
        }
    }

    private void write() {
        host.entries(1, host.now().lastIndex() + 1, 1, 1500);
        host.sync();
    }

    private long writeUntilRefused() {
        long count = 0;
        for (; accepts(1500); count++) {
            host.sync();
        }
        return count;
    }

    private boolean accepts(int bytes) {
        LogState before = host.now();
        try {
            host.entries(1, before.lastIndex() + 1, 1, bytes);
            return true;
        } catch (WalSpaceExhausted e) {
            host.refused(before);
            return false;
        }
    }

    private void releaseAll() {
        long last = host.now().lastIndex();
        host.hardState(1, 1, last);
        host.saveSnapshot(last);
        host.release(last);
    }

    private List<Path> spares() throws IOException {
        return files.list(LAYOUT.segments()).stream()
                .filter(LAYOUT::isTemporary)
                .map(LAYOUT.segments()::resolve)
                .toList();
    }
}

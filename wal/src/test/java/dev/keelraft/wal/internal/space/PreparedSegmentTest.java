package dev.keelraft.wal.internal.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.Driver;
import dev.keelraft.wal.Forger;
import dev.keelraft.wal.LogState;
import dev.keelraft.wal.MemoryFiles;
import dev.keelraft.wal.SpareStatus;
import dev.keelraft.wal.SpareStatus.State;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.WalSpaceExhausted;
import dev.keelraft.wal.internal.directory.Layout;
import dev.keelraft.wal.internal.format.SegmentHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import net.jqwik.api.Example;

/** Tests segments that an executor prepares; this executor runs its jobs when the test says so. */
class PreparedSegmentTest {
    private static final Path SEGMENTS = Layout.in(Driver.DATA).segments();
    private static final int LONGER_BYTES = WalOptions.MIN_SEGMENT_BYTES + SegmentHeader.BYTES;

    private final Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(1), true);
    private final MemoryFiles files = host.files();

    @Example
    void without_an_executor_nothing_is_prepared() {
        Driver plain = new Driver(new MemoryFiles(), Driver.smallOptions(1));
        plain.create();
        assertThat(plain.wal().spareStatus()).isEqualTo(new SpareStatus(SpareStatus.State.NONE, ""));
        plain.wal().prepareSpare();
        assertThat(plain.files().runJobs()).isZero();
    }

    @Example
    void a_segment_is_prepared_from_the_first_moment_and_after_each_cut() {
        host.create();
        for (int i = 1; i <= 4; i++) {
            assertThat(state()).isEqualTo(State.PREPARING);
            assertThat(files.runJobs()).isEqualTo(1);
            assertThat(state()).isEqualTo(State.READY);
            assertThat(spares()).hasSize(1);
            fillTail();
        }
        assertThat(spares()).isEmpty();
        host.close();
        host.open();
    }

    @Example
    void a_cut_with_a_spare_writes_no_zeros() {
        host.create();
        files.runJobs();
        fillTailButOne();
        int before = files.operations();
        nextEntry();
        // Four writes, each with its force or sync: the old segment's frames, the header, the name, and MARK. The
        // summary is created, written and forced.
        assertThat(files.operations() - before).isEqualTo(11);
        Driver plain = new Driver(new MemoryFiles(), Driver.smallOptions(1));
        plain.create();
        plain.entries(1, 1, 1, 3000);
        plain.entries(1, 2, 1, 3000);
        int beforePlain = plain.files().operations();
        plain.entries(1, 3, 1, 3000);
        assertThat(plain.files().operations() - beforePlain)
                .as("creates the file, claims its first pages, and sets its length")
                .isEqualTo(14);
    }

    /* Client connections may use all file descriptors. */
    @Example
    void a_prepared_segment_is_begun_without_a_free_descriptor() {
        host.create();
        files.runJobs();
        fillTailButOne();
        files.withoutDescriptors(true);
        nextEntry();
        host.sync();
        files.runJobs();
        assertThat(state()).isEqualTo(State.FAILED);
        files.withoutDescriptors(false);
        host.files().kill();
        host.open();
    }

    @Example
    void a_spare_is_on_the_disk_with_its_name_before_it_is_ready() {
        host.create();
        files.runJobs();
        String name = spares().get(0);
        for (int seed = 0; seed < 50; seed++) {
            MemoryFiles crashed = files.copy();
            crashed.crash(new Random(seed), Damage.GARBAGE);
            assertThat(crashed.content(SEGMENTS.resolve(name)))
                    .hasSize(WalOptions.MIN_SEGMENT_BYTES)
                    .containsOnly(0);
        }
    }

    @Example
    void a_spare_that_is_not_ready_in_time_is_not_waited_for_and_leaves_nothing() {
        host.create();
        fillTail();
        fillTail();
        assertThat(files.runJobs()).as("the late job is still useful").isEqualTo(1);
        assertThat(spares()).hasSize(1);
        assertThat(state()).isEqualTo(State.READY);
        fillTail();
        host.files().kill();
        host.open();
    }

    @Example
    void a_spare_grows_for_a_batch_that_is_larger() {
        host.create();
        files.runJobs();
        host.entries(1, 1, 3, 40_000);
        assertThat(spares()).isEmpty();
        host.sync();
        assertThat(files.content(SEGMENTS.resolve("0000000000000002.wal"))).hasSizeGreaterThan(120_000);
        host.files().crash(new Random(1), Damage.GARBAGE);
        host.open();
    }

    @Example
    void what_earlier_runs_have_left_is_deleted_at_the_open_good_or_bad() {
        host.create();
        files.runJobs();
        host.files().kill();
        files.put(SEGMENTS.resolve("spare-00000000000000aa.tmp"), new byte[] {1, 2, 3});
        assertThat(spares()).hasSize(2);
        host.open();
        assertThat(spares()).isEmpty();
    }

    @Example
    void a_close_leaves_no_spare_and_a_job_that_comes_later_none_either() {
        host.create();
        files.runJobs();
        host.close();
        assertThat(spares()).isEmpty();
        host.open();
        host.close();
        assertThat(files.runJobs()).isEqualTo(1);
        assertThat(spares()).isEmpty();
    }

    /*
     * The job runs on another thread, so it may be at any point when the log is closed, or begins a segment without the
     * prepared one.
     */
    /** The log was closed and opened again in one process, and the job from before the close is not done yet. */
    @Example
    void a_job_of_the_run_before_may_remove_its_file_while_the_log_is_opened() {
        host.create();
        nextEntry();
        host.sync();
        files.runJobs();
        Path spare = SEGMENTS.resolve(spares().get(0));
        files.kill();
        files.before("write MARK.tmp", () -> files.remove(spare));
        host.open();
        assertThat(spares()).isEmpty();
        assertThat(host.wal().recovered().lastIndex()).isEqualTo(1);
    }

    @Example
    void a_job_that_is_not_wanted_any_more_leaves_nothing() {
        for (String operation : List.of("create spare", "write spare", "force spare", "sync wal")) {
            Driver closing = new Driver(new MemoryFiles(), Driver.smallOptions(1), true);
            closing.create();
            closing.files().before(operation, closing::close);
            assertThat(closing.files().runJobs()).isEqualTo(1);
            assertThat(spares(closing.files())).as(operation).isEmpty();

            Driver cutting = new Driver(new MemoryFiles(), Driver.smallOptions(1), true);
            cutting.create();
            cutting.entries(1, 1, 2, 3000);
            cutting.files().before(operation, () -> cutting.entries(1, 3, 1, 3000));
            cutting.files().runJobs();
            assertThat(spares(cutting.files()))
                    .as("%s; the next one", operation)
                    .hasSize(1);
            assertThat(cutting.wal().spareStatus().state()).isEqualTo(State.READY);
            cutting.close();
            assertThat(spares(cutting.files())).as(operation).isEmpty();
            cutting.open();
        }
    }

    @Example
    void a_full_disk_is_said_early_and_costs_nothing_until_the_segment_is_full() {
        host.create();
        host.hardState(1, 1, 0);
        long used = files.used();
        files.limit(used + 5000);
        files.runJobs();
        assertThat(state()).isEqualTo(State.FAILED);
        assertThat(host.wal().spareStatus().failure()).contains("the disk in memory is full");
        assertThat(host.wal().spareStatus()).asString().contains("Free space");
        assertThat(files.used()).as("the failed attempt has left no file").isEqualTo(used);
        nextEntry();
        host.sync();
        host.wal().prepareSpare();
        assertThat(state()).isEqualTo(State.PREPARING);
        files.runJobs();
        assertThat(state()).isEqualTo(State.FAILED);

        files.limit(Long.MAX_VALUE);
        host.wal().prepareSpare();
        files.runJobs();
        assertThat(state()).isEqualTo(State.READY);
    }

    @Example
    void a_cut_that_finds_no_room_either_says_so_and_the_next_one_succeeds() {
        host.create();
        fillTailButOne();
        files.limit(files.used() + 5000);
        LogState before = host.now();
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(this::nextEntry).isInstanceOf(WalSpaceExhausted.class);
            host.refused(before);
            assertThat(state()).isEqualTo(State.FAILED);
        }
        files.limit(Long.MAX_VALUE);
        nextEntry();
        assertThat(state()).isEqualTo(State.PREPARING);
        host.sync();
    }

    @Example
    void a_release_tries_again() {
        openWithLongerSegment();
        fillTail();
        long last = host.now().lastIndex();
        host.hardState(1, 1, last);
        files.limit(files.used() + 3000);
        files.runJobs();
        assertThat(state()).isEqualTo(State.FAILED);
        host.saveSnapshot(last);
        host.release(last);
        files.runJobs();
        assertThat(state()).isEqualTo(State.READY);
    }

    @Example
    void the_executor_frees_the_space_of_a_released_segment() {
        releaseFirstSegment();
        assertThat(files.deletedBytes()).isEqualTo(LONGER_BYTES);
        files.runJobs();
        assertThat(files.deletedBytes()).isZero();
    }

    @Example
    void a_cut_on_a_full_disk_does_not_wait_for_an_executor_that_is_late() {
        releaseFirstSegment();
        nextEntry(); // claims the rest of the last segment
        assertThat(files.deletedBytes()).isPositive();
        files.limit(files.used());
        fillTail();
        assertThat(files.deletedBytes()).isZero();
    }

    @Example
    void a_claim_on_a_full_disk_does_not_wait_for_an_executor_that_is_late() {
        releaseFirstSegment();
        files.limit(files.used());
        nextEntry();
        assertThat(files.deletedBytes()).isZero();
        assertThat(host.segments()).as("the last segment is continued").hasSize(1);
    }

    @Example
    void a_frame_on_a_full_disk_does_not_wait_for_an_executor_that_is_late() {
        files.copyOnWrite();
        releaseFirstSegment();
        files.limit(files.used());
        host.hardState(2, 0, host.now().lastIndex()); // fits into the claimed space
        assertThat(files.deletedBytes()).isZero();
    }

    @Example
    void a_closed_log_keeps_no_deleted_segment() {
        releaseFirstSegment();
        host.close();
        assertThat(files.deletedBytes()).isZero();
    }

    /* The segment has another length than new ones, so the log does not reuse it. */
    private void openWithLongerSegment() {
        Driver.create(files, Driver.smallOptions(1).withSegmentBytes(LONGER_BYTES))
                .close();
        host.open();
    }

    private void releaseFirstSegment() {
        openWithLongerSegment();
        fillTail();
        long last = host.now().lastIndex();
        host.hardState(1, 1, last);
        host.saveSnapshot(last);
        host.release(last);
    }

    /* The preparation fails at each of its operations in turn. */
    @Example
    void a_preparation_that_fails_anywhere_ends_nothing() {
        for (int operation = 1; operation <= 4; operation++) {
            Driver failing = new Driver(new MemoryFiles(), Driver.smallOptions(1), true);
            failing.create();
            failing.files().failAt(failing.files().operations() + operation, new Random(operation));
            failing.files().runJobs();
            assertThat(failing.files().failed()).matches("(create|write|force) spare.*|sync wal");
            assertThat(failing.wal().spareStatus().state()).isEqualTo(State.FAILED);
            failing.entries(1, 1, 6, 3000);
            failing.sync();
            failing.files().kill();
            failing.open();
        }
    }

    @Example
    void an_executor_that_takes_no_job_is_as_good_as_none() {
        WalOptions options = Driver.smallOptions(1).withPreparer(job -> {
            throw new RejectedExecutionException("shut down");
        });
        Driver refused = new Driver(new MemoryFiles(), options);
        refused.create();
        assertThat(refused.wal().spareStatus())
                .isEqualTo(new SpareStatus(State.FAILED, "java.util.concurrent.RejectedExecutionException: shut down"));
        refused.entries(1, 1, 6, 3000);
        refused.sync();
    }

    @Example
    void an_executor_may_run_the_job_at_once() {
        Driver direct = new Driver(new MemoryFiles(), Driver.smallOptions(1).withPreparer(Runnable::run));
        direct.create();
        for (int i = 1; i <= 9; i++) {
            assertThat(direct.wal().spareStatus().state()).isEqualTo(State.READY);
            direct.entries(1, i, 1, 3000);
        }
        direct.sync();
        direct.close();
        direct.open();
    }

    @Example
    void the_disk_gets_the_zeros_piece_by_piece() {
        assertThat(syncsOfSpare(withSegmentsOfEightPieces())).isEqualTo(8);
    }

    @Example
    void a_job_on_the_thread_of_the_writer_syncs_once() {
        MemoryFiles disk = withSegmentsOfEightPieces().files();
        List<String> operations = disk.log();
        disk.runJobs();
        assertThat(operations)
                .filteredOn(each -> each.startsWith("force spare"))
                .hasSize(1);
    }

    @Example
    void further_attempts_on_a_full_disk_sync_no_zeros() {
        Driver large = withSegmentsOfEightPieces();
        large.files().limit(large.files().used() + 3 * DiskSpace.PIECE_BYTES);
        assertThat(syncsOfSpare(large)).isEqualTo(3);
        large.wal().prepareSpare();
        assertThat(large.wal().spareStatus().state()).isEqualTo(State.PREPARING);
        assertThat(syncsOfSpare(large)).isZero();
    }

    private static Driver withSegmentsOfEightPieces() {
        WalOptions options = Driver.smallOptions(1).withSegmentBytes(8 * DiskSpace.PIECE_BYTES);
        Driver large = new Driver(new MemoryFiles(), options, true);
        large.create();
        return large;
    }

    private static long syncsOfSpare(Driver driver) {
        List<String> operations = driver.files().log();
        CompletableFuture.runAsync(driver.files()::runJobs, job -> new Thread(job).start())
                .join();
        return operations.stream()
                .filter(each -> each.startsWith("force spare"))
                .count();
    }

    private State state() {
        return host.wal().spareStatus().state();
    }

    private void nextEntry() {
        host.entries(1, host.now().lastIndex() + 1, 1, 3000);
    }

    private void fillTailButOne() {
        for (int i = 0; i < 2; i++) {
            nextEntry();
        }
    }

    /* Fills the last segment, and appends the first entry of the next segment. */
    private void fillTail() {
        String tail = new Forger(files).tail().toString();
        while (new Forger(files).tail().toString().equals(tail)) {
            nextEntry();
        }
    }

    private List<String> spares() {
        return spares(files);
    }

    private static List<String> spares(MemoryFiles files) {
        try {
            return files.list(SEGMENTS).stream()
                    .filter(name -> name.endsWith(".tmp"))
                    .toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

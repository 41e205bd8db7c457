package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Sampled;
import dev.keelraft.wal.SteadyLog.Member;
import dev.keelraft.wal.internal.format.Summary;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.RejectedExecutionException;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Counts the work of each call, and compares it with the bounds of {@code wal/README.md}. */
class WorkTest {
    private static final WalOptions OPTIONS =
            Driver.smallOptions(1).withSegmentBytes(1 << 20).withCacheBytes(4 << 20);

    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    @Sampled
    void each_call_does_a_bounded_piece_and_an_idle_log_gets_its_space_back(@ForAll Random random) {
        long seed = random.nextLong();
        try {
            new WorkWalk(seed).run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("new WorkWalk(" + seed + "L): " + e, e);
        }
    }

    @Property(tries = 30, shrinking = ShrinkingMode.OFF)
    @Sampled
    void a_catch_up_reads_at_most_twice_its_bytes(@ForAll Random random) {
        checkCatchUp(
                1 << random.nextInt(10),
                1 << random.nextInt(6),
                (32 << 10) << random.nextInt(6),
                random.nextInt(4) > 0);
    }

    @Example
    void a_read_in_the_background_skips_the_frames_of_other_groups() {
        checkCatchUp(200, 1, 1 << 20, true);
    }

    @Example
    void groups_whose_frames_exceed_the_cache_together_take_turns() {
        checkCatchUp(256, 32, 1 << 20, true);
    }

    private static void checkCatchUp(int groups, int batch, int maxBytes, boolean inBackground) {
        SteadyLog log = filled(groups, batch);
        assertThat(log.files.count(() -> log.readAll(maxBytes, inBackground)).readBytes)
                .as(
                        "%d groups, batches of %d, answers of %d bytes, background %s",
                        groups, batch, maxBytes, inBackground)
                .isBetween(8_000_000L, 2 * (log.unreleasedBytes() + 10L * groups * SteadyLog.STATE_BYTES));
    }

    private static SteadyLog filled(int groups, int batch) {
        SteadyLog log = new SteadyLog(groups, OPTIONS);
        for (int i = 0; i < 8192 / batch; i++) {
            log.members.get(i % groups).append(batch, 1000);
        }
        log.restart();
        return log;
    }

    @Example
    void a_small_request_reads_little_although_its_range_is_long() {
        SteadyLog log = filled(1, 1);
        log.wal.storage().readInBackground(Runnable::run, () -> {});
        FileCounts counts = log.files.count(
                () -> assertThat(log.wal.storage().entries(1, 8000, 5500)).hasSize(5));
        assertThat(counts.readBytes).as("its row, and one ahead").isLessThanOrEqualTo(2 * Summary.MAX_ROW_BYTES);
    }

    @Example
    void results_that_are_never_taken_stop_no_other_group() {
        SteadyLog log = filled(256, 32);
        for (Member member : log.members) {
            member.storage().readInBackground(log.files, () -> {});
            assertThat(member.storage().entries(1, 33, 1 << 20)).isEmpty();
        }
        log.files.runJobs();

        assertThat(log.wal.storage(255).entries(1, 33, 1 << 20)).isEmpty();
        log.files.runJobs();
        assertThat(log.wal.storage(255).entries(1, 33, 1 << 20)).hasSize(32);

        log.wal.storage(254).readInBackground(Runnable::run, () -> {});
        assertThat(log.wal.storage(254).entries(1, 33, 1 << 20)).hasSize(32);
        log.wal
                .storage(253)
                .readInBackground(
                        job -> {
                            throw new RejectedExecutionException();
                        },
                        () -> {});
        assertThat(log.wal.storage(253).entries(1, 33, 1 << 20)).hasSize(32);
    }

    @Example
    void large_segments_are_deleted_one_in_each_call_even_if_the_executor_never_runs() {
        int segmentBytes = 9 << 20;
        SteadyLog log = new SteadyLog(1, OPTIONS.withSegmentBytes(segmentBytes), true);
        Member member = log.members.get(0);
        for (int i = 0; i < 7 * 9 + 2; i++) {
            member.append(1, 1_000_000);
        }
        log.wal.saveSnapshot(member.snapshot(member.commit), log.marker);

        List<Long> freed =
                new ArrayList<>(List.of(log.files.count(() -> log.wal.release(member.commit)).freedSegments));
        for (int i = 0; i < 7; i++) {
            freed.add(log.files.count(log.wal::sync).freedSegments);
            assertThat(log.files.deletedBytes()).isLessThanOrEqualTo(segmentBytes);
        }
        assertThat(freed).containsExactly(1L, 1L, 1L, 1L, 1L, 1L, 1L, 0L);
        int operations = log.files.operations() + log.files.reads();
        log.wal.sync();
        assertThat(log.files.operations() + log.files.reads()).isEqualTo(operations);
    }

    @Example
    void no_sync_deletes_more_while_the_executor_frees_a_segment() {
        SteadyLog log = new SteadyLog(1, Driver.smallOptions(1), true);
        Member member = log.members.get(0);
        for (int i = 0; i < 40; i++) {
            member.append(1, 7000);
        }
        log.wal.sync();
        member.compact(member.commit);
        List<Long> freed = new ArrayList<>();
        Runnable sync = () -> freed.add(log.files.count(log.wal::sync).freedSegments);

        sync.run();
        log.files.before("free", sync);
        log.files.runJobs();
        sync.run();
        assertThat(freed).containsExactly(16L, 0L, 16L);
    }

    @Example
    void deleting_after_each_snapshot_lists_few_names_and_still_finds_a_stray_file() {
        SteadyLog log = new SteadyLog(300, OPTIONS);
        log.deleteUnusedSnapshots();
        long listed = 0;
        for (int i = 0; i < 600; i++) {
            Member member = log.members.get(i % 300);
            member.append(1, 10);
            member.append(1, 10);
            try (SnapshotInUse file = log.wal.newSnapshotFile()) {
                log.wal.saveSnapshot(member.group, member.snapshot(member.commit), log.prepare(file));
            }
            log.wal.release(member.group, member.commit);
            listed += log.files.count(log::deleteUnusedSnapshots).listedNames;
            assertThat(log.names("snap")).hasSize(1 + Math.min(i + 1, 300));
        }
        assertThat(listed).isLessThan(600 * 17);

        log.files.put(log.wal.snapshotDirectory().resolve("stray"), new byte[1]);
        for (int i = 0; i < 1 + 301 / 16; i++) {
            log.deleteUnusedSnapshots();
        }
        assertThat(log.names("snap")).doesNotContain("stray");
    }
}

package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.wal.SteadyLog.Member;
import dev.keelraft.wal.internal.directory.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Example;

/** Tests the calls that another thread may make while the log is written. */
class MonitoringTest {
    private final SteadyLog log = new SteadyLog(2, Driver.smallOptions(1), true);
    private final Member member = log.members.get(1);

    MonitoringTest() {
        for (int i = 0; i < 10; i++) {
            member.append(1, 2000);
        }
        member.compact(1);
        log.restart();
        log.files.limit(log.files.used());
        log.files.runJobs();
        assertThat(log.wal.spareStatus().state()).isEqualTo(SpareStatus.State.FAILED);
        log.files.limit(Long.MAX_VALUE);
    }

    private List<?> ask() {
        Wal wal = log.wal;
        return List.of(
                wal.stats(),
                wal.spareStatus(),
                wal.remainingBytes(),
                wal.groupsHolding(1),
                wal.groups(),
                wal.referencedSnapshots(),
                wal.isRemoved(1),
                wal.recovered(),
                wal.identity());
    }

    private List<?> askOnAnotherThread() {
        return CompletableFuture.supplyAsync(this::ask, job -> new Thread(job).start())
                .orTimeout(1, TimeUnit.MINUTES)
                .join();
    }

    @Example
    void a_metrics_thread_touches_no_file_and_gets_its_answers_during_a_sync() {
        member.append(1, 10);
        int operations = log.files.operations() + log.files.reads();
        List<?> before = askOnAnotherThread();
        assertThat(log.files.operations() + log.files.reads()).isEqualTo(operations);

        List<List<?>> during = new ArrayList<>();
        log.files.before("force", () -> during.add(askOnAnotherThread()));
        log.wal.sync();
        assertThat(during).containsExactly(before);
        assertThat(ask()).isEqualTo(askOnAnotherThread());
    }

    @Example
    void the_figures_count_what_the_files_see() {
        member.append(1, 10);
        log.wal.sync();
        WalStats before = log.wal.stats();
        member.append(2, 1000);
        member.append(1, 1000);
        log.wal.sync();
        log.wal.sync();
        WalStats written = log.wal.stats();

        assertThat(written.appends() - before.appends()).isEqualTo(2);
        assertThat(written.appendedBytes() - before.appendedBytes())
                .isBetween(3000L, 3000L + 3 * SteadyLog.ENTRY_BYTES + 2 * SteadyLog.BATCH_BYTES);
        assertThat(written.syncs() - before.syncs()).isOne();
        assertThat(written.diskBytes())
                .isEqualTo(log.names("wal").stream()
                        .filter(name -> Layout.sequenceOf(name) > 0)
                        .mapToLong(name -> log.files.content(Driver.RAFT.resolve("wal/" + name)).length)
                        .sum());

        assertThat(log.wal.reader(1).read(2, 3, 0)).hasSize(1);
        // The summary has joined three frames.
        WalStats consumed = log.wal.stats();
        assertThat(consumed.readBytes() - written.readBytes()).isBetween(6000L, 6600L);
        assertThat(consumed.cacheMisses()).isEqualTo(written.cacheMisses());

        assertThat(member.storage().entries(2, 3, 0)).hasSize(1);
        log.wal.close();
        assertThat(log.wal.stats().readBytes() - consumed.readBytes()).isBetween(6000L, 6600L);
        assertThat(log.wal.stats().cacheMisses()).isEqualTo(written.cacheMisses() + 1);
    }

    @Example
    void a_write_waits_for_another_threads_attempt_to_prepare_a_segment() throws Exception {
        member.compact(member.commit);
        FutureTask<Boolean> append = new FutureTask<>(() -> member.append(1, 10), true);
        Thread writer = new Thread(append);
        log.files.before("force", () -> {
            writer.start();
            while (writer.getState() != Thread.State.WAITING && !append.isDone()) {
                Thread.onSpinWait();
            }
        });
        log.wal.prepareSpare();
        assertThat(append.get(1, TimeUnit.MINUTES)).isTrue();
        log.readAll(1000, false);
    }
}

package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.HardState;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import net.jqwik.api.Example;

/** Tests that a call at the worst moment leaves a log that opens. */
class UntimelyCallsTest {
    private static Driver withSnapshot() {
        Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(1)).withPublicCalls();
        host.create();
        host.group(5);
        host.commit(10);
        host.compact();
        return host;
    }

    /* Runs a test once for each file operation of a call. The test gets the number of that operation. */
    private static void atEachOperationOf(Consumer<Driver> call, BiConsumer<Driver, Integer> test) {
        Driver trial = withSnapshot();
        int before = trial.files().operations();
        call.accept(trial);
        assertThat(trial.files().operations()).isGreaterThan(before);
        for (int operation = before + 1; operation <= trial.files().operations(); operation++) {
            test.accept(withSnapshot(), operation);
        }
    }

    private static void deleteUnused(Wal wal) {
        try {
            wal.deleteUnusedSnapshots();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Example
    void a_close_by_another_thread_waits_for_the_append() {
        atEachOperationOf(host -> host.commit(20_000), (host, operation) -> {
            Thread closer = new Thread(host.wal()::close);
            host.files().atOperation(operation, () -> {
                closer.start();
                Await.that("the close waits", () -> closer.getState() == Thread.State.WAITING || !closer.isAlive());
            });
            host.commit(20_000);
            Await.that("the close ends", () -> !closer.isAlive());
            host.open();
            assertThat(host.wal().recovered().cleanClose()).isTrue();
            assertThat(host.now().lastIndex()).isEqualTo(2);
        });
    }

    @Example
    void a_callback_cannot_write_within_an_append() {
        atEachOperationOf(host -> host.commit(20_000), (host, operation) -> {
            Wal wal = host.wal();
            host.files()
                    .atOperation(
                            operation,
                            () -> List.<Runnable>of(wal::close, wal::sync, wal::prepareSpare, () -> wal.remove(5))
                                    .forEach(call ->
                                            assertThatThrownBy(call::run).hasMessageContaining("has called the log")));
            host.commit(20_000);
            host.close();
            host.open();
        });
    }

    @Example
    void a_cleanup_during_a_removal_keeps_what_a_restart_needs() {
        atEachOperationOf(host -> host.wal().remove(5), (host, operation) -> {
            List<Driver> killed = new ArrayList<>();
            host.files().atOperation(operation, () -> {
                deleteUnused(host.wal());
                host.deleteUnreferenced();
                killed.add(host.copy());
            });
            host.remove();
            killed.get(0).open();
        });
    }

    @Example
    void a_cleanup_while_a_snapshot_is_stored_keeps_its_file() {
        Driver host = withSnapshot();
        host.files().before("write next.tmp", () -> deleteUnused(host.wal()));
        host.install(new HardState(2, 0, 9), 9, 2, host.some(2, 10, 1, 20_000));
        host.close();
        host.open();
    }

    @Example
    void a_snapshot_whose_frame_may_be_written_stays_referenced() {
        Driver host = new Driver(new MemoryFiles().copyOnWrite(), Driver.smallOptions(1));
        host.create();
        host.files().before("write 0", () -> host.files().failAt(host.files().operations() + 1, new Random(1)));
        assertThatThrownBy(() -> host.install(new HardState(2, 0, 9), 9, 2, List.of()))
                .isInstanceOf(WalFailed.class);
        assertThat(host.wal().referencedSnapshots()).hasSize(1);
    }

    @Example
    void a_closed_log_deletes_no_snapshot_of_the_next_open() {
        Driver host = withSnapshot();
        Wal closed = host.wal();
        host.close();
        host.open();
        host.commit(10);
        host.compact();
        deleteUnused(closed);
        host.close();
        host.open();
    }

    @Example
    void a_read_that_overlaps_the_close_does_not_blame_the_disk() {
        Driver host = withSnapshot();
        host.commit(10);
        host.sync();
        WalStorage storage = host.wal().storage(5);
        storage.trim();
        storage.readInBackground(
                job -> {
                    host.close();
                    job.run();
                },
                () -> {});
        assertThatThrownBy(() -> storage.entries(2, 3, 100)).hasMessage("the log is closed, or this group was removed");
    }
}

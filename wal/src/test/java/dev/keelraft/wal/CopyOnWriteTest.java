package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.HardState;
import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.files.NoSpaceException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Example;

/**
 * Tests a full disk whose file system copies on write, as btrfs does: overwriting the zeros of a segment needs new
 * space, and so does MARK. The log refuses batches that it cannot store, and can be opened and read without writing a
 * byte.
 */
class CopyOnWriteTest {
    private final Driver host = new Driver(new MemoryFiles().copyOnWrite(), Driver.smallOptions(1));
    private final MemoryFiles files = host.files();

    private void someLog() {
        host.create();
        for (int i = 1; i <= 9; i++) {
            host.entries(1, i, 1, 2000);
            host.sync();
        }
    }

    private void fill() {
        files.limit(files.used());
    }

    private void refuseNext(int bytes) {
        LogState before = host.now();
        assertThatThrownBy(() -> host.entries(1, before.lastIndex() + 1, 1, bytes))
                .isInstanceOf(WalSpaceExhausted.class)
                .hasMessageContaining("Nothing was stored");
        host.refused(before);
    }

    @Example
    void a_disk_that_another_program_fills_refuses_appends_and_costs_nothing() {
        someLog();
        host.entries(1, 10, 1, 100);
        fill();
        refuseNext(100);
        refuseNext(20_000);
        host.sync(); // of what was accepted: the write has taken its space
        files.crash(new Random(1), Damage.TORN);
        for (int i = 0; i < 100; i++) { // more often than there is room for a frame of each run
            host.open();
            assertThat(host.now().lastIndex()).isEqualTo(10);
            refuseNext(100);
            if (i % 3 == 0) {
                host.close();
            } else {
                files.kill();
            }
        }
        host.open();
        files.limit(Long.MAX_VALUE);
        host.entries(1, 11, 3, 3000);
        host.close();
        host.open();
        assertThat(host.now().lastIndex()).isEqualTo(13);
        assertThat(host.wal().recovered().cleanClose()).isTrue();
    }

    /* An open cannot remove a torn end there; the first append removes it. */
    @Example
    void a_torn_end_on_a_full_disk_is_taken_away_once_there_is_space() {
        someLog();
        files.kill();
        long end = new Forger(files).endOfTail();
        WalInspectionTest.write(files, new Forger(files).tail(), end + 700, new byte[] {1});
        fill();
        host.open();
        assertThat(host.wal().recovered().droppedBytes()).isEqualTo(701);
        refuseNext(100);
        files.limit(Long.MAX_VALUE);
        host.entries(1, 10, 1, 10);
        host.close();
        host.open(); // which refuses any data after the end of a closed log
        assertThat(host.now().lastIndex()).isEqualTo(10);
    }

    /*
     * Each refused batch may have left bytes after the end; neither the next segment nor a close may find them there.
     */
    @Example
    @LongRun
    void what_is_left_of_refused_batches_is_in_nobodys_way() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = Driver.numbers(seed);
            Driver driver = new Driver(new MemoryFiles().copyOnWrite(), Driver.smallOptions(seed), seed % 2 == 0);
            driver.create();
            int refused = 0;
            try {
                for (int i = 0; i < 60; i++) {
                    LogState before = driver.now();
                    boolean full = random.nextInt(3) == 0;
                    driver.files().limit(full ? driver.files().used() + random.nextInt(9000) : Long.MAX_VALUE);
                    try {
                        driver.entries(1, before.lastIndex() + 1, 1, 1 + random.nextInt(5000));
                    } catch (WalSpaceExhausted e) {
                        driver.refused(before);
                        refused++;
                    }
                    if (random.nextBoolean()) {
                        driver.sync();
                    }
                    if (random.nextInt(10) == 0) {
                        driver.close();
                        driver.open();
                    }
                    driver.files().runJobs();
                }
                assertThat(refused).isPositive();
                driver.sync();
                driver.files().crash(random, Damage.GARBAGE);
                driver.open();
            } catch (RuntimeException | Error e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
    }

    /* MARK names the segments that must exist. It may lack the last one, as after a crash, but not two. */
    @Example
    void a_mark_that_finds_no_space_holds_the_log_up_after_one_segment_and_costs_nothing() {
        someLog();
        files.noSpaceFor("MARK");
        long last = host.now().lastIndex();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 30; i++) {
                        LogState before = host.now();
                        try {
                            host.entries(1, before.lastIndex() + 1, 1, 3000);
                        } catch (WalSpaceExhausted e) {
                            host.refused(before);
                            throw e;
                        }
                        host.sync();
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class)
                .hasMessageContaining("no space for MARK");
        assertThat(host.now().lastIndex()).isGreaterThan(last);
        Driver killed = host.copy();
        killed.open();
        files.noSpaceFor("");
        host.entries(1, host.now().lastIndex() + 1, 3, 6000);
        host.sync();
        files.crash(new Random(1), Damage.TORN);
        host.open();
    }

    /* A prepared segment uses space that the log needs more for other writes. */
    @Example
    void the_next_segment_is_given_up_for_the_space_to_release_old_ones() {
        Driver driver = new Driver(new MemoryFiles().copyOnWrite(), Driver.smallOptions(1), true);
        driver.create();
        for (int i = 1; i <= 9; i++) {
            driver.files().runJobs();
            driver.entries(1, i, 1, 3000);
            driver.sync();
        }
        driver.hardState(1, 1, 9);
        driver.saveSnapshot(9);
        driver.files().runJobs();
        assertThat(driver.wal().spareStatus().state()).isEqualTo(SpareStatus.State.READY);
        long used = driver.files().used();
        driver.files().limit(used);
        driver.release(9);
        assertThat(driver.files().used()).isLessThan(used - 2 * WalOptions.MIN_SEGMENT_BYTES);
        driver.append(new HardState(2, 0, 9), List.of());
        driver.sync();
        driver.files().kill();
        driver.open();
    }

    /*
     * With delayed allocation, the file system may notice too late that there is no space. Then the state of the disk
     * is unknown until a restart.
     */
    @Example
    void a_force_that_finds_no_space_ends_the_log_and_a_restart_on_the_full_disk_goes_on() {
        someLog();
        host.entries(1, 10, 1, 100);
        files.before("force 0", () -> {
            throw new UncheckedIOException(new NoSpaceException("no space after all"));
        });
        assertThatThrownBy(host::sync).isInstanceOf(WalFailed.class);
        files.kill();
        fill();
        host.open();
        assertThat(host.now().lastIndex()).isBetween(9L, 10L);
    }
}

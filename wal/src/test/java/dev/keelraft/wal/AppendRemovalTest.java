package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.SteadyLog.Member;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Example;

/** Tests removals that share the next sync. */
class AppendRemovalTest {
    private final SteadyLog log = new SteadyLog(20, Driver.smallOptions(1).withSegmentBytes(64 << 10));
    private final Member member = log.members.get(1);
    private final SnapshotFile file;

    AppendRemovalTest() {
        log.members.forEach(each -> each.append(10, 10));
        log.members.forEach(each -> each.append(1, 10));
        try (SnapshotInUse use = log.wal.newSnapshotFile()) {
            file = log.write(use);
            log.wal.saveSnapshot(1, member.snapshot(5), file);
        }
        log.wal.release(1, 5);
        log.wal.remove(99); // The first removal begins a segment.
    }

    @Example
    void all_removals_share_one_sync() {
        FileCounts counts = log.files.count(() -> {
            log.members.subList(1, 20).forEach(each -> log.wal.appendRemoval(each.group));
            log.wal.sync();
        });
        assertThat(counts.syncs).isOne();
        log.files.crash(new Random(1), Damage.NONE);
        log.wal = Driver.open(log.files, log.options);
        assertThat(log.members.subList(1, 20)).allMatch(each -> log.wal.isRemoved(each.group));
    }

    @Example
    void a_removal_that_syncs_is_invisible_until_it_is_durable() {
        Set<Boolean> seen = new HashSet<>();
        log.files.before("force", () -> seen.add(log.wal.isRemoved(1)));
        log.wal.remove(1);
        assertThat(seen).containsExactly(false);
    }

    @Example
    void the_group_is_refused_at_once() {
        log.wal.appendRemoval(1);
        assertThat(log.wal.isRemoved(1)).isTrue();
        assertThat(log.wal.groups()).doesNotContain(1L);
        assertThatThrownBy(() -> member.append(1, 10)).hasMessageContaining("group 1 was removed");
    }

    @Example
    void snapshot_files_stay_until_the_sync_even_after_a_repeated_call() {
        log.wal.compact(1, member.snapshot(10), log.marker, 10);
        log.wal.appendRemoval(1);
        log.wal.appendRemoval(1);
        log.deleteUnusedSnapshots();
        assertThat(log.wal.referencedSnapshots(1)).containsExactly(file, log.marker.file());
        assertThat(log.names("snap")).contains(file.name());

        log.wal.sync();
        log.deleteUnusedSnapshots();
        assertThat(log.wal.referencedSnapshots()).isEmpty();
        assertThat(log.names("snap")).containsExactly(log.marker.file().name());
    }

    @Example
    void a_power_loss_leaves_the_whole_group_or_its_removal() {
        log.wal.appendRemoval(1);
        log.deleteUnusedSnapshots();
        Set<Boolean> outcomes = new HashSet<>();
        for (int step = 0; step < 2; step++) {
            MemoryFiles files = log.files.copy();
            files.crash(new Random(step), Damage.NONE);
            Wal wal = Driver.open(files, log.options);
            outcomes.add(wal.isRemoved(1));
            assertThat(wal.recovered(1).snapshotFile()).isEqualTo(wal.isRemoved(1) ? SnapshotFile.NONE : file);
            assertThat(wal.storage(1).lastIndex()).isEqualTo(wal.isRemoved(1) ? 0 : 11);
            log.wal.sync();
        }
        assertThat(outcomes).hasSize(2);
    }

    @Example
    void a_failed_sync_keeps_the_snapshot_files_referenced() {
        log.wal.appendRemoval(1);
        log.files.failAt(log.files.operations() + 1, new Random(1));
        assertThatThrownBy(log.wal::sync).isInstanceOf(WalFailed.class);
        assertThat(log.wal.referencedSnapshots()).containsExactly(file);
        assertThatThrownBy(() -> log.wal.appendRemoval(2)).isInstanceOf(WalFailed.class);
    }

    @Example
    void a_close_makes_the_removal_durable_even_for_an_unknown_id() {
        Wal closed = log.wal;
        closed.appendRemoval(-1);
        log.restart();
        assertThat(log.wal.isRemoved(-1)).isTrue();
        assertThatThrownBy(() -> closed.appendRemoval(2)).hasMessage("the log is closed");
    }

    @Example
    void removals_free_a_full_disk() {
        log.files.limit(log.files.used() + 100_000);
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 1000; i++) {
                        member.append(1, 1000);
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class);
        log.members.subList(1, 20).forEach(each -> log.wal.appendRemoval(each.group));
        log.wal.sync();
        log.members.get(0).append(10, 1000);
        log.restart();
        assertThat(log.wal.groups()).containsExactly(0L);
    }
}

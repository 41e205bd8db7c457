package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testkit.internal.Damage;
import dev.keelraft.wal.SteadyLog.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Example;

/** Tests snapshots and releases that share their syncs, or their file. */
class CompactTest {
    private final SteadyLog log = new SteadyLog(100, Driver.smallOptions(1).withSegmentBytes(1 << 20));
    private final Member first = log.members.get(0);

    CompactTest() {
        log.members.forEach(member -> member.append(10, 10));
        log.members.forEach(member -> member.append(1, 10));
        log.wal.sync();
    }

    @Example
    void all_groups_share_one_file_and_one_sync() {
        FileCounts counts = log.files.count(() -> {
            log.members.forEach(member -> member.compact(10));
            log.wal.sync();
        });
        assertThat(counts.syncs).isOne();
        assertThat(log.names("snap")).hasSize(1);

        log.files.crash(new Random(1), Damage.NONE);
        log.wal = Driver.open(log.files, log.options);
        assertThat(log.members).allMatch(member -> member.storage().firstIndex() == 11);
        log.readAll(1000, false);
    }

    @Example
    void prepared_files_share_the_sync_of_their_names() throws IOException {
        List<SnapshotFile> written = Stream.generate(log.wal::newSnapshotFile)
                .limit(100)
                .map(log::write)
                .toList();
        List<String> operations = log.files.log();
        List<PreparedSnapshot> prepared = log.wal.prepareAll(written);
        assertThat(log.wal.prepareAll(List.of())).isEmpty();

        assertThat(operations).hasSize(101).endsWith("sync snap");
        assertThat(prepared).extracting(PreparedSnapshot::file).isEqualTo(written);
    }

    @Example
    void a_failed_sync_of_the_names_makes_each_file_unusable() {
        List<SnapshotFile> written = Stream.generate(log.wal::newSnapshotFile)
                .limit(2)
                .map(log::write)
                .toList();
        log.files.failAt(log.files.operations() + 3, new Random(1));
        assertThatThrownBy(() -> log.wal.prepareAll(written)).isInstanceOf(IOException.class);
        for (SnapshotFile file : written) {
            assertThatThrownBy(() -> log.wal.prepare(file)).hasMessageContaining("an earlier sync");
        }
    }

    @Example
    void a_shared_file_stays_until_its_last_snapshot_is_durably_replaced() {
        String shared = log.marker.file().name();
        log.members.subList(0, 3).forEach(member -> member.compact(5));
        log.restart();
        log.members.get(1).compact(10);
        log.wal.remove(2);
        first.compact(10);
        log.deleteUnusedSnapshots();
        assertThat(log.names("snap")).contains(shared);

        log.wal.sync();
        log.deleteUnusedSnapshots();
        assertThat(log.names("snap")).containsExactly(log.marker.file().name());
    }

    @Example
    void a_refused_call_stores_nothing() {
        assertThatThrownBy(() -> log.wal.compact(0, first.snapshot(5), log.marker, 6))
                .isInstanceOf(WalAppendRefused.class)
                .hasMessageContaining("release only up to 5");
        assertThatThrownBy(() -> first.compact(11))
                .isInstanceOf(WalAppendRefused.class)
                .hasMessageContaining("commit index");
        assertThat(log.wal.referencedSnapshots()).isEmpty();
        assertThat(log.files.count(log.wal::sync).syncs).isZero();
    }

    @Example
    void a_lost_empty_file_can_be_created_again() {
        first.compact(10);
        log.wal.close();
        Path file = log.wal.snapshotDirectory().resolve(log.marker.file().name());
        log.files.remove(file);
        assertThatThrownBy(log::restart)
                .isInstanceOf(WalCorrupt.class)
                .hasMessageContaining(log.marker.file().name());
        log.files.put(file, new byte[0]);
        log.restart();
        assertThat(first.storage().snapshot().index()).isEqualTo(10);
    }

    @Example
    void a_repeated_call_keeps_the_older_snapshot_and_checks_the_file_again() {
        PreparedSnapshot newer = log.prepare(log.wal.newSnapshotFile());
        log.wal.compact(0, first.snapshot(5), log.marker, 0);
        log.wal.compact(0, first.snapshot(10), newer, 0);
        log.wal.compact(0, first.snapshot(10), newer, 5);
        log.wal.sync();
        assertThat(log.wal.referencedSnapshots()).containsExactly(log.marker.file(), newer.file());

        log.files.remove(log.wal.snapshotDirectory().resolve(newer.file().name()));
        assertThatThrownBy(() -> log.wal.compact(0, first.snapshot(10), newer, 10))
                .hasMessageContaining("is missing");
        assertThat(first.storage().firstIndex()).isEqualTo(6);
    }

    @Example
    void a_host_that_never_asks_for_deletions_leaves_no_names_on_the_heap() {
        long before = Footprint.of(log.wal).otherBytes();
        for (int i = 0; i < 2000; i++) {
            log.wal.newSnapshotFile().close();
        }
        assertThat(Footprint.of(log.wal).otherBytes()).isLessThan(before + 5000);
    }
}

package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Entry;
import dev.keelraft.model.EntryType;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Garbage;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the log keeps of a removed group. */
class RemovedGroupsTest {
    private static final int SEGMENT_BYTES = 256 << 10;
    private static final WalOptions OPTIONS = Driver.smallOptions(1).withSegmentBytes(SEGMENT_BYTES);
    private static final int IDS = 20_000;

    private static void append(Wal wal, long group, byte[] command) {
        List<Entry> entries = List.of(new Entry(1, 1, EntryType.NORMAL, command));
        wal.append(group, new HardState(1, 0, 1), Snapshot.NONE, SnapshotFile.NONE, entries);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothing_of_the_host_stays_reachable(boolean isOnItsOwnThread) {
        WalOptions options = OPTIONS.withCacheBytes(1 << 20);
        Wal wal = Driver.create(new MemoryFiles(), isOnItsOwnThread ? options.onItsOwnThread() : options);
        Garbage garbage = new Garbage();
        for (long group = 0; group < 5; group++) {
            use(wal, group, garbage);
        }
        assertThat(garbage.reachable()).hasSize(3 * 5);

        wal.remove(0);
        wal.remove(3);
        LongStream.of(1, 2, 4).forEach(wal::appendRemoval);

        assertThat(garbage.reachable()).isEmpty();
        wal.close();
    }

    private static void use(Wal wal, long group, Garbage garbage) {
        AtomicInteger host = garbage.watch("the host of " + group, new AtomicInteger());
        WalStorage view = garbage.watch("the view of " + group, wal.storage(group));
        view.readInBackground(Runnable::run, host::incrementAndGet);
        append(wal, group, garbage.watch("a command of " + group, new byte[100]));
        if (group % 2 == 0) {
            view.catchUp();
        }
    }

    private static SteadyLog logWithRemovals() {
        SteadyLog log = new SteadyLog(1, OPTIONS);
        for (long group = 1; group <= IDS; group++) {
            append(log.wal, group, new byte[10]);
            log.wal.appendRemoval(group);
            if (group % 100 == 0) {
                log.wal.sync();
            }
        }
        return log;
    }

    /** Lets one group write several times as much as the log has, so that each tombstone is copied. */
    private static void turnOver(SteadyLog log) {
        SteadyLog.Member member = log.members.get(0);
        for (int i = 0; i < 200; i++) {
            member.append(5, 10_000);
            member.append(1, 10);
            log.wal.compact(0, member.snapshot(member.commit), log.marker, member.commit);
            log.wal.sync();
        }
    }

    @Test
    void a_removed_id_takes_a_few_bytes_also_after_its_segment_is_deleted_and_after_a_restart() {
        long empty = Footprint.of(new SteadyLog(1, OPTIONS).wal).otherBytes();
        SteadyLog log = logWithRemovals();
        assertThat((Footprint.of(log.wal).otherBytes() - empty) / IDS).isLessThan(64);
        String oldest = log.names("wal").stream()
                .filter(name -> Character.isDigit(name.charAt(0)))
                .sorted()
                .findFirst()
                .orElseThrow();

        turnOver(log);
        assertThat(log.names("wal")).doesNotContain(oldest);
        assertThat((Footprint.of(log.wal).otherBytes() - empty) / IDS).isLessThan(64);
        assertThat((long) new Forger(log.files).segments().size() * SEGMENT_BYTES)
                .isLessThan(200L * IDS + 7 * SEGMENT_BYTES);

        log.restart();
        assertThat((Footprint.of(log.wal).otherBytes() - empty) / IDS).isLessThan(64);
        assertThat(LongStream.rangeClosed(1, IDS + 1).filter(log.wal::isRemoved).count())
                .isEqualTo(IDS);
        assertThat(log.wal.groups()).containsExactly(0L);
    }

    @Test
    void a_log_that_only_removes_groups_fills_its_segments() {
        SteadyLog log = new SteadyLog(1, OPTIONS);
        for (long group = 1; group <= IDS; group++) {
            log.wal.appendRemoval(group);
            if (group % 100 == 0) {
                log.wal.sync();
            }
        }

        assertThat((long) new Forger(log.files).segments().size() * SEGMENT_BYTES)
                .isLessThan(200L * IDS + 7 * SEGMENT_BYTES);
    }

    @Test
    void the_removed_ids_are_listed_in_ascending_order_until_they_store_something() {
        SteadyLog log = logWithRemovals();
        long[] removed = LongStream.rangeClosed(1, IDS).toArray();
        assertThat(log.wal.removedGroups()).isEqualTo(removed);
        turnOver(log);
        log.restart();
        assertThat(log.wal.removedGroups()).isEqualTo(removed);

        log.wal.recreate(8);
        append(log.wal, 8, new byte[1]);
        append(log.wal, 1L << 40, new byte[1]);
        log.wal.remove(1L << 40);

        assertThat(log.wal.removedGroups())
                .doesNotContain(8)
                .hasSameSizeAs(removed)
                .isSorted()
                .endsWith(1L << 40);
    }

    @Test
    void such_an_id_is_still_refused_and_counts_its_removals() {
        SteadyLog log = logWithRemovals();
        UUID second = log.wal.recovered(7).incarnation();
        turnOver(log);
        log.restart();
        assertThat(log.wal.recovered(7).incarnation()).isEqualTo(second).isNotEqualTo(log.wal.incarnation());
        assertThatThrownBy(() -> append(log.wal, 7, new byte[1])).hasMessageContaining("group 7 was removed");

        WalStorage early = log.wal.storage(8);
        log.wal.recreate(9);
        turnOver(log);
        log.wal.recreate(8);
        LongStream.of(8, 9).forEach(group -> append(log.wal, group, new byte[1]));
        assertThat(early.lastIndex())
                .as("a view from before the copy of its tombstone")
                .isOne();

        log.wal.remove(9);
        log.restart();
        assertThat(log.wal.groups()).containsExactly(0L, 8L);
        assertThat(log.wal.isRemoved(9)).isTrue();
    }

    @Test
    void the_reserve_is_the_same_after_a_restart() {
        SteadyLog log = logWithRemovals();
        turnOver(log);
        int before = log.files.content(Driver.RAFT.resolve("wal/RESERVE")).length;

        log.restart();
        turnOver(log);

        assertThat(log.files.content(Driver.RAFT.resolve("wal/RESERVE")).length)
                .isEqualTo(before)
                .isGreaterThan(72 * IDS);
    }
}

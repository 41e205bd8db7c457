package dev.keelraft.loop;

import static dev.keelraft.loop.Group.ENTRIES_PER_SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries that each member keeps for its readers. */
class RetentionTest {
    private static final int RETAINED = 30;

    private final Group group = new Group();

    RetentionTest() {
        group.compaction = Group.keeping(true);
        group.retention = snapshotIndex -> snapshotIndex - RETAINED + 1;
    }

    private List<Entry> entriesOf(long id) {
        WalReader reader = group.member(id).wal.reader();
        return reader.read(reader.firstIndex(), Long.MAX_VALUE, Long.MAX_VALUE);
    }

    private void join(long id, long leader) {
        group.add(id);
        group.change(leader, ChangeType.ADD_LEARNER, id);
        group.tick(5);
    }

    private void restartLeader() {
        group.restart(1);
        group.tick(25);
    }

    private Path list() {
        return StoredFile.of(group.member(1).wal, "RETAINED").path();
    }

    private List<Path> snapshotFiles() throws IOException {
        try (Stream<Path> files = Files.list(group.member(1).wal.snapshotDirectory())) {
            return files.toList();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_member_gets_them_by_one_snapshot(boolean leaderRestarts) {
        group.start(1L).write(100, 10);
        if (leaderRestarts) {
            restartLeader();
        }

        join(2, 1);

        assertThat(entriesOf(2)).hasSizeBetween(RETAINED, RETAINED + 3 * ENTRIES_PER_SNAPSHOT);
        assertThat(entriesOf(2)).isSubsetOf(entriesOf(1));
        assertThat(group.read(2)).isEqualTo("100");
        assertThat(group.transfersBegun).isOne();
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_member_that_was_long_away_gets_them_and_passes_them_on() {
        group.start(1L, 2L, 3L).write(20, 10);
        group.isolate(3);
        group.write(100, 10);
        group.heal();
        group.tick(25);
        group.call(1, node -> node.transferLeadership(3));
        group.tick(2);

        join(4, 3);

        assertThat(group.member(3).machine.restores).isOne();
        assertThat(entriesOf(4)).hasSizeGreaterThanOrEqualTo(RETAINED).isSubsetOf(entriesOf(3));
    }

    @Test
    void with_the_default_release_a_margin_stays_before_the_snapshot_that_is_sent() {
        group.compaction = Group.keeping(false);
        int margin = 16;
        group.start(1L).write(40, 1 << 20);
        restartLeader();
        group.write(30, 1 << 20);

        assertThat(group.member(1).keptEntries())
                .isBetween(RETAINED + margin, RETAINED + margin + 3 * ENTRIES_PER_SNAPSHOT);
    }

    @Test
    void a_restart_applies_only_the_entries_after_the_newest_snapshot() {
        group.start(1L).write(100, 10);
        group.stop(1);
        int[] applied = {0};

        group.start(1, group.member(1).disk, new Tally() {
            @Override
            public byte[] apply(long index, byte[] command) {
                applied[0]++;
                return super.apply(index, command);
            }
        });
        group.tick(25);

        assertThat(group.read(1)).isEqualTo("100");
        assertThat(applied[0]).isLessThan(ENTRIES_PER_SNAPSHOT);
    }

    @Test
    void frequent_restarts_do_not_let_the_log_grow() {
        group.start(1L);
        for (int i = 0; i < 15; i++) {
            group.write(9, 10);
            restartLeader();
        }

        assertThat(group.member(1).keptEntries()).isBetween(RETAINED, RETAINED + 3 * ENTRIES_PER_SNAPSHOT);
    }

    @Test
    void a_long_retention_takes_a_bounded_number_of_snapshots_and_few_further_entries() throws IOException {
        group.retention = snapshotIndex -> snapshotIndex - 399;
        group.start(1L).write(400, 10);
        for (int i = 0; i < 100; i++) {
            group.write(9, 10);

            assertThat(group.member(1).keptEntries()).isBetween(400, 460);
            assertThat(snapshotFiles()).hasSizeLessThanOrEqualTo(Retained.MAX_SNAPSHOTS + 1);
        }
    }

    @Test
    void when_the_retention_ends_its_files_go_and_by_default_there_are_none() throws IOException {
        group.retention = new Compaction() {}::retainFrom;
        group.start(1L).write(20, 10);
        assertThat(list()).doesNotExist();
        group.retention = snapshotIndex -> 1;
        group.write(20, 10);
        assertThat(snapshotFiles()).hasSizeGreaterThan(4);

        group.retention = new Compaction() {}::retainFrom;
        group.write(2 * ENTRIES_PER_SNAPSHOT, 10);
        restartLeader();

        assertThat(snapshotFiles()).hasSizeLessThanOrEqualTo(2);
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_rule_that_throws_releases_nothing() {
        group.retention = snapshotIndex -> Math.toIntExact(Long.MAX_VALUE);
        group.start(1L).write(20, 10);

        assertThat(group.member(1).wal.reader().firstIndex()).isOne();
        assertThat(group.warnings).singleElement().asString().contains("its log grows", "ArithmeticException");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_damaged_list_or_a_lost_snapshot_stops_no_member_and_releases_no_retained_entry(boolean isList)
            throws IOException {
        group.start(1L).write(100, 10);
        Wal wal = group.member(1).wal;
        List<String> needed =
                wal.referencedSnapshots().stream().map(SnapshotFile::name).toList();
        group.stop(1);
        if (isList) {
            Files.writeString(list(), "something else");
        }
        for (Path file : isList ? List.<Path>of() : snapshotFiles()) {
            if (!needed.contains(file.getFileName().toString())) {
                Files.delete(file);
            }
        }

        restartLeader();
        group.write(10, 10);

        assertThat(group.warnings).isNotEmpty().allMatch(line -> line.contains("may lack retained entries"));
        assertThat(entriesOf(1)).hasSizeGreaterThanOrEqualTo(RETAINED);
        group.write(RETAINED, 10);
        join(2, 1);
        assertThat(entriesOf(2)).hasSizeBetween(RETAINED, RETAINED + 3 * ENTRIES_PER_SNAPSHOT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_running_leader_whose_old_snapshot_is_lost_or_damaged_sends_the_next_one(boolean isDamaged)
            throws IOException {
        group.start(1L).write(100, 10);
        Path oldest = snapshotFiles().stream()
                .min(Comparator.comparingLong(
                        file -> Long.parseLong(file.getFileName().toString().replaceAll(".*-|[.].*", ""), 16)))
                .orElseThrow();
        if (isDamaged) {
            Files.writeString(oldest, "abcd");
        } else {
            Files.delete(oldest);
        }

        join(2, 1);
        group.tick(20);

        assertThat(group.read(2)).isEqualTo("100");
        assertThat(entriesOf(2)).hasSizeGreaterThanOrEqualTo(RETAINED - ENTRIES_PER_SNAPSHOT);
        assertThat(oldest).doesNotExist();
        assertThat(group.warnings)
                .satisfiesExactly(
                        line -> assertThat(line).contains("cannot read " + oldest),
                        line -> assertThat(line).contains("so member 2 gets only those after"));
    }

    @Test
    void a_leader_warns_while_a_longer_retention_cannot_reach_a_new_member() {
        group.start(1L).write(100, 10);
        group.retention = snapshotIndex -> snapshotIndex - 2 * RETAINED;

        join(2, 1);

        assertThat(group.warnings).singleElement().asString().contains("no snapshot before the retained entries from");
    }

    @Test
    void the_list_has_its_stored_format() throws IOException {
        group.start(1L).write(2 * ENTRIES_PER_SNAPSHOT, 10);

        assertThat(HexFormat.of().formatHex(Files.readAllBytes(list())))
                .isEqualTo("07060bc3" + "01"
                        + "0000000000000096" + "0000000000000004" + "a95c3b30" + "00000008312d312e736e6170"
                        + "0000001408071002180120014a0a12080a02080110041802"
                        + "000000000000013e" + "0000000000000004" + "6ec6ac2f" + "00000008312d322e736e6170"
                        + "0000001408071002180120014a0a12080a02080110081802");
    }

    @Test
    void entries_and_snapshots_go_when_their_retention_expires_without_a_write() throws IOException {
        group.retention = _ -> 1;
        group.start(1L, 2L, 3L).write(40, 10);
        int captures = group.member(1).machine.captures;

        group.retention = _ -> 1000;
        group.tick(10);

        assertThat(group.member(1).machine.captures).isEqualTo(captures);
        assertThat(group.member(1).keptEntries()).isLessThan(ENTRIES_PER_SNAPSHOT);
        assertThat(group.member(3).keptEntries()).isLessThan(ENTRIES_PER_SNAPSHOT);
        assertThat(snapshotFiles()).hasSizeLessThanOrEqualTo(2);
    }
}

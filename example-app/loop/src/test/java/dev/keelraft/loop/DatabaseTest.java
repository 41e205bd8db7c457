package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A start keeps a state that fits the log, and fills any other one again. */
class DatabaseTest {
    private final Group group = new Group();
    private final Map<Long, StoredTally> databases = new HashMap<>();

    DatabaseTest() {
        group.machines = this::database;
        group.walOptions = group.walOptions.withUncheckedSnapshots();
    }

    private StoredTally database(long id) {
        return databases.computeIfAbsent(id, _ -> new StoredTally());
    }

    /** Leaves a snapshot, and three commands after it. */
    private void writeAroundSnapshot() {
        group.compaction = Group.keeping(true);
        group.write(10, 1);
        group.compaction = new Compaction() {};
        group.write(3, 1);
    }

    private void startAgain(long id) {
        group.start(id, group.member(id).disk, database(id));
        group.tick(30);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void a_start_continues_after_the_last_stored_command(int lostWrites) {
        group.start(1L, 2L, 3L);
        writeAroundSnapshot();
        for (int start = 0; start < 3; start++) {
            group.stop(2);
            database(2).lose(start == 0 ? lostWrites : 0);
            startAgain(2);
        }
        assertThat(group.read(2)).isEqualTo("13");
        assertThat(database(2).clears).isOne();
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_start_knows_the_members_that_have_changed_since_the_snapshot() {
        group.start(1L, 2L, 3L).add(4);
        writeAroundSnapshot();
        group.change(1, ChangeType.ADD_LEARNER, 4);
        int changes = database(2).voters.size();
        group.restart(2);
        assertThat(group.call(2, RawNode::status).confState().learners()).containsExactly(4L);
        group.tick(5);
        assertThat(database(2).voters).hasSize(changes);
    }

    @Test
    void whatever_a_database_has_lost_it_gets_each_command_once() {
        group.start(1L, 2L, 3L);
        writeAroundSnapshot();
        for (int lostWrites = 4; lostWrites < 20; lostWrites++) {
            group.stop(2);
            database(2).lose(Math.min(lostWrites, database(2).writes()));
            startAgain(2);
            assertThat(group.read(2)).isEqualTo("13");
        }
        assertThat(group.warnings).anyMatch(line -> line.contains("older than the last snapshot"));
    }

    /** The old position is at the snapshot's index, so only its stamp tells that the state is gone. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void a_restore_that_a_crash_has_interrupted_is_no_state(int lostWrites) {
        group.start(1L, 2L, 3L);
        writeAroundSnapshot();
        group.stop(2);
        WalDisk.walOf(group.member(2).disk.open()).close();
        group.start(2, group.member(2).disk, database(2));
        group.member(2).disk.kill();
        group.jobs.clear();
        database(2).lose(lostWrites);
        startAgain(2);
        assertThat(group.read(2)).isEqualTo("13");
        assertThat(database(2).clears).isEqualTo(3);
    }

    @Test
    void a_database_of_another_group_is_filled_again() {
        Group other = new Group();
        other.machines = _ -> new StoredTally();
        other.start(1L).write(2, 1);
        other.member(1).machine.commands = 100;
        group.start(1L).write(5, 1);
        group.stop(1);
        databases.put(1L, (StoredTally) other.member(1).machine);
        startAgain(1);
        assertThat(group.read(1)).isEqualTo("5");
        assertThat(group.warnings).singleElement().asString().contains("another directory");
    }

    @Test
    void a_database_that_is_ahead_of_a_restored_log_is_filled_again() {
        group.start(1L).write(2, 1);
        WalDisk copy = (WalDisk) group.member(1).disk.copy();
        group.write(4, 1);
        group.stop(1);
        copy.kill();
        group.start(1, copy, database(1));
        group.tick(30);
        assertThat(group.read(1)).isEqualTo("2");
        assertThat(group.warnings).singleElement().asString().contains("entries that the log lacks");
    }

    @Test
    void a_program_that_knows_no_positions_leaves_none_that_fits() {
        group.start(1L).write(2, 1);
        group.stop(1);
        group.start(1, group.member(1).disk, new Tally());
        group.tick(30);
        group.write(3, 1);
        group.stop(1);
        database(1).commands = 5;
        startAgain(1);
        assertThat(group.read(1)).isEqualTo("5");
    }

    @Test
    void members_that_share_a_database_stop_before_a_command_is_applied_twice() {
        group.machines = _ -> database(1);
        group.founders = List.of(1L, 2L);
        group.founders.forEach(group::add);
        group.tick(50);
        assertThat(group.warnings).anyMatch(line -> line.matches(".* stops after .* a database of its own"));
    }

    @Test
    void a_leader_gives_its_database_no_entry_that_its_own_log_lacks() {
        group.hasMachineExecutors = true;
        group.start(1L, 2L, 3L).member(1).hangDisk();
        var _ = group.propose(1, 1);
        group.tick(1);
        assertThat(database(2).commands).isOne();
        assertThat(database(1).commands).isZero();
        group.member(1).resumeDisk();
        assertThat(database(1).commands).isOne();
    }

    @Test
    void a_snapshot_from_the_leader_survives_a_restart() {
        group.start(1L, 2L, 3L);
        writeAroundSnapshot();
        group.add(4);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.tick(10);
        group.stop(4);
        database(4).lose(database(4).batches.size() - 1);
        startAgain(4);
        assertThat(group.read(4)).isEqualTo("13");
        assertThat(database(4).restores).isOne();
    }

    @Test
    void a_removed_member_that_starts_again_stops_again() {
        group.start(1L, 2L, 3L).change(1, ChangeType.REMOVE, 3);
        group.tick(5);
        assertThat(group.member(3).loop.stopped()).isCompletedWithValue(true);
        startAgain(3);
        assertThat(group.member(3).loop.stopped()).isCompletedWithValue(true);
    }

    @Test
    void a_start_that_fails_costs_no_restore() {
        group.start(1L).write(2, 1);
        group.stop(1);
        group.options = (_, builder) -> builder.fromBackup(InputStream.nullInputStream());
        assertThatThrownBy(() -> startAgain(1)).hasMessageContaining("the backup");
        group.options = (_, _) -> {};
        startAgain(1);
        assertThat(database(1).clears).isOne();
    }

    @Test
    void a_query_that_fails_in_the_database_may_be_repeated_elsewhere() {
        group.start(1L);
        database(1).isBroken = true;
        assertThat(group.settled(group.member(1).loop.query(new byte[1], 0)).toString())
                .contains("UNAVAILABLE", "a bad page");
        assertThat(group.warnings).singleElement().asString().contains("a bad page");
    }

    @Test
    void a_damaged_snapshot_is_replaced_after_a_start_that_does_not_need_it() throws IOException {
        damageSnapshot();
        startAgain(1);
        assertThat(group.warnings).singleElement().asString().contains("the file is damaged");
        group.stop(1);
        databases.clear();
        startAgain(1);
        assertThat(group.read(1)).isEqualTo("13");
    }

    @Test
    void no_machine_gets_a_damaged_snapshot() throws IOException {
        damageSnapshot();
        for (Tally machine : List.of(new StoredTally(), new Tally())) {
            assertThatThrownBy(() -> group.start(1, group.member(1).disk, machine))
                    .hasMessageContaining("the file is damaged. Move it away");
        }
    }

    private void damageSnapshot() throws IOException {
        group.paddingBytes = 3 << 19;
        group.start(1L);
        writeAroundSnapshot();
        group.restart(1);
        Wal wal = group.member(1).wal;
        Path file =
                wal.snapshotDirectory().resolve(wal.recovered().snapshotFile().name());
        group.tick(30);
        group.stop(1);
        assertThat(group.warnings).isEmpty();
        byte[] bytes = Files.readAllBytes(file);
        bytes[3]++;
        Files.write(file, bytes);
    }
}

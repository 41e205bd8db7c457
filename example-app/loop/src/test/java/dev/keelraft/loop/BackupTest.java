package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A group writes a backup, and another one begins from it. */
class BackupTest {
    private final Group old = new Group();
    private final Group next = new Group().withSeed(2);

    private byte[] backUp(long id) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(old.awaited(old.member(id).loop.backup(out)).result()).isEqualTo(4 + old.paddingBytes);
        return out.toByteArray();
    }

    private byte[] backUpThreeCommands() {
        old.start(1L, 2L, 3L).write(3, 1);
        return backUp(1);
    }

    private void give(byte[] backup) {
        next.options = (_, builder) -> builder.fromBackup(new ByteArrayInputStream(backup));
    }

    private void giveNone() {
        next.options = (_, _) -> {};
    }

    @Test
    void a_new_group_with_other_members_has_the_state_and_grows() {
        old.paddingBytes = 200_000;
        next.paddingBytes = 200_000;
        give(backUpThreeCommands());
        next.start(1L, 7L).write(1, 1);
        assertThat(next.settled(next.propose(1, 1)).index())
                .isGreaterThan(old.member(1).wal.storage().lastIndex());
        next.add(8);
        next.change(1, ChangeType.ADD_LEARNER, 8);
        next.tick(10);
        next.restart(7);
        giveNone();
        next.restart(8);
        next.tick(5);
        assertThat(List.of(next.read(7), next.read(8))).containsOnly("5");
        assertThat(next.warnings).isEmpty();
    }

    @Test
    void a_backup_of_a_member_that_lags_has_each_acknowledged_write() {
        old.hasMachineExecutors = true;
        old.start(1L, 2L, 3L).member(3).hangMachine();
        old.write(4, 1);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        var backup = old.member(3).loop.backup(out);
        assertThat(old.settled(old.member(3).loop.backup(out)).toString()).contains("another backup");
        old.member(3).resumeMachine();
        assertThat(old.settled(backup).index())
                .isEqualTo(old.member(1).wal.storage().lastIndex());
        give(out.toByteArray());
        assertThat(next.start(1L).read(1)).isEqualTo("4");
    }

    @Test
    void a_member_without_a_majority_writes_none() {
        old.start(1L, 2L, 3L).isolate(3);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        assertThat(old.awaited(old.member(3).loop.backup(out)).kind()).isEqualTo(Kind.UNAVAILABLE);
        assertThat(out.size()).isZero();
    }

    @Test
    void a_stream_that_fails_costs_only_its_backup() throws IOException {
        old.start(1L);
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();
        assertThat(old.settled(old.member(1).loop.backup(closed)).toString()).contains("UNAVAILABLE", "Stream closed");
        assertThat(backUp(1)).isNotEmpty();
    }

    @Test
    void a_stream_that_holds_the_leaders_only_thread_for_the_disk_costs_its_leadership() {
        old.start(1L, 2L, 3L).member(1).hangDisk();
        var backup = old.member(1).loop.backup(OutputStream.nullOutputStream());
        old.write(1, 1);
        old.tick(120);
        assertThat(old.call(2, RawNode::leader)).isIn(2L, 3L);
        old.member(1).resumeDisk();
        assertThat(old.settled(backup).kind()).isEqualTo(Kind.OK);
    }

    @Test
    void a_stop_ends_an_open_backup() {
        old.start(1L).member(1).hangDisk();
        var backup = old.member(1).loop.backup(OutputStream.nullOutputStream());
        old.runJobs();
        old.stop(1);
        assertThat(old.settled(backup).kind()).isEqualTo(Kind.UNAVAILABLE);
    }

    @Test
    void each_changed_or_missing_byte_is_refused() {
        byte[] whole = backUpThreeCommands();
        next.founders = List.of(1L);
        for (int at = 0; at < whole.length; at++) {
            byte[] changed = whole.clone();
            changed[at] ^= (byte) (1 << at % 8);
            for (byte[] damaged : List.of(changed, Arrays.copyOf(whole, at))) {
                give(damaged);
                assertThatThrownBy(() -> next.add(1)).hasMessageContaining("the backup ");
            }
        }
    }

    @Test
    void after_a_failed_start_no_empty_group_begins() {
        byte[] whole = backUpThreeCommands();
        next.founders = List.of(1L);
        WalDisk disk = new WalDisk(1, new Dice(5), next.walOptions);
        give(Arrays.copyOf(whole, 10));
        assertThatThrownBy(() -> next.start(1, disk, new Tally())).hasMessageContaining("cut off");
        giveNone();
        assertThatThrownBy(() -> next.start(1, disk, new Tally())).hasMessageContaining("has not stored its backup");
        give(whole);
        next.start(1, disk, new Tally());
        next.tick(30);
        assertThat(next.read(1)).isEqualTo("3");
    }

    @Test
    void the_first_format_is_read() {
        give(
                HexFormat.of()
                        .parseHex(
                                "4b45454c4c4f4f5001000000000000000700000000000000140000000000000002000000040000000300000000bc69536b"));
        assertThat(next.start(1L).read(1)).isEqualTo("3");
    }

    @Test
    void founders_wait_until_all_have_the_same_backup() {
        byte[] first = backUpThreeCommands();
        byte[] second = backUp(2);
        next.founders = List.of(1L, 2L, 3L);
        give(first);
        next.add(1);
        next.add(2);
        for (Runnable mistake : List.<Runnable>of(() -> give(second), this::giveNone)) {
            mistake.run();
            next.add(3);
            giveNone();
            next.restart(2);
            next.warnings.clear();
            next.tick(60);
            assertThat(next.call(1, RawNode::leader)).isZero();
            assertThat(next.call(2, RawNode::term)).isEqualTo(old.call(1, RawNode::term));
            assertThat(next.warnings).anyMatch(line -> line.matches("member 3 .* not begun from the same backup.*"));
            next.stop(3);
        }
        give(first);
        next.start(3, next.member(3).disk, new Tally());
        next.tick(60);
        assertThat(next.read(3)).isEqualTo("3");
    }

    @Test
    void a_member_of_the_old_group_stays_out() {
        give(backUpThreeCommands());
        old.write(2, 1);
        WalDisk survivor = old.backUp(3);
        next.founders = List.of(1L, 2L, 3L);
        assertThatThrownBy(() -> next.start(3, survivor, new Tally())).hasMessageContaining("needs empty directories");

        next.add(1);
        next.add(2);
        giveNone();
        next.start(3, survivor, new Tally());
        next.tick(60);
        assertThat(next.warnings).anyMatch(line -> line.contains("stop each member of the old group"));
        assertThat(next.call(1, RawNode::leader)).isZero();
        assertThat(next.member(1).loop.stopped()).isNotDone();
    }

    @Test
    void two_groups_of_one_backup_stay_apart() {
        give(backUpThreeCommands());
        Group drill = new Group().withSeed(3);
        drill.options = next.options;
        drill.start(1L, 2L, 3L).add(4);
        drill.change(1, ChangeType.ADD_LEARNER, 4);
        drill.tick(10);
        next.start(1L, 2L, 3L).start(4, drill.backUp(4), new Tally());
        next.tick(40);
        next.write(1, 1);
        assertThat(next.warnings).anyMatch(line -> line.contains("member 4 is of another group"));
        assertThat(next.member(2).loop.stopped()).isNotDone();
    }

    @Test
    void a_sole_founder_that_has_lost_its_directory_does_not_begin_again() {
        byte[] backup = backUpThreeCommands();
        give(backup);
        next.start(1L).add(2);
        next.change(1, ChangeType.ADD_LEARNER, 2);
        next.tick(10);
        for (Runnable setting : List.<Runnable>of(() -> give(backup), this::giveNone)) {
            next.stop(1);
            setting.run();
            next.add(1);
            next.tick(30);
            assertThat(next.member(1).loop.stopped().exceptionNow()).hasMessageContaining("another directory");
        }
    }
}

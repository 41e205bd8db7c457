package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Applied;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An older, foreign or wiped directory neither votes nor serves, and a true one is never refused. */
class WrongDirectoriesTest {
    private final Group group = new Group();

    private WalDisk backUpAndContinue(long id) {
        WalDisk backup = group.backUp(id);
        group.restart(id);
        group.tick(12);
        return backup;
    }

    private void restore(long id, WalDisk backup) {
        group.stop(id);
        group.start(id, (WalDisk) backup.copy(), new Tally());
    }

    private void addVoter(long id) {
        group.add(id);
        group.change(1, ChangeType.ADD_LEARNER, id);
        group.tick(2);
        assertThat(group.change(1, ChangeType.ADD_VOTER, id).kind()).isEqualTo(Kind.OK);
    }

    private void assertStopped(long id, String... words) {
        assertThatThrownBy(() -> group.settled(group.member(id).loop.stopped())).hasMessageContainingAll(words);
    }

    private Path file(long id, String name) {
        return group.member(id).wal.snapshotDirectory().resolveSibling(name);
    }

    private void rescue(long id, Long... lost) {
        try (Wal wal = WalDisk.walOf(group.member(id).disk.open())) {
            Applied applied = Applied.of(wal.recovered().snapshot());
            wal.forceConfiguration(RawNode.forceConfiguration(id, wal.storage(), applied, List.of(lost)));
        }
        group.restart(id);
        group.tick(15);
    }

    /** Member 3 has never had a packet of member 2 since the backup. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_copy_cannot_elect_a_member_that_lacks_a_write(boolean witnessLosesPower) {
        WalDisk backup = group.start(1L, 2L, 3L).backUp(2);
        group.restart(2);
        group.tick(1);
        group.write(witnessLosesPower ? 12 : 1, 1);
        if (witnessLosesPower) {
            group.member(3).disk.losePower(new Dice(1));
            group.start(3, group.member(3).disk, new Tally());
        } else {
            group.restart(3);
        }
        group.isolate(3);
        group.write(1, 1);
        group.stop(1);

        restore(2, backup);
        group.heal();
        group.tick(60);

        assertThat(group.call(3, RawNode::leader)).isZero();
        assertStopped(2, "member 3 says that this directory is an older copy", "a member with a new id");
    }

    @Test
    void a_copy_that_lacks_only_a_vote_is_found() {
        group.start(1L, 2L, 3L).isolate(1);
        group.tick(9);
        group.settings = config -> config.preVote(false);
        group.restart(3);
        group.stop(1);
        WalDisk backup = group.backUp(2);
        group.restart(2);
        group.isLost =
                (to, packet) -> Group.has(packet, MessageType.APPEND) || Group.has(packet, MessageType.VOTE_RESPONSE);
        group.runJobs();
        group.call(3, RawNode::campaign);
        group.tick(6);

        restore(2, backup);
        group.tick(6);

        assertStopped(2, "older copy");
    }

    @Test
    void a_copy_stays_refused_while_no_member_can_tell_it_until_a_rescue() {
        group.start(1L, 2L, 3L).write(2, 1);
        WalDisk backup = backUpAndContinue(2);
        group.write(1, 1);
        restore(2, backup);
        group.tick(1);
        group.stop(1);
        group.stop(3);

        assertThatThrownBy(() -> group.restart(2)).hasMessageContainingAll("older copy", "kernel/docs/rescue.md");

        rescue(2, 1L, 3L);
        assertThat(group.read(2)).isEqualTo("2");
    }

    /** The copy has caught up from a leader that knew no mark, and its marks are the higher ones by now. */
    @Test
    void a_copy_stops_when_a_member_with_a_later_mark_returns() throws IOException {
        group.start(1L, 2L, 3L, 4L, 5L);
        WalDisk backup = backUpAndContinue(2);
        group.write(2, 1);
        for (long id : group.founders) {
            group.stop(id);
        }
        for (long id : List.of(1L, 3L, 4L)) {
            Files.delete(file(id, "MARKS"));
            group.restart(id);
        }
        restore(2, backup);
        group.tick(40);
        assertThat(group.read(2)).isEqualTo("2");

        group.restart(5);
        group.tick(2);

        assertStopped(2, "member 5 says");
    }

    /** Member 1 has the only copy of some writes, and of the mark that reveals the copy. It hears leader 2 before it greets anybody. */
    @ParameterizedTest
    @ValueSource(ints = {0, 30})
    void a_member_that_returns_to_a_group_with_a_copy_stops_it_and_keeps_its_own_writes(int lostWrites)
            throws IOException {
        group.compaction = new Compaction() {};
        group.start(1L, 2L, 3L);
        WalDisk backup = backUpAndContinue(3);
        group.call(1, node -> node.transferLeadership(3));
        group.tick(1);
        group.call(3, node -> node.transferLeadership(1));
        group.tick(1);
        group.stop(2);
        group.write(lostWrites, 1);
        group.tick(12);
        group.stop(1);
        Files.deleteIfExists(file(2, "MARKS"));
        restore(3, backup);
        group.restart(2);
        group.isLost = (to, packet) -> packet.from() == 3 && Group.has(packet, MessageType.PRE_VOTE);
        group.tick(60);
        assertThat(group.call(2, RawNode::leader)).isEqualTo(2);

        group.restart(1);
        group.member(2).loop.tick();
        group.runJobs();
        var read = group.member(1).loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
        group.tick(40);

        assertStopped(3, "older copy");
        if (lostWrites > 0) {
            assertThat(read.join().kind()).isEqualTo(Kind.UNAVAILABLE);
            assertStopped(1, "member 2 leads another history", "rescue.md");
            assertThatThrownBy(() -> group.restart(1)).hasMessageContaining("another history");
            rescue(1, 2L, 3L);
        }
        assertThat(group.read(1)).isEqualTo(String.valueOf(lostWrites));
    }

    @Test
    void the_packets_of_a_copy_that_cannot_hear_are_refused() {
        WalDisk backup = group.start(1L, 2L, 3L).backUp(2);
        group.restart(2);
        group.write(3, 1);
        long term = group.call(3, RawNode::term);
        group.settings = config -> config.preVote(false);
        group.isLost = (to, packet) -> to == 2;
        group.stop(1);

        restore(2, backup);
        group.tick(100);

        assertThat(group.call(2, RawNode::term)).isGreaterThan(term);
        assertThat(group.call(3, RawNode::term)).isEqualTo(term);
    }

    @Test
    void a_copy_from_the_time_with_one_voter_serves_nothing() {
        group.start(1L).write(1, 1);
        WalDisk backup = backUpAndContinue(1);
        addVoter(2);
        group.write(1, 1);
        group.stop(1);
        group.tick(30);

        restore(1, backup);
        for (int tick = 0; tick < 20; tick++) {
            group.tick(1);
            assertThat(group.propose(1, 1).join().kind()).isEqualTo(Kind.UNAVAILABLE);
        }

        assertStopped(1, "older copy");
    }

    @Test
    void a_cold_backup_of_the_whole_group_starts_and_late_packets_refuse_no_true_directory() {
        group.start(1L, 2L, 3L);
        List<Runnable> late = new ArrayList<>();
        group.network = delivery -> {
            late.add(delivery);
            group.jobs.add(delivery);
        };
        group.write(15, 1);
        group.network = group.jobs::add;
        List<WalDisk> backups = group.founders.stream().map(group::backUp).toList();
        group.founders.forEach(group::restart);
        group.tick(40);
        group.founders.forEach(group::stop);

        group.founders.forEach(id -> restore(id, backups.get((int) (id - 1))));
        group.tick(40);
        late.forEach(Runnable::run);
        group.tick(20);

        assertThat(group.founders).allSatisfy(id -> assertThat(group.read(id)).isEqualTo("15"));
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_write_does_not_wait_for_the_marks() {
        Group.Member leader = group.start(1L, 2L).member(1);
        group.tick(10 - (Group.LISTEN_TICKS + 1) % 10 - 1);
        group.settled(group.propose(1, 1));
        leader.hangDisk();
        group.tick(1);
        Queue<Runnable> jobs = new ArrayDeque<>(leader.diskJobs);
        leader.diskJobs = group.jobs;

        assertThat(jobs).as("the marks, and the sync of each second").hasSize(2);
        jobs.stream().skip(1).forEach(Runnable::run);

        group.write(30, 1);
    }

    @Test
    void the_marks_have_their_stored_format_and_their_damage_costs_a_warning() throws IOException {
        group.start(1L, 2L).stop(1);

        assertThat(HexFormat.of().formatHex(Files.readAllBytes(file(1, "MARKS"))))
                .matches(".{8}" + "01" + "00000001" + "%016x.{16}%016x%016x%016x%016x".formatted(2, 0, 0, 2, 4));

        Files.writeString(file(1, "MARKS"), "something else");
        group.restart(1);
        group.tick(40);
        assertThat(group.read(1)).isEqualTo("0");
        assertThat(group.warnings).singleElement().asString().contains("MARKS has a wrong checksum");
    }

    /** A learner never campaigns, so only its greeting can tell. */
    @Test
    void a_wiped_sole_founder_hears_its_learner_before_it_begins() {
        group.start(1L).add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.write(3, 1);
        group.stop(1);

        Group.Member wiped = group.add(1);
        group.tick(25);

        assertStopped(1, "member 2 says that member 1 has run with another directory");
        assertThat(wiped.wal.storage().isNew()).isTrue();
    }

    @Test
    void a_wiped_sole_founder_that_has_begun_stops_when_a_voter_returns() throws IOException {
        group.start(1L);
        addVoter(2);
        group.stop(1);
        group.stop(2);
        group.add(1);
        group.tick(25);
        group.write(1, 1);

        group.restart(2);
        group.tick(20);

        assertStopped(1, "another directory", "wipe it, delete " + file(1, "REFUSED"));
        assertThatThrownBy(() -> group.restart(1)).hasMessageContaining("another directory");

        // The way out, if the operator has wanted a new group.
        group.stop(2);
        try (Wal wal = WalDisk.walOf(group.member(1).disk.open())) {
            Files.delete(wal.snapshotDirectory().resolveSibling("REFUSED"));
        }
        group.restart(1);
        group.tick(10);
        assertThat(group.read(1)).isEqualTo("1");
    }

    @Test
    void wiped_founders_begin_no_second_group_while_a_later_member_runs() {
        group.start(1L, 2L);
        addVoter(3);
        group.founders.forEach(group::stop);

        group.founders.forEach(group::add);
        group.tick(25);

        group.founders.forEach(id -> assertStopped(id, "member 3 says"));
    }

    @Test
    void a_new_member_that_names_itself_as_the_only_founder_stops_and_can_be_corrected() {
        group.start(1L, 2L, 3L).write(1, 1);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.founders = List.of(4L);
        group.add(4);
        group.tick(2);

        assertStopped(4, "has the founders [1, 2, 3], and this member has [4]");

        group.founders = List.of();
        group.restart(4);
        group.tick(3);
        assertThat(group.read(4)).isEqualTo("1");
    }

    /** Only member 3 talks to the leftover, and the two have never met. */
    @Test
    void a_leftover_of_an_earlier_group_neither_joins_nor_stops_the_new_one() {
        group.start(1L).add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.write(2, 1);
        WalDisk leftover = group.backUp(2);
        group.stop(1);
        group.start(1L).write(5, 1);
        group.change(1, ChangeType.ADD_LEARNER, 2);

        group.start(2, leftover, new Tally());
        group.write(30, 1);
        addVoter(3);
        group.call(1, node -> node.transferLeadership(3));
        group.tick(30);

        assertThat(group.member(2).machine.commands).isEqualTo(2);
        assertThat(group.warnings)
                .anyMatch(line -> line.startsWith("member 2 refuses a packet: member 3 is of another group"));
        assertThat(group.read(1)).isEqualTo("35");
    }

    @Test
    void an_empty_joiner_learns_nothing_from_the_greeting_of_a_stranger() {
        group.start(1L).add(2);
        Directories foreign = new Directories(List.of(1L), Map.of(1L, 5L, 9L, 6L));
        Packet greeting = new Packet(Packet.Form.SECOND, 9, true, foreign, 0, List.of(), List.of());

        group.member(2).loop.receive(Group.encode(greeting, 1, 2));
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.write(2, 1);

        assertThat(group.read(2)).isEqualTo("2");
    }

    @Test
    void the_lost_side_of_a_rescue_stops_and_deposes_no_leader() {
        group.start(1L, 2L, 3L).write(1, 1);
        group.isolate(3);
        group.stop(3);
        rescue(3, 1L, 2L);
        long term = group.call(3, RawNode::term);
        group.write(1, 1);

        group.heal();
        group.tick(40);

        assertStopped(1, "a rescue has removed this member");
        assertStopped(2, "a rescue has removed this member");
        assertThat(group.call(3, RawNode::term)).isEqualTo(term);
        assertThat(group.read(3)).isEqualTo("1");
    }

    @Test
    void each_file_of_the_loop_is_in_the_folder_of_the_log() throws IOException {
        group.retention = _ -> 1;
        group.start(1L, 2L).write(20, 1);

        try (Stream<Path> files = Files.list(file(1, "").getParent())) {
            assertThat(files).map(path -> path.getFileName().toString()).containsExactly("raft");
        }
    }
}

package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Rot;
import dev.keelraft.wal.WalCorrupt;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Old entries that a member can no longer read. */
class HealerTest {
    private static final int RECORDS = 40;

    private final Group group = new Group();
    private int written;

    HealerTest() {
        group.compaction = Group.keeping(true);
        group.retention = _ -> 1;
    }

    @ParameterizedTest
    @ValueSource(ints = {512, 1 << 20})
    void each_member_finds_its_damage_without_a_reader_and_gets_the_entries_from_one_that_has_them(int packetBytes) {
        group.maxPacketBytes = OptionalInt.of(packetBytes);
        group.start(1L, 2L, 3L);
        write(RECORDS);
        List<Entry> all = entriesOf(1);
        // Only one member has each record.
        damage(1, 5, 15);
        damage(2, 5, 25);
        damage(3, 15, 25);

        group.tick(150);

        for (long id = 1; id <= 3; id++) {
            assertThat(entriesOf(id)).isEqualTo(all);
            assertThat(WalInspection.of(raftOf(id).resolveSibling(""))
                            .read()
                            .verdict()
                            .unreadable())
                    .isEmpty();
        }
        assertThat(group.warnings)
                .hasSizeLessThan(12)
                .anyMatch(line -> line.contains("can read all its entries again"));
    }

    @Test
    void a_leader_gets_the_entry_that_a_new_member_needs_and_does_not_stop() {
        group.start(1L, 2L, 3L);
        write(RECORDS);
        damage(1, 12);

        group.add(4);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.tick(50);

        assertThat(group.call(1, RawNode::leader)).isOne();
        assertThat(entriesOf(4)).hasSizeGreaterThan(RECORDS - 8).isSubsetOf(entriesOf(2));
    }

    @Test
    void a_start_reads_no_entry_before_its_snapshot() {
        group.compaction = Group.keeping(false);
        group.retention = new Compaction() {}::retainFrom;
        group.start(1L);
        write(RECORDS);
        damage(1, 3);

        group.restart(1);

        assertThat(group.member(1).wal.storage().firstIndex()).isOne();
        assertThat(group.member(1).wal.stats().readBytes()).isLessThan(10_000);
        group.tick(25);
        assertThat(group.read(1)).isEqualTo(Integer.toString(RECORDS));
    }

    @Test
    void a_start_gets_a_command_that_it_must_apply_from_another_member() {
        startWithOneSnapshot(1L, 2L, 3L);
        damage(2, 20);

        group.restart(2);
        group.tick(40);

        assertThat(group.read(2)).isEqualTo(Integer.toString(RECORDS));
    }

    @Test
    void a_member_that_cannot_apply_and_gets_no_answer_stops_and_names_the_way_out() {
        startWithOneSnapshot(1L, 2L, 3L);
        group.isLost = (_, packet) -> packet.items().stream().anyMatch(Packet.Entries.class::isInstance);
        Path file = damage(2, 20);
        group.restart(2);

        group.tick(80);
        assertThat(group.member(2).loop.stopped()).isNotDone();
        group.tick(80);

        assertThatThrownBy(() -> group.member(2).loop.stopped().getNow(false))
                .rootCause()
                .isInstanceOf(WalCorrupt.class)
                .hasMessageContainingAll(file.toString(), "an empty directory and a new id");
        write(1);
    }

    @Test
    void a_leader_that_cannot_apply_hands_over_before_it_stops() {
        startWithOneSnapshot(1L, 2L, 3L);
        group.isLost = (_, packet) -> packet.items().stream().anyMatch(Packet.Entries.class::isInstance)
                || (Group.has(packet, MessageType.PRE_VOTE) && packet.from() != 1);
        damage(1, 20);
        group.restart(1);
        group.tick(25);
        assertThat(group.call(2, RawNode::leader)).isOne();

        group.tick(25);

        assertThat(group.call(1, RawNode::leader)).isIn(2L, 3L);
    }

    @Test
    void a_snapshot_replaces_applied_entries_that_no_member_has_unless_they_are_retained() {
        startWithOneSnapshot(1L);
        Path file = damage(1, 20);
        group.tick(200);
        assertThat(group.member(1).wal.unreadableEntries()).isNotEmpty();
        assertThat(group.warnings).anyMatch(line -> line.contains(file + " from no other member"));

        group.retention = new Compaction() {}::retainFrom;
        group.tick(20);

        assertThat(group.member(1).wal.damage()).isEmpty();
        group.restart(1);
        group.tick(25);
        assertThat(group.read(1)).isEqualTo(Integer.toString(RECORDS));
    }

    @Test
    void a_further_snapshot_ends_the_retention_of_entries_that_no_member_has() {
        startWithOneSnapshot(1L);
        damage(1, 20);
        group.tick(200);

        group.retention = snapshotIndex -> snapshotIndex - 5;
        write(10);
        group.tick(30);

        assertThat(group.member(1).wal.damage()).isEmpty();
        assertThat(group.member(1).wal.storage().firstIndex()).isLessThan(RECORDS + 5);
    }

    @Test
    void a_member_gets_the_rest_of_a_batch_whose_first_entry_no_member_has() {
        group.start(1L, 2L, 3L);
        List<Packet> held = new ArrayList<>();
        group.isLost = (to, packet) -> to == 3 && held.add(packet);
        write(4);
        group.heal();
        held.forEach(packet -> group.member(3).loop.receive(Group.encode(packet, 1, 3))); // They share one batch.
        write(RECORDS - 4);
        damage(1, 1);
        damage(2, 1);
        damage(3, 4);

        group.tick(300);

        assertThat(group.member(3).wal.unreadableEntries())
                .singleElement()
                .matches(lost -> lost.firstIndex() == lost.lastIndex());
    }

    @Test
    void a_leader_that_cannot_read_does_not_blame_the_member_that_waits() {
        group.start(1L);
        write(RECORDS);
        damage(1, 12);

        group.add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.tick(200);

        assertThat(group.warnings)
                .anyMatch(line -> line.contains("from no other member"))
                .noneMatch(line -> line.contains("stores no further entry"));
    }

    @Test
    void an_answer_with_other_terms_restores_nothing() {
        group.start(1L, 2L);
        write(RECORDS);
        damage(2, 12);
        group.isLost = (to, packet) -> {
            if (packet.items().isEmpty()
                    || !(packet.items().getFirst() instanceof Packet.Entries(List<Entry> entries))) {
                return false;
            }
            Packet.Item other = new Packet.Entries(
                    List.of(Entry.normal(9, entries.getFirst().index(), new byte[1])));
            group.member(to)
                    .loop
                    .receive(Group.encode(
                            new Packet(
                                    packet.form(),
                                    packet.from(),
                                    true,
                                    packet.directories(),
                                    packet.applied(),
                                    packet.marks(),
                                    List.of(other)),
                            1,
                            to));
            return true;
        };

        group.tick(50);

        assertThat(group.warnings).anyMatch(line -> line.contains("cannot restore the entries of member 1"));
        group.heal();
        group.tick(20);
        assertThat(entriesOf(2)).isEqualTo(entriesOf(1));
    }

    private void startWithOneSnapshot(Long... ids) {
        group.start(ids);
        write(8);
        group.compaction = new Compaction() {
            @Override
            public boolean isDue(long entries, long entryBytes, long snapshotBytes) {
                return false;
            }
        };
        write(RECORDS - 8);
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            CompletableFuture<Outcome<byte[]>> outcome =
                    group.member(1).loop.propose(textOf(++written).repeat(150).getBytes(UTF_8));
            assertThat(group.settled(outcome).kind()).isEqualTo(Outcome.Kind.OK);
            group.tick(1);
        }
    }

    private static String textOf(int record) {
        return "<record " + record + ">";
    }

    /** Returns the file of the last one. */
    private Path damage(long id, int... records) {
        return Arrays.stream(records)
                .mapToObj(record -> Rot.inText(raftOf(id), textOf(record)))
                .toList()
                .getLast();
    }

    private Path raftOf(long id) {
        return group.member(id).wal.snapshotDirectory().resolveSibling("");
    }

    private List<Entry> entriesOf(long id) {
        WalReader reader = group.member(id).wal.reader();
        return reader.read(reader.firstIndex(), Long.MAX_VALUE, Long.MAX_VALUE);
    }
}

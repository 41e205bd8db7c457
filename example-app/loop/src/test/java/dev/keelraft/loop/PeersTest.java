package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The loop is safe on a plain transport of bytes. */
class PeersTest {
    private final Group group = new Group();

    private static byte[] append(long cluster, long to, Directories directories) {
        Body body = new Body.Append(3, 1, 3, List.of(Entry.normal(9, 4, "pay 100".getBytes(UTF_8))));
        return Group.encode(
                packet(7, directories, new Packet.Raft(new Message(MessageType.APPEND, 7, to, 9, body))), cluster, to);
    }

    private static Packet packet(long from, Directories directories, Packet.Item item) {
        return new Packet(Packet.Form.FIRST, from, true, directories, 0, List.of(), List.of(item));
    }

    @Test
    void no_changed_or_missing_bit_arrives() {
        group.start(1L, 2L, 3L).isolate(2);
        byte[] packet = append(1, 2, new Directories(List.of(), Map.of(7L, 7L)));
        for (int bit = 0; bit < 8 * packet.length; bit++) {
            byte[] changed = packet.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            group.member(2).loop.receive(changed);
            group.member(2).loop.receive(Arrays.copyOf(packet, bit / 8));
        }

        assertThat(group.call(2, RawNode::term)).isLessThan(9);
        assertThat(group.warnings).containsExactly("member 2 refuses a packet: it has a wrong checksum");
        group.member(2).loop.receive(packet);
        assertThat(group.call(2, RawNode::term)).isEqualTo(9);
    }

    @Test
    void a_packet_of_another_cluster_or_for_another_member_is_refused() {
        group.start(1L, 2L, 3L);

        group.member(2).loop.receive(append(5, 2, new Directories(List.of(), Map.of(7L, 7L))));
        group.member(2).loop.receive(append(1, 3, new Directories(List.of(), Map.of(7L, 7L))));
        // Its user has given two clusters the same id.
        group.member(2).loop.receive(append(1, 2, new Directories(List.of(), Map.of(7L, 7L, 2L, 8L))));

        assertThat(group.call(2, RawNode::term)).isLessThan(9);
        assertThat(group.warnings).hasSize(3);
        assertThat(group.warnings.get(0)).contains("member 7 of cluster 5", "check the addresses");
        assertThat(group.warnings.get(1)).contains("for member 3");
        assertThat(group.warnings.get(2)).contains("member 7 is of another group with this cluster id");
        group.write(1, 1);
    }

    @Test
    void a_warning_returns_each_minute_while_its_cause_lasts() {
        group.start(1L);
        for (int tick = 0; tick < 1300; tick++) {
            group.member(1).loop.receive(new byte[40]);
            group.tick(1);
        }

        assertThat(group.warnings).hasSize(3);
    }

    @Test
    void the_bytes_of_a_packet_and_of_the_file_stay(@TempDir Path folder) throws IOException {
        Directories directories = new Directories(List.of(9L), Map.of(7L, 8L));
        directories.save(new StoredFile(folder.resolve("file")));

        assertThat(HexFormat.of().formatHex(Files.readAllBytes(folder.resolve("file"))))
                .isEqualTo("41b867fc" + "01" + "00000001" + "0000000000000009" + "00000001" + "0000000000000007"
                        + "0000000000000008");
        assertThat(HexFormat.of().formatHex(Group.encode(packet(7, directories, new Packet.Receipt(5, 6, 1)), 1, 2)))
                .isEqualTo("05ad282d" + "010301" + "%016x%016x%016x".formatted(1, 7, 2) + "00000001"
                        + "0000000000000009" + "00000001" + "%016x%016x%016x%016x".formatted(7, 8, 5, 6));
    }

    @Test
    void the_bytes_of_the_second_form_stay_and_an_unknown_item_is_skipped() throws IOException {
        Mark mark = new Mark(7, 10, new Mark.Point(11, 12), new Mark.Point(13, 14));
        List<Packet.Item> items = List.of(new Packet.Ping(), new Packet.Receipt(5, 6, 1));
        Packet packet = new Packet(Packet.Form.SECOND, 7, true, Directories.NONE, 9, List.of(mark), items);

        byte[] bytes = Group.encode(packet, 1, 2);

        assertThat(HexFormat.of().formatHex(bytes, 4, bytes.length))
                .isEqualTo("010401" + "%016x%016x%016x".formatted(1, 7, 2) + "0000000000000000"
                        + "%016x00000001".formatted(9)
                        + "%016x%016x%016x%016x%016x%016x".formatted(7, 10, 11, 12, 13, 14)
                        + "0700000000" + "0300000018" + "%016x%016x%016x".formatted(5, 6, 1));
        assertThat(PacketCodec.decode(bytes, new WalIdentity(1, 2))).isEqualTo(packet);
        bytes[bytes.length - 29] = 99;
        assertThat(PacketCodec.decode(PacketCodec.seal(bytes), new WalIdentity(1, 2))
                        .items())
                .containsExactly(new Packet.Ping());
    }

    @Test
    void a_new_group_waits_for_all_founders_and_names_them() {
        group.founders = List.of(1L, 2L, 3L);
        group.add(1);
        group.add(2);
        group.tick(100);

        assertThat(group.propose(1, 1).join())
                .asString()
                .startsWith("UNAVAILABLE: the member waits for the founders [3]");
        assertThat(group.warnings).contains("member 2 waits for the founders [3]: a new group needs all of them");
        group.restart(2);
        group.add(3);
        group.tick(30);
        assertThat(group.read(3)).isEqualTo("0");
    }

    @Test
    void a_founder_that_has_missed_a_confirmation_begins_without_it() {
        group.founders = List.of(1L, 2L, 3L);
        group.isLost = (to, packet) -> to == 2 && packet.from() == 3;
        group.founders.forEach(group::add);
        group.runJobs();
        group.stop(3);
        group.tick(50);

        assertThat(group.read(2)).isEqualTo("0");
    }

    /** The followers have exchanged no message of the kernel. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_wiped_founder_cannot_elect_a_member_that_lacks_a_write(boolean namesNoFounders) {
        group.start(1L, 2L, 3L).isolate(3);
        group.write(1, 1);
        group.stop(1);
        group.stop(2);
        group.restart(3);
        group.heal();
        List<Long> founders = group.founders;
        group.founders = namesNoFounders ? List.of() : founders;
        AsyncLoop wiped = group.add(2).loop;
        group.founders = founders;

        group.tick(100);

        assertThat(group.call(3, RawNode::leader)).isZero();
        assertThatThrownBy(() -> group.settled(wiped.stopped()))
                .hasMessageContainingAll("member 2 has run with another directory", "a member with a new id");

        // The way out that the message names.
        group.restart(1);
        group.tick(50);
        group.add(4);
        assertThat(group.change(1, ChangeType.ADD_LEARNER, 4).kind()).isEqualTo(Kind.OK);
        group.tick(2);
        assertThat(group.change(1, ChangeType.ADD_VOTER, 4).kind()).isEqualTo(Kind.OK);
        assertThat(group.change(1, ChangeType.REMOVE, 2).result().voters()).containsExactly(1L, 3L, 4L);
        assertThat(List.of(group.read(3), group.read(4))).containsOnly("1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void two_wiped_founders_begin_no_empty_group(boolean oneNamesNoFounders) {
        group.start(1L, 2L, 3L).write(1, 1);
        group.founders.forEach(group::stop);
        group.add(1);
        group.founders = oneNamesNoFounders ? List.of() : group.founders;
        group.add(2);

        group.tick(100);

        assertThat(group.propose(1, 1).join()).asString().contains("waits for the founders", "3]");
        group.start(3, group.member(3).disk, new Tally());
        group.tick(2);
        assertThatThrownBy(() -> group.settled(group.member(1).loop.stopped()))
                .hasMessageContaining("kernel/docs/rescue.md");
    }

    @Test
    void a_founder_that_is_wiped_before_the_group_serves_needs_a_new_start_of_all() {
        group.founders = List.of(1L, 2L, 3L);
        group.add(1);
        group.add(2);
        group.tick(2);
        group.stop(2);
        group.add(2);
        group.tick(2);
        assertThatThrownBy(() -> group.settled(group.member(2).loop.stopped()))
                .hasMessageContaining("start all founders with empty directories");

        group.stop(1);
        group.start(1L, 2L, 3L).write(1, 1);
    }

    @Test
    void a_member_votes_only_when_its_directory_is_known_so_its_loss_is_noticed() {
        group.start(1L, 2L);
        assertThat(group.change(1, ChangeType.ADD_VOTER, 3)).asString().contains("UNAVAILABLE", "add it as a learner");
        group.change(1, ChangeType.ADD_LEARNER, 3);
        assertThat(group.change(1, ChangeType.ADD_VOTER, 3).kind()).isEqualTo(Kind.UNAVAILABLE);
        group.add(3);
        group.tick(2);
        assertThat(group.change(1, ChangeType.ADD_VOTER, 3).kind()).isEqualTo(Kind.OK);
        group.isolate(2);
        group.write(1, 1);
        group.stop(1);
        group.stop(3);

        // Member 2 has never had a packet of member 3.
        group.restart(2);
        group.heal();
        group.add(3);
        group.tick(100);

        assertThat(group.call(2, RawNode::leader)).isZero();
        assertThat(group.member(3).loop.stopped()).isCompletedExceptionally();
    }

    private long directoryOf(long id) {
        UUID number = group.member(id).wal.incarnation();
        return number.getMostSignificantBits() ^ number.getLeastSignificantBits();
    }

    /** It has joined a member that did not know it. */
    @Test
    void the_packets_of_a_wiped_member_that_runs_are_refused() {
        group.start(1L, 2L, 3L);
        Body body = new Body.Append(3, 1, 4, List.of());
        Packet.Raft message = new Packet.Raft(new Message(MessageType.APPEND, 3, 2, 9, body));

        group.member(2)
                .loop
                .receive(Group.encode(
                        packet(3, new Directories(List.of(), Map.of(3L, 8L, 1L, directoryOf(1))), message), 1, 2));

        assertThat(group.call(2, RawNode::term)).isLessThan(9);
        assertThat(group.warnings).singleElement().asString().contains("member 3 has run with another directory");
    }

    @Test
    void the_directories_survive_a_power_loss_and_their_damage_is_named() throws IOException {
        group.start(1L, 2L, 3L);
        group.founders.forEach(id -> group.member(id).disk.losePower(new Dice(id)));
        group.isLost = (to, packet) -> to != 2 && to != 3;
        Group.Member third = group.start(3, group.member(3).disk, new Tally());
        group.start(1, group.member(1).disk, new Tally()).loop.stop();
        group.add(2);
        group.tick(3);
        assertThat(group.member(2).loop.stopped()).isCompletedExceptionally();

        Path file = third.wal.snapshotDirectory().resolveSibling("DIRECTORIES");
        byte[] bytes = Files.readAllBytes(file);
        bytes[20] ^= 1;
        Files.write(file, bytes);
        assertThatThrownBy(() -> group.restart(3))
                .hasMessageContainingAll("DIRECTORIES has a wrong checksum", "replace");
    }

    @Test
    void a_transport_that_throws_costs_only_the_packet() {
        group.start(1L, 2L, 3L);
        group.isLost = (to, packet) -> {
            if (to == 3) {
                throw new IllegalStateException("no address");
            }
            return false;
        };

        group.write(3, 1);

        assertThat(group.warnings).singleElement().asString().contains("cannot send to member 3", "no address");
    }
}

package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressesTest {
    private final Group group = new Group();

    AddressesTest() {
        group.usesAddresses = true;
        group.options = (_, builder) -> builder.forwarding();
        group.compaction = Group.keeping(true);
    }

    @ParameterizedTest
    @ValueSource(ints = {512, 1 << 20})
    void members_that_know_no_founder_replace_them_all_and_find_each_other_after_a_restart(int packetBytes) {
        group.maxPacketBytes = OptionalInt.of(packetBytes);
        group.start(1L, 2L).write(10, 5);
        group.founders = List.of();
        for (long id = 3; id <= 5; id++) {
            group.moved.put(id, id + "x".repeat(254));
            group.add(id);
            assertThat(group.awaited(group.member(id - 1).loop.addVoter(id, group.addressOf(id), id < 5 ? id - 2 : 0))
                            .kind())
                    .isEqualTo(Kind.OK);
            group.tick(30);
        }

        restartAtOnce(3, 4, 5);

        assertAllServe(3, 4, 5);
        assertThat(group.largestPacketBytes).isLessThanOrEqualTo(packetBytes);
    }

    @Test
    void members_that_have_moved_in_turn_find_each_other_after_a_restart_of_all() {
        group.start(1L, 2L, 3L);
        for (long id = 1; id <= 3; id++) {
            group.moved.put(id, "a-new-" + id);
            restartAtOnce(id);
            assertAllServe(1, 2, 3);
        }

        restartAtOnce(1, 2, 3);

        assertAllServe(1, 2, 3);
    }

    @Test
    void a_whole_group_moves_at_once_if_its_builders_say_where() {
        group.start(1L, 2L, 3L);
        group.moved.putAll(Map.of(1L, "a", 2L, "b", 3L, "c"));
        group.options = (_, builder) -> group.moved.forEach(builder.forwarding()::address);

        restartAtOnce(1, 2, 3);

        assertAllServe(1, 2, 3);
    }

    @Test
    void a_member_s_own_word_counts_although_its_file_is_damaged() throws IOException {
        group.start(1L, 2L, 3L);
        for (String address : List.of("z", "y")) {
            group.moved.put(3L, address);
            restartAtOnce(3);
        }
        Files.write(group.member(3).wal.snapshotDirectory().resolveSibling("ADDRESSES"), new byte[9]);
        group.moved.put(3L, "x");

        restartAtOnce(3);

        assertAllServe(1, 2, 3);
        assertThat(group.warnings).singleElement().asString().contains("knows only the given addresses");
    }

    @Test
    void an_older_copy_at_another_address_is_stopped() {
        group.start(1L, 2L, 3L);
        WalDisk older = group.backUp(3);
        group.start(3, group.member(3).disk, new Tally());
        group.write(30, 5);
        group.stop(3);

        group.moved.put(3L, "copy");
        group.start(3, older, new Tally());
        group.tick(10);

        assertThat(group.member(3).loop.health().problem().orElseThrow()).contains("older copy");
    }

    @Test
    void a_change_gives_the_address_of_a_learner_in_its_context() {
        group.start(1L).add(2);
        assertThat(group.change(1, ChangeType.ADD_LEARNER, 2).toString()).contains("INVALID", "as the context");

        ConfChange plain = ConfChange.of(new Change(ChangeType.ADD_LEARNER, 2));
        group.awaited(group.member(1)
                .loop
                .changeMembers(new ConfChange(
                        plain.form(), plain.id(), plain.transition(), plain.changes(), "at-2".getBytes(UTF_8))));
        group.tick(3);

        assertAllServe(2);
    }

    @Test
    void a_group_without_addresses_gets_them_in_turn() {
        group.usesAddresses = false;
        group.start(1L, 2L).add(3);
        group.awaited(group.member(1).loop.addVoter(3, "unused", 0));
        group.usesAddresses = true;

        restartAtOnce(1);
        assertThat(group.warnings).allMatch(line -> line.contains("knows no address of member 3"));
        restartAtOnce(3);
        restartAtOnce(2);

        assertAllServe(1, 2, 3);
    }

    @Test
    void only_the_first_packets_carry_the_addresses() {
        group.start(1L, 2L, 3L);
        List<Packet> packets = new ArrayList<>();
        group.isLost = (_, packet) -> !packets.add(packet);

        group.write(20, 5);

        assertThat(packets)
                .isNotEmpty()
                .allMatch(packet -> packet.addresses().byMember().isEmpty());
    }

    @Test
    void an_invalid_or_useless_address_is_refused() {
        group.options = (id, builder) -> builder.address(id, "");
        assertThatThrownBy(() -> group.add(1)).hasMessageContaining("1 to 255 bytes");
        group.usesAddresses = false;
        assertThatThrownBy(() -> group.add(1)).hasMessageContaining("Transport.ByAddress");
    }

    private void restartAtOnce(long... ids) {
        for (long id : ids) {
            group.stop(id);
        }
        for (long id : ids) {
            group.start(id, group.member(id).disk, new Tally());
        }
        group.tick(50);
    }

    private void assertAllServe(long... ids) {
        for (long id : ids) {
            assertThat(group.awaited(group.propose(id, 5)).kind())
                    .as("at member %d", id)
                    .isEqualTo(Kind.OK);
        }
    }

    @Test
    void a_member_that_gives_a_wrong_address_names_it() {
        Group wrong = new Group();
        wrong.usesAddresses = true;
        wrong.start(1L, 2L, 3L);
        wrong.options = (id, builder) -> builder.address(id, "typo");
        wrong.restart(3);
        wrong.tick(130);
        assertThat(wrong.warnings).anyMatch(line -> line.matches("member 3 hears no other member.*'typo'.*"));
    }
}

package dev.keelraft.multiraft.internal.disk;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NO_MEMBER;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Status.Condition.LACKING_VOTER;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.multiraft.internal.loop.Operator;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Proof;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An empty directory never acts for its predecessor. */
class FoundersTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_wiped_process_loses_no_write_whatever_is_created_again(boolean isLaggardWipedToo) {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.losePower(3);
        for (int i = 0; i < 5; i++) {
            cluster.writeAll(0);
        }
        cluster.losePower(1);
        cluster.start(3);
        cluster.wipe(2);
        cluster.pass(TIMEOUT);
        if (isLaggardWipedToo) {
            cluster.wipe(3);
            cluster.pass(TIMEOUT);
        }

        assertThat(cluster.ask(reply -> cluster.gateway(2).create(0, List.of(), reply)))
                .is(
                        isLaggardWipedToo
                                ? ofKind(UNAVAILABLE, "the silent processes [1]")
                                : ofKind(NO_MEMBER, "repair(2)"));
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.leaders()).isZero();
        cluster.start(1);
        if (!isLaggardWipedToo) {
            assertThat(cluster.insist(reply -> cluster.gateway(2).repair(2, reply)))
                    .is(ok());
            assertThat(cluster.read(2, 0)).is(ok("all below 5, and 0 more"));
        }
    }

    @Test
    void a_wiped_process_waits_while_it_reaches_no_other() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.isCut = (from, to) -> to == 1;
        cluster.wipe(1);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.member(1).founders.store()).isEmpty();
    }

    @Test
    void a_founder_begins_only_when_it_has_met_all_others(@TempDir Path directory) throws IOException {
        try (Wal first = create(directory, 1);
                Wal second = create(directory, 2);
                Wal third = create(directory, 3)) {
            Founders one = new Founders(first, 1, FOUNDERS);
            Founders two = new Founders(second, 2, FOUNDERS);
            Founders three = new Founders(third, 3, FOUNDERS);
            meet(3, three, 1, one);
            assertThat(three.lacking())
                    .as("a founder that listens is no witness")
                    .containsExactly(1L, 2L);

            for (Founders each : List.of(one, two, three)) {
                each.stopListening();
            }
            meet(3, three, 2, two);
            assertThat(three.store()).isEmpty();
            assertThat(three.lacking()).containsExactly(1L);

            meet(3, three, 1, one);
            assertThat(three.store()).hasValue(3);
            assertThat(new Founders(third, 3, FOUNDERS).store()).hasValue(3);
        }
    }

    @Test
    void a_founder_follows_a_process_that_it_has_heard_only_once_while_it_listened(@TempDir Path directory)
            throws IOException {
        try (Wal wal = create(directory, 1)) {
            Founders only = new Founders(wal, 1, List.of(1L));
            assertThat(only.admits(4, new Proof(Map.of(1L, 6L), true))).isFalse();

            only.stopListening();

            assertThat(only.store().orElseThrow()).isGreaterThan(999);
            assertThat(only.tokens()).isEqualTo(Map.of(1L, 6L));
            assertThat(new PeerFile(Founders.directoryOf(wal), Runnable::run, Runnable::run).all())
                    .as("it waits for that process before it begins a catalog")
                    .containsOnlyKeys(4);
        }
    }

    @Test
    void two_wiped_founders_behind_a_cut_wait_and_then_join_the_cluster() {
        Operator operator = Operator.of(5);
        VirtualCluster cluster = operator.cluster();
        operator.fill(6, 2, 4, 5);
        cluster.isCut = (from, to) -> (from == 1 || from == 3) != (to == 1 || to == 3);

        operator.wipe(1, 3);

        assertThat(List.of(1, 3)).noneMatch(id -> cluster.member(id).runs());
        cluster.isCut = (from, to) -> false;
        operator.settle();
        assertThat(operator.createOn(3, 6, 1, 3)).is(ok());
        assertThat(cluster.holders(6)).containsExactly(2, 4, 5);
        assertThat(operator.read(1, 6)).is(ok("all below 1"));
    }

    @Test
    void another_directory_that_acts_as_a_founder_is_refused() {
        VirtualCluster cluster = new VirtualCluster(1);
        long token = cluster.member(2).founders.token();

        assertThatThrownBy(() -> cluster.member(1).founders.admits(Packet.bare(2, 1, 1, List.of()), token + 1))
                .hasMessageContaining("are of two clusters");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void all_founders_without_their_disks_join_the_processes_that_remain(boolean areRetired) {
        Operator operator = Operator.of(6);
        VirtualCluster cluster = operator.cluster();
        operator.fill(6, 4, 5, 6);
        if (areRetired) {
            FOUNDERS.forEach(id -> assertThat(operator.empty(4, id)).is(ok()));
        }
        operator.stop(1, 2, 3);
        cluster.pass(20 * TIMEOUT);

        operator.wipe(3, 2, 1);

        assertThat(List.of(1, 2, 3)).allSatisfy(id -> {
            assertThat(cluster.member(id).store).isGreaterThan(999);
            assertThat(operator.read(id, 6)).is(ok("all below 1"));
        });
    }

    @Test
    void a_founder_that_is_wiped_twice_beside_another_empty_one_still_joins_its_cluster() {
        Operator operator = Operator.of(3);
        operator.fill(6, 1);
        operator.stop(1);
        operator.wipe(2, 3);
        operator.wipe(2);

        operator.start(1);

        assertThat(List.of(2, 3))
                .allSatisfy(id -> assertThat(operator.read(id, 6)).is(ok("all below 1")));
    }

    @Test
    void a_directory_of_the_last_release_is_a_founder_and_knows_that_an_empty_one_is_none(@TempDir Path directory)
            throws IOException {
        try (Wal released = create(directory, 1);
                Wal empty = create(directory, 2)) {
            RaftConfig config = RaftConfig.builder(1, new Dice(1)).build();
            released.append(
                    7, RawNode.bootstrap(config, released.storage(7), FOUNDERS).ready());
            Founders one = new Founders(released, 1, FOUNDERS);
            Founders two = new Founders(empty, 2, FOUNDERS);
            meet(2, two, 1, one);

            assertThat(one.store()).hasValue(1);
            assertThat(two.store().orElseThrow()).isGreaterThan(999);
            Files.delete(directory.resolve("1/STORE"));
            assertThatThrownBy(() -> new Founders(released, 1, FOUNDERS)).hasMessageContaining("STORE is missing");
        }
    }

    @LongRun
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void each_wrong_bit_in_the_file_is_refused(long process, @TempDir Path directory) throws IOException {
        try (Wal wal = create(directory, process)) {
            new Founders(wal, process, List.of(1L));
            Path file = directory.resolve(process + "/STORE");
            byte[] intact = Files.readAllBytes(file);
            for (int bit = 0; bit < 8 * intact.length; bit++) {
                byte[] damaged = intact.clone();
                damaged[bit / 8] ^= (byte) (1 << bit % 8);
                Files.write(file, damaged);

                assertThatThrownBy(() -> new Founders(wal, process, List.of(1L)))
                        .hasMessageContaining("STORE is missing or damaged");
            }
        }
    }

    @Test
    void a_file_of_0_9_0_gets_a_checksum_unless_it_names_an_impossible_store(@TempDir Path directory)
            throws IOException {
        try (Wal wal = create(directory, 1)) {
            new Founders(wal, 1, FOUNDERS);
            Path file = directory.resolve("1/STORE");
            Files.writeString(file, "keel-groups store 1\n" + wal.incarnation() + "\n3\n1=-6\n2=7\n");
            assertThatThrownBy(() -> new Founders(wal, 1, FOUNDERS)).hasMessageContaining("damaged");
            String content = wal.incarnation() + "\n1\n1=-6\n2=7\n";
            Files.writeString(file, "keel-groups store 1\n" + content);

            assertThat(new Founders(wal, 1, FOUNDERS).store()).hasValue(1);

            CRC32C checksum = new CRC32C();
            checksum.update(("keel-groups store 2\n" + content).getBytes(UTF_8));
            assertThat(file).hasContent("keel-groups store 2\n" + content + "crc32c " + checksum.getValue());
            assertThat(new Founders(wal, 1, FOUNDERS).tokens()).isEqualTo(Map.of(1L, -6L, 2L, 7L));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_founder_of_0_8_0_stays_one_only_if_it_has_a_group(boolean hasGroup, @TempDir Path directory)
            throws IOException {
        try (Wal first = create(directory, 1);
                Wal third = create(directory, 3)) {
            for (Wal wal : hasGroup ? List.of(first, third) : List.of(first)) {
                RaftConfig config = RaftConfig.builder(wal.identity().memberId(), new Dice(1))
                        .build();
                wal.append(
                        7, RawNode.bootstrap(config, wal.storage(7), FOUNDERS).ready());
            }
            Founders three = new Founders(third, 3, FOUNDERS);
            meet(3, three, 1, new Founders(first, 1, FOUNDERS));

            assertThat(three.store().orElseThrow() == 3).isEqualTo(hasGroup);
        }
    }

    private static void meet(long asker, Founders asking, long founder, Founders asked) throws IOException {
        asking.witness(founder, asked.answer(asker, asking.proof()));
    }

    private static Wal create(Path directory, long id) {
        return Wal.create(
                directory.resolve("" + id),
                new WalIdentity(1, id),
                WalOptions.defaults().withSegmentBytes(1 << 16));
    }

    @Test
    void no_group_begins_with_a_voter_in_a_lost_directory() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.wipe(2);
        cluster.pass(2 * TIMEOUT);

        assertThat(cluster.ask(reply -> cluster.gateway(1).create(0, List.of(), reply)))
                .is(ok());
        assertThat(cluster.ask(reply -> cluster.gateway(1).create(1, FOUNDERS, reply)))
                .is(ofKind(INVALID, "no process has the store 2"));
        cluster.running()
                .toList()
                .forEach(member -> assertThat(
                                cluster.ask(reply -> member.gateway().create(1, List.of(), reply)))
                        .is(ok()));
        assertThat(cluster.write(1)).is(ok());
        assertThat(cluster.status(1).groups(LACKING_VOTER)).containsExactly(0L);
        assertThat(cluster.member(1).warnings)
                .containsExactly("process 2 has a new directory, so 1 groups lack a voter: call repair(2)");
    }
}

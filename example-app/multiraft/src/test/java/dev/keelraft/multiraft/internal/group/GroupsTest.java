package dev.keelraft.multiraft.internal.group;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NO_MEMBER;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.loop.Gateway;
import dev.keelraft.multiraft.internal.loop.GroupLoop;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the creation and the removal of members. */
class GroupsTest {
    private static final int GROUPS = 120;

    @Test
    void a_removed_group_never_returns_and_its_other_members_continue() {
        VirtualCluster cluster = new VirtualCluster(1);
        Gateway leader = cluster.gateway(1);
        List<Outcome> outcomes = new ArrayList<>();
        leader.write(0, COMMAND, outcomes::add);
        leader.read(0, new byte[0], outcomes::add);
        leader.discard(0, outcomes::add);
        leader.create(0, List.of(), outcomes::add);
        cluster.pass(3 * TIMEOUT);

        assertThat(outcomes).map(Outcome::kind).containsExactlyInAnyOrder(UNKNOWN, NO_MEMBER, NO_MEMBER, OK);
        assertThat(cluster.leaders()).isOne();
        cluster.losePower(1);
        cluster.start(1);
        assertThat(cluster.ask(reply -> cluster.gateway(1).create(0, List.of(), reply)))
                .is(ofKind(NO_MEMBER, "call repair(1)"));
    }

    @Test
    void removals_share_their_syncs(@TempDir Path directory) throws IOException {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        GroupLoop host = cluster.member(1).host;
        List<Outcome> outcomes = new ArrayList<>();
        Path file = directory.resolve("syncs.jfr");
        try (Recording recording = new Recording()) {
            recording.start();
            LongStream.range(0, GROUPS).forEach(group -> host.gateway().discard(group, outcomes::add));
            cluster.pass(TICK);
            recording.dump(file);
        }

        assertThat(outcomes).hasSize(GROUPS);
        assertThat(RecordingFile.readAllEvents(file))
                .filteredOn(event -> event.getEventType().getName().equals("dev.keelraft.wal.Sync"))
                .filteredOn(event -> event.getThread().getJavaThreadId()
                        == Thread.currentThread().threadId())
                .hasSizeBetween(1, 10);
    }

    @Test
    void a_created_group_survives_a_power_loss() {
        VirtualCluster cluster = new VirtualCluster(0);
        cluster.ask(reply -> cluster.gateway(1).create(7, List.of(), reply));
        cluster.losePower(1);
        cluster.start(1);

        assertThat(cluster.member(1).groups.ofUser())
                .extracting(group -> group.id)
                .containsExactly(7L);
    }

    @Test
    void a_founder_that_has_missed_the_creation_gets_the_group() {
        VirtualCluster cluster = new VirtualCluster(0);
        cluster.ask(reply -> cluster.gateway(1).create(7, List.of(), reply));
        cluster.ask(reply -> cluster.gateway(2).create(7, List.of(), reply));
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.read(3, 7)).is(ok("all below 0"));
        assertThat(cluster.ask(reply -> cluster.gateway(3).create(7, List.of(), reply)))
                .is(ok());
    }

    @Test
    void so_does_one_whose_vote_is_needed() {
        VirtualCluster cluster = new VirtualCluster(0);
        cluster.kill(3);
        cluster.running().forEach(member -> member.gateway().create(7, List.of(), outcome -> {}));
        cluster.pass(3 * TIMEOUT);
        cluster.kill((int) cluster.leaderOf(7).id);
        cluster.start(3);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.read(3, 7)).is(ok("all below 0"));
    }

    @ParameterizedTest
    @ValueSource(longs = {7, 999_999_999_999_999_999L})
    void a_group_can_begin_in_other_stores_and_survives_a_power_loss_there(long group) {
        VirtualCluster cluster = new VirtualCluster(0);
        List<Long> stores = List.of(cluster.add().store, 2L, 3L);
        assertThat(cluster.ask(reply -> cluster.gateway(1).create(group, stores, reply)))
                .is(ofKind(NO_MEMBER, "this directory is store 1"));
        for (int id = 2; id <= 4; id++) {
            GroupLoop host = cluster.host(id);
            assertThat(cluster.ask(reply -> host.gateway().create(group, stores, reply)))
                    .is(ok());
        }
        assertThat(cluster.insist(reply -> cluster.leaderOf(group).gateway().write(group, COMMAND, reply)))
                .is(ok("added"));
        cluster.losePower(4);
        cluster.start(4);
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.read(4, group)).is(ok("all below 1"));
    }

    @Test
    void two_creations_with_different_stores_do_not_mix() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.writeAll(0);
        List<Long> stores = List.of(cluster.add().store, 2L, 3L);

        assertThat(cluster.ask(reply -> cluster.gateway(2).create(0, stores, reply)))
                .is(ok());
        cluster.ask(reply -> cluster.gateway(4).create(0, stores, reply));
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.holders(0)).containsExactly(1, 2, 3);
        assertThat(cluster.read(2, 0)).is(ok("all below 1"));
        assertThat(cluster.ask(reply -> cluster.gateway(2).create(1, List.of(2L, 2L), reply)))
                .is(ofKind(INVALID, "different processes"));
    }

    @Test
    void a_late_message_does_not_start_a_deleted_member_again() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add();
        cluster.move(0, 3, 4);
        long member = cluster.group(4, 0).member;
        cluster.move(0, 4, 3);
        cluster.pass(TIMEOUT);
        cluster.losePower(4);
        cluster.start(4);

        cluster.member(4).groups.join(0, member, () -> {});
        cluster.pass(TICK);

        assertThat(cluster.member(4).groups.ofUser()).isEmpty();
    }

    @Test
    void nor_a_member_of_an_earlier_directory() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.wipe(3);
        cluster.pass(TICK + 1);

        cluster.member(3).groups.join(0, 3, () -> {});

        assertThat(cluster.member(3).groups.ofUser()).isEmpty();
    }

    @Test
    void a_start_without_the_names_of_the_members_is_refused() throws IOException {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add();
        cluster.move(0, 3, 4);
        Files.delete(Founders.directoryOf(cluster.member(4).wal).resolve("MEMBERS"));
        cluster.kill(4);

        assertThatThrownBy(() -> cluster.start(4)).hasMessageContaining("MEMBERS is missing");
    }
}

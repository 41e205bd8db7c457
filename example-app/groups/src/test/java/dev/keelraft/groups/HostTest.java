package dev.keelraft.groups;

import static dev.keelraft.groups.VirtualCluster.TICK;
import static dev.keelraft.groups.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.groups.VirtualCluster.Member;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what the host costs, and what it refuses. The simulator checks neither. */
class HostTest {
    private static final int GROUPS = 120;
    private static final long BUDGET = 16 << 10;
    private static final Host.Limits NO_SNAPSHOTS = new Host.Limits(BUDGET, Integer.MAX_VALUE, Integer.MAX_VALUE);
    private static final byte[] COMMAND = Numbers.add(0, "");

    private static VirtualCluster cluster() {
        return new VirtualCluster(GROUPS, NO_SNAPSHOTS);
    }

    @Test
    void idle_groups_get_no_ticks_and_send_nothing_even_with_a_member_down() {
        VirtualCluster cluster = cluster();
        cluster.losePower(3);
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);
        cluster.running().forEach(member -> member.sent.clear());
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.running()).allSatisfy(member -> {
            assertThat(member.host.quiescence.awakeCount()).isZero();
            assertThat(member.sent)
                    .hasSize(100)
                    .allMatch(packet -> packet.items().isEmpty());
        });
    }

    @ParameterizedTest
    @CsvSource({"250, 1", "1, 250", "1, 400", "250, 250"})
    void groups_become_quiescent_although_disks_or_packets_take_several_ticks(int diskMillis, int receiveMillis) {
        VirtualCluster cluster = cluster();
        long terms = cluster.member(1).sumOfTerms();
        for (Member member : cluster.members) {
            member.diskMillis = diskMillis;
            member.receiveMillis = receiveMillis;
        }

        cluster.writeAll(0);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.until(
                        3 * TIMEOUT,
                        () -> cluster.running().anyMatch(member -> member.host.quiescence.awakeCount() > 0)))
                .isFalse();
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void lost_requests_to_become_quiescent_cause_no_election() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        long terms = cluster.member(1).sumOfTerms();
        cluster.member(1).loses = packet -> packet.items().stream().anyMatch(Packet.Rest.class::isInstance);

        cluster.writeAll(0);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void nor_do_such_requests_whose_loss_is_not_reported() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        long terms = cluster.member(1).sumOfTerms();
        Set<Long> askedOnce = new HashSet<>();
        cluster.member(1).reportsLoss = false;
        cluster.member(1).loses = packet -> packet.from() == 1
                && packet.items().stream().anyMatch(Packet.Rest.class::isInstance)
                && askedOnce.add(packet.to());

        cluster.writeAll(0);
        cluster.pass(5 * TIMEOUT);

        assertThat(askedOnce).hasSize(2);
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void a_process_that_was_mute_for_one_timeout_keeps_most_of_its_groups() {
        VirtualCluster cluster = cluster();
        Member mute = cluster.member(3);
        long led = mute.leads();
        mute.loses = packet -> packet.from() == 3;
        cluster.until(
                2 * TIMEOUT,
                () -> Stream.of(1, 2)
                        .allMatch(id -> cluster.member(id).host.detector.isDown(3)));

        mute.loses = packet -> false;
        cluster.pass(3 * TIMEOUT);

        assertThat(mute.leads()).isGreaterThan(led / 2);
    }

    @Test
    void followers_that_cannot_agree_for_lack_of_the_commit_index_cause_no_election() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Member leader = cluster.member(1);
        Group follower = cluster.member(2).host.groups.find(0).orElseThrow();
        long terms = leader.sumOfTerms();
        long index = follower.appliedIndex + 1;
        leader.host.write(0, COMMAND, outcome -> {});
        cluster.until(TICK, () -> follower.storage.lastIndex() == index);

        leader.reportsLoss = false;
        leader.loses = packet -> packet.from() == 1 && packet.items().stream().anyMatch(Packet.Raft.class::isInstance);
        cluster.until(TIMEOUT, () -> leader.host.quiescence.awakeCount() == 0);
        leader.loses = packet -> false;
        cluster.pass(TIMEOUT);
        assertThat(follower.appliedIndex).isLessThan(index);
        cluster.pass(2 * TIMEOUT);

        assertThat(leader.sumOfTerms()).isEqualTo(terms);
        assertThat(follower.appliedIndex).isEqualTo(index);
    }

    @Test
    void a_peer_gets_what_quiescent_groups_wrote_while_it_was_cut_off() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        cluster.member(3).loses =
                packet -> packet.from() == 3 || !packet.items().isEmpty();
        cluster.pass(2 * TIMEOUT);
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);

        cluster.member(3).loses = packet -> false;

        assertThat(cluster.until(TIMEOUT, () -> cluster.hasAll(3))).isTrue();
    }

    @Test
    void a_call_that_gives_no_work_wakes_no_group() {
        VirtualCluster cluster = cluster();
        for (int i = 0; i < 5; i++) {
            cluster.member(1).host.groups.all().forEach(group -> group.call(RawNode::status));
            cluster.pass(1);
            assertThat(cluster.member(1).host.quiescence.awakeCount()).isZero();
        }
    }

    @Test
    void the_writes_of_all_groups_share_their_syncs_and_packets() {
        VirtualCluster cluster = cluster();
        Member member = cluster.member(1);
        member.syncs = 0;
        member.sent.clear();
        cluster.writeAll(0);

        assertThat(member.syncs).isBetween(1L, 4L);
        assertThat(member.sent).hasSizeBetween(2, 12);
    }

    @Test
    void a_client_at_each_follower_causes_no_election() {
        VirtualCluster cluster = cluster();
        long terms = cluster.member(1).sumOfTerms();
        cluster.members.forEach(member -> member.host.groups.all().stream()
                .filter(group -> !group.leads())
                .forEach(group -> member.host.write(group.id, COMMAND, outcome -> {})));
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void quiescence_delays_no_election(boolean restartsAtOnce) {
        VirtualCluster cluster = cluster();
        cluster.losePower(1);
        if (restartsAtOnce) {
            cluster.start(1);
        }
        cluster.pass(2 * TIMEOUT + 2 * TICK);

        assertThat(cluster.running().mapToLong(Member::leads).sum()).isEqualTo(GROUPS);
    }

    @Test
    void the_followers_of_a_failed_process_wake_in_turns() {
        VirtualCluster cluster = new VirtualCluster(450, NO_SNAPSHOTS);
        cluster.losePower(1);

        cluster.until(2 * TIMEOUT, () -> cluster.running().anyMatch(member -> member.host.detector.isDown(1)));

        assertThat(cluster.running()
                        .mapToInt(member -> member.host.quiescence.awakeCount())
                        .max())
                .hasValue(Quiescence.MAX_ORPHANS_PER_TICK);
        cluster.pass(TIMEOUT + 2 * TICK);
        assertThat(cluster.running().mapToLong(Member::leads).sum()).isEqualTo(cluster.groups);
    }

    @Test
    void a_quiescent_leader_without_a_majority_steps_down() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        assertThat(cluster.member(1).leads()).isOne();

        cluster.losePower(2);
        cluster.losePower(3);
        cluster.pass(4 * TIMEOUT);

        assertThat(cluster.member(1).leads()).isZero();
    }

    @Test
    void a_leader_that_is_woken_again_and_again_loses_no_tick() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Member leader = cluster.member(1);
        Group group = leader.host.groups.find(0).orElseThrow();
        cluster.writeAll(0);
        cluster.pass(10);
        long cutTick = leader.host.now();
        leader.reportsLoss = false;
        leader.loses = packet -> true;

        int wakes = 0;
        while (cluster.until(TIMEOUT / 2, () -> leader.host.quiescence.awakeCount() == 0)) {
            leader.host.quiescence.wake(group);
            wakes++;
        }
        cluster.until(3 * TIMEOUT, () -> !group.leads());

        assertThat(wakes).isPositive();
        assertThat(leader.host.now() - cutTick).isLessThanOrEqualTo(2 * TIMEOUT / TICK);
    }

    @Test
    void a_waiting_client_is_served_soon_after_one_timeout() {
        VirtualCluster cluster = cluster();
        cluster.losePower(1);

        assertThat(cluster.writeAll(0)).isLessThan(TIMEOUT + 4 * TICK);
    }

    @Test
    void a_returning_peer_catches_up_within_the_budget_and_deposes_no_leader() {
        VirtualCluster cluster = cluster();
        cluster.losePower(3);
        for (int i = 0; i < 10; i++) {
            cluster.writeAll(200);
        }
        cluster.pass(5 * TIMEOUT);
        long terms = cluster.member(1).sumOfTerms();
        cluster.member(1).maxPayloadInFlight.clear();
        cluster.start(3);
        cluster.member(3).receiveMillis = 30;

        assertThat(cluster.until(TIMEOUT, () -> cluster.hasAll(3))).isTrue();
        cluster.pass(3 * TIMEOUT);
        assertThat(cluster.member(1).maxPayloadInFlight.get(3L)).isBetween(BUDGET / 2, BUDGET + BUDGET / 4);
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void the_budget_covers_a_group_that_is_created_while_the_peer_is_down() {
        VirtualCluster cluster = cluster();
        cluster.losePower(3);
        cluster.pass(2 * TIMEOUT);
        cluster.running().forEach(member -> member.host.create(cluster.groups, outcome -> {}));
        cluster.pass(4 * TIMEOUT);

        assertThat(cluster.running().flatMap(member -> member.host.groups.all().stream()))
                .flatMap(group -> group.node.status().peers())
                .filteredOn(peer -> peer.id() == 3)
                .hasSize(cluster.groups + 1)
                .allMatch(peer -> peer.maxInflightBytes() == 0);
    }

    @Test
    void groups_that_the_peer_lacks_do_not_keep_the_budget() {
        VirtualCluster cluster = new VirtualCluster(6, new Host.Limits(1, 100, 100));
        LongStream.range(0, 5)
                .forEach(group -> cluster.ask(reply -> cluster.member(3).host.remove(group, reply)));
        cluster.losePower(3);
        cluster.writeAll(0);
        cluster.pass(3 * TIMEOUT);
        cluster.start(3);
        cluster.pass(8 * TIMEOUT);

        assertThat(cluster.ask(reply -> cluster.member(3).host.read(5, new byte[0], reply)))
                .isEqualTo("ok all below 1, and 0 more");
    }

    @Test
    void nor_does_a_group_that_the_peer_removes_while_it_catches_up() {
        VirtualCluster cluster = lagging(6);
        Host peer = cluster.member(3).host;
        cluster.pass(TIMEOUT);
        List<Long> begun = peer.groups.all().stream()
                .filter(group -> group.appliedIndex > 8)
                .map(group -> group.id)
                .toList();
        assertThat(begun).hasSizeBetween(1, 2);
        begun.forEach(group -> peer.remove(group, outcome -> {}));
        cluster.member(3).receiveMillis = 1;
        cluster.pass(5 * TIMEOUT);

        assertThat(peer.groups.all()).allMatch(group -> group.appliedIndex > 200);
    }

    @Test
    void nor_does_a_peer_that_fails_again_while_it_catches_up() {
        VirtualCluster cluster = lagging(1);
        cluster.pass(TIMEOUT);

        cluster.losePower(3);
        cluster.start(3);

        assertThat(cluster.until(3 * TIMEOUT, () -> cluster.hasAll(3))).isTrue();
    }

    @Test
    void a_member_that_lags_gives_up_a_read() {
        VirtualCluster cluster = lagging(1);
        cluster.pass(TIMEOUT);

        assertThat(cluster.ask(reply -> cluster.member(3).host.read(0, new byte[0], reply)))
                .startsWith("refused this member lags");
    }

    @Test
    void a_follower_keeps_its_ticks_until_its_read_has_an_outcome() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        cluster.member(1).reportsLoss = false;
        cluster.member(1).loses = packet -> packet.items().stream()
                .anyMatch(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == MessageType.READ_INDEX_RESPONSE);
        List<Outcome> outcomes = new ArrayList<>();

        cluster.member(2).host.read(0, new byte[0], outcomes::add);
        cluster.pass(3 * TIMEOUT);

        assertThat(outcomes).extracting(Outcome::kind).containsExactly(Outcome.Kind.REFUSED);
    }

    /** Returns a cluster whose member 3 needs ten seconds for each group. */
    private static VirtualCluster lagging(int groups) {
        VirtualCluster cluster = new VirtualCluster(groups, new Host.Limits(1, 100, 1000));
        cluster.losePower(3);
        for (int i = 0; i < 200; i++) {
            cluster.writeAll(0);
        }
        cluster.pass(2 * TIMEOUT);
        cluster.start(3);
        cluster.member(3).receiveMillis = 50;
        return cluster;
    }

    @Test
    void starts_in_a_wrong_directory_do_not_shut_a_member_out() {
        VirtualCluster cluster = new VirtualCluster(3, NO_SNAPSHOTS);
        cluster.losePower(2);
        cluster.member(1).host.receive(new Packet(3, 1, 99, List.of()));

        assertThat(cluster.writeAll(0)).isLessThan(5 * TIMEOUT);
    }

    @Test
    void an_unreadable_snapshot_is_dropped() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Snapshot snapshot = new Snapshot(50, 9, ConfState.of(List.of(1L, 2L, 3L)), new byte[0]);
        Message message = new Message(MessageType.INSTALL_SNAPSHOT, 1, 2, 9, new Body.InstallSnapshot(snapshot));
        cluster.member(2).host.receive(new Packet(1, 2, 1, List.of(new Packet.Raft(0, message))));
        cluster.pass(TIMEOUT);

        assertThat(cluster.member(2).warnings).singleElement().asString().contains("unreadable snapshot of group 0");
    }

    @Test
    void leaders_spread_again_after_a_rolling_restart() {
        VirtualCluster cluster = cluster();
        for (int id = 1; id <= 3; id++) {
            cluster.losePower(id);
            cluster.writeAll(0);
            cluster.start(id);
            cluster.pass(TIMEOUT);
        }
        assertThat(cluster.member(3).leads()).isZero();
        cluster.pass(20 * TIMEOUT);

        assertThat(cluster.members)
                .allSatisfy(member -> assertThat(member.leads()).isBetween(GROUPS * 3L / 10, GROUPS * 4L / 10));
    }

    @Test
    void a_member_that_keeps_losing_a_group_gets_it_ever_more_rarely() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        List<Boolean> returnsSoon = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            cluster.member(1).host.groups.call(0, node -> node.transferLeadership(2));
            cluster.pass(10 * TIMEOUT);
            returnsSoon.add(cluster.member(1).leads() == 1);
            cluster.pass(100 * TIMEOUT);
        }

        assertThat(returnsSoon).endsWith(false, false);
        assertThat(cluster.member(1).leads()).isOne();
    }

    @Test
    void snapshots_are_paced_share_their_syncs_and_reach_a_member_that_was_down() {
        VirtualCluster cluster = new VirtualCluster(GROUPS, new Host.Limits(BUDGET, 100, 10));
        cluster.losePower(3);
        cluster.pass(3 * TIMEOUT);
        for (int i = 0; i < 8; i++) {
            cluster.writeAll(0);
        }
        cluster.pass(TIMEOUT);
        cluster.start(3);
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.member(1).saveTimes).hasSize(GROUPS);
        assertThat(Set.copyOf(cluster.member(1).saveTimes)).hasSizeBetween(GROUPS / SnapshotFiles.MAX_PER_ROUND, 6);
        assertThat(cluster.member(3).restores).isGreaterThan(GROUPS / 2);
        assertThat(cluster.hasAll(3)).isTrue();
    }

    @Test
    void the_log_and_its_snapshot_files_stay_small() throws IOException {
        VirtualCluster cluster = new VirtualCluster(4, new Host.Limits(BUDGET, 4, Integer.MAX_VALUE));
        for (int i = 0; i < 300; i++) {
            cluster.writeAll(1000);
            cluster.pass(TICK);
        }

        try (Stream<Path> files =
                Files.walk(cluster.member(1).host.wal.snapshotDirectory().getParent())) {
            assertThat(files.count())
                    .as("300 writes to each group fill 80 segments")
                    .isLessThan(35);
        }
        Host host = cluster.member(1).host;
        cluster.pass(3 * TIMEOUT);
        LongStream.range(0, 4).forEach(group -> host.remove(group, outcome -> {}));
        cluster.pass(TICK);
        assertThat(host.wal.snapshotDirectory()).isEmptyDirectory();
    }

    @Test
    void a_removed_group_never_returns_and_its_other_members_continue() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Host leader = cluster.member(1).host;
        List<Outcome> outcomes = new ArrayList<>();
        leader.write(0, COMMAND, outcomes::add);
        leader.read(0, new byte[0], outcomes::add);
        leader.remove(0, outcomes::add);
        leader.create(0, outcomes::add);
        cluster.pass(3 * TIMEOUT);

        assertThat(outcomes)
                .map(Outcome::toString)
                .containsExactly(
                        "unknown this member no longer leads",
                        "refused group 0 was removed",
                        "refused group 0 was removed: use a new id",
                        "ok removed");
        assertThat(cluster.running().mapToLong(Member::leads).sum()).isOne();
        cluster.losePower(1);
        cluster.start(1);
        assertThat(cluster.ask(reply -> cluster.member(1).host.create(0, reply)))
                .contains("use a new id");
    }

    @Test
    void removals_share_their_syncs(@TempDir Path directory) throws IOException {
        VirtualCluster cluster = cluster();
        Host host = cluster.member(1).host;
        List<Outcome> outcomes = new ArrayList<>();
        Path file = directory.resolve("syncs.jfr");
        try (Recording recording = new Recording()) {
            recording.start();
            LongStream.range(0, GROUPS).forEach(group -> host.remove(group, outcomes::add));
            cluster.pass(TICK);
            recording.dump(file);
        }

        assertThat(outcomes).hasSize(GROUPS);
        assertThat(RecordingFile.readAllEvents(file))
                .filteredOn(event -> event.getEventType().getName().equals("dev.keelraft.wal.Sync"))
                .filteredOn(event -> event.getThread().getJavaThreadId()
                        == Thread.currentThread().getId())
                .hasSizeBetween(1, 10);
    }

    @Test
    void a_created_group_survives_a_power_loss() {
        VirtualCluster cluster = new VirtualCluster(0, NO_SNAPSHOTS);
        cluster.ask(reply -> cluster.member(1).host.create(7, reply));
        cluster.losePower(1);
        cluster.start(1);

        assertThat(cluster.member(1).host.groups.all())
                .extracting(group -> group.id)
                .containsExactly(7L);
    }

    @Test
    void a_member_with_a_full_disk_says_so_gives_up_its_groups_and_loses_nothing() {
        VirtualCluster cluster = cluster();
        Member full = cluster.member(1);
        full.disk.fill(true);
        for (int i = 0; i < 5; i++) {
            cluster.writeAll(500);
        }

        assertThat(cluster.ask(reply -> full.host.write(0, COMMAND, reply))).startsWith("refused the disk is full");
        assertThat(full.warnings).singleElement().asString().contains("until its disk has space");
        full.disk.fill(false);
        assertThat(cluster.until(3 * TIMEOUT, () -> cluster.hasAll(1))).isTrue();
    }

    @Test
    void a_member_whose_disk_hangs_gives_up_its_quiescent_groups() {
        VirtualCluster cluster = cluster();
        cluster.member(1).diskMillis = 1000 * TIMEOUT;
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.writeAll(0)).isLessThan(TICK);
        assertThat(cluster.ask(reply -> cluster.member(1).host.write(0, COMMAND, reply)))
                .startsWith("refused the disk is too slow");
    }

    /** The answer to an append waits for the disk, and the answer to a heartbeat does not. */
    @ParameterizedTest
    @CsvSource({"APPEND, 1000, 150000, 10", "HEARTBEAT, 1, 10, 30"})
    void a_disk_that_hangs_leaves_a_bounded_number_of_readys(MessageType type, int least, int most, int later) {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Host host = cluster.member(2).host;
        Group group = host.groups.find(0).orElseThrow();
        cluster.member(2).diskMillis = 1000 * TIMEOUT;
        cluster.writeAll(0);
        long term = group.storage.hardState().term();
        Body body =
                type == MessageType.APPEND ? new Body.Append(0, 0, 0, List.of()) : new Body.Heartbeat(0, new byte[0]);
        Message message = new Message(type, 1, 2, term, body);

        for (int i = 0; i < 200_000; i++) {
            host.receive(new Packet(1, 2, 1, List.of(new Packet.Raft(0, message))));
            group.handleReadys();
        }
        int readys = group.node.readysOut();
        cluster.pass(100 * TIMEOUT);

        assertThat(readys).isBetween(least, most);
        assertThat(group.node.readysOut()).isLessThan(readys + later);
    }

    @Test
    void a_peer_that_takes_nothing_is_sent_a_bounded_amount() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        cluster.member(3).receiveMillis = 1000 * TIMEOUT;
        for (int i = 0; i < 12; i++) {
            cluster.writeAll(1 << 20);
        }

        assertThat(cluster.member(1).maxPayloadInFlight.get(3L)).isBetween(1L << 20, Outbox.MAX_BYTES / 2 + (2 << 20));
    }

    @Test
    void heartbeats_do_not_pile_up_for_a_slow_peer() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        cluster.member(3).receiveMillis = 1000 * TIMEOUT;
        cluster.member(1).sent.clear();

        cluster.writeAll(0);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.member(1).sent)
                .filteredOn(packet -> packet.to() == 3)
                .flatMap(Packet::items)
                .filteredOn(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == MessageType.HEARTBEAT)
                .hasSize(1);
    }

    @Test
    void lost_packets_leave_the_queue_of_their_peer() {
        VirtualCluster cluster = new VirtualCluster(10, NO_SNAPSHOTS);
        cluster.losePower(3);
        cluster.member(1)
                .host
                .outbox
                .add(
                        3,
                        new Packet.Raft(
                                0,
                                new Message(MessageType.TIMEOUT_NOW, 1, 3, 1, new Body.TimeoutNow()),
                                new byte[(int) Outbox.MAX_BYTES]));
        cluster.writeAll(0);
        cluster.start(3);

        assertThat(cluster.until(TIMEOUT, () -> cluster.hasAll(3))).isTrue();
    }

    @Test
    void too_many_requests_are_refused_and_the_others_are_served() {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS);
        Map<String, Integer> outcomes = new TreeMap<>();
        for (int i = 0; i < Host.MAX_REQUESTS + 5; i++) {
            cluster.member(1).host.write(0, COMMAND, outcome -> outcomes.merge(outcome.toString(), 1, Integer::sum));
        }
        cluster.pass(TICK);

        assertThat(outcomes)
                .isEqualTo(Map.of("ok added", Host.MAX_REQUESTS, "refused overloaded: 10000 requests are waiting", 5));
        assertThat(cluster.writeAll(0)).isLessThan(TICK);
    }
}

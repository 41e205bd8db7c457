package dev.keelraft.multiraft.internal.group;

import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the ticks, messages and elections that groups cost. The simulator does not. */
class QuiescenceTest {
    private static final int GROUPS = 120;

    @Test
    void idle_groups_get_no_ticks_and_send_nothing_even_with_a_member_down() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.losePower(3);
        cluster.writeAll(0);
        cluster.pass(3 * TIMEOUT);
        cluster.running().forEach(member -> member.sent.clear());
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.running()).allSatisfy(member -> {
            assertThat(member.quiescence.awakeCount()).isZero();
            assertThat(member.sent)
                    .hasSize(100)
                    .allMatch(packet -> packet.items().stream().noneMatch(VirtualCluster::isContent));
        });
    }

    @ParameterizedTest
    @CsvSource({"250, 1", "1, 250", "1, 400", "250, 250"})
    void groups_become_quiescent_although_disks_or_packets_take_several_ticks(int diskMillis, int receiveMillis) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        long terms = cluster.member(1).sumOfTerms();
        for (Member member : cluster.members) {
            member.diskMillis = diskMillis;
            member.receiveMillis = receiveMillis;
        }

        cluster.writeAll(0);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.until(
                        3 * TIMEOUT, () -> cluster.running().anyMatch(member -> member.quiescence.awakeCount() > 0)))
                .isFalse();
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void a_process_that_was_mute_for_one_timeout_keeps_most_of_its_groups() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Member mute = cluster.member(3);
        long led = mute.leads();
        mute.loses = packet -> packet.from() == 3;
        cluster.until(
                2 * TIMEOUT,
                () -> Stream.of(1, 2).allMatch(id -> cluster.member(id).detector.isDown(3)));

        mute.loses = packet -> false;
        cluster.pass(3 * TIMEOUT);

        assertThat(mute.leads()).isGreaterThan(led / 2);
    }

    @Test
    void a_peer_gets_what_quiescent_groups_wrote_while_it_was_cut_off() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.member(3).loses =
                packet -> packet.from() == 3 || !packet.items().isEmpty();
        cluster.pass(2 * TIMEOUT);
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);

        cluster.member(3).loses = packet -> false;

        assertThat(cluster.until(2 * TIMEOUT, () -> cluster.hasAll(3))).isTrue();
    }

    @Test
    void a_client_at_each_follower_causes_no_election() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        long terms = cluster.member(1).sumOfTerms();
        cluster.members.forEach(member -> member.groups.ofUser().stream()
                .filter(group -> !group.leads())
                .forEach(group -> member.gateway().write(group.id, COMMAND, outcome -> {})));
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void quiescence_delays_no_election(boolean restartsAtOnce) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.losePower(1);
        if (restartsAtOnce) {
            cluster.start(1);
        }
        cluster.pass(2 * TIMEOUT + 2 * TICK);

        assertThat(cluster.leaders()).isEqualTo(GROUPS);
    }

    @Test
    void a_quiescent_leader_without_a_majority_steps_down() {
        VirtualCluster cluster = new VirtualCluster(1);
        assertThat(cluster.member(1).leads()).isOne();

        cluster.losePower(2);
        cluster.losePower(3);
        cluster.pass(4 * TIMEOUT);

        assertThat(cluster.member(1).leads()).isZero();
    }

    @Test
    void a_waiting_client_is_served_soon_after_one_timeout() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.losePower(1);

        assertThat(cluster.writeAll(0)).isLessThan(TIMEOUT + 4 * TICK);
    }

    @Test
    void a_follower_keeps_its_ticks_until_its_read_has_an_outcome() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.member(1).loses = packet -> packet.items().stream()
                .anyMatch(item -> item instanceof Packet.IndexAnswer
                        || (item instanceof Packet.Raft raft
                                && raft.message().type() == MessageType.READ_INDEX_RESPONSE));
        List<Outcome> outcomes = new ArrayList<>();

        cluster.gateway(2).read(0, new byte[0], outcomes::add);
        cluster.pass(3 * TIMEOUT);

        assertThat(outcomes).extracting(Outcome::kind).containsExactly(UNAVAILABLE);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 500, 900})
    void a_write_costs_two_appends_and_their_answers(int pauseMillis) {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.takeItems();
        for (int i = 0; i < 50; i++) {
            cluster.gateway(1).write(0, COMMAND, outcome -> {});
            cluster.pass(pauseMillis);
        }
        assertThat(cluster.takeItems()).hasSize(4 * 50);

        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.takeItems()).as("the last commit index").hasSize(2);
        assertThat(cluster.group(3, 0).appliedIndex())
                .isEqualTo(cluster.group(1, 0).appliedIndex());
        assertThat(cluster.awake()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"APPEND", "APPEND_RESPONSE"})
    void a_lost_message_is_repeated_soon_and_causes_no_election(MessageType type) {
        VirtualCluster cluster = new VirtualCluster(1);
        long terms = cluster.member(1).sumOfTerms();
        cluster.member(1).loses = packet -> has(packet, type);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.gateway(1).write(0, COMMAND, outcomes::add);
        cluster.pass(10);
        cluster.member(1).loses = packet -> false;

        assertThat(cluster.until(5 * TICK, () -> !outcomes.isEmpty())).isTrue();
        assertThat(outcomes.get(0)).is(ok("added"));
        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void so_is_the_last_commit_index() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.ask(reply -> cluster.gateway(1).write(0, COMMAND, reply));
        cluster.member(1).loses = packet -> has(packet, MessageType.APPEND);
        cluster.until(2 * TIMEOUT, () -> cluster.awake() == 0);
        cluster.pass(10);
        cluster.member(1).loses = packet -> false;
        assertThat(cluster.group(2, 0).appliedIndex())
                .isLessThan(cluster.group(1, 0).appliedIndex());

        cluster.pass(5 * TICK);

        assertThat(cluster.group(2, 0).appliedIndex())
                .isEqualTo(cluster.group(1, 0).appliedIndex());
    }

    private static boolean has(Packet packet, MessageType type) {
        return packet.items().stream()
                .anyMatch(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == type);
    }

    @Test
    void a_call_that_gives_no_work_wakes_no_group() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.member(1).groups.ofUser().forEach(group -> group.call(RawNode::status));
        cluster.pass(1);

        assertThat(cluster.awake()).isZero();
    }

    @Test
    @LongRun
    void the_followers_of_a_failed_process_wake_in_turns() {
        VirtualCluster cluster = new VirtualCluster(450);
        cluster.losePower(1);

        cluster.until(2 * TIMEOUT, () -> cluster.member(2).quiescence.awakeCount() > 0);

        assertThat(cluster.member(2).quiescence.awakeCount()).isLessThanOrEqualTo(Quiescence.MAX_ORPHANS_PER_TICK);
        cluster.pass(TIMEOUT + 2 * TICK);
        assertThat(cluster.leaders()).isEqualTo(cluster.groups);
    }

    @Test
    void a_leader_that_is_alerted_again_and_again_steps_down_in_time() {
        VirtualCluster cluster = new VirtualCluster(1);
        Group group = cluster.group(1, 0);
        cluster.writeAll(0);
        long cutTime = cluster.now;
        cluster.member(1).loses = packet -> true;

        while (!cluster.until(3 * TICK, () -> !group.leads()) && cluster.now - cutTime < 5 * TIMEOUT) {
            cluster.member(1).quiescence.alert(group);
        }

        assertThat(cluster.now - cutTime).isLessThanOrEqualTo(2 * TIMEOUT);
    }

    @LongRun
    @ParameterizedTest
    @ValueSource(ints = {0, 150})
    void a_killed_process_is_replaced_at_once_even_if_one_follower_learns_it_late(int lateMillis) {
        VirtualCluster cluster = new VirtualCluster(450);
        cluster.isCut = (from, to) -> from == 3 && to == 1;
        cluster.kill(1);
        cluster.pass(3);
        for (int group = 0; group < cluster.groups; group++) {
            cluster.gateway(2).write(group, COMMAND, outcome -> {});
        }
        cluster.pass(lateMillis);
        cluster.host(3).ended(1);

        assertThat(cluster.until(TICK + 20, () -> cluster.leaders() == cluster.groups))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1200, 5000})
    void a_pause_of_a_process_wakes_no_group_that_it_only_follows(int pauseMillis) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Set<Long> followed = followedBy(cluster, 3);
        cluster.takeItems();
        cluster.member(3).pausedUntil = cluster.now + pauseMillis;
        cluster.pass(pauseMillis + 10 * TIMEOUT);

        assertThat(cluster.takeItems())
                .noneMatch(item -> item instanceof Packet.Raft raft && followed.contains(raft.group()));
        assertThat(cluster.leaders()).isEqualTo(GROUPS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nor_does_a_blocked_port(boolean onlyInbound) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Set<Long> followed = followedBy(cluster, 3);
        cluster.takeItems();
        cluster.isCut = (from, to) -> to == 3 || (from == 3 && !onlyInbound);
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.awake()).isZero();
        assertThat(cluster.member(1).leads() + cluster.member(2).leads()).isEqualTo(GROUPS);
        cluster.isCut = (from, to) -> false;
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.takeItems())
                .noneMatch(item -> item instanceof Packet.Raft raft && followed.contains(raft.group()));
    }

    private static Set<Long> followedBy(VirtualCluster cluster, int id) {
        return cluster.member(id).groups.ofUser().stream()
                .filter(group -> !group.leads())
                .map(group -> group.id)
                .collect(Collectors.toSet());
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void with_a_cut_link_the_groups_become_quiescent_at_the_process_that_all_reach(boolean isOneWay, boolean restarts) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.isCut = (from, to) -> (from == 1 && to == 3) || (from == 3 && to == 1 && !isOneWay);
        if (restarts) {
            cluster.kill(3);
            cluster.start(3);
            cluster.pass(20 * TIMEOUT);
        }
        cluster.writeAll(0);
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.member(2).leads()).isEqualTo(GROUPS);
        long terms = cluster.member(2).sumOfTerms();
        cluster.takeItems();
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.takeItems()).isEmpty();
        assertThat(cluster.member(2).sumOfTerms()).isEqualTo(terms);
        cluster.isCut = (from, to) -> false;
        assertThat(cluster.until(3 * TIMEOUT, () -> cluster.hasAll(1) && cluster.hasAll(3)))
                .isTrue();
    }

    @Test
    void they_also_become_quiescent_if_no_voter_reaches_all() {
        VirtualCluster cluster = new VirtualCluster(0);
        cluster.add();
        cluster.create(0, List.of(1L, 2L, 3L, 4L));
        cluster.pass(8 * TIMEOUT);
        long terms = cluster.member(1).sumOfTerms();

        cluster.isCut = (from, to) -> from + to == 5;
        cluster.pass(10 * TIMEOUT);
        cluster.takeItems();
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.takeItems()).isEmpty();
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    @Test
    void a_restarted_process_learns_who_leads_without_a_campaign() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Set<Long> followed = followedBy(cluster, 3);
        cluster.kill(3);
        cluster.start(3);
        cluster.pass(3 * TICK);

        assertThat(followed).allMatch(group -> cluster.group(3, group).leader() != 0);
    }

    @Test
    void a_transfer_that_fails_ends_after_one_timeout() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.kill(2);
        cluster.host(1).call(0, node -> node.transferLeadership(2));

        assertThat(cluster.writeAll(0)).isBetween(TIMEOUT / 2L, TIMEOUT + 2L * TICK);
    }

    @Test
    void the_only_voter_elects_itself_although_the_last_packets_of_its_predecessor_are_lost() {
        VirtualCluster moving = new VirtualCluster(0);
        moving.create(9, List.of(3L));
        moving.pass(5 * TIMEOUT);
        moving.member(1).loses =
                packet -> packet.from() == 3 && !moving.member(3).groups.has(9);
        moving.gateway(3).voters(9, List.of(1L), outcome -> {});
        moving.until(TIMEOUT, () -> !moving.member(3).groups.has(9));
        moving.pass(TICK);
        moving.member(3).outbox.abandon(1);
        moving.member(1).loses = packet ->
                packet.items().stream().anyMatch(item -> item instanceof Packet.Raft || item instanceof Packet.Gone);

        assertThat(moving.until(4 * TIMEOUT, () -> moving.host(1).leads(9))).isTrue();
    }

    @Test
    void a_move_continues_when_a_process_returns_that_had_dropped_the_first_append() {
        VirtualCluster moving = new VirtualCluster(0);
        moving.create(9, List.of(1L, 2L));
        moving.pass(5 * TIMEOUT);
        Member first = moving.leaderOf(9);
        int next = first.id == 1 ? 2 : 1;
        moving.preferences.put(1L, (group, voters) -> next);
        moving.preferences.put(2L, (group, voters) -> next);
        moving.member(3).fill(true);
        first.gateway().voters(9, List.of(1L, 2L, 3L), outcome -> {});
        moving.pass(2 * TICK);
        // The next leader has not added the learner, and all its packets are acknowledged. So it expects nothing.
        first.host.call(9, node -> node.transferLeadership(moving.group(next, 9).member));
        moving.pass(5 * TICK);
        moving.isCut = (from, to) -> from == 3 || to == 3;
        moving.pass(5 * TIMEOUT);
        assertThat(moving.member(3).groups.has(9)).isFalse();
        assertThat(moving.member(next).quiescence.awakeCount()).isZero();

        moving.member(3).fill(false);
        moving.isCut = (from, to) -> false;
        moving.pass(5 * TIMEOUT);

        assertThat(moving.voters(9)).containsExactly(1, 2, 3);
    }
}

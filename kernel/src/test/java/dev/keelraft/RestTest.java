package dev.keelraft;

import static dev.keelraft.TestNode.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what hosts with many groups need: ticks that may be left out, and groups that rest. */
class RestTest {
    private static final int ELECTION_TICKS = 10;

    private final TestCluster cluster =
            new TestCluster(3, config -> config.electionTicks(ELECTION_TICKS).checkQuorum(true));

    /** Ticks until all members know that everything is committed. */
    private void calmDown() {
        cluster.tick(2);
    }

    private boolean allRest() {
        boolean rest = true;
        for (TestNode node : cluster.nodes) {
            rest &= node.raw.rest();
        }
        return rest;
    }

    @Test
    void restoring_the_window_of_a_peer_that_lacks_nothing_does_not_end_a_rest() {
        cluster.elect(1);
        calmDown();
        RawNode leader = cluster.node(1).raw;
        leader.limitInflightBytes(2, 0);
        assertThat(leader.rest()).isTrue();

        leader.limitInflightBytes(2, Long.MAX_VALUE);

        assertThat(leader.hasReady()).isFalse();
        assertThat(leader.rest()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_probe_that_ends_before_the_commit_index_does_not_count_as_telling_it(boolean announcesCommits) {
        TestCluster probed = new TestCluster(3, config -> config.announceCommits(announcesCommits));
        List<Message> late = new ArrayList<>();
        probed.lose(
                message -> message.from() == 3 && message.type() == MessageType.APPEND_RESPONSE && late.add(message));
        RawNode leader = probed.elect(1).raw;
        probed.tick(1);
        assertThat(late)
                .as("the answers to the first probe, and to an empty one")
                .hasSize(2);
        assertThat(probed.node(3).raw.status().hardState().commit()).isZero();

        probed.loseNothing();
        late.forEach(leader::step);
        leader.announceCommit(1);
        probed.settle();

        assertThat(probed.node(3).raw.status().hardState().commit()).isEqualTo(1);
        assertThat(leader.rest()).isTrue();
    }

    // Ticks that may be left out

    @Test
    void a_quiet_node_says_how_many_ticks_do_nothing() {
        cluster.elect(1);
        calmDown();
        assertThat(cluster.node(1).raw.quietTicks()).isZero();
        TestNode follower = cluster.node(2);
        int quiet = follower.raw.quietTicks();
        assertThat(quiet).isBetween(ELECTION_TICKS - 1, 2 * ELECTION_TICKS);
        follower.raw.passTicks(quiet);
        assertThat(follower.raw.hasReady()).isFalse();
        assertThat(follower.raw.quietTicks()).isZero();
        follower.raw.tick();
        assertThat(follower.sent()).as("it asks for votes").hasSize(2);
    }

    @Test
    void many_ticks_at_once_do_the_same_as_one_after_the_other() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            TestNode once = TestNode.of(1, 3, config -> config);
            TestNode oneByOne = TestNode.of(1, 3, config -> config);
            for (int i = 0; i < 20; i++) {
                int count = random.nextInt(40);
                once.raw.passTicks(count);
                for (int tick = 0; tick < count; tick++) {
                    oneByOne.raw.tick();
                }
                assertThat(once.sent()).as("seed %d", seed).isEqualTo(oneByOne.sent());
                assertThat(once.raw.quietTicks()).isEqualTo(oneByOne.raw.quietTicks());
            }
        }
    }

    // Groups that rest

    @Test
    void a_group_with_nothing_to_do_rests_and_goes_on_when_it_is_needed() {
        cluster.elect(1);
        cluster.propose(1, "a");
        calmDown();
        assertThat(allRest()).isTrue();
        assertThat(allRest()).as("a second question changes nothing").isTrue();
        cluster.propose(2, "b");
        assertThat(cluster.node(3).commit()).isEqualTo(cluster.node(1).commit());
        cluster.tick(5 * ELECTION_TICKS);
        assertThat(cluster.leaders()).containsExactly(1L);
        assertThat(cluster.node(1).raw.status().hardState().term()).isEqualTo(2);
    }

    @Test
    void a_follower_has_its_whole_election_timeout_after_a_rest() {
        RawNode follower = TestNode.of(2, 3).follow(1, 1).raw;
        int whole = follower.quietTicks();
        follower.passTicks(whole);
        assertThat(follower.rest()).isTrue();
        assertThat(follower.quietTicks()).isPositive().isEqualTo(whole);
    }

    @Test
    void the_first_tick_after_a_rest_sends_heartbeats() {
        cluster.elect(1);
        calmDown();
        assertThat(allRest()).isTrue();
        cluster.node(1).raw.tick();
        assertThat(cluster.node(1).sent()).extracting(Message::type).containsOnly(MessageType.HEARTBEAT);
    }

    @Test
    void nobody_rests_while_a_member_that_answers_lacks_something() {
        cluster.elect(1);
        cluster.lose(message -> message.to() == 3 && message.type() == MessageType.APPEND);
        cluster.propose(1, "a");
        cluster.tick(1);
        assertThat(cluster.node(1).raw.rest()).isFalse();
        cluster.loseNothing();
        calmDown();
        assertThat(allRest()).isTrue();
    }

    @Test
    void a_dead_member_keeps_nobody_awake_but_a_lost_quorum_does() {
        cluster.elect(1);
        cluster.isolate(3);
        cluster.propose(1, "a");
        cluster.tick(ELECTION_TICKS - 1);
        assertThat(cluster.node(1).raw.rest()).as("it has answered lately").isFalse();
        cluster.tick(3);
        assertThat(cluster.node(1).raw.rest()).isTrue();
        assertThat(cluster.node(2).raw.rest()).isTrue();
        cluster.isolate(2);
        cluster.tick(2 * ELECTION_TICKS + 2);
        assertThat(cluster.node(1).role())
                .as("check-quorum goes on after a rest")
                .isEqualTo(RaftRole.FOLLOWER);
    }

    @Test
    void the_silence_before_a_rest_counts_for_the_check_of_the_quorum() {
        TestNode leader = cluster.elect(1);
        calmDown();
        cluster.isolate(1);
        cluster.tick(2);
        assertThat(leader.raw.rest()).isTrue();
        cluster.tick(2 * ELECTION_TICKS - 3);
        assertThat(leader.role()).isEqualTo(RaftRole.LEADER);
        cluster.tick(1);
        assertThat(leader.role()).isEqualTo(RaftRole.FOLLOWER);
    }

    @Test
    void a_leader_without_answers_steps_down_although_it_tries_to_rest_after_each_tick() {
        TestNode leader = cluster.elect(1);
        calmDown();
        cluster.isolate(1);
        for (int silent = 0; silent < 2 * ELECTION_TICKS; silent++) {
            assertThat(leader.raw.rest()).as("after %d ticks", silent).isEqualTo(silent <= 2);
            cluster.tick(1);
        }
        assertThat(leader.role()).isEqualTo(RaftRole.FOLLOWER);
    }

    @Test
    void a_node_does_not_rest_without_a_leader_or_with_work() {
        assertThat(cluster.node(1).raw.rest()).isFalse();
        cluster.elect(1);
        calmDown();
        cluster.node(1).raw.propose(bytes("a"));
        assertThat(cluster.node(1).raw.rest()).isFalse();
        cluster.settle();
        calmDown();
        cluster.lose(MessageType.HEARTBEAT);
        cluster.node(1).raw.readIndex(bytes("r"));
        cluster.settle();
        assertThat(cluster.node(1).raw.rest()).as("a read waits").isFalse();
        cluster.loseNothing();
        calmDown();
        assertThat(allRest()).isTrue();
    }

    @Test
    void a_follower_that_rests_protects_its_leader() {
        cluster.elect(1);
        calmDown();
        assertThat(allRest()).isTrue();
        cluster.node(3).raw.campaign();
        cluster.settle();
        assertThat(cluster.leaders()).containsExactly(1L);
    }

    /** Time passes while a leader rests, and another one may have been elected. */
    @Test
    void a_leader_has_no_lease_after_a_rest_until_a_quorum_has_answered() {
        TestCluster leases = new TestCluster(
                3,
                config -> config.electionTicks(ELECTION_TICKS)
                        .checkQuorum(true)
                        .leaseReads(true)
                        .leaseDriftTicks(1));
        leases.tick(ELECTION_TICKS);
        TestNode leader = leases.elect(1);
        leases.tick(2);
        assertThat(answersAtOnce(leader)).isTrue();
        leases.settle();
        leases.tick(2);
        assertThat(leader.raw.rest()).isTrue();
        assertThat(answersAtOnce(leader)).isFalse();
        leases.settle();
        leases.tick(2);
        assertThat(answersAtOnce(leader)).isTrue();
    }

    private static boolean answersAtOnce(TestNode leader) {
        int before = leader.reads.size();
        leader.raw.readIndex(bytes("r"), ReadPolicy.LEASE);
        List<ReadState> read = leader.reads;
        leader.run();
        return read.size() > before;
    }
}

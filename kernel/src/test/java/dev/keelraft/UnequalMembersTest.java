package dev.keelraft;

import static dev.keelraft.TestNode.bytes;
import static dev.keelraft.TestNode.defaults;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests groups whose members differ in their settings, their disks or their part in the group. */
class UnequalMembersTest {
    private static TestNode founder(RaftConfig.Builder settings) {
        return TestNode.fresh(settings, 1L, 2L, 3L);
    }

    private static TestCluster three() {
        TestCluster group = new TestCluster(List.of(founder(defaults(1)), founder(defaults(2)), founder(defaults(3))));
        group.elect(1);
        return group;
    }

    private static void change(TestCluster group, ChangeType type, long member, long incarnation) {
        assertThat(group.node(1)
                        .propose(ConfChange.of(new Change(type, member, incarnation)))
                        .isAccepted())
                .isTrue();
        group.settle();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_slow_member_with_the_whole_log_leads_only_if_a_refused_vote_keeps_its_timer(boolean on) {
        TestNode slow = founder(
                Deviations.settings(3, Deviation.REFUSED_VOTE_KEEPS_TIMER, on).electionTicks(50));
        TestNode fast = founder(Deviations.settings(2, Deviation.REFUSED_CANDIDATE_ASKS_FIRST, false));
        TestCluster group = new TestCluster(List.of(founder(TestNode.plain(1)), fast, slow));
        group.isolate(2);
        group.elect(1);
        group.isolate(1);
        group.reconnect(2);
        group.tick(300);
        assertThat(group.leaders()).isEqualTo(on ? List.of(3L) : List.of());
    }

    @Test
    void a_member_without_pre_votes_follows_again_among_members_that_protect_their_leader() {
        TestCluster group =
                new TestCluster(List.of(founder(defaults(1)), founder(defaults(2)), founder(TestNode.plain(3))));
        group.elect(1);
        group.isolate(3);
        group.propose(1, "missed");
        group.tick(50);
        group.reconnect(3);
        group.tick(100);
        assertThat(group.node(3).appliedTexts()).contains("missed");
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "22, 0", "0, 0"})
    void only_the_read_of_the_named_incarnation_confirms_the_leader(long incarnation, int answeredAtOnce) {
        TestCluster group = three();
        change(group, ChangeType.UPDATE, 2, 2);
        group.nodes.set(
                1,
                TestNode.restarted(
                        defaults(2).incarnation(incarnation).build(), group.node(2).storage, ConfState.EMPTY));
        group.tick(1);
        group.lose(MessageType.HEARTBEAT);
        group.node(2).raw.readIndex(bytes("r"));
        group.settle();
        assertThat(group.node(2).reads).hasSize(answeredAtOnce);
        group.loseNothing();
        group.tick(1);
        assertThat(group.node(2).reads).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"REMOVE", "ADD_LEARNER"})
    void a_candidate_that_applies_the_loss_of_its_vote_gives_up(ChangeType type) {
        TestCluster group = three();
        TestNode leaving = group.node(2);
        long index = leaving.commit() + 1;
        long term = leaving.term();
        group.lose(message ->
                message.to() == 2 && message.body() instanceof Body.Append append && append.commit() >= index);
        change(group, type, 2, 0);
        leaving.raw.campaign();
        leaving.step(MessageType.PRE_VOTE_RESPONSE, 3, term, new Body.VoteResponse(true, index, term));
        leaving.raw.campaign();
        leaving.step(MessageType.PRE_VOTE_RESPONSE, 3, term + 1, Body.VoteResponse.GRANTED);
        assertThat(leaving.role()).isEqualTo(RaftRole.CANDIDATE);
        leaving.step(MessageType.APPEND, 1, term, new Body.Append(index, term, index, List.of()));
        leaving.answer(MessageType.VOTE_RESPONSE, 1, Body.VoteResponse.GRANTED);
        leaving.answer(MessageType.VOTE_RESPONSE, 3, Body.VoteResponse.GRANTED);
        assertThat(leaving.members().voters()).containsExactly(1L, 3L);
        assertThat(leaving.role()).isEqualTo(RaftRole.FOLLOWER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_learner_learns_of_its_removal_if_it_misses_the_entry_or_the_commit(boolean missesCommit) {
        TestCluster group = three();
        change(group, ChangeType.ADD_LEARNER, 3, 0);
        long index = group.node(1).commit() + 1;
        group.lose(message -> message.to() == 3
                && message.body() instanceof Body.Append append
                && missesCommit == (append.commit() >= index));
        change(group, ChangeType.REMOVE, 3, 0);
        group.loseNothing();
        group.propose(1, "later");
        group.node(1).compact(index + 1);
        group.node(3).raw.passTicks(20);
        group.settle();
        assertThat(group.node(3).raw.isRemoved()).isTrue();
        assertThat(group.leaders()).containsExactly(1L);
    }

    @Test
    void a_stall_ends_with_the_write_even_if_the_host_skips_the_next_ticks() {
        TestNode node = three().node(2);
        Message heartbeat = new Message(MessageType.HEARTBEAT, 1, 2, node.term(), new Body.Heartbeat(0, new byte[0]));
        node.raw.step(heartbeat);
        Ready slow = node.raw.ready();
        for (int i = 0; i < 30; i++) {
            node.raw.passTicks(1);
            node.raw.step(heartbeat);
        }
        assertThat(node.raw.campaign()).isEqualTo(CampaignResult.DISK_STALLED);
        node.raw.advance(slow);
        node.run().raw.passTicks(1);
        assertThat(node.raw.campaign()).isEqualTo(CampaignResult.STARTED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_slow_new_voter_is_elected_by_a_fast_member_that_has_missed_its_addition(boolean preVote) {
        TestCluster group = new TestCluster(List.of(
                founder(defaults(1)),
                founder(defaults(2)),
                founder(TestNode.plain(3)),
                TestNode.fresh(defaults(4).electionTicks(50).preVote(preVote))));
        group.elect(1);
        group.isolate(3);
        change(group, ChangeType.ADD_VOTER, 4, 0);
        change(group, ChangeType.REMOVE, 2, 0);
        group.isolate(1);
        group.isolate(2);
        group.reconnect(3);
        group.tick(300);
        assertThat(group.leaders()).containsExactly(4L);
    }

    @Test
    void a_voter_that_has_missed_a_new_incarnation_helps_to_elect_it() {
        List<TestNode> nodes = new ArrayList<>();
        for (long id = 1; id <= 5; id++) {
            nodes.add(TestNode.fresh(defaults(id).incarnation(id), 1L, 2L, 3L, 4L, 5L));
        }
        TestCluster group = new TestCluster(nodes);
        group.elect(1);
        change(group, ChangeType.UPDATE, 2, 2);
        group.isolate(3);
        group.isolate(2);
        change(group, ChangeType.ADD_LEARNER, 2, 22);
        group.nodes.set(1, TestNode.fresh(defaults(2).incarnation(22)));
        group.reconnect(2);
        group.tick(3);
        change(group, ChangeType.ADD_VOTER, 2, 0);
        group.isolate(4);
        group.propose(1, "x");
        group.isolate(1);
        group.isolate(5);
        group.reconnect(3);
        group.reconnect(4);
        group.tick(300);
        assertThat(group.leaders()).containsExactly(2L);
        assertThat(group.node(3).appliedTexts()).contains("x");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_candidate_that_was_outrun_asks_before_it_begins_another_term(boolean on) {
        TestNode node = founder(Deviations.settings(1, Deviation.OUTRUN_CANDIDATE_ASKS_AGAIN, on))
                .run();
        node.raw.campaign();
        node.step(MessageType.VOTE_RESPONSE, 2, 9, new Body.VoteResponse(true, 1, 1));
        assertThat(node.role()).isEqualTo(on ? RaftRole.PRE_CANDIDATE : RaftRole.FOLLOWER);
        assertThat(node.term()).isEqualTo(9);
    }
}

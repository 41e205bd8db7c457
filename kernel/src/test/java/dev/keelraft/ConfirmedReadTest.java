package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfChange.Transition;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Reads that are confirmed by questions which the host carries: {@link RawNode#confirmableIndex}. */
class ConfirmedReadTest {
    @Test
    void a_majority_confirms_the_commit_index() {
        TestCluster cluster = new TestCluster(5);
        TestNode leader = cluster.elect(1);
        cluster.propose(1, "x");
        leader.propose("not committed");

        long index = leader.raw.confirmableIndex();

        assertThat(index).isEqualTo(2);
        assertThat(cluster.nodes).allMatch(node -> node.raw.confirmsTerm(leader.term()));
        assertThat(isConfirmed(leader, index, 2)).isFalse();
        assertThat(isConfirmed(leader, index, 5, 2)).isTrue();
    }

    @Test
    void later_commits_do_not_outdate_a_question() {
        TestCluster cluster = new TestCluster(3);
        TestNode leader = cluster.elect(1);
        long index = leader.raw.confirmableIndex();
        cluster.propose(1, "x");
        assertThat(isConfirmed(leader, index, 2)).isTrue();
    }

    @Test
    void an_only_voter_needs_no_answer() {
        TestNode leader = TestNode.of(1, 1).win();
        assertThat(isConfirmed(leader, leader.raw.confirmableIndex())).isTrue();
    }

    @Test
    void a_node_that_does_not_lead_confirms_no_read() {
        TestCluster cluster = new TestCluster(3);
        long index = cluster.elect(1).raw.confirmableIndex();
        TestNode other = cluster.node(2);
        assertThat(other.raw.confirmableIndex()).isZero();
        assertThat(isConfirmed(other, index, 1, 3)).isFalse();
        other.raw.campaign();
        assertThat(other.raw.confirmableIndex()).isZero();
        assertThat(isConfirmed(other, index, 1, 3)).isFalse();
    }

    @Test
    void a_new_leader_has_no_index_until_it_has_committed_in_its_term() {
        TestNode node = TestNode.withLog(1, 3, config -> config, 1, 1, 1);
        node.step(MessageType.HEARTBEAT, 2, 1, new Body.Heartbeat(2, new byte[0]));
        node.win();
        assertThat(node.commit()).isEqualTo(2);
        assertThat(node.raw.confirmableIndex()).isZero();
        assertThat(isConfirmed(node, 0, 2, 3)).isFalse();

        node.acknowledge(3, 2);
        assertThat(node.raw.confirmableIndex()).isEqualTo(3);
    }

    @Test
    void a_replaced_leader_finds_no_quorum() {
        TestCluster cluster = new TestCluster(5);
        TestNode old = cluster.elect(1);
        cluster.isolate(1);
        cluster.isolate(2);
        cluster.elect(3);

        long[] confirming = LongStream.rangeClosed(2, 5)
                .filter(id -> cluster.node(id).raw.confirmsTerm(old.term()))
                .toArray();

        assertThat(confirming).containsExactly(2);
        assertThat(isConfirmed(old, old.raw.confirmableIndex(), confirming)).isFalse();
    }

    @Test
    void a_leader_that_is_elected_again_does_not_confirm_the_index_of_its_earlier_term() {
        TestCluster cluster = new TestCluster(3);
        TestNode leader = cluster.elect(1);
        long index = leader.raw.confirmableIndex();
        cluster.elect(2);
        cluster.elect(1);
        assertThat(isConfirmed(leader, index, 2, 3)).isFalse();
        assertThat(isConfirmed(leader, leader.raw.confirmableIndex(), 2)).isTrue();
    }

    @Test
    void a_vote_ends_the_confirmations_before_it_is_durable_and_a_crash_undoes_both() {
        TestCluster cluster = new TestCluster(3);
        long term = cluster.elect(1).term();
        RawNode voter = cluster.node(2).raw;

        voter.step(new Message(MessageType.VOTE, 3, 2, term + 1, new Body.Vote(1, term, false, 0, 0, 0)));
        assertThat(voter.confirmsTerm(term)).isFalse();
        assertThat(voter.ready().messages()).isEmpty();

        cluster.restart(2);
        assertThat(cluster.node(2).raw.confirmsTerm(term)).isTrue();
    }

    @Test
    void a_transfer_ends_the_confirmations_of_its_target_when_that_campaigns() {
        TestCluster cluster = new TestCluster(3, config -> config.preVote(true).checkQuorum(true));
        TestNode leader = cluster.elect(1);
        long term = leader.term();
        leader.raw.transferLeadership(2);
        assertThat(isConfirmed(leader, leader.raw.confirmableIndex(), 2)).isTrue();

        cluster.lose(message -> message.to() == 1);
        cluster.settle();

        assertThat(leader.role()).isEqualTo(RaftRole.LEADER);
        assertThat(cluster.node(2).raw.confirmsTerm(term)).isFalse();
        assertThat(cluster.node(3).raw.confirmsTerm(term)).isFalse();
    }

    /** Without incarnations, only its term shows that the node may have lost a vote with its disk. */
    @Test
    void a_node_with_an_empty_disk_confirms_no_leader() {
        assertThat(TestNode.fresh(TestNode.defaults(2)).raw.confirmsTerm(2)).isFalse();
    }

    @Test
    void learners_unknown_nodes_and_repeated_answers_do_not_count() {
        TestNode leader = leaderOf(5);
        commit(leader, ConfChange.of(new Change(ChangeType.ADD_LEARNER, 6)), 2, 3);
        assertThat(isConfirmed(leader, leader.raw.confirmableIndex(), 1, 2, 2, 6, 7))
                .isFalse();
    }

    @Test
    void a_joint_configuration_needs_both_majorities_even_for_an_earlier_question() {
        TestNode leader = leaderOf(3);
        long index = leader.raw.confirmableIndex();
        List<Change> changes = List.of(
                new Change(ChangeType.ADD_VOTER, 4),
                new Change(ChangeType.ADD_VOTER, 5),
                new Change(ChangeType.REMOVE, 2),
                new Change(ChangeType.REMOVE, 3));
        commit(leader, ConfChange.of(Transition.JOINT_EXPLICIT, changes, new byte[0]), 2);

        assertThat(isConfirmed(leader, index, 2, 3)).isFalse();
        assertThat(isConfirmed(leader, index, 4, 5)).isFalse();
        assertThat(isConfirmed(leader, index, 2, 4)).isTrue();
    }

    @Test
    void a_removed_leader_does_not_count_itself() {
        TestCluster cluster = new TestCluster(3, config -> config.stepDownOnRemoval(false));
        TestNode leader = cluster.elect(1);
        leader.propose(ConfChange.of(new Change(ChangeType.REMOVE, 1)));
        cluster.settle();

        long index = leader.raw.confirmableIndex();
        assertThat(isConfirmed(leader, index, 1, 2)).isFalse();
        assertThat(isConfirmed(leader, index, 2, 3)).isTrue();
    }

    @Test
    void only_the_incarnation_that_the_configuration_names_counts() {
        TestNode leader = leaderOf(3);
        commit(leader, ConfChange.of(new Change(ChangeType.UPDATE, 2, 7)), 3);
        RawNode node = leader.raw;
        long index = node.confirmableIndex();

        assertThat(node.isConfirmed(index, new long[] {2}, new long[] {8}, 1)).isFalse();
        assertThat(node.isConfirmed(index, new long[] {2}, new long[] {0}, 1)).isFalse();
        assertThat(node.isConfirmed(index, new long[] {2, 2}, new long[] {8, 7}, 2))
                .isTrue();
        assertThat(node.isConfirmed(index, new long[] {3}, new long[] {8}, 1)).isTrue();
    }

    @Test
    void elements_after_the_count_are_no_answers() {
        RawNode node = leaderOf(3).raw;
        assertThat(node.isConfirmed(node.confirmableIndex(), new long[] {2, 3}, new long[2], 0))
                .isFalse();
    }

    @Test
    void a_wrong_count_costs_only_its_call() {
        TestNode leader = leaderOf(3);
        long index = leader.raw.confirmableIndex();
        for (int[] sizes : new int[][] {{1, 1, -1}, {1, 2, 2}, {2, 1, 2}}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> leader.raw.isConfirmed(index, new long[sizes[0]], new long[sizes[1]], sizes[2]))
                    .withMessageContaining("count is " + sizes[2]);
        }
        assertThat(isConfirmed(leader, index, 2)).isTrue();
    }

    @Test
    void a_read_changes_nothing_in_a_quiescent_group() {
        TestCluster cluster = new TestCluster(3);
        TestNode leader = cluster.elect(1);
        long term = leader.term();
        cluster.tick(1);
        assertThat(cluster.nodes).allMatch(node -> node.raw.rest() && !node.raw.hasReady());
        RawNode follower = cluster.node(2).raw;
        follower.passTicks(1);
        List<String> before = List.of(NodeText.of(leader.raw), NodeText.of(follower));

        long index = leader.raw.confirmableIndex();
        assertThat(follower.confirmsTerm(term)).isTrue();
        assertThat(isConfirmed(leader, index, 2)).isTrue();

        assertThat(List.of(NodeText.of(leader.raw), NodeText.of(follower))).isEqualTo(before);
    }

    private static TestNode leaderOf(int voters) {
        TestNode leader = TestNode.of(1, voters).win();
        leader.acknowledge(1, 2, 3);
        return leader;
    }

    private static void commit(TestNode leader, ConfChange change, long... peers) {
        leader.acknowledge(leader.propose(change).index(), peers);
    }

    private static boolean isConfirmed(TestNode leader, long index, long... members) {
        return leader.raw.isConfirmed(index, members, new long[members.length], members.length);
    }
}

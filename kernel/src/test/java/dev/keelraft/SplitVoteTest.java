package dev.keelraft;

import static dev.keelraft.Deviations.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link Deviation#SPLIT_VOTE_NEEDS_NO_TIMEOUT}. No tick passes in these tests. */
class SplitVoteTest {
    private static final Body.Vote SAME_LOG = new Body.Vote(1, 1, false);

    private static TestNode preCandidate(long id, int voters, boolean on) {
        TestNode node = TestNode.withLog(
                id,
                voters,
                config -> with(Deviation.SPLIT_VOTE_NEEDS_NO_TIMEOUT, on)
                        .apply(config.preVote(true).checkQuorum(true)),
                1,
                1);
        node.raw.campaign();
        return node.run();
    }

    private static TestNode candidate(long id, int voters, long... running) {
        TestNode node = preCandidate(id, voters, true);
        for (long voter : running) {
            node.step(MessageType.PRE_VOTE_RESPONSE, voter, 2, Body.VoteResponse.GRANTED);
        }
        return node;
    }

    /** Lets all running voters campaign at once, over connections that keep their order, and have any delays. */
    private static boolean elects(int voters, int running, boolean on, long seed) {
        List<TestNode> nodes = LongStream.rangeClosed(1, running)
                .mapToObj(id -> preCandidate(id, voters, on))
                .toList();
        List<Message> network = new ArrayList<>();
        nodes.forEach(node -> network.addAll(node.sent()));
        Random random = new Random(seed);
        for (int steps = 0; !network.isEmpty(); steps++) {
            assertThat(steps).as("messages with the seed %d", seed).isLessThan(1_000);
            Message drawn = network.get(random.nextInt(network.size()));
            Message message = network.stream()
                    .filter(any -> any.from() == drawn.from() && any.to() == drawn.to())
                    .findFirst()
                    .orElseThrow();
            network.remove(message);
            if (message.to() <= running) {
                TestNode receiver = nodes.get((int) message.to() - 1);
                receiver.raw.step(message);
                network.addAll(receiver.sent());
            }
        }
        return nodes.stream().anyMatch(node -> node.role() == RaftRole.LEADER);
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "3, 3", "4, 3", "4, 4", "5, 3", "5, 4", "5, 5", "6, 6", "7, 5", "7, 7"})
    void members_that_campaign_at_once_need_no_timeout(int voters, int running) {
        assertThat(LongStream.range(0, 300).anyMatch(seed -> !elects(voters, running, false, seed)))
                .isTrue();
        assertThat(LongStream.range(0, 300).filter(seed -> !elects(voters, running, true, seed)))
                .as("seeds without a leader")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 0, 2, FOLLOWER",
        "3, 1, 0, 2, PRE_CANDIDATE",
        "3, 2, 0, 2, FOLLOWER",
        "3, 1, 5, 2, FOLLOWER",
        "1, 0, 5, 2, PRE_CANDIDATE",
        "9, 2, 0, 2, PRE_CANDIDATE",
        "1, 1, 0, 1, PRE_CANDIDATE"
    })
    void a_pre_candidate_gives_way_only_to_a_better_voter(
            long rival, long lastIndex, long priority, long term, RaftRole role) {
        TestNode node = preCandidate(2, 3, true);
        node.step(
                MessageType.PRE_VOTE,
                rival,
                term,
                new Body.Vote(lastIndex, Math.min(1, lastIndex), false, 0, 0, priority));
        assertThat(node.role()).isEqualTo(role);
    }

    @ParameterizedTest
    @CsvSource({"1, CANDIDATE", "3, PRE_CANDIDATE"})
    void only_the_best_candidate_tries_again(long rival, RaftRole role) {
        TestNode node = candidate(2, 3, rival);
        node.answer(MessageType.VOTE, rival, SAME_LOG);
        assertThat(node.role()).isEqualTo(role);
    }

    @Test
    void a_late_refusal_does_not_end_the_next_try() {
        TestNode node = candidate(2, 3, 3);
        node.answer(MessageType.VOTE, 3, SAME_LOG);
        node.step(MessageType.PRE_VOTE_RESPONSE, 3, 2, new Body.VoteResponse(true));
        node.step(MessageType.PRE_VOTE_RESPONSE, 3, 3, Body.VoteResponse.GRANTED);
        assertThat(node.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @ParameterizedTest
    @CsvSource({"false, PRE_CANDIDATE", "true, FOLLOWER"})
    void a_rival_that_never_wins_goes_first_once_for_each_lost_leader(boolean hearsLeader, RaftRole role) {
        TestNode node = preCandidate(2, 3, true);
        node.step(MessageType.PRE_VOTE, 1, 2, SAME_LOG);
        if (hearsLeader) {
            node.step(MessageType.HEARTBEAT, 3, 1, new Body.Heartbeat(0, 0, new byte[0]));
        }
        node.raw.campaign();
        node.run().step(MessageType.PRE_VOTE, 1, 2, SAME_LOG);
        assertThat(node.role()).isEqualTo(role);
    }

    @Test
    void a_candidate_waits_for_a_voter_that_runs_and_leaves_the_winner_alone() {
        TestNode node = candidate(1, 3, 2, 3);
        node.answer(MessageType.VOTE, 2, SAME_LOG);
        node.answer(MessageType.VOTE_RESPONSE, 2, new Body.VoteResponse(true));
        assertThat(node.role()).isEqualTo(RaftRole.CANDIDATE);
        node.answer(MessageType.VOTE_RESPONSE, 3, new Body.VoteResponse(true));
        assertThat(node.role()).isEqualTo(RaftRole.FOLLOWER);
    }

    @Test
    void five_votes_that_are_split_among_three_candidates_need_no_timeout() {
        TestNode node = candidate(1, 5, 2, 3, 4, 5);
        node.answer(MessageType.VOTE, 2, SAME_LOG);
        node.answer(MessageType.VOTE, 3, SAME_LOG);
        for (long voter = 2; voter <= 5; voter++) {
            assertThat(node.role()).isEqualTo(RaftRole.CANDIDATE);
            node.answer(MessageType.VOTE_RESPONSE, voter, new Body.VoteResponse(true));
        }
        assertThat(node.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
    }
}

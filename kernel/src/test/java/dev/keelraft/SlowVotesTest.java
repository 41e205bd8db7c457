package dev.keelraft;

import static dev.keelraft.TimedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests elections on disks whose syncs take up to {@code diskStallTicks}, which is two seconds here. */
class SlowVotesTest {
    private static final long LIMIT = 180 * SECOND;

    /** Returns a group with one voter for each sync time in milliseconds. A voter with "-" is down. */
    private static TimedCluster group(long seed, boolean on, boolean preVote, String syncs) {
        String[] millis = syncs.split(" ", -1);
        TimedCluster group = new TimedCluster(
                seed,
                millis.length,
                config -> Deviations.with(Deviation.ELECTION_WAITS_FOR_SLOW_VOTES, on)
                        .apply(config)
                        .preVote(preVote));
        for (int i = 0; i < millis.length; i++) {
            if (millis[i].equals("-")) {
                group.members.get(i).isCutOff = true;
            } else {
                group.members.get(i).syncMicros = 1000 * Long.parseLong(millis[i]);
            }
        }
        return group;
    }

    private static long timeToCommit(TimedCluster group, long index) {
        return group.runUntil(
                LIMIT,
                () -> group.members.stream()
                        .anyMatch(member -> member.storage.hardState().commit() >= index));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "700 700 700",
                "1200 1200 1200",
                "1900 1900 1900",
                "1900 1900 -",
                "1 1900 1900",
                "1 1900 -",
                "1 1 1900 1900 1900",
                "1900 1900 1900 1900 1900",
                "300 1100 1900 - -"
            })
    void disks_that_can_keep_a_leader_elect_one(String syncs) {
        for (boolean preVote : List.of(true, false)) {
            for (long seed = 1; seed <= 20; seed++) {
                assertThat(timeToCommit(group(seed, true, preVote, syncs), 2))
                        .as("seed %d, pre-vote %s", seed, preVote)
                        .isLessThan(preVote ? 20 * SECOND : LIMIT);
            }
        }
    }

    @Test
    void in_etcds_library_they_elect_none() {
        assertThat(timeToCommit(group(1, false, true, "1200 1200 1200"), 2)).isEqualTo(LIMIT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1 1 1", "40 40 -", "20 20 20 - -"})
    void elections_on_healthy_disks_take_no_longer(String syncs) {
        for (long seed = 1; seed <= 100; seed++) {
            boolean preVote = seed % 2 == 0;
            assertThat(timeToCommit(group(seed, true, preVote, syncs), 2))
                    .as("seed %d", seed)
                    .isEqualTo(timeToCommit(group(seed, false, preVote, syncs), 2));
        }
    }

    /** Member 1 is lost. Only member 2, whose syncs take 1.5 s, has its last entry. Returns the longest of 20 failovers. */
    private static long failoverToSlowMember(boolean on, boolean knowsCommit) {
        long longest = 0;
        for (long seed = 1; seed <= 20; seed++) {
            TimedCluster group = new TimedCluster(
                    seed,
                    3,
                    config -> Deviations.with(Deviation.REFUSED_CANDIDATE_ASKS_FIRST, on)
                            .apply(config)
                            .preVote(false));
            group.member(1).node.campaign();
            group.run(SECOND / 2);
            group.member(3).isCutOff = true;
            long index = group.member(1).node.propose(new byte[] {1}).index();
            MemoryStorage complete = group.member(2).storage;
            group.runUntil(SECOND, () -> (knowsCommit ? complete.hardState().commit() : complete.lastIndex()) == index);
            group.member(1).isCutOff = true;
            group.member(2).syncMicros = 1_500_000;
            group.member(3).isCutOff = false;
            longest = Math.max(longest, timeToCommit(group, index + 1));
        }
        return longest;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void without_pre_vote_a_short_log_lets_the_slow_member_with_the_complete_log_win(boolean knowsCommit) {
        assertThat(failoverToSlowMember(true, knowsCommit)).isLessThan(30 * SECOND);
        assertThat(failoverToSlowMember(false, knowsCommit)).isGreaterThan(100 * SECOND);
    }

    @Test
    void a_refused_candidate_still_asks_voters_that_ignore_pre_votes() {
        TestNode node = TestNode.of(1, 3);
        node.raw.campaign();
        node.answer(MessageType.VOTE_RESPONSE, 2, new Body.VoteResponse(true));
        node.sent();

        node.tick(60);

        assertThat(node.sent())
                .filteredOn(message -> message.to() == 3)
                .extracting(Message::type)
                .startsWith(MessageType.PRE_VOTE, MessageType.VOTE, MessageType.VOTE);
    }

    @Test
    void late_votes_extend_the_timeout_up_to_a_bound_and_until_a_leader_is_known() {
        TestNode node = TestNode.of(1, 5);
        for (int round = 0; round < 10; round++) {
            node.tick(node.raw.quietTicks() + 1);
            node.step(MessageType.VOTE_RESPONSE, 2, node.term() - 1, Body.VoteResponse.GRANTED);
        }
        assertThat(node.raw.quietTicks() + 1).isBetween(50, 99);

        node.follow(2, node.term());

        assertThat(node.raw.quietTicks() + 1).isBetween(10, 19);
    }

    @Test
    void only_a_late_vote_without_an_effect_counts_as_dropped() {
        TestNode node = TestNode.of(1, 5);
        node.tick(node.raw.quietTicks() + 1);
        node.tick(node.raw.quietTicks() + 1);

        node.step(MessageType.VOTE_RESPONSE, 2, node.term() - 1, Body.VoteResponse.GRANTED);
        assertThat(node.raw.status().dropped()).isEmpty();
        node.step(MessageType.VOTE_RESPONSE, 3, node.term() - 1, Body.VoteResponse.GRANTED);
        assertThat(node.raw.status().dropped()).containsOnlyKeys(StepResult.OLD_TERM);
    }

    /** The limit that {@code settings.md} states for {@code preVote}. */
    @Test
    void only_pre_vote_holds_back_a_candidate_that_no_voter_answers() {
        assertThat(failoverToSlowNewVoter(true)).isLessThan(30 * SECOND);
        assertThat(failoverToSlowNewVoter(false)).isGreaterThan(120 * SECOND);
    }

    /** Member 2 misses the commit that promotes 3, so it asks only the lost leader. Returns the longest of 20 failovers. */
    private static long failoverToSlowNewVoter(boolean preVote) {
        long longest = 0;
        for (long seed = 1; seed <= 20; seed++) {
            TimedCluster group = group(seed, true, preVote, "1 1 1");
            RawNode leader = group.member(1).node;
            leader.campaign();
            group.run(SECOND / 2);
            leader.proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 3)));
            group.run(SECOND / 2);
            long promotion = leader.proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_VOTER, 3)))
                    .index();
            group.runUntil(SECOND, () -> group.member(2).storage.lastIndex() == promotion);
            group.member(2).isCutOff = true;
            long last = leader.propose(new byte[] {1}).index();
            group.run(SECOND / 2);
            group.member(1).isCutOff = true;
            group.member(2).isCutOff = false;
            group.member(3).syncMicros = 1_800_000;
            longest = Math.max(longest, timeToCommit(group, last + 1));
        }
        return longest;
    }
}

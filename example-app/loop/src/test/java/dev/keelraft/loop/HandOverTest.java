package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.MessageType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HandOverTest {
    private final Group group = new Group();

    @Test
    void the_voter_with_the_longest_log_leads_without_an_election_timeout() {
        group.start(1L, 2L, 3L, 4L, 5L);
        group.add(6);
        group.change(1, ChangeType.ADD_LEARNER, 6);
        group.isLost = (to, packet) -> (to == 2 || to == 5) && Group.has(packet, MessageType.APPEND);
        group.write(3, 1);
        group.heal();

        assertThat(group.settled(group.member(1).loop.handOver())).isTrue();
        assertThat(group.call(1, RawNode::leader)).isIn(3L, 4L);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void a_silent_voter_is_passed_over(long silent) {
        group.start(1L, 2L, 3L).isolate(silent);
        group.tick(2);

        assertThat(group.settled(group.member(1).loop.handOver())).isTrue();
        assertThat(group.call(1, RawNode::leader)).isEqualTo(5 - silent);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void a_voter_that_has_just_failed_costs_one_election_timeout(long failed) {
        group.start(1L, 2L, 3L).isolate(failed);

        CompletableFuture<Boolean> first = group.member(1).loop.handOver();
        CompletableFuture<Boolean> second = group.member(1).loop.handOver();
        group.tick(12);

        assertThat(List.of(first, second))
                .allSatisfy(result -> assertThat(result).isCompletedWithValue(true));
        assertThat(group.call(1, RawNode::leader)).isEqualTo(5 - failed);
    }

    @Test
    void a_follower_has_nothing_to_hand_over_and_a_sole_voter_cannot() {
        group.start(1L).add(2);
        group.change(1, ChangeType.ADD_LEARNER, 2);
        group.tick(2);

        assertThat(group.settled(group.member(2).loop.handOver())).isTrue();
        assertThat(group.settled(group.member(1).loop.handOver())).isFalse();
        group.write(1, 1);
    }

    @Test
    void it_ends_although_no_successor_is_elected() {
        group.start(1L, 2L, 3L);
        group.isLost = (to, packet) -> Group.has(packet, MessageType.VOTE_RESPONSE);

        CompletableFuture<Boolean> result = group.member(1).loop.handOver();
        group.runJobs();
        group.tick(5);
        assertThat(result).isNotDone();
        group.tick(25);

        assertThat(result).isCompletedWithValue(true);
    }
}

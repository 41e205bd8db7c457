package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.ELECTION;
import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static dev.keelraft.host.internal.group.GroupParts.TERM;
import static dev.keelraft.host.internal.group.GroupParts.TICK;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Each rule of {@link Failover} alone. The survivors of this group ask in the order of their ids. */
@ExtendWith(QuietHosts.class)
class FailoverRulesTest {
    private static final long GONE = 20;
    private static final long STEP = TICK / 5;

    private final GroupParts parts;

    FailoverRulesTest(@TempDir Path directory) {
        parts = new GroupParts(directory);
        parts.unreachable.add(GONE);
    }

    private void followAmong(Long... voters) {
        parts.configure(ConfState.of(List.of(voters), List.of(voters).contains(SELF) ? List.of() : List.of(SELF)));
        hearLeader(TERM);
    }

    private void hearLeader(long term) {
        parts.context
                .node()
                .step(new Message(MessageType.HEARTBEAT, GONE, SELF, term, new Body.Heartbeat(0, 0, new byte[0])));
    }

    /** Begins as the second of three survivors. */
    private Failover begin(boolean mayWait) {
        followAmong(6L, SELF, 8L, GONE);
        return requireNonNull(Failover.begin(parts.context, GONE, mayWait));
    }

    private boolean hasAskedAfter(long nanos) {
        parts.pass(nanos);
        return parts.context.node().status().softState().role() != RaftRole.FOLLOWER;
    }

    private static Message preVote(long to, boolean isRejected) {
        return new Message(MessageType.PRE_VOTE_RESPONSE, SELF, to, TERM, new Body.VoteResponse(isRejected));
    }

    @Test
    void a_member_asks_in_its_turn() {
        begin(false);
        assertThat(hasAskedAfter(STEP - 1)).isFalse();
        assertThat(hasAskedAfter(1)).isTrue();
    }

    @Test
    void another_group_has_another_order() {
        followAmong(6L, SELF, 8L, GONE);
        GroupContext same = parts.context;
        long group = 2;
        assertThat(Campaigns.chosen(group, List.of(6L, SELF, 8L))).isEqualTo(SELF);
        Failover.begin(
                new GroupContext(
                        group, 0, same.host(), same.loop(), parts, same.node(), same.storage(), same.applied()),
                GONE,
                false);
        assertThat(hasAskedAfter(0)).isTrue();
    }

    @Test
    void a_group_without_clients_asks_a_tick_later() {
        begin(true);
        assertThat(hasAskedAfter(TICK)).isFalse();
        assertThat(hasAskedAfter(STEP)).isTrue();
    }

    @Test
    void the_loss_of_a_follower_changes_nothing() {
        followAmong(SELF, 8L, GONE);
        assertThat(Failover.begin(parts.context, 8, false)).isNull();
    }

    @Test
    void a_member_that_follows_no_leader_has_none_to_lose() {
        assertThat(Failover.begin(parts.context, NodeId.NONE, false)).isNull();
    }

    @Test
    void a_learner_that_loses_the_only_voter_has_nothing_to_do() {
        followAmong(GONE);
        assertThat(Failover.begin(parts.context, GONE, false)).isNull();
    }

    @Test
    void a_sole_survivor_does_not_ask() {
        followAmong(SELF, GONE);
        Failover.begin(parts.context, GONE, false);
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void a_member_does_not_ask_while_the_leader_is_connected_again() {
        begin(false);
        parts.unreachable.clear();
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void a_member_whose_disk_stands_still_does_not_ask() {
        begin(false);
        parts.standStill();
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void it_is_over_when_the_leader_is_back() {
        Failover failover = begin(false);
        hearLeader(TERM);
        assertThat(failover.isOver()).isTrue();
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void it_is_over_when_a_term_has_begun() {
        Failover failover = begin(false);
        hearLeader(TERM + 1);
        parts.context.node().forgetLeader();
        assertThat(failover.isOver()).isTrue();
    }

    @Test
    void it_is_over_after_an_election_timeout() {
        Failover failover = begin(false);
        parts.pass(ELECTION - 1);
        assertThat(failover.isOver()).isFalse();
        parts.pass(1);
        assertThat(failover.isOver()).isTrue();
    }

    @Test
    void only_the_first_refusal_of_a_pre_vote_makes_a_member_ask_at_once() {
        Failover failover = begin(true);
        failover.sent(preVote(6, true));
        assertThat(hasAskedAfter(0)).isTrue();

        hearLeader(TERM);
        parts.context.node().forgetLeader();
        failover.sent(preVote(6, true));
        assertThat(hasAskedAfter(0)).isFalse();
    }

    @Test
    void a_member_that_grants_a_pre_vote_waits_and_yields_only_to_an_earlier_one() {
        Failover failover = begin(false);
        Message vote = new Message(MessageType.VOTE_RESPONSE, SELF, 6, TERM, Body.VoteResponse.GRANTED);
        failover.sent(vote);
        failover.sent(preVote(8, false));
        assertThat(failover.drops(preVote(SELF, false))).isFalse();

        failover.sent(preVote(6, false));
        assertThat(failover.drops(preVote(SELF, false))).isTrue();
        assertThat(List.of(preVote(SELF, true), vote)).noneMatch(failover::drops);
        assertThat(hasAskedAfter(TICK - 1)).isFalse();
    }
}

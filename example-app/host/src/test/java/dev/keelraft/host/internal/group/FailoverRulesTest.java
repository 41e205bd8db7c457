package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.ELECTION;
import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static dev.keelraft.host.internal.group.GroupParts.TERM;
import static dev.keelraft.host.internal.group.GroupParts.TICK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.member.Campaigns;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.SoftState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule of {@link Campaigns} alone. The survivors of this group ask in the order of their ids. */
@ExtendWith(QuietHosts.class)
class FailoverRulesTest {
    private static final long GONE = 20;
    private static final long STEP = TICK / 5;

    private GroupParts parts;
    private Campaigns campaigns;

    FailoverRulesTest(@TempDir Path directory) {
        parts = new GroupParts(directory);
        parts.unreachable.add(GONE);
        campaigns = new Campaigns(parts.context, parts.view);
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
    private void begin(boolean mayWait) {
        followAmong(6L, SELF, 8L, GONE);
        campaigns.gone(GONE, mayWait);
    }

    private boolean hasAskedAfter(long nanos) {
        parts.pass(nanos);
        return parts.context.node().status().softState().role() != RaftRole.FOLLOWER;
    }

    private boolean asksAtTick() {
        campaigns.tick();
        return hasAskedAfter(0);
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
        new Campaigns(
                        new GroupContext(
                                group, 0, same.host(), same.loop(), parts, same.node(), same.storage(), same.applied()),
                        parts.view)
                .gone(GONE, false);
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
        campaigns.gone(8, false);
        assertThat(parts.context.node().status().softState().lead()).isEqualTo(GONE);
    }

    @Test
    void a_member_that_follows_no_leader_has_none_to_lose() {
        campaigns.gone(NodeId.NONE, false);
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void a_learner_that_loses_the_only_voter_has_nothing_to_do() {
        followAmong(GONE);
        campaigns.gone(GONE, false);
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void a_sole_survivor_does_not_ask() {
        followAmong(SELF, GONE);
        campaigns.gone(GONE, false);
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
        begin(false);
        hearLeader(TERM);
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @Test
    void it_is_over_when_a_term_has_begun() {
        begin(false);
        hearLeader(TERM + 1);
        parts.context.node().forgetLeader();
        assertThat(hasAskedAfter(ELECTION)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"9, true", "10, false"})
    void a_member_asks_at_each_tick_of_one_election_timeout(int ticks, boolean asks) {
        begin(false);
        parts.unreachable.clear();
        parts.pass(STEP);
        for (int i = 0; i < ticks; i++) {
            campaigns.tick();
        }
        parts.unreachable.add(GONE);
        assertThat(asksAtTick()).isEqualTo(asks);
    }

    @ParameterizedTest
    @CsvSource({"10, false, false, false", "11, false, false, true", "11, true, false, false", "11, false, true, false"
    })
    void a_silent_leader_is_lost_although_it_is_connected(
            int ticks, boolean isSlow, boolean hasManyGroups, boolean asks) {
        followAmong(SELF, 8L, GONE);
        parts.unreachable.clear();
        parts.hasManyGroups = hasManyGroups;
        hearNothingOf(GONE, ticks);
        if (isSlow) {
            parts.view.excusesLeader(true);
        }
        campaigns.tick();
        assertThat(hasAskedAfter(TICK)).isEqualTo(asks);
    }

    private void hearNothingOf(long leader, int ticks) {
        parts.follow(leader);
        for (int i = 0; i < ticks; i++) {
            parts.view.tick();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false, true", "0, 0, true, false", "20, 9, false, false", "20, 10, false, true"})
    void the_chosen_member_asks_only_if_no_leader_has_spoken(long leader, int ticks, boolean readyWaits, boolean asks) {
        followAmong(SELF, 8L, GONE);
        hearNothingOf(leader, ticks);
        if (!readyWaits) {
            parts.handleReadys();
        }
        campaigns.leadFirst();
        assertThat(asksAtTick()).isEqualTo(asks);
    }

    @Test
    void a_member_is_the_chosen_one_only_during_such_a_hurry() {
        begin(false);
        assertThat(campaigns.leadsFirst()).isFalse();
        campaigns.leadFirst();
        assertThat(campaigns.leadsFirst()).isTrue();
        campaigns.end();
        assertThat(campaigns.leadsFirst()).isFalse();
    }

    @Test
    void a_candidate_is_left_alone() {
        parts.context.node().campaign();
        for (long voter : List.of(8L, 9L)) {
            parts.context
                    .node()
                    .step(new Message(MessageType.PRE_VOTE_RESPONSE, voter, SELF, TERM + 1, Body.VoteResponse.GRANTED));
        }
        campaigns.leadFirst();
        assertThat(sendsAfter(campaigns::tick)).isFalse();
    }

    private boolean sendsAfter(Runnable event) {
        parts.handleReadys();
        event.run();
        parts.pass(0);
        return parts.context.node().hasReady();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_pre_candidate_that_answers_a_rival_asks_again_at_its_tick(boolean hasRefused) {
        begin(false);
        parts.pass(STEP);
        assertThat(sendsAfter(() -> campaigns.answered(hasRefused))).isFalse();
        assertThat(sendsAfter(campaigns::tick)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "no priority", "grants", "campaigns", "has a leader", "is alone", "hurries"})
    void a_member_with_a_priority_owes_an_election_for_a_refusal(String except, @TempDir Path directory) {
        parts = new GroupParts(directory, except.equals("no priority") ? 0 : 1, false, SingleMember.emptyStore());
        campaigns = new Campaigns(parts.context, parts.view);
        switch (except) {
            case "campaigns" -> parts.context.node().campaign();
            case "has a leader" -> parts.follow(8);
            case "is alone" -> parts.configure(ConfState.of(List.of(SELF)));
            case "hurries" -> begin(false); // Its leader is connected again.
            default -> {}
        }
        assertThat(sendsAfter(() -> {
                    campaigns.answered(!except.equals("grants"));
                    campaigns.ask();
                }))
                .isEqualTo(except.isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"FOLLOWER, false, true", "CANDIDATE, false, false", "FOLLOWER, true, false"})
    void the_only_voter_campaigns_at_its_tick(RaftRole role, boolean isJoint, boolean asks) {
        parts.configure(
                new ConfState(List.of(SELF), isJoint ? List.of(SELF, 8L) : List.of(), List.of(), List.of(), false));
        parts.view.follow(new SoftState(NodeId.NONE, role));
        assertThat(asksAtTick()).isEqualTo(asks);
    }

    @Test
    void a_member_that_grants_a_pre_vote_asks_only_after_it_has_refused_one() {
        begin(false);
        campaigns.answered(false);
        parts.pass(TICK);
        assertThat(asksAtTick()).isFalse();
        campaigns.answered(true);
        assertThat(hasAskedAfter(0)).isTrue();
    }
}

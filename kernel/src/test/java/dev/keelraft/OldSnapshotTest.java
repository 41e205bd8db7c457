package dev.keelraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a snapshot that arrives after the term of its sender has ended. */
class OldSnapshotTest {
    private static final Snapshot SNAPSHOT = new Snapshot(10, 2, TestNode.confState(3), new byte[0]);

    private static StepResult receive(TestNode node, Snapshot snapshot) {
        return node.step(MessageType.INSTALL_SNAPSHOT, 1, 2, new Body.InstallSnapshot(snapshot));
    }

    @ParameterizedTest
    @CsvSource({"false, false, 2", "true, false, 0", "true, true, 0"})
    void a_member_catches_up_with_the_snapshot_of_the_former_leader(boolean on, boolean othersAreEtcd, long lacking) {
        UnaryOperator<RaftConfig.Builder> others =
                config -> othersAreEtcd ? config.deviations(EnumSet.noneOf(Deviation.class)) : config;
        TestNode late = TestNode.of(3, 3, Deviations.with(Deviation.SNAPSHOT_OUTLIVES_ITS_LEADER, on));
        TestCluster group = new TestCluster(List.of(TestNode.of(1, 3, others), TestNode.of(2, 3, others), late));
        group.isolate(3);
        group.elect(1);
        group.node(1).compact(1);
        group.node(2).compact(1);
        List<Message> transfers = new ArrayList<>();
        group.reconnect(3);
        group.lose(message -> message.type() == MessageType.INSTALL_SNAPSHOT && transfers.add(message));
        group.tick(2);
        group.elect(2);
        group.tick(2);
        assertThat(transfers).extracting(Message::from).containsExactly(1L, 2L);

        late.raw.step(transfers.get(0));
        group.tick(2);

        assertThat(group.node(2).commit() - late.commit()).isEqualTo(lacking);
    }

    @Test
    void the_present_leader_gets_the_acknowledgement() {
        TestNode node = TestNode.of(3, 3).follow(2, 3);
        node.sent();

        assertThat(receive(node, SNAPSHOT)).isEqualTo(StepResult.HANDLED);

        assertThat(node.sent())
                .containsExactly(new Message(MessageType.APPEND_RESPONSE, 3, 2, 3, Body.AppendResponse.accepted(10)));
        assertThat(node.lead()).isEqualTo(2);
    }

    @Test
    void a_candidate_ends_its_campaign_and_keeps_its_vote() {
        TestNode node = TestNode.of(3, 3).follow(1, 2);
        node.raw.campaign();
        node.run().sent();

        receive(node, SNAPSHOT);

        assertThat(node.storage.snapshot()).isEqualTo(SNAPSHOT);
        assertThat(node.role()).isEqualTo(RaftRole.FOLLOWER);
        assertThat(node.vote()).isEqualTo(3);
        assertThat(node.sent()).isEmpty();
    }

    @Test
    void a_log_that_has_the_last_entry_stays() {
        TestNode node = TestNode.withLog(3, 3, UnaryOperator.identity(), 3, 2, 2, 3);

        assertThat(receive(node, new Snapshot(2, 2, TestNode.confState(3), new byte[0])))
                .isEqualTo(StepResult.OLD_TERM);

        assertThat(node.logTerms()).containsExactly(2L, 2L, 3L);
    }

    /** The lost leader may have held elections that the rescued member has not noticed. */
    @ParameterizedTest
    @CsvSource({"0", "1000000"})
    void a_snapshot_from_before_a_rescue_is_dropped(long unnoticedTerms) {
        TestNode node = TestNode.of(3, 3).follow(2, 2 + ForcedConfiguration.TERMS_SKIPPED - unnoticedTerms);

        assertThat(receive(node, SNAPSHOT)).isEqualTo(StepResult.OLD_TERM);
    }

    @Test
    void the_snapshot_of_a_stranger_is_dropped() {
        TestNode node = TestNode.of(3, 3).follow(2, 3);

        assertThat(node.step(MessageType.INSTALL_SNAPSHOT, 9, 2, new Body.InstallSnapshot(SNAPSHOT)))
                .isEqualTo(StepResult.OLD_TERM);
    }

    /** The group was deleted, and founded again with the same ids. */
    @Test
    void a_snapshot_that_contradicts_the_committed_entries_is_dropped() {
        TestNode node = TestNode.of(3, 3);
        node.step(MessageType.APPEND, 2, 3, new Body.Append(0, 0, 1, TestNode.entries(1, 3)));

        assertThat(receive(node, SNAPSHOT)).isEqualTo(StepResult.OLD_TERM);
    }

    /** In the snapshot, an earlier member with the joiner's id is the only voter. */
    @ParameterizedTest
    @CsvSource({"0", "7"})
    void a_joiner_takes_it_only_after_it_has_heard_a_commit_index_and_does_not_campaign(long incarnation) {
        Snapshot alone = new Snapshot(10, 2, ConfState.of(List.of(3L)), new byte[0]);
        TestNode node =
                TestNode.fresh(TestNode.plain(3).incarnation(incarnation)).follow(2, 3);
        assertThat(receive(node, alone)).isEqualTo(StepResult.OLD_TERM);

        node.step(MessageType.APPEND, 2, 3, new Body.Append(20, 3, 20, List.of()));
        receive(node, alone);

        assertThat(node.storage.snapshot()).isEqualTo(alone);
        assertThat(node.raw.campaign()).isEqualTo(CampaignResult.NOT_PROMOTABLE);
    }
}

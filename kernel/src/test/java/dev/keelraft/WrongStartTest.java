package dev.keelraft;

import static dev.keelraft.TestNode.bytes;
import static dev.keelraft.TestNode.defaults;
import static dev.keelraft.TestNode.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a start which contradicts the storage or the group is refused, and that correct starts are not. */
class WrongStartTest {
    private static final RaftConfig CONFIG = defaults(1).build();
    private static final ConfState THREE = TestNode.confState(3);

    /** Returns a leader of 1, 2 and 3, which has a snapshot at index 4 and a command after it. */
    private static TestNode leader() {
        TestNode leader = TestNode.fresh(TestNode.plain(1), 1L, 2L, 3L).win();
        leader.acknowledge(leader.propose("x").index(), 2);
        leader.compact(4);
        return leader;
    }

    @ParameterizedTest
    @ValueSource(longs = {4, 5})
    void members_that_contradict_the_snapshot_are_refused(long index) {
        MemoryStorage storage = leader().storage;
        for (ConfState given :
                List.of(ConfState.EMPTY, TestNode.confState(1), ConfState.of(List.of(1L, 2L), List.of(3L)))) {
            assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, new Applied(index, given)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(given.toString(), THREE.toString(), "Pass the members");
        }
    }

    @Test
    void a_change_after_the_snapshot_may_be_applied_or_rejected_and_explains_nothing_else() {
        TestNode leader = leader();
        leader.acknowledge(
                leader.propose(ConfChange.of(new Change(ChangeType.ADD_VOTER, 4)))
                        .index(),
                2);
        for (ConfState given : List.of(THREE, TestNode.confState(4))) {
            assertThat(RawNode.restart(CONFIG, leader.storage, new Applied(6, given))
                            .status()
                            .confState())
                    .isEqualTo(given);
        }
        for (Applied wrong : List.of(new Applied(6, TestNode.confState(5)), new Applied(5, TestNode.confState(4)))) {
            assertThatThrownBy(() -> RawNode.restart(CONFIG, leader.storage, wrong))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {3, 4, 5})
    void members_that_contradict_the_bootstrap_are_refused(long index) {
        TestNode founder = TestNode.fresh(TestNode.plain(1), 1L, 2L, 3L).win();
        founder.acknowledge(founder.propose("x").index(), 2);
        for (ConfState given :
                List.of(TestNode.confState(2), TestNode.confState(4), ConfState.of(List.of(1L), List.of(2L, 3L)))) {
            assertThatThrownBy(() -> RawNode.restart(CONFIG, founder.storage, new Applied(index, given)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(given.toString(), "at index 3 the storage has " + THREE);
        }
    }

    @Test
    void a_log_with_only_its_bootstrap_refuses_fewer_voters_and_other_voters_at_index_0() {
        MemoryStorage storage = TestNode.fresh(defaults(1), 1L, 2L, 3L).run().storage;
        for (Applied wrong :
                List.of(new Applied(3, TestNode.confState(1)), new Applied(0, ConfState.of(List.of(1L, 4L, 5L))))) {
            assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, wrong)).hasMessageContaining("Pass the members");
        }
    }

    @Test
    void a_members_own_bootstrap_contradicts_a_further_voter() {
        MemoryStorage storage = new MemoryStorage();
        storage.append(Snapshot.NONE, new HardState(1, 0, 3), FirstVoters.entries(List.of(1L, 2L, 3L)));
        assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, new Applied(3, TestNode.confState(4))))
                .hasMessageContaining("no change in between explains that");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2})
    void a_part_of_a_bootstrap_contradicts_more_voters_that_lack_one_of_its_own(long index) {
        MemoryStorage storage = new MemoryStorage();
        storage.append(Snapshot.NONE, new HardState(2, 0, 2), FirstVoters.entries(List.of(1L, 2L)));
        Applied others = new Applied(index, ConfState.of(List.of(1L, 4L, 5L)));
        assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, others))
                .hasMessageContaining("no change in between explains that");
    }

    @Test
    void a_part_of_a_bootstrap_does_not_contradict_the_first_voters() {
        MemoryStorage storage = new MemoryStorage();
        storage.append(Snapshot.NONE, new HardState(2, 0, 1), FirstVoters.entries(List.of(1L)));
        for (long index = 0; index <= 1; index++) {
            RawNode node = RawNode.restart(defaults(4).build(), storage, new Applied(index, THREE));
            assertThat(node.status().confState()).isEqualTo(THREE);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_members_are_compared_across_many_large_entries(boolean hasSnapshot) {
        TestNode leader = TestNode.fresh(TestNode.plain(1), 1L, 2L, 3L).win();
        leader.acknowledge(4, 2);
        if (hasSnapshot) {
            leader.compact(4);
        }
        for (int i = 0; i < 200; i++) {
            leader.acknowledge(leader.propose("x".repeat(2000)).index(), 2);
        }
        long added = leader.propose(ConfChange.of(new Change(ChangeType.ADD_VOTER, 4)))
                .index();
        leader.acknowledge(added, 2);

        RawNode node = RawNode.restart(CONFIG, leader.storage, new Applied(added, TestNode.confState(4)));
        assertThat(node.status().confState()).isEqualTo(TestNode.confState(4));
        for (Applied wrong : List.of(
                new Applied(added - 1, TestNode.confState(4)), new Applied(added, ConfState.of(List.of(1L, 4L))))) {
            assertThatThrownBy(() -> RawNode.restart(CONFIG, leader.storage, wrong))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("Pass the members");
        }
    }

    @Test
    void a_storage_that_names_an_earlier_change_fails_the_start() {
        Storage storage = new DelegatingStorage(leader().storage) {
            @Override
            public long nextConfChange(long index) {
                return index - 1;
            }
        };
        assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, new Applied(5, TestNode.confState(4))))
                .isInstanceOf(RaftFailedException.class)
                .hasMessageContaining("nextConfChange(5) returned 4");
    }

    @Test
    void a_saved_snapshot_after_the_end_of_the_log_contradicts_no_members() {
        Storage storage = new DelegatingStorage(leader().storage) {
            @Override
            public Snapshot savedSnapshot() {
                return new Snapshot(lastIndex() + 1, 2, TestNode.confState(4), bytes("s"));
            }
        };
        RawNode node = RawNode.restart(CONFIG, storage, new Applied(5, THREE));
        assertThat(node.status().confState()).isEqualTo(THREE);
    }

    @Test
    void a_log_that_has_kept_replaced_entries_after_its_snapshot_is_refused() {
        MemoryStorage storage = new MemoryStorage(new Snapshot(4, 3, THREE, bytes("s")));
        storage.append(Snapshot.NONE, new HardState(3, 0, 4), entries(5, 2));
        assertThatThrownBy(() -> RawNode.restart(CONFIG, storage, new Applied(4, THREE)))
                .isInstanceOf(RaftFailedException.class)
                .hasMessageContaining("entry 5 has term 2, after an entry of term 3");
    }

    @Test
    void a_group_that_begins_with_only_a_snapshot_continues_after_its_term() {
        MemoryStorage storage = new MemoryStorage(new Snapshot(5, 5, TestNode.confState(1), bytes("s")));
        TestNode node = TestNode.restarted(CONFIG, storage, ConfState.EMPTY).win();
        assertThat(node.logTerms()).containsExactly(6L);
    }

    @Test
    void members_that_contradict_the_snapshot_are_refused_also_after_a_joint_change_of_others() {
        TestNode leader = TestNode.fresh(TestNode.plain(1), 1L, 2L, 3L).win();
        leader.compact(3);
        leader.acknowledge(
                leader.propose(ConfChange.of(
                                ConfChange.Transition.JOINT_EXPLICIT,
                                List.of(new Change(ChangeType.ADD_LEARNER, 4)),
                                new byte[0]))
                        .index(),
                2);
        assertThat(RawNode.restart(CONFIG, leader.storage, new Applied(5, leader.members()))
                        .status()
                        .confState()
                        .isJoint())
                .isTrue();
        assertThatThrownBy(() -> RawNode.restart(CONFIG, leader.storage, new Applied(5, TestNode.confState(1))))
                .hasMessageContaining("at index 3 the storage has " + THREE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_member_that_has_bootstrapped_and_elected_itself_fails(boolean restarts) {
        TestCluster group = new TestCluster(List.of(
                TestNode.fresh(defaults(1), 1L).win(),
                TestNode.fresh(defaults(2), 2L).win()));
        if (restarts) {
            group.restart(2);
        }
        group.node(1).propose(ConfChange.of(new Change(ChangeType.ADD_VOTER, 2)));
        assertThatThrownBy(group::settle).hasMessageContainingAll("voters [2]", "node 1 leads term 2 too");
    }

    @Test
    void a_snapshot_with_other_first_voters_shows_a_wrong_bootstrap() {
        TestNode node = TestNode.fresh(defaults(4), 1L, 2L, 4L);
        Body snapshot = new Body.InstallSnapshot(new Snapshot(3, 1, THREE, bytes("s")));
        assertThatThrownBy(() -> node.step(MessageType.INSTALL_SNAPSHOT, 1, 2, snapshot))
                .hasMessageContainingAll("[1, 2, 4]", "[1, 2, 3]");
    }

    @Test
    void a_log_with_a_falling_term_is_refused() {
        Storage untruncated =
                new DelegatingStorage(TestNode.withLog(1, 3, config -> config, 2, 2, 2, 2, 2, 2).storage) {
                    @Override
                    public List<Entry> entries(long low, long high, long maxBytes) {
                        return TestNode.entries(5, 1);
                    }
                };
        assertThatThrownBy(() -> RawNode.restart(CONFIG, untruncated, new Applied(4, THREE)))
                .isInstanceOf(RaftFailedException.class)
                .hasMessageContaining("entry 5 has term 1, after an entry of term 2");
    }

    @Test
    void a_commit_index_that_the_applied_index_has_raised_is_handed_out() {
        MemoryStorage storage = TestNode.withLog(1, 3, config -> config, 2, 1, 2, 2).storage;
        RawNode node = RawNode.restart(CONFIG, storage, new Applied(2, THREE));
        assertThat(node.hasReady()).isTrue();
        assertThat(node.ready().hardState()).isEqualTo(new HardState(2, 0, 2));
    }

    @Test
    void a_new_member_that_bootstraps_fails_and_the_group_continues() {
        for (Long[] founders : new Long[][] {{4L}, {1L, 2L, 4L}, {1L, 2L, 3L, 4L}, {1L, 2L, 3L, 4L, 5L, 6L, 7L}}) {
            List<TestNode> nodes = new ArrayList<>();
            for (long id = 1; id <= 3; id++) {
                nodes.add(TestNode.fresh(defaults(id), 1L, 2L, 3L));
            }
            TestCluster group = new TestCluster(nodes);
            group.elect(1).propose(ConfChange.of(new Change(ChangeType.ADD_VOTER, 4)));
            group.nodes.add(TestNode.fresh(defaults(4), founders));
            assertThatThrownBy(group::settle)
                    .isInstanceOfSatisfying(
                            RaftFailedException.class,
                            e -> assertThat(e.failure()).isEqualTo(FailureCause.LOG_CONFLICT))
                    .hasMessageContainingAll(List.of(founders).toString(), "RawNode.join");
            group.nodes.set(3, TestNode.fresh(defaults(4)));
            group.propose(1, "x");
            group.tick(2);
            assertThat(group.node(4).appliedTexts()).contains("x");
        }
    }

    @Test
    void the_committed_entries_of_another_history_are_dropped_and_end_no_node() {
        TestNode leader = leader();
        leader.sent();
        assertThat(List.of(
                        leader.step(MessageType.APPEND, 2, 9, new Body.Append(5, 7, 5, List.of())),
                        leader.step(MessageType.APPEND, 2, 9, new Body.Append(4, 2, 8, entries(5, 7, 7))),
                        leader.step(
                                MessageType.INSTALL_SNAPSHOT,
                                2,
                                9,
                                new Body.InstallSnapshot(new Snapshot(5, 7, THREE, bytes("s"))))))
                .containsOnly(StepResult.MALFORMED);
        assertThat(leader.role()).isEqualTo(RaftRole.LEADER);
        assertThat(leader.sent()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1 << 20})
    void a_founder_with_other_voters_fails_before_it_acknowledges_a_new_entry(int messageBytes) {
        for (Long[] other : new Long[][] {{3L, 4L, 5L}, {1L, 3L, 4L}, {1L, 3L}, {1L, 2L, 3L, 4L}}) {
            TestCluster group = new TestCluster(List.of(
                    TestNode.fresh(defaults(1).maxMessageBytes(messageBytes), 1L, 2L, 3L),
                    TestNode.fresh(defaults(2), 1L, 2L, 3L),
                    TestNode.fresh(defaults(3), other)));
            assertThatThrownBy(() -> group.elect(1))
                    .hasMessageContainingAll(List.of(other).toString(), "the same voters");
            assertThat(group.node(1).peer(3).match()).isLessThan(4);
        }
    }

    @Test
    void a_founder_that_restarts_acknowledges_nothing_before_it_knows_its_first_voters() {
        MemoryStorage storage = TestNode.fresh(defaults(1), 1L, 4L, 5L).run().storage;
        RawNode node = RawNode.restart(CONFIG, storage, Applied.NOTHING);
        Message first =
                new Message(MessageType.APPEND, 2, 1, 2, new Body.Append(0, 0, 3, FirstVoters.entries(THREE.voters())));
        node.step(first);
        Ready ready = node.ready();
        assertThat(ready.messagesAfterPersist()).isEmpty();
        ready.committedEntries().forEach(node::applyConfChange);
        assertThatThrownBy(() -> node.step(first)).hasMessageContainingAll("[1, 4, 5]", "first voter 2");
    }

    @Test
    void a_founder_that_restarts_accepts_at_once_an_append_that_continues_its_bootstrap() {
        RawNode node = RawNode.restart(CONFIG, TestNode.fresh(defaults(1), 1L, 2L, 3L).storage, Applied.NOTHING);
        node.step(new Message(MessageType.APPEND, 2, 1, 2, new Body.Append(3, 1, 3, entries(4, 2))));
        assertThat(node.ready().entries()).isEqualTo(entries(4, 2));
    }

    @Test
    void a_new_founder_acknowledges_its_first_voters_before_it_has_applied_them() {
        RawNode node = RawNode.bootstrap(CONFIG, new MemoryStorage(), THREE.voters());
        Body first = new Body.Append(0, 0, 3, FirstVoters.entries(THREE.voters()));
        node.step(new Message(MessageType.APPEND, 2, 1, 2, first));
        assertThat(node.ready().messagesAfterPersist())
                .extracting(Message::body)
                .containsExactly(Body.AppendResponse.accepted(3));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3, 5})
    void an_applied_index_without_voters_is_refused_also_without_a_snapshot(long index) {
        TestNode founder = TestNode.fresh(TestNode.plain(1), 1L, 2L, 3L).win();
        founder.acknowledge(founder.propose("x").index(), 2);
        Applied wrong = new Applied(index, ConfState.EMPTY);

        assertThatThrownBy(() -> RawNode.restart(CONFIG, founder.storage, wrong))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("index " + index + " have no voter", "Pass the members", "rebuild the state");
        assertThatThrownBy(() -> RawNode.forceConfiguration(1, founder.storage, wrong, List.of(2L, 3L)))
                .hasMessageContaining("have no voter");

        assertThat(TestNode.restarted(CONFIG, founder.storage, ConfState.EMPTY)
                        .run()
                        .members())
                .isEqualTo(THREE);
    }

    @Test
    void a_joiner_can_restart_or_be_rescued_at_each_applied_index() {
        TestNode joiner = TestNode.fresh(defaults(3));
        TestCluster group = new TestCluster(
                List.of(TestNode.fresh(defaults(1), 1L, 2L), TestNode.fresh(defaults(2), 1L, 2L), joiner));
        long added = group.elect(1)
                .propose(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 3)))
                .index();
        group.tick(3);

        for (long index = 0; index <= added; index++) {
            Applied state = new Applied(index, RawNode.membersAt(index, joiner.storage, Applied.NOTHING));
            joiner.raw = RawNode.restart(joiner.config, joiner.storage, state);
            assertThat(joiner.run().members()).isEqualTo(group.node(1).members());
            assertThat(RawNode.forceConfiguration(3, joiner.storage, state, List.of(1L, 2L))
                            .confState()
                            .voters())
                    .containsExactly(3L);
        }
    }

    /** Early releases of the log have stored such snapshots. The rescue of a sole member asks this question. */
    @Test
    void the_members_after_a_snapshot_without_voters_can_be_asked_for() {
        Snapshot old = new Snapshot(4, 2, ConfState.EMPTY, bytes("s"));
        assertThat(RawNode.membersAt(4, new MemoryStorage(old), Applied.of(old)))
                .isEqualTo(ConfState.EMPTY);
    }
}

package dev.keelraft;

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
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests members that restart with all their entries, and with an old commit index. */
class LostCommitTest {
    private static final Applied NOTHING = new Applied(0, ConfState.EMPTY);

    /** Returns the founders 1 to 3, of which 1 leads, and the joiners 4 and 5. The log ends at index 4. */
    private static TestCluster group(UnaryOperator<RaftConfig.Builder> settings) {
        List<TestNode> nodes = new ArrayList<>();
        for (long id = 1; id <= 5; id++) {
            RaftConfig.Builder config = settings.apply(TestNode.plain(id));
            nodes.add(id <= 3 ? TestNode.fresh(config, 1L, 2L, 3L) : TestNode.fresh(config));
        }
        TestCluster group = new TestCluster(nodes);
        group.elect(1);
        return group;
    }

    private static long add(TestCluster group, long... voters) {
        Change[] parts = LongStream.of(voters)
                .mapToObj(id -> new Change(ChangeType.ADD_VOTER, id))
                .toArray(Change[]::new);
        ProposalResult result = group.node(1).propose(ConfChange.of(parts));
        assertThat(result.isAccepted()).isTrue();
        group.tick(2);
        return result.index();
    }

    private static MemoryStorage withCommit(TestNode node, long commit) {
        MemoryStorage disk = new MemoryStorage();
        disk.append(
                Snapshot.NONE,
                new HardState(node.term(), node.storage.hardState().vote(), commit),
                node.storage.entries(1, node.storage.lastIndex() + 1, Long.MAX_VALUE));
        return disk;
    }

    private static TestNode restart(TestCluster group, int id, long commit) {
        TestNode old = group.node(id);
        TestNode node = TestNode.restarted(old.config, withCommit(old, commit), ConfState.EMPTY);
        node.rejected = old.rejected;
        group.nodes.set(id - 1, node);
        return node.run();
    }

    @ParameterizedTest
    @CsvSource({"false, false, 2", "false, true, 2", "true, false, 1", "true, true, 1"})
    void only_one_side_of_a_partition_commits(boolean on, boolean joint, long sides) {
        TestCluster group = group(Deviations.with(Deviation.NEXT_CHANGE_PROVES_COMMIT, on));
        if (joint) {
            add(group, 4, 5);
        } else {
            add(group, 4);
            add(group, 5);
        }
        long last = group.node(1).commit();
        restart(group, 3, 4);
        Set<Long> minority = Set.of(2L, 3L);
        group.lose(message -> minority.contains(message.from()) != minority.contains(message.to()));

        group.propose(1, "acknowledged");
        group.elect(3);

        assertThat(LongStream.of(1, 3)
                        .filter(id -> group.node(id).commit() > last)
                        .count())
                .isEqualTo(sides);
    }

    @Test
    void a_rejected_change_is_committed_too_and_the_last_change_is_not() {
        TestCluster group = group(UnaryOperator.identity());
        group.nodes.forEach(node -> node.rejected = change -> change.index() == 5);
        long rejected = add(group, 4);
        add(group, 5);

        TestNode node = restart(group, 3, 4);

        assertThat(node.storage.hardState().commit()).isEqualTo(rejected);
        assertThat(node.members().voters()).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2})
    void an_entry_after_the_bootstrap_proves_all_first_voters(long commit) {
        TestNode node = restart(group(UnaryOperator.identity()), 1, commit);

        assertThat(node.commit()).isEqualTo(3);
    }

    private static TestNode founderWith(HardState state, int entries, List<Long> founders) {
        MemoryStorage disk = new MemoryStorage();
        disk.append(Snapshot.NONE, state, FirstVoters.entries(founders).subList(0, entries));
        return TestNode.restarted(TestNode.defaults(1).build(), disk, ConfState.EMPTY)
                .run();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "1, 3", "2, 1", "2, 3"})
    void founders_that_have_all_lost_their_first_commit_index_elect_a_leader(long term, int count) {
        List<Long> founders = LongStream.rangeClosed(1, count).boxed().toList();
        List<TestNode> nodes = new ArrayList<>();
        for (long id : founders) {
            MemoryStorage disk = new MemoryStorage();
            disk.append(Snapshot.NONE, new HardState(term, 0, 0), FirstVoters.entries(founders));
            nodes.add(TestNode.restarted(TestNode.defaults(id).build(), disk, ConfState.EMPTY));
        }
        TestCluster group = new TestCluster(nodes);

        group.tick(100);

        assertThat(group.leaders()).hasSize(1);
        assertThat(nodes).allSatisfy(node -> assertThat(node.members().voters()).isEqualTo(founders));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void a_founder_without_its_commit_index_that_gets_only_the_first_entry_does_not_lead(long term) {
        List<Long> founders = List.of(1L, 2L, 3L);
        TestNode node = founderWith(new HardState(term, 0, 0), 3, founders);

        node.step(
                MessageType.APPEND,
                2,
                2,
                new Body.Append(0, 0, 6, FirstVoters.entries(founders).subList(0, 1)));
        node.tick(100);

        assertThat(node.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        assertThat(node.members().voters()).isEqualTo(founders);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void a_founder_whose_state_has_a_part_of_the_bootstrap_applies_the_rest(int applied) {
        ConfState founders = TestNode.confState(4);
        MemoryStorage disk = new MemoryStorage();
        disk.append(Snapshot.NONE, new HardState(1, 0, 0), FirstVoters.entries(founders.voters()));

        RawNode node =
                RawNode.restart(TestNode.defaults(1).build(), disk, new Applied(applied, TestNode.confState(applied)));
        node.ready().committedEntries().forEach(node::applyConfChange);

        assertThat(node.status().confState()).isEqualTo(founders);
    }

    /** A group without a bootstrap can have a leader in term 1, whose change looks like the entry of a founder. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1, 3})
    void a_change_of_term_1_after_other_entries_is_not_committed(long compacted) {
        ConfState three = TestNode.confState(3);
        MemoryStorage disk =
                new MemoryStorage(compacted == 0 ? Snapshot.NONE : new Snapshot(compacted, 1, three, new byte[0]));
        disk.append(Snapshot.NONE, new HardState(1, 1, 3), TestNode.entries(1, 1, 1, 1));
        disk.append(FirstVoters.entries(List.of(1L, 2L, 3L, 4L)).subList(3, 4));

        RawNode node = RawNode.restart(TestNode.defaults(1).build(), disk, new Applied(3, three));

        assertThat(node.status().hardState().commit()).isEqualTo(3);
    }

    /** Such a log breaks the rule that a batch is atomic. The founder restarts after each entry that it gets. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void a_founder_with_a_torn_bootstrap_campaigns_only_when_it_has_all_founders(int entries) {
        List<Long> founders = List.of(1L, 2L, 3L, 4L, 5L);
        List<Entry> bootstrap = FirstVoters.entries(founders);
        TestNode node = founderWith(HardState.EMPTY, entries, founders);

        for (int index = 0; index < founders.size(); index++) {
            assertThat(node.raw.campaign()).isEqualTo(CampaignResult.NOT_PROMOTABLE);
            node = TestNode.restarted(node.config, withCommit(node, 0), ConfState.EMPTY)
                    .run();
            assertThat(node.raw.campaign()).isEqualTo(CampaignResult.NOT_PROMOTABLE);
            Body append = new Body.Append(index, Math.min(index, 1), 5, bootstrap.subList(index, index + 1));
            node.step(MessageType.APPEND, 2, 2, append);
        }

        assertThat(node.raw.campaign()).isEqualTo(CampaignResult.STARTED);
        assertThat(node.members().voters()).isEqualTo(founders);
    }

    @Test
    void a_rescue_is_refused_if_the_proven_members_have_a_quorum() {
        TestCluster group = group(UnaryOperator.identity());
        add(group, 4);
        add(group, 5);
        group.node(1).propose(ConfChange.of(new Change(ChangeType.UPDATE, 5)));
        MemoryStorage disk = withCommit(group.node(1), 4);

        assertThatThrownBy(() -> RawNode.forceConfiguration(1, disk, NOTHING, List.of(2L, 3L)))
                .hasMessageContaining("there is still a quorum");
    }

    @Test
    void a_rescue_is_refused_if_others_are_a_quorum_of_the_proven_members() {
        TestCluster group = group(UnaryOperator.identity());
        add(group, 4);
        add(group, 5);
        group.node(1).propose(removalOf(3, 4, 5));
        MemoryStorage disk = withCommit(group.node(1), 4);

        assertThatThrownBy(() -> RawNode.forceConfiguration(1, disk, NOTHING, List.of(2L)))
                .hasMessageContaining("the members [3, 4, 5] could elect a leader");
    }

    @Test
    void a_rescue_is_refused_if_others_are_a_quorum_at_the_stored_commit_index() {
        TestCluster group = group(UnaryOperator.identity());
        add(group, 4);
        group.node(1).propose(removalOf(2, 3));
        MemoryStorage disk = withCommit(group.node(1), 4);

        assertThatThrownBy(() -> RawNode.forceConfiguration(1, disk, NOTHING, List.of(4L)))
                .hasMessageContaining("the members [2, 3] could elect a leader");
    }

    private static ConfChange removalOf(long... ids) {
        return ConfChange.of(LongStream.of(ids)
                .mapToObj(id -> new Change(ChangeType.REMOVE, id))
                .toArray(Change[]::new));
    }

    @Test
    void a_rescue_that_has_lost_its_hard_state_can_be_repeated() {
        TestNode node = group(UnaryOperator.identity()).node(1);
        node.storage.append(RawNode.forceConfiguration(1, node.storage, NOTHING, List.of(2L, 3L))
                .entries());

        ForcedConfiguration again = RawNode.forceConfiguration(1, node.storage, NOTHING, List.of(2L, 3L));

        assertThat(again.confState().voters()).containsExactly(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void only_the_commit_of_a_change_needs_a_sync(boolean on) {
        TestNode node = TestNode.of(2, 2, Deviations.with(Deviation.COMMITTED_CHANGE_DEMANDS_SYNC, on));
        ConfChange removal = ConfChange.of(new Change(ChangeType.REMOVE, 1));
        Entry change = new Entry(2, 2, removal.entryType(), removal.encode());
        node.step(
                MessageType.APPEND,
                1,
                2,
                new Body.Append(0, 0, 0, List.of(Entry.empty(2, 1), change, Entry.empty(2, 3))));

        List<Boolean> syncs = new ArrayList<>();
        for (long commit = 1; commit <= 3; commit++) {
            node.raw.step(new Message(MessageType.HEARTBEAT, 1, 2, 2, new Body.Heartbeat(commit, new byte[0])));
            Ready ready = node.raw.ready();
            syncs.add(ready.mustSync());
            if (commit == change.index()) {
                node.raw.applyConfChange(change);
            }
            node.raw.advance(ready);
        }

        assertThat(syncs).containsExactly(false, on, false);
    }
}

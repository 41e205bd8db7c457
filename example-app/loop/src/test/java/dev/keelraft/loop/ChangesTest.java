package dev.keelraft.loop;

import static dev.keelraft.model.ConfChange.ChangeType.ADD_LEARNER;
import static dev.keelraft.model.ConfChange.ChangeType.ADD_VOTER;
import static dev.keelraft.model.ConfChange.ChangeType.REMOVE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.Transition;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.MessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No change of the members stops a group that has a live majority. */
class ChangesTest {
    private final Group group = new Group();

    private ConfState members() {
        return group.call(1, RawNode::status).confState();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 300})
    void a_live_voter_is_neither_removed_nor_demoted_beside_a_dead_one(int deadTicks) {
        group.start(1L, 2L, 3L).stop(3);
        group.tick(deadTicks);

        assertThat(group.change(1, REMOVE, 2))
                .asString()
                .contains("UNAVAILABLE", "the next voters [1, 3]", "the members [3] do not answer");
        assertThat(group.change(1, new Change(REMOVE, 2), new Change(ADD_LEARNER, 2))
                        .kind())
                .isEqualTo(Kind.UNAVAILABLE);
        assertThat(group.change(1, REMOVE, 1).kind()).isEqualTo(Kind.UNAVAILABLE);

        group.write(1, 1);
        assertThat(group.change(1, REMOVE, 3).result().voters()).containsExactly(1L, 2L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"is dead", "gets no entries", "restores"})
    void a_sole_voter_promotes_no_learner_that_lags(String problem) {
        group.compaction = Group.keeping(true);
        group.start(1L).write(10, 1);
        group.add(2);
        Queue<Runnable> restore = group.holdRestore(2, false);
        group.change(1, ADD_LEARNER, 2);
        group.tick(2);
        if (!problem.equals("restores")) {
            restore.remove().run();
            group.isLost = (to, packet) -> problem.equals("is dead") || Group.has(packet, MessageType.APPEND);
        }
        group.write(problem.equals("is dead") ? 0 : 1, 1);

        assertThat(group.change(1, ADD_VOTER, 2).kind()).isEqualTo(Kind.UNAVAILABLE);

        restore.forEach(Runnable::run);
        group.heal();
        assertThat(group.change(1, ADD_VOTER, 2).kind()).isEqualTo(Kind.OK);
    }

    @Test
    void a_joint_configuration_is_not_left_for_dead_voters() {
        group.start(1L, 2L, 3L);
        var enter = ConfChange.of(Transition.JOINT_EXPLICIT, List.of(new Change(REMOVE, 2)), new byte[0]);
        assertThat(group.settled(group.member(1).loop.changeMembers(enter)).kind())
                .isEqualTo(Kind.OK);
        group.stop(3);

        var leave = group.member(1).loop.changeMembers(ConfChange.leave());
        group.tick(8);

        assertThat(leave).isNotDone();
        assertThat(group.member(1).wal.storage().lastIndex())
                .isEqualTo(group.call(1, RawNode::status).applied());
    }

    @Test
    void an_addition_demotes_no_voter_and_its_refusal_names_the_way_that_does() {
        group.start(1L, 2L, 3L);

        assertThat(group.change(1, ADD_LEARNER, 2)).asString().contains("INVALID", "REMOVE and then ADD_LEARNER");
        assertThat(group.change(1, new Change(ADD_LEARNER, 4), new Change(ADD_LEARNER, 3))
                        .kind())
                .isEqualTo(Kind.INVALID);
        assertThat(members()).isEqualTo(ConfState.of(List.of(1L, 2L, 3L)));

        group.change(1, new Change(REMOVE, 2), new Change(ADD_LEARNER, 2));
        group.write(1, 1);
        assertThat(members()).isEqualTo(ConfState.of(List.of(1L, 3L), List.of(2L)));
        assertThat(group.read(2)).isEqualTo("1");
    }

    @Test
    void a_stop_refuses_a_change_that_waits() {
        group.start(1L, 2L, 3L).stop(3);
        var outcome = group.member(1).loop.changeMembers(ConfChange.of(new Change(REMOVE, 2)));
        group.runJobs();

        group.stop(1);

        assertThat(outcome.getNow(null)).hasToString("UNAVAILABLE: the member has stopped");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_leader_that_removes_itself_leaves_no_write_unknown(boolean isJoint) {
        AsyncLoop leader = group.start(1L, 2L, 3L, 4L).member(1).loop;
        List<Change> changes =
                List.of(new Change(REMOVE, 1), new Change(REMOVE, 4)).subList(0, isJoint ? 2 : 1);
        List<CompletableFuture<Outcome<byte[]>>> writes = new ArrayList<>();

        var _ = leader.changeMembers(ConfChange.of(changes.toArray(Change[]::new)));
        while (!leader.stopped().isDone()) {
            writes.add(leader.propose(new byte[1]));
            group.jobs.remove().run();
            group.jobs.remove().run();
        }

        group.runJobs();
        assertThat(writes).map(write -> write.join().kind()).contains(Kind.OK).doesNotContain(Kind.UNKNOWN);
    }
}

package dev.keelraft.multiraft.internal.placement;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.BUDGET;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.ConfState;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.internal.loop.Tally;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualLoad;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves the members of one group. */
class MoverTest {
    private static List<Integer> voters(VirtualCluster cluster) {
        ConfState state =
                cluster.group((int) cluster.leaderOf(0).id, 0).members().state();
        assertThat(state.learners()).isEmpty();
        return state.voters().stream().map(Ids::process).sorted().toList();
    }

    @ParameterizedTest
    @CsvSource({"1, 1000", "2, 1000", "2, 3"})
    void a_leader_or_a_follower_moves_there_and_back_and_a_repetition_does_nothing(int from, int entriesPerSnapshot) {
        VirtualCluster cluster = new VirtualCluster(1, new Limits(BUDGET, 100, entriesPerSnapshot));
        cluster.add();
        for (int round = 0; round < 3; round++) {
            cluster.writeAll(0);
            assertThat(cluster.move(0, from, 4)).is(ok());
            assertThat(cluster.move(0, from, 4)).is(ok());
            cluster.pass(TICK);
            assertThat(cluster.member(from).groups.ofUser()).isEmpty();
            cluster.writeAll(0);
            assertThat(cluster.move(0, 4, from)).is(ok());
        }
        cluster.pass(2 * TIMEOUT);

        assertThat(voters(cluster)).containsExactly(1, 2, 3);
        assertThat(cluster.hasAll(from)).isTrue();
        assertThat(cluster.member(4).groups.ofUser()).isEmpty();
    }

    /** It has no other voter that could lead meanwhile, or only a slow one. */
    @ParameterizedTest
    @CsvSource({"1, 1, 1000", "1, 30, 200", "2, 200, 100"})
    void a_leader_that_must_remove_itself_fails_no_write(int voters, int diskMillis, int writesPerSecond) {
        VirtualCluster cluster = new VirtualCluster(0, Limits.DEFAULT, Tally::new, 1);
        cluster.readsAtOnce = true;
        cluster.create(0, VirtualCluster.FOUNDERS.subList(0, voters));
        cluster.member(2).diskMillis = diskMillis;
        cluster.pass(2 * TIMEOUT);
        var load = new VirtualLoad(
                cluster, writesPerSecond, (_, reply) -> cluster.gateway(3).forwardWrite(0, Tally.sized(0, 1), reply));
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.setVoters(0, List.of(2L))).is(ok());
        cluster.pass(6 * TIMEOUT);

        assertThat(load.failures()).as("%s", load).isZero();
        assertThat(load.millis(OK, 100)).isLessThan(2 * TICK + 10L * diskMillis);
        assertThat(cluster.holders(0)).containsExactly(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void a_move_ends_without_a_further_request_after_a_crash_in_its_middle(int crashed) {
        VirtualCluster cluster = beginMove();
        cluster.losePower(crashed);
        cluster.start(crashed);
        cluster.member(4).diskMillis = 1;
        cluster.pass(10 * TIMEOUT);

        assertThat(voters(cluster)).containsExactly(1, 3, 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 5})
    void a_move_to_a_process_that_never_answers_is_given_up_or_redirected(int target) {
        VirtualCluster cluster = beginMove();
        cluster.losePower(4);
        cluster.add();
        assertThat(cluster.ask(reply -> cluster.gateway(1).voters(0, cluster.votersAfter(0, 2, 4), reply)))
                .is(ofKind(UNKNOWN, "to give up, set the voters to [1, 2, 3]"));

        assertThat(cluster.move(0, 2, target)).is(ok());

        assertThat(voters(cluster)).containsExactlyInAnyOrder(1, 3, target);
        cluster.start(4);
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.member(4).groups.ofUser()).isEmpty();
    }

    /** Returns a cluster in which process 4 has a learner that lags, and is to replace the member of process 2. */
    private static VirtualCluster beginMove() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add().diskMillis = 300;
        cluster.gateway(1).voters(0, cluster.votersAfter(0, 2, 4), outcome -> {});
        assertThat(cluster.until(
                        2 * TIMEOUT,
                        () -> !cluster.member(4).groups.ofUser().isEmpty()
                                && !cluster.group(4, 0).storage.isNew()))
                .isTrue();
        assertThat(cluster.group(1, 0).members().learnerAt(4)).isPositive();
        return cluster;
    }

    @ParameterizedTest
    @CsvSource({"2, 5, process 5 does not answer", "2, 9, unknown process 9"})
    void a_wrong_move_gets_its_cause_and_changes_nothing(int from, int to, String cause) {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add();
        cluster.add();
        cluster.kill(5);
        cluster.pass(TICK);

        assertThat(cluster.insist(reply -> cluster.gateway(1).voters(0, cluster.votersAfter(0, from, to), reply)))
                .is(ofKind(UNAVAILABLE, cause));
        assertThat(voters(cluster)).containsExactly(1, 2, 3);
        assertThat(cluster.ask(reply -> cluster.gateway(2).voters(0, cluster.votersAfter(0, 2, 4), reply))
                        .leader())
                .isOne();
    }

    @Test
    void a_change_that_another_leader_has_replaced_blocks_no_later_move() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add();
        cluster.isCut = (from, to) -> from == 1 || to == 1;
        for (int i = 0; i < 20; i++) {
            cluster.gateway(1).write(0, COMMAND, outcome -> {});
        }
        new Mover(
                        cluster.member(1).clock,
                        cluster.member(1).detector,
                        new Planner(cluster.member(1).detector, new Orders()),
                        (group, voters) -> false)
                .write(cluster.group(1, 0), cluster.group(1, 0).members().goal());
        cluster.pass(5 * TIMEOUT);
        cluster.isCut = (from, to) -> false;
        assertThat(cluster.until(30 * TIMEOUT, () -> cluster.host(1).leads(0))).isTrue();

        assertThat(cluster.move(0, 2, 4)).is(ok());
    }

    @Test
    void no_id_returns_after_a_restart_from_a_snapshot() {
        VirtualCluster cluster = new VirtualCluster(1, new Limits(BUDGET, 100, 1));
        cluster.add();
        cluster.move(0, 3, 4);
        cluster.move(0, 4, 3);
        cluster.pass(2 * TIMEOUT);
        for (int id = 1; id <= 3; id++) {
            cluster.kill(id);
            cluster.start(id);
        }

        assertThat(cluster.move(0, 3, 4)).is(ok());
        assertThat(Ids.serial(cluster.group(4, 0).member)).isEqualTo(3);
    }

    @Test
    void a_learner_starts_although_its_disk_was_full_when_the_leader_changed() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add().fill(true);
        cluster.gateway(1).voters(0, List.of(1L, 2L, 4L), outcome -> {});
        cluster.pass(2 * TIMEOUT);
        cluster.kill(1);
        cluster.start(1);
        cluster.pass(10 * TIMEOUT);

        cluster.member(4).fill(false);
        cluster.pass(5 * TIMEOUT);

        assertThat(voters(cluster)).containsExactly(1, 2, 4);
    }

    @Test
    void a_learner_that_lags_gets_no_vote() {
        VirtualCluster cluster = beginMove();
        cluster.member(4).loses = packet -> packet.items().stream()
                .anyMatch(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == MessageType.APPEND_RESPONSE);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.group(1, 0).members().state().voters()).isEqualTo(VirtualCluster.FOUNDERS);
    }
}

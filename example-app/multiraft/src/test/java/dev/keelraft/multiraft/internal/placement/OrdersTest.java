package dev.keelraft.multiraft.internal.placement;

import static dev.keelraft.multiraft.Outcome.Kind.INCOMPLETE;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.Status.Condition.LEADERLESS;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves all members of a process. */
class OrdersTest {
    private static final int GROUPS = 120;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void one_request_replaces_a_dead_process_or_a_lost_disk(boolean isWiped) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.writeAll(0);
        cluster.kill(1);
        int target = isWiped ? 1 : 4;
        if (isWiped) {
            cluster.wipe(1);
        } else {
            cluster.add();
        }
        cluster.pass(TIMEOUT);
        assertThat(cluster.status(2).isSafeToStop()).isFalse();

        cluster.replace(2, 1, target, outcome -> {});
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.hasAll(target)).isTrue();
        assertThat(cluster.status(2).isSafeToStop()).isTrue();
        assertThat(cluster.ask(reply -> cluster.replace(3, 1, target, reply))).is(ok());
        cluster.kill(2);
        cluster.writeAll(0);
    }

    @Test
    void one_request_empties_a_process_although_its_receiver_crashes() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.add();
        cluster.add();
        cluster.gateway(2).empty(1, outcome -> {});
        cluster.pass(3 * TICK);
        cluster.losePower(2);
        cluster.start(2);
        cluster.pass(15 * TIMEOUT);

        assertThat(cluster.status(1).voters()).isEmpty();
        assertThat(cluster.status(1).isSafeToStop()).isTrue();
        assertThat(cluster.member(4).groups.ofUser()).hasSizeBetween(GROUPS / 3, 2 * GROUPS / 3);
        assertThat(cluster.insist(reply -> cluster.gateway(2).repair(1, reply))).is(ok());
        assertThat(cluster.move(0, 2, 1)).as("the order is over").is(ok());
        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.member(1).groups.ofUser()).hasSize(1);
    }

    @LongRun
    @Test
    void a_bulk_move_begins_with_a_part_and_can_be_given_up() {
        VirtualCluster cluster = new VirtualCluster(900);
        cluster.add().diskMillis = 1500;
        assertThat(cluster.ask(reply -> cluster.gateway(1).replace(1, 4, reply)))
                .is(ofKind(UNKNOWN, "still moving"));
        assertThat(cluster.member(2).groups.ofUser())
                .filteredOn(group -> group.members().learnerAt(4) != 0)
                .hasSizeBetween(1, 3 * Mover.MAX_MOVES);
        cluster.kill(4);

        assertThat(cluster.insist(reply -> cluster.gateway(2).repair(1, reply)))
                .is(ofKind(INCOMPLETE, "silent processes [4]"));

        assertThat(cluster.member(2).groups.ofUser())
                .allMatch(group -> group.members().state().learners().isEmpty());
    }

    /** Process 5 is silent, so the restarted process 4 waits for it before it begins a request. */
    private static VirtualCluster withWaitingProcess() {
        VirtualCluster cluster = new VirtualCluster(2);
        cluster.add();
        cluster.add();
        cluster.add();
        cluster.pass(3 * TIMEOUT);
        cluster.kill(5);
        cluster.pass(3 * TIMEOUT);
        cluster.kill(4);
        cluster.startAndGreet(4);
        return cluster;
    }

    @Test
    void a_repair_that_has_waited_for_a_start_revives_no_process_that_was_emptied_after_its_arrival() {
        VirtualCluster cluster = withWaitingProcess();
        List<Outcome> repaired = new ArrayList<>();
        cluster.gateway(4).repair(6, repaired::add);
        cluster.pass(TICK);

        assertThat(cluster.ask(reply -> cluster.gateway(1).empty(6, reply))).is(ok());
        assertThat(repaired).isEmpty();
        cluster.pass(5 * TIMEOUT);

        assertThat(repaired).singleElement().is(ofKind(UNKNOWN, "another request has replaced this one"));
        assertThat(cluster.status(1).retired()).containsExactly(6);
    }

    @Test
    void it_does_revive_one_that_was_emptied_before() {
        VirtualCluster cluster = withWaitingProcess();
        assertThat(cluster.ask(reply -> cluster.gateway(1).empty(6, reply))).is(ok());

        cluster.ask(reply -> cluster.gateway(4).repair(6, reply));

        assertThat(cluster.status(1).retired()).isEmpty();
    }

    @Test
    void a_process_cannot_be_emptied_if_no_other_lacks_its_groups() {
        VirtualCluster cluster = new VirtualCluster(3);

        assertThat(cluster.ask(reply -> cluster.gateway(1).empty(1, reply)))
                .is(ofKind(UNAVAILABLE, "no running process can take group 0"));
        assertThat(cluster.writeAll(0)).isLessThan(TICK);
    }

    @Test
    void the_next_process_may_stop_only_when_the_last_one_has_caught_up() {
        VirtualCluster cluster = new VirtualCluster(6, new Limits(1, 100, 1000));
        cluster.kill(3);
        for (int i = 0; i < 20; i++) {
            cluster.writeAll(0);
        }
        cluster.start(3);
        cluster.member(3).receiveMillis = 50;

        assertThat(cluster.until(20 * TIMEOUT, () -> cluster.status(1).isSafeToStop()))
                .isTrue();
        assertThat(cluster.member(3).groups.ofUser())
                .allMatch(group -> group.storage.lastIndex()
                        == cluster.group(2, group.id).storage.lastIndex());
    }

    @Test
    void a_process_that_was_emptied_is_not_filled_again_and_may_stop() {
        VirtualCluster cluster = new VirtualCluster(30);
        cluster.add();
        cluster.add();
        cluster.add();
        assertThat(cluster.insist(reply -> cluster.gateway(3).empty(1, reply))).is(ok());
        assertThat(cluster.insist(reply -> cluster.gateway(3).empty(2, reply))).is(ok());
        assertThat(cluster.member(1).groups.ofUser()).isEmpty();
        cluster.kill(1);

        assertThat(cluster.insist(reply -> cluster.gateway(4).empty(3, reply))).is(ok());
    }

    @Test
    void a_lost_disk_does_not_count_as_replaced_before_its_process_runs() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.kill(3);
        cluster.pass(TICK);

        assertThat(cluster.ask(reply -> cluster.gateway(1).repair(3, reply)))
                .is(ofKind(INCOMPLETE, "process 3 does not answer"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void no_process_may_stop_while_a_member_is_deleted_and_not_replaced(int id) {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.add();
        cluster.gateway(id).discard(0, outcome -> {});
        cluster.pass(10 * TIMEOUT);
        assertThat(cluster.status(2).isSafeToStop()).isFalse();
        assertThat(cluster.awake()).isZero();

        assertThat(cluster.move(0, id, 4)).is(ok());
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.status(2).isSafeToStop()).isTrue();
    }

    @Test
    void the_status_names_a_member_whose_group_was_removed_while_it_was_away() {
        VirtualCluster cluster = new VirtualCluster(2);
        cluster.kill(3);
        cluster.running().forEach(member -> member.gateway().discard(1, outcome -> {}));
        cluster.pass(TICK);
        cluster.start(3);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.status(3).groups(LEADERLESS)).containsExactly(1L);
    }

    @Test
    void a_process_that_reaches_only_an_empty_one_does_not_end_an_order_for_the_others() {
        VirtualCluster cluster = new VirtualCluster(9);
        cluster.add();
        cluster.insist(reply -> cluster.gateway(2).replace(1, 4, reply));
        cluster.isCut = (from, to) -> from + to > 6 && (from == 5 || to == 5);
        cluster.add();

        assertThat(cluster.ask(reply -> cluster.gateway(1).replace(4, 5, reply)))
                .is(ofKind(UNKNOWN, "still moving"));
        cluster.isCut = (from, to) -> false;
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.hasAll(5)).isTrue();
    }

    @Test
    void a_process_is_not_safe_to_stop_by_the_reports_from_before_its_pause() {
        VirtualCluster cluster = new VirtualCluster(1);
        VirtualCluster.Member paused = cluster.member(2);
        paused.pausedUntil = cluster.now + 3 * TIMEOUT;
        cluster.pass(TIMEOUT);
        cluster.kill(3);

        assertThat(cluster.until(5 * TIMEOUT, paused::isSafeToStop)).isFalse();
        cluster.start(3);
        assertThat(cluster.until(3 * TIMEOUT, paused::isSafeToStop)).isTrue();
    }

    @Test
    void transfers_do_not_keep_a_process_from_stopping_but_a_member_that_lags_does() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.host(1).call(0, node -> node.transferLeadership(2));
        cluster.until(TIMEOUT, () -> cluster.host(2).leads(0));
        cluster.until(10 * TIMEOUT, () -> cluster.host(1).leads(0));
        cluster.pass(3 * TICK);
        assertThat(cluster.status(3).isSafeToStop()).isTrue();

        cluster.member(2).loses = packet -> packet.items().stream()
                .anyMatch(item ->
                        item instanceof Packet.Raft raft && raft.message().type() == MessageType.APPEND);
        for (int i = 0; i < 10; i++) {
            cluster.writeAll(0);
            cluster.pass(TIMEOUT / 2);
        }

        assertThat(cluster.status(3).isSafeToStop()).isFalse();
    }
}

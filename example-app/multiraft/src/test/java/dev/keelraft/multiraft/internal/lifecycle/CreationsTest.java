package dev.keelraft.multiraft.internal.lifecycle;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static dev.keelraft.multiraft.Outcome.Kind.NO_MEMBER;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.Status;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One id is one group, whatever form of the call a program uses, and whenever it does. */
class CreationsTest {
    private final VirtualCluster cluster = new VirtualCluster(1);

    private Outcome create(int id, long group, Integer... processes) {
        List<Long> stores =
                Stream.of(processes).map(each -> cluster.member(each).store).toList();
        return cluster.ask(reply -> cluster.gateway(id).create(group, stores, reply));
    }

    private Outcome createOn(int id, long group, Long... processes) {
        return cluster.ask(reply -> cluster.gateway(id).createOn(group, List.of(processes), reply));
    }

    @Test
    void of_creations_at_the_same_moment_with_different_stores_one_founds_the_group() {
        cluster.add();
        List<Outcome> outcomes = new ArrayList<>();
        cluster.running().forEach(each -> each.gateway().create(9, List.of(each.store), outcomes::add));
        cluster.pass(3 * TIMEOUT);

        assertThat(outcomes).map(Outcome::kind).containsExactlyInAnyOrder(OK, NO_MEMBER, NO_MEMBER, NO_MEMBER);
        assertThat(cluster.holders(9)).hasSize(1);
        int other = cluster.holders(9).get(0) % 4 + 1;
        assertThat(create(other, 9, other)).is(ofKind(NO_MEMBER, "is on other processes"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_process_starts_the_member_that_the_group_names_whatever_its_own_call_says(boolean hasLeader) {
        cluster.add();
        cluster.member(4).loses = packet -> packet.items().stream().anyMatch(Packet.Raft.class::isInstance);
        create(1, 9, 1, 2, 4);
        if (hasLeader) {
            create(2, 9, 1, 2, 4);
            cluster.write(9);
        }

        assertThat(create(4, 9, 3, 4)).is(ok());

        cluster.member(4).loses = packet -> false;
        cluster.write(9);
        assertThat(cluster.insist(reply -> cluster.gateway(4).read(9, COMMAND, reply)))
                .is(ok("all below 1"));
        assertThat(cluster.status(4).voters()).isEqualTo(Map.of(9L, List.of(1, 2, 4)));
    }

    @Test
    void each_form_at_each_start_is_harmless_before_a_repair_and_ok_after_it() {
        cluster.write(0);
        cluster.wipe(2);
        cluster.until(TIMEOUT, cluster.member(2)::runs);

        assertThat(List.of(create(2, 0, 2), create(2, 0), create(2, 0, 1, 2, 3)))
                .are(ofKind(NO_MEMBER, "repair(2)"));
        assertThat(createOn(2, 0, 2L)).is(ok());
        assertThat(cluster.insist(reply -> cluster.gateway(2).repair(2, reply))).is(ok());
        cluster.restartAll();

        assertThat(List.of(create(2, 0, 2), create(2, 0), create(2, 0, 1, 3), createOn(2, 0, 2L)))
                .are(ok());
        assertThat(cluster.read(2, 0)).is(ok("all below 1"));
    }

    @Test
    void the_id_of_a_group_that_a_running_process_has_had_is_used_up() {
        cluster.add();
        cluster.add();
        createOn(1, 9, 4L);
        cluster.setVoters(9, List.of(5L));
        cluster.restartAll();
        cluster.kill(5);
        cluster.pass(TIMEOUT);

        assertThat(create(1, 9, 1)).is(ofKind(NO_MEMBER, "is on other processes"));
        assertThat(createOn(1, 9, 1L, 2L)).is(ofKind(UNAVAILABLE, "group 9 exists"));

        cluster.start(5);
        cluster.ask(reply -> cluster.gateway(5).removeEverywhere(9, reply));
        cluster.pass(TIMEOUT);
        assertThat(List.of(create(1, 9), createOn(2, 9, 3L))).are(ofKind(INVALID, "use a new id"));
    }

    @Test
    void one_call_creates_a_group_while_one_of_its_processes_and_another_one_are_down() {
        cluster.add();
        cluster.add();
        cluster.kill(1);
        cluster.kill(5);
        cluster.pass(TIMEOUT);

        assertThat(createOn(4, 8, 1L, 2L, 5L)).is(ofKind(UNAVAILABLE, "no majority of the processes [1, 2, 5]"));
        assertThat(createOn(4, 9, 2L, 3L, 5L)).is(ok());
        assertThat(cluster.write(9)).is(ok());

        cluster.start(5);
        cluster.pass(3 * TIMEOUT);
        assertThat(cluster.read(5, 9)).is(ok("all below 1"));
        assertThat(cluster.holders(8)).isEmpty();
    }

    @Test
    void a_repetition_ends_a_creation_that_has_reached_only_one_process() {
        create(3, 9, 2, 3);

        assertThat(createOn(1, 9, 1L)).is(ok());

        assertThat(cluster.holders(9)).containsExactly(2, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 40, 200})
    void each_caller_of_a_race_gets_ok_and_one_whole_group(int roundTrip) {
        cluster.add();
        cluster.add();
        cluster.lines.shape(0, roundTrip);
        cluster.pass(TIMEOUT);
        List<Outcome> outcomes = new ArrayList<>();
        for (long group = 10; group < 40; group++) {
            for (int caller = 3; caller <= 5; caller++, cluster.pass(cluster.dice.nextInt(1 + roundTrip))) {
                long first = 1L + cluster.dice.nextInt(5);
                cluster.gateway(caller)
                        .createOn(group, List.of(first, 1 + first % 5, 1 + (first + 2) % 5), outcomes::add);
            }
        }
        cluster.pass(5 * TIMEOUT);

        assertThat(outcomes).hasSize(90).are(ok());
        assertThat(IntStream.range(10, 40))
                .allMatch(group -> cluster.holders(group).size() == 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {30, 70, 110, 150, 190, 230, 270})
    void a_cut_during_two_calls_on_one_process_gives_one_group(int afterMillis) {
        VirtualCluster empty = new VirtualCluster(0);
        empty.add();
        empty.add();
        empty.lines.shape(0, 80);
        empty.pass(TIMEOUT);
        List<Outcome> outcomes = new ArrayList<>();

        empty.gateway(1).createOn(9, List.of(1L, 2L, 3L), outcomes::add);
        empty.gateway(1).createOn(9, List.of(3L, 4L, 5L), outcomes::add);
        empty.pass(afterMillis);
        empty.isCut = (from, to) -> from > 3 != to > 3;
        empty.pass(6 * TIMEOUT);

        assertThat(empty.holders(9)).containsExactly(1, 2, 3);
        assertThat(outcomes).hasSize(2).haveAtLeastOne(ok());
    }

    @Test
    void voters_that_cannot_hear_a_rival_creation_found_nothing_although_their_caller_hears_all() {
        IntStream.range(0, 4).forEach(i -> cluster.add());
        cluster.pass(TIMEOUT);
        cluster.isCut = (from, to) -> from != 7 && to != 7 && from > 3 != to > 3;
        cluster.pass(2 * TIMEOUT);
        List<Outcome> outcomes = new ArrayList<>();

        cluster.gateway(7).createOn(9, List.of(1L, 2L, 3L), outcomes::add);
        cluster.gateway(7).createOn(9, List.of(4L, 5L, 6L), outcomes::add);
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.holders(9)).containsExactly(1, 2, 3);
        assertThat(outcomes).hasSize(2).are(ok());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_creation_that_has_reached_one_process_ends_by_itself(boolean restartsAll) {
        cluster.add();
        cluster.add();
        cluster.kill(5);
        cluster.kill(1);
        assertThat(create(4, 9, 1, 2, 3, 4, 5)).is(ok());
        if (restartsAll) {
            cluster.restartAll();
        }

        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.holders(9)).containsExactly(2, 3, 4);
        assertThat(cluster.write(9)).is(ok());
    }

    /** A later round of the call meets a reason to refuse: the process is silent, or has been retired meanwhile. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_creation_whose_answer_is_lost_is_unknown_and_no_refusal(boolean isRetired) {
        cluster.add();
        cluster.isCut =
                (from, to) -> (from == 4 || to == 4) && cluster.member(4).groups.has(9);
        List<Outcome> outcomes = new ArrayList<>();

        cluster.gateway(1).createOn(9, List.of(4L), outcomes::add);
        cluster.pass(TICK);
        if (isRetired) {
            cluster.gateway(1).empty(4, outcome -> {});
        }
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.holders(9)).containsExactly(4);
        assertThat(outcomes).singleElement().is(ofKind(UNKNOWN, "may still create the group"));
    }

    @LongRun
    @Test
    void a_process_with_too_many_groups_refuses_a_creation_and_names_a_member_that_it_lacks() {
        cluster.keepsPackets = false;
        cluster.add();
        for (int group = 10; group < 10 + Groups.MAX_GROUPS; group++) {
            cluster.gateway(4).createOn(group, List.of(4L), outcome -> {});
            cluster.pass(group % 1000 == 0 ? TICK : 0);
        }
        cluster.pass(TIMEOUT);
        assertThat(createOn(1, 8, 1L, 2L, 4L)).is(ofKind(INVALID, "process 4 has 20000 groups, which is the limit"));
        assertThat(cluster.holders(8)).isEmpty();

        assertThat(List.of(create(1, 9, 1, 2, 4), create(2, 9, 1, 2, 4))).are(ok());
        cluster.pass(20 * TIMEOUT);
        assertThat(cluster.status(4).faults()).containsOnlyKeys(9L);

        cluster.ask(reply -> cluster.gateway(4).removeEverywhere(10, reply));
        cluster.pass(3 * TIMEOUT);
        assertThat(cluster.holders(9)).containsExactly(1, 2, 4);
        assertThat(cluster.status(4).faults()).isEmpty();
    }

    @Test
    void a_wrong_creation_is_invalid_only_if_it_stays_wrong() {
        assertThat(List.of(createOn(1, -1, 1L), createOn(1, 9), createOn(1, 9, 2L, 2L), createOn(1, 9, 1000L)))
                .are(ofKind(INVALID, ""));
        assertThat(createOn(1, 9, 1L, 4L)).is(ofKind(UNAVAILABLE, "unknown process 4"));
        cluster.add();
        assertThat(createOn(1, 9, 1L, 4L)).is(ok());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void two_groups_that_have_got_one_id_without_the_catalog_are_named(boolean hasData) {
        cluster.add();
        cluster.isCut = (from, to) -> from == 4 || to == 4;
        cluster.pass(2 * TIMEOUT);
        assertThat(cluster.createUnchecked(4, 0, hasData ? List.of(4) : List.of(1, 4)))
                .is(ok());
        cluster.isCut = (from, to) -> false;
        cluster.pass(8 * TIMEOUT);

        assertThat(cluster.status(4).faults().get(0L)).contains("[1, 2, 3] have another group");
        assertThat(cluster.status(2).faults().get(0L)).contains("[4] have another group", "call discard");
        assertThat(cluster.member(2).warnings).singleElement().asString().contains("another group");
        cluster.ask(reply -> cluster.gateway(4).discard(0, reply));
        cluster.pass(7 * TIMEOUT);

        assertThat(cluster.holders(0)).containsExactly(1, 2, 3);
        assertThat(cluster.running())
                .allMatch(each -> each.host.describe().faults().isEmpty());
        assertThat(cluster.move(0, 3, 4)).is(ok());
    }

    @Test
    void a_fault_names_exactly_the_processes_to_remove_although_both_groups_have_voters_on_one() {
        cluster.add();
        cluster.add();
        cluster.isCut = (from, to) -> from > 3 != to > 3;
        cluster.pass(2 * TIMEOUT);
        List.of(4, 5).forEach(id -> cluster.createUnchecked(id, 0, List.of(3, 4, 5)));
        cluster.pass(3 * TIMEOUT);
        assertThat(cluster.ask(reply -> cluster.gateway(4).forwardWrite(0, COMMAND, reply)))
                .is(ok());
        cluster.isCut = (from, to) -> false;
        cluster.pass(8 * TIMEOUT);

        assertThat(cluster.status(1).faults().get(0L)).contains("[4, 5] have another group");
        assertThat(cluster.status(5).faults().get(0L)).contains("[1, 2, 3] have another group");
        List.of(1, 2, 3).forEach(id -> cluster.ask(reply -> cluster.gateway(id).discard(0, reply)));
        assertThat(cluster.insist(reply -> cluster.gateway(4).repair(3, reply))).is(ok());
        cluster.pass(7 * TIMEOUT);

        assertThat(cluster.read(3, 0)).is(ok("all below 1"));
        assertThat(cluster.status(5).faults()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_member_that_has_got_some_of_the_first_voters_founds_no_group_with_those(boolean restarts) {
        long lineage = Ids.lineageOf(List.of(1L, 2L, 3L, 4L, 5L));
        List<Long> known =
                Stream.of(1, 2, 3).map(store -> Ids.member(lineage, 0, store)).toList();
        Body.Append prefix = new Body.Append(
                0,
                0,
                3,
                RawNode.bootstrap(RaftConfig.builder(known.get(0), new Dice(1)).build(), new MemoryStorage(), known)
                        .ready()
                        .entries());
        Message append = new Message(MessageType.APPEND, Ids.member(lineage, 0, 4), known.get(0), 2, prefix);
        cluster.member(1).groups.join(9, known.get(0), () -> cluster.host(1).call(9, node -> node.step(append)));
        cluster.pass(TIMEOUT);
        if (restarts) {
            cluster.kill(1);
            cluster.start(1);
        }
        cluster.pass(TIMEOUT);
        assertThat(cluster.group(1, 9).knownMembers().voters()).isEqualTo(known);

        createOn(2, 9, 1L, 2L, 3L);
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.holders(9)).containsExactly(1);
    }

    @Test
    void the_first_status_after_a_start_has_each_running_process() {
        cluster.kill(3);
        cluster.kill(1);
        cluster.start(1);
        List<Status> first = new ArrayList<>();
        cluster.host(1).afterFirstContact(() -> first.add(cluster.status(1)));
        cluster.pass(TIMEOUT + TICK);

        assertThat(first.get(0).stores()).containsOnlyKeys(1, 2);
    }
}

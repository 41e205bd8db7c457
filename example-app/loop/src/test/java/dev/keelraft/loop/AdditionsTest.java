package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AdditionsTest {
    private final Group group = new Group();

    AdditionsTest() {
        group.usesAddresses = true;
        group.options = (_, builder) -> builder.forwarding();
        group.compaction = Group.keeping(true);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2, 3})
    void one_call_at_a_follower_adds_a_voter_in_place_of_none_the_leader_itself_or_another(long replaced) {
        group.start(1L, 2L, 3L).write(10, 5);
        group.add(4);

        ConfState members = group.awaited(addVoter(2, 4, replaced)).result();

        assertThat(members)
                .isEqualTo(ConfState.of(
                        Stream.of(1L, 2L, 3L, 4L).filter(id -> id != replaced).toList()));
        group.tick(30);
        assertThat(group.awaited(addVoter(4, 4, replaced)).result()).isEqualTo(members);
        assertThat(group.read(4)).isEqualTo("10");
        assertThat(group.warnings).isEmpty();
    }

    @Test
    void a_transport_by_ids_needs_no_addresses_and_without_forwarding_only_the_leader_takes_the_call() {
        group.usesAddresses = false;
        group.options = (_, _) -> {};
        group.start(1L, 2L).add(3);

        assertThat(group.settled(addVoter(2, 3, 0)).leader()).isOne();
        assertThat(group.awaited(addVoter(1, 3, 1)).result().voters()).containsExactly(2L, 3L);
        assertThat(group.member(2).wal.snapshotDirectory().resolveSibling("ADDRESSES"))
                .doesNotExist();
    }

    @Test
    void the_new_member_votes_only_when_it_has_caught_up_however_long_that_takes() {
        group.start(1L, 2L, 3L).write(10, 5);
        group.add(4);
        Queue<Runnable> restore = group.holdRestore(4, false);
        CompletableFuture<Outcome<ConfState>> outcome = addVoter(2, 4, 0);

        group.write(150, 5);
        assertThat(outcome).isNotDone();
        assertThat(group.member(1).loop.health().members().learners()).containsExactly(4L);

        restore.remove().run();
        assertThat(group.awaited(outcome).result().voters()).contains(4L);
    }

    @Test
    void a_call_outlives_the_leader() {
        group.start(1L, 2L, 3L);
        CompletableFuture<Outcome<ConfState>> outcome = addVoter(2, 4, 1);
        group.tick(3);

        group.stop(1);
        group.add(4);

        assertThat(group.awaited(outcome).result().voters()).containsExactly(2L, 3L, 4L);
    }

    @Test
    void a_mistyped_address_ends_the_call_and_a_repetition_corrects_it() {
        group.start(1L, 2L, 3L).add(4);

        assertThat(group.awaited(group.member(2).loop.addVoter(4, "at-44", 0)).toString())
                .contains("UNKNOWN", "member 4 is a learner, and does not answer");

        assertThat(group.awaited(addVoter(3, 4, 0)).result().voters()).contains(4L);
    }

    @Test
    void a_cancelled_call_takes_no_further_step() {
        group.start(1L);
        CompletableFuture<Outcome<ConfState>> outcome = addVoter(1, 2, 0);
        group.tick(3);

        outcome.cancel(false);
        group.add(2);
        group.tick(30);

        assertThat(group.member(1).loop.health().members().learners()).containsExactly(2L);
    }

    @Test
    void a_member_of_the_last_release_delays_each_addition_by_address() {
        group.start(1L, 2L, 3L).add(4);
        group.showFirstForm(3, 1);
        group.tick(1);

        assertThat(group.settled(addVoter(2, 4, 0)).toString())
                .contains("UNAVAILABLE", "member 3", "upgrade all members");

        group.heal();
        group.restart(3);
        group.tick(20);
        assertThat(group.awaited(addVoter(2, 4, 0)).kind()).isEqualTo(Kind.OK);
    }

    @Test
    void a_slip_changes_nothing_and_is_named() {
        group.start(1L, 2L, 3L);
        group.change(1, ChangeType.REMOVE, 3);
        AsyncLoop loop = group.member(2).loop;

        Map.of(
                        "is not 0", addVoter(2, 0, 0),
                        "needs an id", addVoter(2, 2, 2),
                        "already votes", addVoter(2, 2, 1),
                        "never had the replaced member 9", addVoter(2, 4, 9),
                        "member 3 was removed", addVoter(2, 3, 0),
                        "1 to 255 bytes", loop.addVoter(4, " ", 0),
                        "an address has", loop.addVoter(4, "ä".repeat(128), 0))
                .forEach((cause, outcome) ->
                        assertThat(group.settled(outcome).toString()).contains("INVALID", cause));

        assertThat(group.awaited(loop.addVoter(1, "elsewhere", 0)).result()).isEqualTo(ConfState.of(List.of(1L, 2L)));
        assertThat(group.settled(group.propose(2, 5)).kind()).isEqualTo(Kind.OK);
    }

    private CompletableFuture<Outcome<ConfState>> addVoter(long at, long id, long replaced) {
        return group.member(at).loop.addVoter(id, group.addressOf(id), replaced);
    }
}

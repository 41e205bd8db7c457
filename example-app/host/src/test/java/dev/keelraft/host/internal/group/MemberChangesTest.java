package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.group.MemberChanges.Goal;
import dev.keelraft.host.internal.group.MemberChanges.Wish;
import dev.keelraft.host.internal.protocol.Hindrance;
import dev.keelraft.host.internal.protocol.ReplicaMark;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemberChangesTest {
    private static final int ANSWER_TICKS = 5;

    private final FakeGroup group = new FakeGroup();
    private final MemberChanges changes = new MemberChanges(group, ANSWER_TICKS);
    private long now;

    /** A group of the members 1 and 2, whose leader answers as the test says. */
    private static final class FakeGroup implements MemberChanges.Group {
        private final List<ConfChange> proposed = new ArrayList<>();
        private final List<Consumer<ProposalResult>> answerers = new ArrayList<>();
        private final Map<Long, MemberInfo> known = new TreeMap<>();
        private ConfState confState = ConfState.of(List.of(1L, 2L));
        private Outcome answer = Outcome.ACCEPTED;
        private boolean leads;
        private boolean catchesUp = true;
        private final List<String> logged = new ArrayList<>();

        /** Why the leader refuses; if there is no reason, it gives the answer. */
        private Optional<Hindrance> hindrance = Optional.empty();

        @Override
        public void propose(ConfChange change, Consumer<ProposalResult> answerer) {
            proposed.add(change);
            answerers.add(answerer);
            answerer.accept(hindrance.map(reason -> reason.refusal(1)).orElse(new ProposalResult(answer, 0, 0, 1)));
        }

        @Override
        public void catchUp(Consumer<Boolean> done) {
            done.accept(catchesUp);
        }

        @Override
        public void waitsFor(String reason) {
            logged.add(reason);
        }

        @Override
        public ConfState confState() {
            return confState;
        }

        @Override
        public Map<Long, MemberInfo> members() {
            return known;
        }

        @Override
        public boolean isUsed() {
            return known.values().stream().anyMatch(member -> member.incarnation() != 0);
        }

        @Override
        public boolean leads() {
            return leads;
        }

        /** Lets the leader refuse an earlier step after all. */
        private void refuse(int step, Outcome outcome) {
            answerers.get(step).accept(new ProposalResult(outcome, 0, 0, 1));
        }

        private String last() {
            ConfChange change = proposed.get(proposed.size() - 1);
            return change.changes().get(0) + " " + new String(change.context(), StandardCharsets.UTF_8);
        }
    }

    private CompletableFuture<List<GroupMember>> ask(long member, Goal goal, String address, boolean isPatient) {
        CompletableFuture<List<GroupMember>> done = new CompletableFuture<>();
        changes.add(new Wish(member, goal, address), isPatient, 1000, done);
        return done;
    }

    private void apply(ConfState next) {
        group.confState = next;
        changes.changed();
        changes.applied();
    }

    private void pass(int ticks) {
        IntStream.range(0, ticks).forEach(any -> changes.tick(++now));
    }

    private static RequestFailure errorOf(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        return ((RequestFailedException)
                        requireNonNull(catchThrowable(future::join).getCause()))
                .failure();
    }

    /** Returns the members 1 and 2 for a group that has learnt the incarnation of one of them. */
    private static ConfState knowing(long member, long incarnation) {
        List<ConfState.Incarnation> known = List.of(new ConfState.Incarnation(member, incarnation));
        return new ConfState(List.of(1L, 2L), List.of(), List.of(), List.of(), false, known);
    }

    @Test
    void a_change_is_not_called_refused_while_an_earlier_copy_may_be_in_the_log() {
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.REMOVED, "", false);
        group.answer = Outcome.CONF_CHANGE_PENDING;

        pass(4 * ANSWER_TICKS);
        assertThat(done).isNotDone();

        group.answer = Outcome.CONF_CHANGE_INVALID;
        pass(1);
        assertThat(errorOf(done)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void an_addition_that_waits_does_not_take_back_a_move() {
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.VOTER, "old", true);
        ConfState withLearner = ConfState.of(List.of(1L, 2L), List.of(3L));
        group.answer = Outcome.CONF_CHANGE_PENDING;
        group.known.put(3L, new MemberInfo("old", 0));
        apply(withLearner);

        group.answer = Outcome.ACCEPTED;
        group.known.put(3L, new MemberInfo("new", 0));
        apply(withLearner);

        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_VOTER, 3) + " ");
        apply(ConfState.of(List.of(1L, 2L, 3L)));
        assertThat(done.getNow(List.of())).contains(new GroupMember(3, "new", true));
    }

    @Test
    void a_new_voter_is_a_learner_first() {
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.VOTER, "c", true);
        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_LEARNER, 3) + " c");
        group.known.put(3L, new MemberInfo("c", 0));
        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));
        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_VOTER, 3) + " ");
        assertThat(done).isNotDone();
        apply(ConfState.of(List.of(1L, 2L, 3L)));
        assertThat(done.getNow(List.of()))
                .contains(new GroupMember(3, "c", true))
                .hasSize(3);
        assertThat(group.proposed).hasSize(2);
    }

    @Test
    void a_goal_that_is_reached_already_needs_no_change() {
        assertThat(ask(2, Goal.VOTER, "", false).getNow(List.of())).hasSize(2);
        assertThat(ask(3, Goal.REMOVED, "", false).getNow(List.of())).hasSize(2);
        assertThat(group.proposed).isEmpty();
    }

    @Test
    void one_change_follows_the_other() {
        CompletableFuture<List<GroupMember>> first = ask(2, Goal.REMOVED, "", false);
        CompletableFuture<List<GroupMember>> second = ask(3, Goal.LEARNER, "c", true);
        assertThat(group.proposed).hasSize(1);
        apply(ConfState.of(List.of(1L)));
        assertThat(first).isCompleted();
        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_LEARNER, 3) + " c");
        assertThat(second).isNotDone();
    }

    @Test
    void a_patient_request_waits_until_the_leader_accepts_it() {
        group.answer = Outcome.CONF_CHANGE_PENDING;
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.LEARNER, "c", true);
        for (int i = 0; i < 10 * ANSWER_TICKS; i++) {
            changes.tick(++now);
        }
        assertThat(done).isNotDone();
        group.answer = Outcome.ACCEPTED;
        changes.tick(++now);
        group.known.put(3L, new MemberInfo("c", 0));
        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));
        assertThat(done).isCompleted();
    }

    @Test
    void an_impatient_request_fails_after_an_election_time_out() {
        group.answer = Outcome.CONF_CHANGE_PENDING;
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.REMOVED, "", false);
        for (int i = 0; i < ANSWER_TICKS - 1; i++) {
            changes.tick(++now);
        }
        assertThat(done).isNotDone();
        changes.tick(++now);
        changes.tick(++now);
        assertThat(errorOf(done)).isEqualTo(RequestFailure.NOT_READY);
    }

    @Test
    void an_impossible_change_fails_at_once_and_the_next_one_begins() {
        group.answer = Outcome.CONF_CHANGE_INVALID;
        CompletableFuture<List<GroupMember>> impossible = ask(2, Goal.REMOVED, "", true);
        assertThat(errorOf(impossible)).isEqualTo(RequestFailure.CHANGE_REFUSED);
        group.answer = Outcome.ACCEPTED;
        var _ = ask(3, Goal.LEARNER, "c", true);
        assertThat(group.last()).startsWith("ADD_LEARNER 3");
    }

    /** A new member whose address is wrong never starts. Its voting right waits, and the member can be removed. */
    @Test
    void a_request_that_waits_does_not_stop_the_others_and_ends_when_its_member_is_removed() {
        group.confState = ConfState.of(List.of(1L, 2L), List.of(3L));
        group.answer = Outcome.CONF_CHANGE_PENDING;
        CompletableFuture<List<GroupMember>> vote = ask(3, Goal.VOTER, "", true);
        assertThat(group.last()).startsWith("ADD_VOTER 3");
        CompletableFuture<List<GroupMember>> removal = ask(3, Goal.REMOVED, "", false);
        changes.tick(++now);
        assertThat(group.last()).startsWith("REMOVE 3");
        apply(ConfState.of(List.of(1L, 2L)));
        assertThat(removal).isCompleted();
        assertThat(errorOf(vote)).isEqualTo(RequestFailure.CHANGE_REFUSED);
        assertThat(group.last()).startsWith("REMOVE 3");
    }

    @Test
    void nobody_that_is_no_member_gets_a_vote() {
        assertThat(errorOf(ask(3, Goal.VOTER, "", false))).isEqualTo(RequestFailure.CHANGE_REFUSED);
        assertThat(group.proposed).isEmpty();
    }

    @Test
    void a_lost_change_is_proposed_again() {
        var _ = ask(3, Goal.LEARNER, "c", true);
        for (int i = 0; i <= ANSWER_TICKS; i++) {
            changes.tick(++now);
        }
        assertThat(group.proposed).hasSize(2);
    }

    @Test
    void every_request_ends_at_its_deadline_or_with_the_member() {
        CompletableFuture<List<GroupMember>> late = ask(3, Goal.LEARNER, "c", true);
        changes.tick(1000);
        assertThat(errorOf(late)).isEqualTo(RequestFailure.TIMEOUT);
        CompletableFuture<List<GroupMember>> stopped = ask(4, Goal.LEARNER, "d", true);
        changes.stop(new RequestFailedException(RequestFailure.STOPPED));
        assertThat(errorOf(stopped)).isEqualTo(RequestFailure.STOPPED);
    }

    @Test
    void a_new_voter_gets_the_vote_of_the_member_that_it_replaces_in_one_step() {
        CompletableFuture<List<GroupMember>> done = new CompletableFuture<>();
        changes.add(new Wish(3, Goal.VOTER, 2, "c", List.of()), true, 1000, done);
        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_LEARNER, 3) + " c");
        group.known.put(3L, new MemberInfo("c", 0));
        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));
        assertThat(group.proposed.get(1).changes())
                .containsExactly(new Change(ChangeType.ADD_VOTER, 3), new Change(ChangeType.REMOVE, 2));
        apply(ConfState.of(List.of(1L, 3L)));
        assertThat(done.getNow(List.of())).extracting(GroupMember::id).containsExactly(1L, 3L);
        assertThat(group.proposed).hasSize(2);
    }

    @Test
    void a_cancelled_replacement_takes_no_further_step_and_another_one_continues() {
        CompletableFuture<List<GroupMember>> stopped = new CompletableFuture<>();
        changes.add(new Wish(3, Goal.VOTER, 2, "c", List.of()), true, 1000, stopped);
        stopped.cancel(false);
        group.known.put(3L, new MemberInfo("c", 0));
        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));
        changes.tick(++now);
        assertThat(group.proposed).hasSize(1);
        assertThat(changes.isIdle()).isTrue();
        changes.add(new Wish(3, Goal.VOTER, 2, "c", List.of()), true, 1000, new CompletableFuture<>());
        assertThat(group.proposed.get(1).changes()).hasSize(2);
    }

    @Test
    void a_step_that_was_suggested_for_other_members_or_for_another_leader_is_refused() {
        List<GroupMember> basis = changes.members();
        Wish removal = new Wish(2, Goal.REMOVED, 0, "", basis);
        CompletableFuture<List<GroupMember>> onFollower = new CompletableFuture<>();
        changes.add(removal, false, 1000, onFollower);
        assertThat(errorOf(onFollower)).isEqualTo(RequestFailure.CHANGE_REFUSED);

        group.leads = true;
        group.confState = ConfState.of(List.of(1L, 2L, 3L));
        CompletableFuture<List<GroupMember>> late = new CompletableFuture<>();
        changes.add(removal, false, 1000, late);
        assertThat(errorOf(late)).isEqualTo(RequestFailure.CHANGE_REFUSED);
        assertThat(group.proposed).isEmpty();

        group.confState = ConfState.of(List.of(1L, 2L));
        CompletableFuture<List<GroupMember>> inTime = new CompletableFuture<>();
        changes.add(removal, false, 1000, inTime);
        assertThat(group.last()).startsWith("REMOVE 2");
        apply(ConfState.of(List.of(1L)));
        assertThat(inTime).isCompleted();
    }

    /** The leader refuses the step, because another change is not applied yet. That one makes the step outdated. */
    @Test
    void a_step_that_waits_for_another_change_is_refused_after_it() {
        group.leads = true;
        group.answer = Outcome.CONF_CHANGE_PENDING;
        CompletableFuture<List<GroupMember>> done = new CompletableFuture<>();
        changes.add(new Wish(2, Goal.REMOVED, 0, "", changes.members()), false, 1000, done);
        assertThat(done).isNotDone();
        group.answer = Outcome.ACCEPTED;
        apply(ConfState.of(List.of(1L, 2L, 3L)));
        assertThat(errorOf(done)).isEqualTo(RequestFailure.CHANGE_REFUSED);
    }

    @Test
    void a_member_that_has_moved_keeps_its_role() {
        group.known.put(2L, new MemberInfo("b", 0));
        var _ = ask(2, Goal.MOVED, "other", true);
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 2) + " other");
    }

    @Test
    void the_leader_tells_the_group_which_disk_a_member_has() {
        group.known.put(2L, new MemberInfo("b", 77));
        changes.tick(++now);
        assertThat(group.proposed).as("a follower leaves it to the leader").isEmpty();
        group.leads = true;
        changes.tick(++now);
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 2, 77) + " ");
    }

    /** A new group names the disks of all its members, one after the other. */
    @Test
    void the_next_disk_follows_as_soon_as_the_kernel_accepts_another_change() {
        group.leads = true;
        group.known.put(1L, new MemberInfo("a", 66));
        group.known.put(2L, new MemberInfo("b", 77));
        group.answer = Outcome.CONF_CHANGE_PENDING;
        changes.tick(++now);
        group.answer = Outcome.ACCEPTED;
        changes.tick(++now);
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 1, 66) + " ");
        assertThat(group.proposed)
                .as("refused once, and tried again at the next tick")
                .hasSize(2);

        group.confState = knowing(1, 66);
        changes.changed();
        assertThat(group.proposed)
                .as("the kernel does not know yet that this one is applied")
                .hasSize(2);
        changes.applied();
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 2, 77) + " ");
    }

    @Test
    void the_leader_tells_a_group_with_commands_the_incarnations_that_it_has_heard() {
        group.leads = true;
        group.known.put(1L, new MemberInfo("a", 0));
        group.known.put(2L, new MemberInfo("b", 0));
        changes.heard(2, 77);
        changes.applied();
        assertThat(group.proposed)
                .as("a group without commands has nothing to lose")
                .isEmpty();
        group.known.put(1L, new MemberInfo("a", 66));
        changes.heard(2, 77);
        changes.applied();
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 1, 66) + " ");
        apply(knowing(1, 66));
        assertThat(group.last()).isEqualTo(new Change(ChangeType.UPDATE, 2, 77) + " ");
    }

    @Test
    void a_member_that_returns_does_not_get_the_incarnation_that_it_had_at_its_removal() {
        group.leads = true;
        group.known.put(1L, new MemberInfo("a", 66));
        changes.heard(2, 77);
        group.leads = false;
        apply(ConfState.of(List.of(1L)));
        changes.heard(2, 77);

        group.leads = true;
        group.known.put(2L, new MemberInfo("b", 0));
        apply(knowing(1, 66));

        assertThat(group.proposed).isEmpty();
    }

    @Test
    void a_leader_that_has_an_incarnation_to_store_is_not_idle() {
        group.known.put(2L, new MemberInfo("b", 77));
        assertThat(changes.isIdle()).as("a follower").isTrue();

        group.leads = true;
        assertThat(changes.isIdle()).isFalse();

        group.confState = knowing(2, 77);
        assertThat(changes.isIdle()).isTrue();
    }

    @Test
    void a_request_waits_here_until_its_deadline() {
        var _ = ask(3, Goal.LEARNER, "c", true);
        assertThat(changes.hasNoRequests()).isFalse();

        changes.tick(1000);

        assertThat(changes.hasNoRequests()).isTrue();
    }

    @Test
    void no_request_waits_after_a_stop() {
        var _ = ask(3, Goal.LEARNER, "c", true);

        changes.stop(new RequestFailedException(RequestFailure.STOPPED));

        assertThat(changes.hasNoRequests()).isTrue();
    }

    @Test
    void a_step_is_not_proposed_again_within_an_election_timeout() {
        var _ = ask(3, Goal.LEARNER, "c", true);

        pass(ANSWER_TICKS);

        assertThat(group.proposed).hasSize(1);
    }

    @Test
    void the_refusal_of_an_earlier_step_does_not_count_for_the_last() {
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.LEARNER, "c", true);
        pass(ANSWER_TICKS + 1);

        group.refuse(0, Outcome.CONF_CHANGE_INVALID);

        assertThat(done).isNotDone();
    }

    @Test
    void a_late_refusal_does_not_bring_back_a_request_that_has_ended() {
        var _ = ask(3, Goal.LEARNER, "c", true);
        changes.tick(1000);

        group.refuse(0, Outcome.CONF_CHANGE_PENDING);

        assertThat(changes.hasNoRequests()).isTrue();
    }

    @Test
    void a_change_that_is_too_large_fails_at_once() {
        group.answer = Outcome.TOO_LARGE;

        assertThat(errorOf(ask(3, Goal.LEARNER, "c", true))).isEqualTo(RequestFailure.CHANGE_REFUSED);
    }

    @Test
    void the_patience_of_a_request_begins_with_its_first_refusal() {
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.REMOVED, "", false);
        pass(ANSWER_TICKS);
        group.answer = Outcome.CONF_CHANGE_PENDING;

        pass(2);

        assertThat(done).isNotDone();
    }

    @Test
    void the_patience_of_a_request_begins_again_when_another_change_is_applied() {
        group.answer = Outcome.CONF_CHANGE_PENDING;
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.REMOVED, "", false);
        pass(ANSWER_TICKS - 1);

        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));
        pass(ANSWER_TICKS - 1);

        assertThat(done).isNotDone();
    }

    @Test
    void a_replacement_is_not_complete_while_the_configuration_is_joint() {
        group.confState = ConfState.of(List.of(1L, 2L), List.of(3L));
        CompletableFuture<List<GroupMember>> done = new CompletableFuture<>();
        changes.add(new Wish(3, Goal.VOTER, 2, "", List.of()), true, 1000, done);

        apply(new ConfState(List.of(1L, 3L), List.of(1L, 2L), List.of(), List.of(), true));

        assertThat(done).isNotDone();
    }

    @Test
    void a_replacement_is_one_change_even_if_the_new_member_votes_already() {
        group.confState = ConfState.of(List.of(1L, 2L, 3L));

        changes.add(new Wish(3, Goal.VOTER, 2, "", List.of()), true, 1000, new CompletableFuture<>());

        assertThat(group.proposed.get(0).changes())
                .containsExactly(new Change(ChangeType.ADD_VOTER, 3), new Change(ChangeType.REMOVE, 2));
    }

    @Test
    void a_member_that_is_removed_while_it_is_being_added_does_not_come_back() {
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.VOTER, "c", true);
        group.known.put(3L, new MemberInfo("c", 0));
        apply(ConfState.of(List.of(1L, 2L), List.of(3L)));

        apply(ConfState.of(List.of(1L, 2L)));

        assertThat(errorOf(done)).isEqualTo(RequestFailure.CHANGE_REFUSED);
    }

    @Test
    void moving_a_member_that_the_group_does_not_have_adds_none() {
        assertThat(ask(3, Goal.MOVED, "c", true)).isCompleted();
        assertThat(group.proposed).isEmpty();
    }

    @Test
    void a_voter_that_is_to_be_a_learner_is_demoted() {
        var _ = ask(2, Goal.LEARNER, "", true);

        assertThat(group.last()).isEqualTo(new Change(ChangeType.ADD_LEARNER, 2) + " ");
    }

    /** A refusal would say that the step has had no effect. */
    @Test
    void an_outdated_step_that_may_be_in_the_log_times_out() {
        group.leads = true;
        CompletableFuture<List<GroupMember>> done = new CompletableFuture<>();
        changes.add(new Wish(2, Goal.REMOVED, 0, "", changes.members()), false, 1000, done);

        group.leads = false;
        pass(ANSWER_TICKS + 1);

        assertThat(errorOf(done)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_state_that_forgets_addresses_does_not_fill_the_log() {
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.MOVED, "other", true);

        IntStream.range(0, 100).forEach(any -> apply(group.confState));

        assertThat(group.proposed).hasSize(33);
        assertThat(errorOf(done)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void the_answer_lists_voters_and_learners_by_their_unsigned_ids_and_no_replica() {
        group.confState = ConfState.of(List.of(2L, -5L), List.of(1L, 3L));
        group.known.put(3L, new MemberInfo(ReplicaMark.stored("c", true), 0));

        assertThat(ask(2, Goal.VOTER, "", false).getNow(List.of()))
                .extracting(GroupMember::id)
                .containsExactly(1L, 2L, -5L);
    }

    @Test
    void a_member_judges_no_request_before_it_has_caught_up() {
        group.catchesUp = false;
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.REMOVED, "", false);
        assertThat(done).isNotDone();

        group.catchesUp = true;
        changes.retry();

        assertThat(done).isCompleted();
    }

    @Test
    void a_request_of_a_member_that_never_catches_up_says_so() {
        group.catchesUp = false;
        CompletableFuture<List<GroupMember>> done = ask(3, Goal.REMOVED, "", false);

        changes.tick(1000);

        assertThat(errorOf(done)).isEqualTo(RequestFailure.TIMEOUT);
        assertThatThrownBy(done::join).hasMessageEndingWith("this member has no leader, or lags behind the leader");
    }

    @Test
    void a_request_that_waits_for_an_election_timeout_logs_its_reason_once() {
        group.hindrance = Optional.of(new Hindrance(Hindrance.Reason.BEHIND, 3));
        var _ = ask(3, Goal.LEARNER, "c", true);

        pass(ANSWER_TICKS - 1);
        assertThat(group.logged).isEmpty();
        pass(ANSWER_TICKS);
        assertThat(group.logged).containsExactly("member 3 has not caught up");
    }

    @Test
    void an_impatient_request_fails_with_the_reason_of_the_leader() {
        group.hindrance = Optional.of(new Hindrance(Hindrance.Reason.BEHIND, 3));
        CompletableFuture<List<GroupMember>> done = ask(2, Goal.REMOVED, "", false);

        pass(ANSWER_TICKS);

        assertThat(errorOf(done)).isEqualTo(RequestFailure.NOT_READY);
        assertThatThrownBy(done::join).hasMessageEndingWith("member 3 has not caught up");
    }

    @Test
    void reasons_that_take_turns_are_logged_once_each() {
        group.hindrance = Optional.of(new Hindrance(Hindrance.Reason.BEHIND, 3));
        var _ = ask(3, Goal.LEARNER, "c", true);
        pass(ANSWER_TICKS);

        for (int tick = 0; tick < 6; tick++) {
            group.hindrance =
                    Optional.of(new Hindrance(tick % 2 == 0 ? Hindrance.Reason.SILENT : Hindrance.Reason.BEHIND, 3));
            pass(1);
        }

        assertThat(group.logged).hasSize(2).doesNotHaveDuplicates();
    }
}

package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.group.Writes.Answer;
import dev.keelraft.host.internal.group.Writes.Attempt;
import dev.keelraft.host.internal.group.Writes.Obstacle;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.state.Execution;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.model.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The writes of one member. The log is a list, and the state machine is a real one. */
class WritesTest {
    private static final int ELECTION_TICKS = 10;
    private static final int VALUE_BYTES = 10;

    private final FakeLeader leader = new FakeLeader();
    private final Writes writes = new Writes(leader, new Random(1), () -> 0, new Timing(1_000, ELECTION_TICKS, 30, 30));

    /** A proposed command, as the log gets it. */
    private record Command(byte[] data) {
        boolean isRegistration() {
            return data[0] == 2;
        }

        CommandName name() {
            ByteBuffer in = ByteBuffer.wrap(data).position(1);
            return new CommandName(in.getLong(), in.getLong(), in.getLong());
        }

        long appliedIndex() {
            return ByteBuffer.wrap(data).getLong(25);
        }

        boolean writes(String key) {
            byte[] put = Store.put(key, VALUE_BYTES);
            return Arrays.equals(data, 25, data.length, put, 0, put.length);
        }
    }

    /** Keeps what is proposed, and answers as the test says. */
    private static final class FakeLeader implements Writes.Proposer {
        private record Proposed(Command command, Answer answer) {}

        private final List<Proposed> proposals = new ArrayList<>();
        private final ReplicatedState state = SingleMember.emptyStore();
        private long index;

        /** The answer that every proposal gets at once, unless the leader is silent. */
        private Attempt atOnce = Attempt.NOT_ACCEPTED;

        private boolean silent;

        private boolean hasLeader = true;
        private Optional<Obstacle> obstacle = Optional.empty();

        @Override
        public void propose(byte[] data, Answer answer) {
            proposals.add(new Proposed(new Command(data), answer));
            if (!silent) {
                answer.attempted(atOnce);
            }
        }

        @Override
        public boolean canPropose() {
            return hasLeader;
        }

        @Override
        public Optional<Obstacle> obstacle() {
            return obstacle;
        }

        @Override
        public long appliedTerm() {
            return 1;
        }

        @Override
        public boolean leadsIn(long term) {
            return term == 1;
        }

        @Override
        public long appliedIndex() {
            return index;
        }

        Command last() {
            return proposals.get(proposals.size() - 1).command;
        }

        Execution apply(Command command) {
            return state.execute(Entry.normal(1, ++index, command.data));
        }

        @Override
        public byte[] encodeRegistration(CommandName name, long appliedIndex) {
            return state.encodeRegistration(name, appliedIndex);
        }

        /** Returns how often each key was written. */
        Map<String, Long> written() {
            return ((Store) state.view()).writes();
        }
    }

    private void tick(long nowNanos) {
        writes.tick(nowNanos);
        writes.flush();
    }

    private void leaderChanged() {
        writes.leaderChanged();
        writes.flush();
    }

    private CompletableFuture<Object> add(String key) {
        return add(key, VALUE_BYTES);
    }

    private CompletableFuture<Object> add(String key, int valueBytes) {
        CompletableFuture<Object> future = new CompletableFuture<>();
        byte[] command = Store.put(key, valueBytes);
        writes.add(new Write(Proposal.of(command), command.length, 0, 1_000, future), 0);
        writes.flush();
        return future;
    }

    /** Adds a write whose answer does not matter. */
    private void start(String key) {
        var _ = add(key);
    }

    /** Tells the writes what has become of a command, without applying it. */
    private void refuse(CommandName name, Outcome.Kind kind) {
        writes.applied(new Execution(name.session(), name.sequence(), kind, null, null));
        writes.flush();
    }

    private void commit(Command command) {
        writes.applied(leader.apply(command));
        writes.flush();
    }

    /** Opens the session. From then on, every proposal is in the log. */
    private void register() {
        leader.atOnce = Attempt.IN_LOG;
        leaderChanged();
        commit(leader.last());
    }

    private static RequestFailure errorOf(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        Throwable thrown = catchThrowable(future::join);
        assertThat(thrown).isInstanceOf(CompletionException.class);
        return ((RequestFailedException) Objects.requireNonNull(thrown.getCause())).failure();
    }

    @Test
    void a_caller_that_changes_its_answer_does_not_change_what_the_session_keeps() {
        CompletableFuture<Object> write = add("a");
        register();
        Command command = leader.last();
        commit(command);
        byte[] answer = ((byte[]) write.join()).clone();

        Arrays.fill((byte[]) write.join(), (byte) 0x55);

        assertThat(leader.apply(command).result()).isEqualTo(answer);
    }

    @Test
    void nothing_is_proposed_before_the_session_is_open() {
        CompletableFuture<Object> write = add("a");
        assertThat(leader.proposals).allMatch(proposed -> proposed.command.isRegistration());
        leader.proposals.clear();
        register();
        assertThat(leader.proposals).hasSize(2);
        assertThat(leader.last().writes("a")).isTrue();
        commit(leader.last());
        assertThat(Store.writesIn((byte[]) write.join())).isEqualTo(1);
    }

    @Test
    void a_write_is_proposed_until_it_is_accepted_and_again_when_the_leader_changes() {
        register();
        leader.atOnce = Attempt.NOT_ACCEPTED;
        CompletableFuture<Object> write = add("a");
        tick(0);
        tick(0);
        assertThat(leader.proposals).as("one attempt, and one each tick").hasSize(1 + 3);
        leader.atOnce = Attempt.IN_LOG;
        tick(0);
        tick(0);
        assertThat(leader.proposals).as("it is in the log").hasSize(1 + 4);

        leaderChanged();

        assertThat(leader.proposals).hasSize(1 + 5);
        assertThat(write).isNotDone();
    }

    @Test
    void all_copies_of_a_write_have_one_name_and_are_executed_once() {
        register();
        CompletableFuture<Object> write = add("a");
        Command first = leader.last();
        leaderChanged();
        Command second = leader.last();
        assertThat(second.name()).isEqualTo(first.name());

        commit(first);
        commit(second);

        assertThat(Store.writesIn((byte[]) write.join())).isEqualTo(1);
        assertThat(leader.written()).containsExactly(Map.entry("a", 1L));
    }

    @Test
    void an_answer_to_an_earlier_attempt_does_not_count_for_the_last() {
        register();
        leader.silent = true;
        CompletableFuture<Object> write = add("a");
        Answer early = leader.proposals.get(1).answer;
        leaderChanged();
        early.attempted(Attempt.TOO_LARGE);
        assertThat(write).isNotDone();

        early.attempted(Attempt.NOT_ACCEPTED);
        tick(0);

        assertThat(leader.proposals).as("the last attempt is still out").hasSize(3);
    }

    @Test
    void an_attempt_without_an_answer_is_not_repeated_and_lost_ones_are_repeated_ever_later() {
        register();
        leader.silent = true;
        start("a");
        IntStream.range(0, 5 * ELECTION_TICKS).forEach(any -> tick(0));
        assertThat(leader.proposals).hasSize(2);

        List<Integer> pauses = new ArrayList<>();
        for (int count = 2; count < 8; count++) {
            leader.proposals.get(count - 1).answer.attempted(Attempt.UNKNOWN);
            int ticks = 0;
            for (; leader.proposals.size() == count; ticks++) {
                tick(0);
            }
            pauses.add(ticks);
        }

        assertThat(pauses).containsExactly(1, 2, 4, 8, ELECTION_TICKS, ELECTION_TICKS);
    }

    @Test
    void the_lowest_pending_sequence_acknowledges_all_before_it() {
        register();
        start("a");
        Command a = leader.last();
        start("b");
        assertThat(leader.last().name().acknowledgedBelow()).isEqualTo(a.name().sequence());
        commit(a);
        start("c");
        assertThat(leader.last().name().acknowledgedBelow()).isEqualTo(a.name().sequence() + 1);
    }

    @Test
    void at_the_deadline_a_write_that_no_leader_accepted_has_no_leader_and_others_time_out() {
        CompletableFuture<Object> unregistered = add("z");
        tick(1_000);
        assertThat(errorOf(unregistered)).isEqualTo(RequestFailure.NO_LEADER);

        register();
        leader.atOnce = Attempt.UNKNOWN;
        CompletableFuture<Object> maybe = add("b");
        leader.atOnce = Attempt.NOT_ACCEPTED;
        CompletableFuture<Object> never = add("a");
        tick(999);
        assertThat(never).isNotDone();
        assertThat(maybe).isNotDone();

        tick(1_000);

        assertThat(errorOf(never)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(errorOf(maybe))
                .as("the earlier attempt may have reached the log")
                .isEqualTo(RequestFailure.TIMEOUT);
        assertThat(writes.size()).isZero();
    }

    @Test
    void without_a_leader_nothing_is_proposed_and_nothing_may_be_executed() {
        register();
        leader.hasLeader = false;
        CompletableFuture<Object> write = add("a");
        tick(0);
        assertThat(leader.proposals).hasSize(1);
        tick(1_000);
        assertThat(errorOf(write)).isEqualTo(RequestFailure.NO_LEADER);
    }

    @Test
    void a_full_leader_fails_a_write_at_once() {
        register();
        leader.atOnce = Attempt.LEADER_FULL;
        assertThat(errorOf(add("a"))).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }

    @Test
    void a_write_that_may_be_in_a_log_is_proposed_until_it_is_applied() {
        register();
        leader.atOnce = Attempt.UNKNOWN;
        CompletableFuture<Object> write = add("a");
        leader.atOnce = Attempt.LEADER_FULL;
        tick(0);
        leader.atOnce = Attempt.NOT_ACCEPTED;
        for (int i = 0; i < 2 * ELECTION_TICKS; i++) {
            tick(0);
        }
        assertThat(write).isNotDone();
        leader.atOnce = Attempt.IN_LOG;
        tick(0);
        commit(leader.last());
        assertThat(write).isCompleted();
    }

    @Test
    void a_transfer_of_the_leadership_fails_no_write() {
        register();
        leader.atOnce = Attempt.NOT_ACCEPTED;
        CompletableFuture<Object> write = add("a");
        for (int i = 0; i < 2 * ELECTION_TICKS; i++) {
            tick(0);
        }
        assertThat(write).isNotDone();
        leader.atOnce = Attempt.IN_LOG;
        leaderChanged();
        commit(leader.last());
        assertThat(write).isCompleted();
    }

    /** Checks how an obstacle fails a write that is in no log, one that may be in a log, and a new one. */
    private void assertObstacle(Obstacle obstacle, RequestFailure notExecuted, Optional<RequestFailure> unknown) {
        leader.obstacle = Optional.empty();
        leader.hasLeader = true;
        leader.atOnce = Attempt.IN_LOG;
        CompletableFuture<Object> inLog = add("in the log");
        Command copy = leader.last();
        leader.atOnce = Attempt.NOT_ACCEPTED;
        CompletableFuture<Object> untaken = add("untaken");
        leader.hasLeader = false;
        leader.obstacle = Optional.of(obstacle);

        CompletableFuture<Object> comes = add("comes");
        assertThat(errorOf(comes)).as("at once").isEqualTo(notExecuted);
        assertThat(untaken).isNotDone();
        tick(0);

        assertThat(errorOf(untaken)).as("with a tick").isEqualTo(notExecuted);
        if (unknown.isPresent()) {
            assertThat(errorOf(inLog)).isEqualTo(unknown.get());
        } else {
            assertThat(inLog).isNotDone();
            commit(copy);
            assertThat(inLog).isCompleted();
        }
        assertThat(writes.size()).isZero();
    }

    @Test
    void an_obstacle_fails_waiting_writes_and_new_ones_at_once() {
        register();
        assertObstacle(Obstacle.NO_LEADER, RequestFailure.NO_LEADER, Optional.of(RequestFailure.LEADER_FAILED));
        assertObstacle(Obstacle.DISK_FULL, RequestFailure.NO_SPACE, Optional.empty());
        assertObstacle(Obstacle.DISK_REMAINS_FULL, RequestFailure.NO_SPACE, Optional.of(RequestFailure.APPLY_STALLED));
        assertObstacle(
                Obstacle.DISK_STALLED, RequestFailure.TOO_MANY_REQUESTS, Optional.of(RequestFailure.APPLY_STALLED));
    }

    @Test
    void no_obstacle_ends_the_registration() {
        CompletableFuture<Object> waiting = add("a");
        for (Obstacle obstacle : Obstacle.values()) {
            leader.obstacle = Optional.of(obstacle);
            tick(0);
        }
        assertThat(errorOf(waiting)).as("it waits for the session").isEqualTo(RequestFailure.NO_LEADER);
        leader.obstacle = Optional.empty();
        for (Attempt answer : List.of(Attempt.LEADER_FULL, Attempt.NOT_ACCEPTED)) {
            leader.atOnce = answer;
            for (int i = 0; i < ELECTION_TICKS; i++) {
                tick(1_000_000);
            }
        }
        assertThat(leader.last().isRegistration()).isTrue();

        register();

        assertThat(add("b")).isNotDone();
        commit(leader.last());
        assertThat(leader.written()).containsOnlyKeys("b");
    }

    @Test
    void a_write_that_was_given_up_is_never_executed_later() {
        register();
        CompletableFuture<Object> late = add("a");
        Command copy = leader.last();
        tick(1_000);
        assertThat(errorOf(late)).isEqualTo(RequestFailure.TIMEOUT);
        start("b");
        commit(leader.last());

        commit(copy);

        assertThat(leader.written()).containsOnlyKeys("b");
    }

    @Test
    void a_write_that_is_too_large_fails_at_once() {
        register();
        leader.atOnce = Attempt.TOO_LARGE;
        assertThat(errorOf(add("a"))).isEqualTo(RequestFailure.TOO_LARGE);
        assertThat(writes.size()).isZero();
    }

    @Test
    void a_write_that_is_too_large_for_the_next_leader_waits_and_holds_up_no_other() {
        register();
        CompletableFuture<Object> large = add("large");
        leader.atOnce = Attempt.TOO_LARGE;
        writes.leaderChanged();
        writes.flush();
        leader.atOnce = Attempt.IN_LOG;
        int before = leader.proposals.size();

        CompletableFuture<Object> small = add("small");
        commit(leader.proposals.get(before).command);

        assertThat(small).isCompleted();
        assertThat(large).as("the last leader may have it").isNotDone();
    }

    @Test
    void the_bytes_of_pending_writes_are_bounded() {
        register();

        CompletableFuture<Object> last = new CompletableFuture<>();
        for (int i = 0; !last.isDone(); i++) {
            last = add("k" + i, 1 << 20);
        }
        assertThat(errorOf(last)).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        assertThat(writes.size()).isBetween(60, 63);
        commit(leader.proposals.get(1).command);
        assertThat(add("fits", 1 << 20)).isNotDone();
    }

    @Test
    void a_forgotten_session_is_replaced_and_its_pending_writes_time_out() {
        register();
        long before = leader.last().name().session();
        CompletableFuture<Object> pending = add("a");

        refuse(leader.last().name(), Outcome.Kind.UNKNOWN_SESSION);

        assertThat(errorOf(pending)).isEqualTo(RequestFailure.TIMEOUT);
        assertThat(leader.last().name().session()).isNotEqualTo(before);
        assertThat(leader.last().isRegistration()).isTrue();
        assertThat(leader.last().appliedIndex()).isEqualTo(leader.index);
        CompletableFuture<Object> next = add("b");
        commit(leader.last());
        commit(leader.last());
        assertThat(Store.writesIn((byte[]) next.join())).isEqualTo(1);
    }

    @Test
    void a_full_session_makes_a_write_wait() {
        register();
        CompletableFuture<Object> write = add("a");
        refuse(leader.last().name(), Outcome.Kind.SESSION_FULL);
        assertThat(write).isNotDone();
        tick(0);
        commit(leader.last());
        assertThat(write).isCompleted();
    }

    @Test
    void outcomes_of_other_sessions_are_ignored() {
        register();
        CompletableFuture<Object> write = add("a");
        CommandName name = leader.last().name();
        refuse(new CommandName(leader.last().name().session() + 1, name.sequence(), 0), Outcome.Kind.UNKNOWN_SESSION);
        assertThat(write).isNotDone();
    }

    @Test
    void a_stop_fails_all_writes() {
        CompletableFuture<Object> waiting = add("a");
        writes.stop(new RequestFailedException(RequestFailure.STOPPED));
        assertThat(errorOf(waiting)).isEqualTo(RequestFailure.STOPPED);
        assertThat(writes.size()).isZero();
    }
}

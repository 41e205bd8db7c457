package dev.keelraft.host.internal.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.group.Writes.Attempt;
import dev.keelraft.host.internal.group.Writes.Obstacle;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.state.Command;
import dev.keelraft.host.internal.state.Execution;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What keeps a command from leaving: its term, the bounds of bytes, a late registration, or its own encoding. */
class WriteLimitsTest implements Writes.Proposer {
    private static final long TERM = 3;
    private static final long DEADLINE = 1_000;

    /** The one byte of each proposed entry. */
    private final List<Integer> proposed = new ArrayList<>();

    private final Writes writes = new Writes(this, new Random(1), () -> 0, new Timing(1_000, 10, 30, 30));
    private Attempt attempt = Attempt.IN_LOG;
    private Optional<Obstacle> obstacle = Optional.empty();
    private long leadingTerm = TERM;
    private long appliedTerm = TERM;
    private long session;

    private boolean mayRegisterLater;

    @Override
    public void propose(byte[] data, Writes.Answer answer) {
        proposed.add((int) data[0]);
        answer.attempted(attempt);
    }

    @Override
    public byte[] encodeRegistration(CommandName name, long appliedIndex) {
        session = name.session();
        return new byte[] {0};
    }

    @Override
    public boolean canPropose() {
        return true;
    }

    @Override
    public Optional<Obstacle> obstacle() {
        return obstacle;
    }

    @Override
    public long appliedIndex() {
        return 0;
    }

    @Override
    public long appliedTerm() {
        return appliedTerm;
    }

    @Override
    public boolean leadsIn(long term) {
        return term == leadingTerm;
    }

    @Override
    public boolean mayRegisterLater() {
        return mayRegisterLater;
    }

    private CompletableFuture<Object> add(Command command, long bytes, long term, long deadline) {
        CompletableFuture<Object> future = new CompletableFuture<>();
        writes.add(new Write(command, bytes, term, deadline, future), 0);
        writes.flush();
        return future;
    }

    private void tick(long nowNanos) {
        writes.tick(nowNanos);
        writes.flush();
    }

    private void leaderChanged() {
        writes.leaderChanged();
        writes.flush();
    }

    private CompletableFuture<Object> add(long bytes) {
        return add(name -> new byte[] {(byte) name.sequence()}, bytes, 0, DEADLINE);
    }

    private CompletableFuture<Object> addInTerm() {
        return add(name -> new byte[] {(byte) name.sequence()}, 1, TERM, DEADLINE);
    }

    private void apply(long sequence, Outcome.Kind kind, @Nullable Object result) {
        writes.applied(new Execution(session, sequence, kind, result, null));
        writes.flush();
    }

    /** Opens the session. The first command has the sequence 2. */
    private void register() {
        leaderChanged();
        proposed.clear();
        apply(1, Outcome.Kind.REGISTERED, null);
    }

    private static Throwable thrownBy(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        return requireNonNull(catchThrowable(future::join).getCause());
    }

    private static RequestFailure failureOf(CompletableFuture<?> future) {
        return ((RequestFailedException) thrownBy(future)).failure();
    }

    // Commands that are bound to a term

    @Test
    void a_command_of_a_past_term_is_never_proposed() {
        register();
        leadingTerm = TERM + 1;

        assertThat(failureOf(addInTerm())).isEqualTo(RequestFailure.LEADER_CHANGED);
        assertThat(proposed).isEmpty();
    }

    @Test
    void a_command_in_the_log_of_a_past_term_gets_no_copy_and_waits_for_its_result() {
        register();
        CompletableFuture<Object> command = addInTerm();
        leadingTerm = 0;

        leaderChanged();
        tick(0);

        assertThat(proposed).containsExactly(2);
        assertThat(command).isNotDone();
    }

    @Test
    void an_entry_of_a_later_term_fails_only_the_commands_that_are_bound() {
        register();
        CompletableFuture<Object> bound = addInTerm();
        CompletableFuture<Object> free = add(1);
        appliedTerm = TERM + 1;

        tick(0);

        assertThat(failureOf(bound)).isEqualTo(RequestFailure.LEADER_CHANGED);
        assertThat(free).isNotDone();
    }

    /** The snapshot may have executed the command, so the failure must not say that it had no effect. */
    @Test
    void after_a_snapshot_the_fate_of_a_bound_command_is_unknown_if_it_was_in_a_log() {
        register();
        CompletableFuture<Object> inLog = addInTerm();
        attempt = Attempt.NOT_ACCEPTED;
        CompletableFuture<Object> refused = addInTerm();
        leadingTerm = 0;

        writes.installed();
        writes.flush();

        assertThat(failureOf(inLog)).isEqualTo(RequestFailure.TIMEOUT);
        assertThat(failureOf(refused)).isEqualTo(RequestFailure.LEADER_CHANGED);
    }

    // The session

    @Test
    void a_host_with_many_groups_opens_a_session_only_for_a_command() {
        mayRegisterLater = true;
        tick(0);
        assertThat(proposed).isEmpty();

        var _ = add(1);
        var _ = add(1);

        assertThat(proposed).containsExactly(0);
    }

    @Test
    void a_session_that_is_not_open_keeps_a_group_busy_unless_it_may_be_opened_later() {
        assertThat(writes.isIdle()).isFalse();
        mayRegisterLater = true;
        assertThat(writes.isIdle()).isTrue();
    }

    @Test
    void a_command_keeps_a_group_busy_until_it_has_its_result() {
        mayRegisterLater = true;
        var _ = add(1);
        assertThat(writes.isIdle()).as("it waits for the session").isFalse();
        register();
        assertThat(writes.isIdle()).as("it is in the log").isFalse();

        apply(2, Outcome.Kind.EXECUTED, "result");

        assertThat(writes.isIdle()).isTrue();
    }

    @Test
    void a_command_that_the_session_has_given_up_times_out_at_once() {
        register();
        CompletableFuture<Object> command = add(1);

        apply(2, Outcome.Kind.NOT_EXECUTED, null);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_command_without_a_result_names_the_mistake() {
        register();
        CompletableFuture<Object> command = add(1);

        apply(2, Outcome.Kind.EXECUTED, null);

        assertThat(thrownBy(command)).hasMessageContaining("has executed the command, and returned no result");
    }

    @Test
    void a_command_whose_session_is_in_the_log_and_not_applied_fails_because_this_member_is_behind() {
        leaderChanged();
        CompletableFuture<Object> command = add(1);

        tick(DEADLINE);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.NOT_READY);
    }

    // Bounds

    @Test
    void the_commands_that_wait_for_the_session_count_for_the_bound() {
        IntStream.range(0, WaitingWrites.MAX_COMMANDS)
                .forEach(any -> assertThat(add(0)).isNotDone());

        assertThat(failureOf(add(0))).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }

    @Test
    void one_command_alone_may_exceed_the_bound_of_bytes() {
        assertThat(add(WaitingWrites.MAX_BYTES + 1)).isNotDone();
    }

    @Test
    void the_bytes_of_a_command_that_has_never_left_are_free_after_its_deadline() {
        var _ = add(WaitingWrites.MAX_BYTES - 1);
        tick(DEADLINE);
        var _ = add(1);

        assertThat(add(WaitingWrites.MAX_BYTES - 1)).isNotDone();
    }

    @Test
    void a_command_in_the_log_keeps_its_place_in_the_window_after_its_deadline() {
        register();
        var _ = add(Window.SHARED_BYTES);
        var _ = add(name -> new byte[] {9}, 1, 0, 2 * DEADLINE);

        tick(DEADLINE);
        assertThat(proposed).containsExactly(2);

        apply(2, Outcome.Kind.EXECUTED, "too late");
        assertThat(proposed).containsExactly(2, 9);
    }

    @Test
    void a_command_that_is_held_back_until_its_deadline_was_one_too_many() {
        register();

        var _ = add(name -> new byte[] {9}, Window.SHARED_BYTES, 0, 2 * DEADLINE);
        CompletableFuture<Object> heldBack = add(1);

        tick(DEADLINE);

        assertThat(failureOf(heldBack)).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }

    @Test
    void a_command_that_waits_for_a_full_disk_ends_at_its_deadline() {
        register();
        CompletableFuture<Object> command = add(1);
        obstacle = Optional.of(Obstacle.DISK_FULL);

        tick(DEADLINE);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_command_that_is_too_large_says_how_large_it_may_be() {
        assertThat(Writes.tooLarge(11, 10)).hasMessageEndingWith("it has 11 bytes, and the limit for an entry is 10");
    }

    // Encoding

    @Test
    void a_command_that_cannot_be_encoded_costs_only_itself() {
        register();
        RuntimeException defect = new IllegalArgumentException("a defect");

        CompletableFuture<Object> command = add(
                name -> {
                    throw defect;
                },
                1,
                0,
                DEADLINE);

        assertThat(thrownBy(command)).isSameAs(defect);
        assertThat(writes.size()).isZero();
    }

    @Test
    void a_command_that_cannot_be_encoded_a_second_time_may_have_been_executed() {
        register();
        Iterator<byte[]> once = List.of(new byte[1]).iterator();
        CompletableFuture<Object> command = add(name -> once.next(), 1, 0, DEADLINE);

        leaderChanged();

        assertThat(failureOf(command)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_lack_of_memory_in_an_encoding_is_no_failure_of_one_command() {
        register();

        assertThatThrownBy(() -> add(
                        name -> {
                            throw new OutOfMemoryError("planned");
                        },
                        1,
                        0,
                        DEADLINE))
                .hasMessage("planned");
    }
}

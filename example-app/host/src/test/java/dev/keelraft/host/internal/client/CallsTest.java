package dev.keelraft.host.internal.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.RequestFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final long SESSION = 77;

    private record Sent(int connection, Request request) {}

    /** The member at each connection; 0 for none. */
    private final long[] members = {1, 2, 3};

    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private final List<Integer> reconnected = new ArrayList<>();
    private boolean isRefused;
    private long nanos;

    private final Calls calls = new Calls(
            new Calls.Wire() {
                @Override
                public int count() {
                    return members.length;
                }

                @Override
                public long memberAt(int connection) {
                    return members[connection];
                }

                @Override
                public boolean send(int connection, Request request) {
                    return members[connection] != 0 && sent.add(new Sent(connection, request));
                }

                @Override
                public void reconnect(int connection) {
                    reconnected.add(connection);
                }

                @Override
                public String troubles() {
                    return "; the troubles";
                }

                @Override
                public boolean isRefused() {
                    return isRefused;
                }
            },
            () -> nanos,
            1000);

    private CompletableFuture<byte[]> add(Request.Kind kind, int bytes) {
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        calls.add(1, kind, new byte[bytes], TIMEOUT, future);
        return future;
    }

    /** Adds a command, and opens the session if the client asks for one. */
    private CompletableFuture<byte[]> propose() {
        CompletableFuture<byte[]> future = add(Request.Kind.COMMAND, 1);
        if (!sent.isEmpty() && sent.getLast().request.kind() == Request.Kind.OPEN) {
            Sent open = sent.removeLast();
            calls.answered(
                    open.connection,
                    new Answer(
                            open.request.id(),
                            Answer.DONE,
                            0,
                            ByteBuffer.allocate(8).putLong(SESSION).array()));
        }
        return future;
    }

    private void answer(Sent copy, long leader) {
        calls.answered(copy.connection, new Answer(copy.request.id(), Answer.DONE, leader, new byte[0]));
    }

    private void fail(Sent copy, RequestFailure failure) {
        calls.answered(copy.connection, Answer.failed(copy.request.id(), failure, "there"));
    }

    private void pass(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
        calls.tick();
    }

    private static RequestFailure failureOf(CompletableFuture<?> future) {
        assertThat(future).isCompletedExceptionally();
        return ((RequestFailedException)
                        requireNonNull(catchThrowable(future::join).getCause()))
                .failure();
    }

    @Test
    void a_copy_has_the_same_name_and_goes_to_the_next_member_after_a_break_a_failure_or_silence() {
        CompletableFuture<byte[]> command = propose();
        members[0] = 0;
        calls.lost(0);
        members[0] = 1;
        fail(sent.getLast(), RequestFailure.STOPPED);
        pass(100);
        pass(2_100);

        assertThat(sent).extracting(Sent::connection).containsExactly(0, 1, 2, 0);
        assertThat(sent)
                .extracting(copy -> copy.request.session() + "/" + copy.request.id())
                .containsOnly("77/1");
        answer(List.copyOf(sent).get(2), 0);
        assertThat(command).as("with the answer to an earlier copy").isCompleted();
    }

    @Test
    void a_new_connection_sends_what_waits_and_opens_no_second_session() {
        Arrays.fill(members, 0);
        var _ = add(Request.Kind.COMMAND, 1);
        members[1] = 2;

        calls.connected();
        calls.connected();

        assertThat(sent).extracting(copy -> copy.request.kind()).containsExactly(Request.Kind.OPEN);
    }

    @Test
    void a_command_acknowledges_only_what_no_caller_waits_for() {
        List<CompletableFuture<byte[]>> commands = List.of(propose(), propose());
        Sent first = sent.remove();
        answer(sent.remove(), 0);
        var _ = propose();
        assertThat(sent.getLast().request.acknowledgedBelow()).isEqualTo(first.request.id());

        answer(first, 0);
        var _ = propose();

        assertThat(sent.getLast().request.acknowledgedBelow())
                .isEqualTo(sent.getFirst().request.id());
        assertThat(commands).allMatch(CompletableFuture::isDone);
    }

    @Test
    void new_requests_go_to_the_leader_that_an_answer_names() {
        var _ = propose();
        answer(sent.remove(), 3);

        var _ = propose();

        assertThat(sent.remove().connection).isEqualTo(2);
    }

    @Test
    void a_failure_says_that_the_command_has_no_effect_only_if_each_copy_was_refused() {
        CompletableFuture<byte[]> refused = propose();
        CompletableFuture<byte[]> unknown = propose();
        fail(sent.remove(), RequestFailure.NO_LEADER);
        fail(sent.remove(), RequestFailure.LEADER_FAILED);
        pass(100);
        while (!sent.isEmpty()) {
            fail(sent.remove(), RequestFailure.NO_LEADER);
        }

        pass(10_000);

        assertThat(failureOf(refused)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(failureOf(unknown)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void an_expired_session_fails_all_commands_until_the_user_renews_it() {
        List<CompletableFuture<byte[]>> commands = new ArrayList<>(List.of(propose(), propose()));
        fail(sent.remove(), RequestFailure.SESSION_EXPIRED);
        sent.clear();
        commands.add(add(Request.Kind.COMMAND, 1));
        pass(100);

        assertThat(commands).extracting(CallsTest::failureOf).containsOnly(RequestFailure.SESSION_EXPIRED);
        assertThat(sent).isEmpty();
        assertThat(add(Request.Kind.READ, 1)).isNotDone();

        calls.renewSession(1);
        CompletableFuture<byte[]> next = add(Request.Kind.COMMAND, 1);
        calls.renewSession(1);
        assertThat(next).isNotDone();
        assertThat(sent).extracting(copy -> copy.request.kind()).containsExactly(Request.Kind.READ, Request.Kind.OPEN);
    }

    @Test
    void without_members_a_request_fails_in_time_or_at_once_if_all_refuse_the_client() {
        Arrays.fill(members, 0);
        CompletableFuture<byte[]> late = propose();
        pass(9_000);
        assertThat(late).isNotDone();
        CompletableFuture<byte[]> refused = propose();
        pass(1_000);
        assertThat(refused).isNotDone();
        isRefused = true;
        pass(100);

        assertThat(List.of(late, refused)).extracting(CallsTest::failureOf).containsOnly(RequestFailure.NOT_READY);
        assertThatThrownBy(late::join).hasMessageEndingWith("no member has answered; the troubles");
    }

    @Test
    void the_requests_that_wait_are_bounded_in_bytes_and_number() {
        assertThat(add(Request.Kind.READ, 1000)).isNotDone();
        assertThat(failureOf(add(Request.Kind.READ, 1))).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        IntStream.range(1, Calls.MAX_CALLS)
                .forEach(any -> assertThat(add(Request.Kind.READ, 0)).isNotDone());
        assertThat(failureOf(add(Request.Kind.READ, 0))).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }

    /** In a new session, the group would execute the copy a second time. */
    @Test
    void renewing_a_session_that_has_not_expired_moves_no_command_to_another_session() {
        var _ = propose();

        calls.renewSession(1);
        fail(sent.remove(), RequestFailure.LEADER_FAILED);
        pass(100);

        assertThat(sent)
                .extracting(copy -> copy.request.kind() + " " + copy.request.session())
                .containsExactly("COMMAND 77");
    }

    @Test
    void the_bytes_of_an_answered_request_no_longer_count() {
        var _ = add(Request.Kind.READ, 600);
        assertThat(add(Request.Kind.READ, 400)).isNotDone();

        answer(sent.remove(), 0);

        assertThat(add(Request.Kind.READ, 600)).isNotDone();
    }

    @Test
    void one_request_alone_may_exceed_the_bound_of_bytes() {
        assertThat(add(Request.Kind.READ, 1001)).isNotDone();
    }

    @Test
    void a_member_has_two_seconds_to_answer_however_long_the_client_was_idle() {
        pass(60_000);
        var _ = add(Request.Kind.READ, 1);

        pass(2_000);
        assertThat(sent).extracting(Sent::connection).containsExactly(0);
        pass(1);
        assertThat(sent).extracting(Sent::connection).containsExactly(0, 1);
    }

    @Test
    void a_silent_member_gets_no_second_copy_if_it_is_the_only_one() {
        members[1] = 0;
        members[2] = 0;
        var _ = add(Request.Kind.READ, 1);

        pass(2_100);

        assertThat(sent).hasSize(1);
    }

    @Test
    void the_end_of_another_connection_repeats_no_request() {
        var _ = propose();

        members[1] = 0;
        calls.lost(1);

        assertThat(sent).hasSize(1);
    }

    @Test
    void requests_stay_with_their_member_if_the_leader_has_no_connection() {
        var _ = propose();
        answer(sent.remove(), 4);

        var _ = propose();

        assertThat(sent.remove().connection).isZero();
    }

    @Test
    void a_rejected_request_fails_with_the_reason_and_is_not_repeated() {
        CompletableFuture<byte[]> read = add(Request.Kind.READ, 1);

        calls.answered(0, Answer.rejected(sent.remove().request.id(), "the query has thrown"));
        calls.lost(0);

        assertThat(read).isCompletedExceptionally();
        assertThatThrownBy(read::join).hasRootCauseMessage("the query has thrown");
        assertThat(sent).isEmpty();
    }

    @Test
    void a_command_that_is_too_large_fails_at_once() {
        CompletableFuture<byte[]> command = propose();

        fail(sent.remove(), RequestFailure.TOO_LARGE);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.TOO_LARGE);
    }

    @Test
    void a_command_that_is_too_large_for_one_member_waits_if_another_may_have_taken_it() {
        CompletableFuture<byte[]> command = propose();
        fail(sent.remove(), RequestFailure.LEADER_FAILED);
        pass(100);

        fail(sent.remove(), RequestFailure.TOO_LARGE);

        assertThat(command).isNotDone();
    }

    @Test
    void no_session_is_requested_after_the_last_command_has_given_up() {
        var _ = add(Request.Kind.COMMAND, 1);
        sent.clear();

        pass(10_000);

        assertThat(sent).isEmpty();
    }

    private CompletableFuture<byte[]> closeSession() {
        CompletableFuture<byte[]> closed = new CompletableFuture<>();
        calls.closeSession(1, TIMEOUT, closed);
        return closed;
    }

    @Test
    void closing_a_session_fails_its_commands_and_no_read() {
        CompletableFuture<byte[]> command = propose();
        CompletableFuture<byte[]> read = add(Request.Kind.READ, 1);

        var _ = closeSession();

        assertThat(failureOf(command)).isEqualTo(RequestFailure.SESSION_EXPIRED);
        assertThat(read).isNotDone();
    }

    @Test
    void the_group_hears_of_a_closed_session_and_the_next_command_opens_another() {
        var _ = propose();
        sent.clear();

        assertThat(closeSession()).isNotDone();
        var _ = add(Request.Kind.COMMAND, 1);

        assertThat(sent)
                .extracting(copy -> copy.request.kind() + " " + copy.request.session())
                .containsExactly("CLOSE 77", "OPEN 0");
    }

    @Test
    void a_session_that_was_never_opened_is_closed_at_once() {
        assertThat(closeSession()).isCompleted();
    }

    @Test
    void an_expired_session_is_closed_at_once() {
        var _ = propose();
        fail(sent.remove(), RequestFailure.SESSION_EXPIRED);

        assertThat(closeSession()).isCompleted();
    }

    @Test
    void the_session_of_a_stopped_client_is_closed_at_once() {
        var _ = propose();
        calls.stop();

        assertThat(closeSession()).isCompleted();
    }

    @Test
    void a_stop_fails_the_requests_that_wait_and_all_later_ones() {
        CompletableFuture<byte[]> waiting = propose();

        calls.stop();

        assertThat(List.of(waiting, add(Request.Kind.READ, 1)))
                .extracting(CallsTest::failureOf)
                .containsOnly(RequestFailure.STOPPED);
    }

    /** The client closes the sessions of these groups in the end. */
    @Test
    void the_client_knows_the_groups_that_have_had_a_request() {
        var _ = propose();
        answer(sent.remove(), 0);

        assertThat(calls.groups()).containsExactly(1L);
    }

    @Test
    void a_second_answer_is_ignored() {
        CompletableFuture<byte[]> command = propose();
        answer(sent.getFirst(), 0);

        fail(sent.getFirst(), RequestFailure.SESSION_EXPIRED);

        assertThat(command).isCompleted();
        assertThat(propose()).as("the next command of the session").isNotDone();
    }

    @Test
    void a_command_that_has_got_no_session_fails_with_the_reason() {
        CompletableFuture<byte[]> command = add(Request.Kind.COMMAND, 1);
        fail(sent.remove(), RequestFailure.NO_SPACE);

        pass(10_000);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.NO_SPACE);
    }

    @Test
    void a_timeout_names_the_last_failure() {
        CompletableFuture<byte[]> command = propose();
        fail(sent.remove(), RequestFailure.LEADER_FAILED);

        pass(10_000);

        assertThat(failureOf(command)).isEqualTo(RequestFailure.TIMEOUT);
        assertThatThrownBy(command::join)
                .hasMessageContaining("the last failure was: ")
                .hasMessageEndingWith("there");
    }

    @Test
    void a_client_that_all_members_refuse_says_so() {
        Arrays.fill(members, 0);
        isRefused = true;
        CompletableFuture<byte[]> read = add(Request.Kind.READ, 1);

        pass(100);

        assertThat(failureOf(read)).isEqualTo(RequestFailure.NOT_READY);
        assertThatThrownBy(read::join).hasMessageEndingWith("all members refuse this client; the troubles");
    }

    @Test
    void a_wait_that_has_left_fails_when_all_members_refuse_the_client() {
        CompletableFuture<byte[]> wait = new CompletableFuture<>();
        calls.awaitChange(1, new byte[1], new byte[1], Duration.ofDays(1), wait);
        assertThat(sent).hasSize(1);
        Arrays.fill(members, 0);
        isRefused = true;

        pass(100);

        assertThat(failureOf(wait)).isEqualTo(RequestFailure.NOT_READY);
    }

    @Test
    void waits_that_know_no_result_leave_room_for_other_requests() {
        CompletableFuture<byte[]> anyWait = new CompletableFuture<>();
        for (int i = 0; i <= Calls.MAX_CALLS; i++) {
            calls.awaitChange(1, new byte[0], null, Duration.ofDays(1), anyWait);
        }

        assertThat(List.of(anyWait, add(Request.Kind.READ, 1))).noneMatch(CompletableFuture::isDone);
    }

    private Sent read() {
        var _ = add(Request.Kind.READ, 1);
        return sent.removeLast();
    }

    @Test
    void a_failed_request_tries_each_member_at_once_and_then_waits_longer_each_time() {
        var _ = add(Request.Kind.READ, 1);
        List<Long> rounds = new ArrayList<>();
        for (long millis = 0; millis < 2_000; millis += 100) {
            int copies = 0;
            for (; !sent.isEmpty(); copies++) {
                fail(sent.remove(), RequestFailure.NOT_READY);
            }
            if (copies > 0) {
                assertThat(copies).isEqualTo(3);
                rounds.add(millis);
            }
            pass(100);
        }
        assertThat(rounds).containsExactly(0L, 100L, 200L, 500L, 1_200L, 1_900L);
    }

    @Test
    void a_member_that_refuses_all_is_left_and_one_that_serves_some_is_not() {
        for (int i = 0; i < 10; i++) {
            fail(read(), RequestFailure.TOO_MANY_REQUESTS);
            answer(read(), 1);
            nanos += TimeUnit.MILLISECONDS.toNanos(200);
        }
        assertThat(read().connection).isZero();

        for (int i = 0; i < 4; i++) {
            fail(read(), RequestFailure.TOO_MANY_REQUESTS);
            nanos += TimeUnit.MILLISECONDS.toNanos(200);
        }
        answer(read(), 1);
        assertThat(read().connection).as("even if it leads").isEqualTo(1);
    }

    @Test
    void a_leader_that_was_silent_is_avoided_for_a_while() {
        read();
        pass(2_100);
        answer(sent.removeLast(), 1);
        pass(9_000);
        Sent early = read();
        assertThat(early.connection).isEqualTo(1);
        pass(1_100);
        answer(early, 1);
        assertThat(read().connection).isZero();
    }

    @Test
    void a_request_whose_bytes_are_moving_is_not_sent_again() {
        read();
        for (int i = 0; i < 3; i++) {
            pass(1_000);
            calls.progresses(0);
        }
        assertThat(sent).isEmpty();
    }

    @Test
    void the_only_address_is_called_again_if_its_member_cannot_serve() {
        members[1] = 0;
        members[2] = 0;
        fail(read(), RequestFailure.NO_LEADER);
        pass(100);
        assertThat(reconnected).containsExactly(0);

        fail(sent.removeLast(), RequestFailure.NO_LEADER);
        pass(100);
        assertThat(reconnected).as("not again at once").hasSize(1);
    }

    @Test
    void a_connection_that_serves_one_group_is_not_closed_for_another() {
        members[1] = 0;
        members[2] = 0;
        calls.add(2, Request.Kind.READ, new byte[1], TIMEOUT, new CompletableFuture<>());
        answer(sent.removeLast(), 1);
        fail(read(), RequestFailure.NOT_READY);
        pass(100);
        assertThat(reconnected).isEmpty();
    }

    @Test
    void a_command_that_would_wait_longer_than_its_timeout_is_refused_at_once() {
        for (int i = 0; i < 100; i++) {
            var _ = propose();
        }
        answer(sent.remove(), 1);
        pass(1_000);
        assertThat(propose()).as("one slow second may be an election").isNotDone();
        answer(sent.remove(), 1);
        pass(1_000);

        assertThat(failureOf(propose())).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
    }

    @Test
    void the_only_address_is_called_again_although_requests_are_always_on_their_way() {
        members[1] = 0;
        members[2] = 0;
        read();
        for (int i = 0; i < 4; i++) {
            fail(read(), RequestFailure.TIMEOUT);
            pass(1_000);
        }
        assertThat(reconnected).isNotEmpty();
    }

    @Test
    void a_large_request_gets_the_time_to_cross_a_thin_line() {
        var _ = add(Request.Kind.READ, 1_000_000);
        pass(5_000);
        assertThat(sent).hasSize(1);
    }

    private void serveOtherGroupFor(int seconds) {
        for (int i = 0; i < seconds; i++) {
            calls.add(2, Request.Kind.READ, new byte[1], TIMEOUT, new CompletableFuture<>());
            answer(sent.removeLast(), 1);
            pass(1_000);
        }
    }

    @Test
    void a_request_on_a_busy_line_is_repeated_only_after_it_has_arrived() {
        Sent first = read();
        serveOtherGroupFor(5);
        assertThat(sent).extracting(copy -> copy.request.kind()).containsExactly(Request.Kind.PROBE);

        calls.answered(0, Answer.notice(sent.remove().request.id(), Answer.RECEIPT));
        serveOtherGroupFor(1);
        assertThat(sent).isEmpty();
        serveOtherGroupFor(1);
        assertThat(sent).extracting(copy -> copy.request.id()).containsExactly(first.request.id());
    }

    @Test
    void a_line_that_carries_nothing_is_left_without_a_receipt() {
        read();
        serveOtherGroupFor(1);
        pass(1_100);

        assertThat(sent.getLast().connection).isOne();
    }

    @Test
    void a_running_query_stays_with_its_member_until_the_connection_ends() {
        Sent query = read();
        calls.answered(0, Answer.notice(query.request.id(), Answer.RUNNING));
        pass(3_000);
        var _ = propose();
        pass(3_000);
        assertThat(sent)
                .extracting(copy -> copy.request.kind() + " " + copy.connection)
                .containsExactly("COMMAND 0", "COMMAND 1");
        assertThat(sent.getLast().request.acknowledgedBelow()).isGreaterThan(query.request.id());

        calls.lost(0);
        assertThat(sent.getLast().request.timeoutMillis()).as("what is left").isEqualTo(4_001);
    }

    private CompletableFuture<byte[]> awaitChange() {
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        calls.awaitChange(1, new byte[0], new byte[0], TIMEOUT, future);
        return future;
    }

    @Test
    void a_wait_is_no_silence_and_holds_back_no_acknowledgement() {
        CompletableFuture<byte[]> wait = awaitChange();
        calls.answered(0, Answer.notice(sent.remove().request.id(), Answer.WAITING));
        pass(9_000);
        assertThat(sent).isEmpty();
        var _ = propose();
        assertThat(sent.getLast().request.acknowledgedBelow())
                .isEqualTo(sent.getLast().request.id());
        answer(sent.remove(), 0);

        pass(1_000);
        assertThat(sent)
                .extracting(copy -> copy.request.kind())
                .containsExactly(Request.Kind.CANCEL, Request.Kind.AWAIT);
        answer(sent.getLast(), 0);
        assertThat(wait.getNow(null)).isEqualTo(new byte[0]);
    }

    @Test
    void a_last_read_that_a_member_has_accepted_gets_its_time_once_more() {
        CompletableFuture<byte[]> wait = awaitChange();
        calls.answered(0, Answer.notice(sent.remove().request.id(), Answer.WAITING));
        pass(10_000);
        calls.answered(0, Answer.notice(sent.getLast().request.id(), Answer.WAITING));
        pass(5_000);
        assertThat(wait).isNotDone();
        pass(5_000);
        assertThat(failureOf(wait)).isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_second_copy_of_a_wait_is_cancelled_and_a_lost_one_is_repeated() {
        CompletableFuture<byte[]> wait = awaitChange();
        pass(2_100);
        sent.clear();
        calls.answered(1, Answer.notice(1, Answer.WAITING));
        calls.answered(0, Answer.notice(1, Answer.WAITING));
        calls.answered(0, Answer.failed(1, RequestFailure.NOT_READY, "cancelled"));
        pass(100);
        members[1] = 0;
        calls.lost(1);
        assertThat(sent)
                .extracting(copy -> copy.request.kind() + " " + copy.connection)
                .containsExactly("CANCEL 0", "AWAIT 2");
        calls.stop();
        assertThat(failureOf(wait)).isEqualTo(RequestFailure.STOPPED);
    }

    @Test
    void waits_have_their_own_limit_and_all_end_if_no_member_answers() {
        List<CompletableFuture<byte[]>> waits =
                Stream.generate(this::awaitChange).limit(Waits.MAX_WAITS).toList();
        assertThat(failureOf(awaitChange())).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        assertThat(sent).hasSize(256);
        assertThat(propose()).isNotDone();
        pass(10_000);
        pass(5_000);
        assertThat(waits).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(awaitChange()).isNotDone();
        assertThat(sent.getLast().request.kind()).isEqualTo(Request.Kind.AWAIT);
    }
}

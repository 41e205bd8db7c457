package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.state.Proposal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The window, and the commands that wait for it, before a group that needs a fixed time for each command. */
class WindowTest {
    private static final long MILLI = 1_000_000;
    private static final long ELECTION = 1_000 * MILLI;
    private static final int BYTES = 100;

    private final Window window = new Window(ELECTION);
    private final WaitingWrites waiting = new WaitingWrites(window);
    private long now;

    private int room() {
        return (int) IntStream.iterate(0, out -> window.hasRoom(out, (long) out * BYTES, false), out -> out + 1)
                .count();
    }

    /** Fills the window again and again, and returns how many commands it holds then. */
    private int settle(long roundTripNanos, long commandNanos) {
        Window.Load alone = new Window.Load(now, 1, BYTES, true);
        window.firstAnswered(alone, now += roundTripNanos + commandNanos);
        for (int round = 0; round < 30; round++) {
            Window.Load load = new Window.Load(now, room(), (long) room() * BYTES, false);
            now += roundTripNanos + load.commands() * commandNanos;
            window.answered(load, now);
        }
        return room();
    }

    private Write offer(long client, long timeoutNanos) {
        Write write =
                new Write(Proposal.of(client, 1, new byte[BYTES]), BYTES, 0, timeoutNanos, new CompletableFuture<>());
        write.deadlineNanos = now + timeoutNanos;
        waiting.admit(write, 0);
        return write;
    }

    @Test
    void it_holds_what_a_slow_group_does_in_a_quarter_of_an_election_timeout() {
        assertThat(settle(MILLI, MILLI)).isBetween(240, 280);
        assertThat(window.isAtLimit()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 100, 400})
    void a_far_leader_does_not_keep_it_small(long roundTripMillis) {
        assertThat(settle(roundTripMillis * MILLI, 1_000)).isEqualTo(Window.MAX_COMMANDS);
        assertThat(window.isAtLimit()).isFalse();
    }

    @Test
    void one_pause_is_no_overload() {
        settle(MILLI, 1_000);

        window.answered(new Window.Load(now, 1_000, 1_000 * BYTES, false), now + 5 * ELECTION);

        assertThat(window.isAtLimit()).isFalse();
        assertThat(offer(1, ELECTION).future).isNotDone();
    }

    @Test
    void it_shrinks_while_an_entry_is_overdue() {
        settle(MILLI, 1_000);

        window.stillOut(new Window.Load(now, 1_000, 1_000 * BYTES, false), now + ELECTION);

        assertThat(room()).isEqualTo(250);
    }

    @Test
    void a_group_leaves_room_in_a_log_that_others_need() {
        for (int round = 0; round < 5; round++) {
            window.answered(new Window.Load(now, 8, 8 << 20, false), now += MILLI);
        }

        assertThat(window.hasRoom(4, Window.SHARED_BYTES, false)).isTrue();
        assertThat(window.hasRoom(4, Window.SHARED_BYTES, true)).isFalse();
    }

    @Test
    void at_the_limit_a_command_is_refused_at_once_if_it_would_be_late() {
        settle(MILLI, MILLI);

        long admitted = Stream.generate(() -> offer(1, 2 * ELECTION))
                .limit(5_000)
                .filter(write -> !write.future.isDone())
                .count();

        assertThat(admitted).isBetween(1_000L, 1_750L);
        assertThat(offer(1, 2 * ELECTION)
                        .future
                        .handle((answer, failure) -> failure)
                        .join())
                .hasMessageContaining("would not complete within its timeout");
    }

    @Test
    void a_greedy_client_makes_only_itself_wait() {
        settle(MILLI, MILLI);
        IntStream.range(0, 5_000).forEach(any -> offer(1, 2 * ELECTION));

        Write modest = offer(2, 2 * ELECTION);

        assertThat(List.of(waiting.next(), waiting.next())).contains(modest);
    }

    @Test
    void a_waiting_command_is_given_up_as_soon_as_it_would_be_late() {
        settle(MILLI, MILLI);
        Write hurried = offer(1, ELECTION);
        offer(1, 10 * ELECTION);

        assertThat(waiting.removeLate(now)).isEmpty();
        assertThat(waiting.removeLate(now + ELECTION - 100 * MILLI)).containsExactly(hurried);
        assertThat(waiting.size()).isEqualTo(1);
    }

    @Test
    void a_backlog_counts_when_it_has_lasted_for_an_election_timeout_and_ends_at_once() {
        Backlog backlog = new Backlog();
        backlog.tick(1_000, 0, 0, ELECTION);
        backlog.tick(1_500, 50, ELECTION / 2, ELECTION);
        assertThat(backlog.waitNanos()).isZero();

        backlog.tick(2_100, 100, ELECTION, ELECTION);
        assertThat(backlog.waitNanos()).isEqualTo(20 * ELECTION);
        assertThat(backlog.grows()).isTrue();

        backlog.tick(2_100, 2_100, ELECTION + 1, ELECTION);
        assertThat(backlog.waitNanos()).isZero();
    }
}

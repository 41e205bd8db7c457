package dev.keelraft.groups.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class LoadTest {
    /** A server that leaves the answers to the test. */
    private record Waiting(BlockingQueue<Call> open, boolean[] led, boolean forwards) implements Server {
        @Override
        public void create(int first, int end) {}

        @Override
        public void write(Call call, byte[] command) {
            open.add(call);
        }

        @Override
        public void read(Call call) {
            open.add(call);
        }

        @Override
        public void close() {}
    }

    @ParameterizedTest
    @CsvSource({"false, 0 3, 40", "true, 1 2 4, 30"})
    void a_member_takes_the_share_of_its_groups_and_halves_it_if_two_members_forward(
            boolean forwards, String groups, int percent) throws IOException {
        Waiting server =
                new Waiting(new LinkedBlockingQueue<>(), new boolean[] {true, false, false, true, false}, forwards);
        Load load = new Load(server, 8, 100, Row.Spread.EVEN, 1);
        for (int i = 0; i < 100; i++) {
            load.send(new Call(call -> {}), 0);
        }

        assertThat(load.inFlight).isBetween(percent, percent + 1);
        assertThat(server.open).map(call -> Integer.toString(call.group)).containsOnly(groups.split(" ", -1));
    }

    @Test
    void each_member_takes_a_third_of_the_reads_at_all_processes() throws IOException {
        Waiting server = new Waiting(new LinkedBlockingQueue<>(), new boolean[] {true, false, false}, false);
        Load load = new Load(server, 0, 90, Row.parse("3:readx90a").spread(), 1);
        for (int i = 0; i < 100; i++) {
            load.send(new Call(call -> {}), 0);
        }

        assertThat(load.inFlight).isEqualTo(30);
        assertThat(server.open)
                .allMatch(call -> call.isAnywhere)
                .map(call -> call.group)
                .containsOnly(0, 1, 2);
    }

    @Test
    void a_refusal_counts_apart_from_a_failure_of_the_same_call() {
        Tally tally = new Tally();
        Call call = new Call(answered -> tally.add(answered, 100));
        call.refuse("refused by the test");
        call.succeed(1);
        call.fail("timed out in the test");

        assertThat(tally.answer(500)).isEqualTo("1 2 500 1 100 1");
    }

    @Test
    void at_a_fixed_rate_a_late_answer_moves_no_due_time_and_drops_no_request() throws Exception {
        Waiting server = new Waiting(new LinkedBlockingQueue<>(), new boolean[] {true}, false);
        Load load = new Load(server, 8, 2, Row.Spread.EVEN, 1);
        FutureTask<String> answer = new FutureTask<>(() -> FixedRate.run(load, 4, 1_000_000));
        new Thread(answer).start();

        List<Long> due = new ArrayList<>();
        for (int pair = 0; pair < 4; pair++) {
            Call first = server.open.take();
            Call second = server.open.take();
            assertThat(server.open).as("requests beyond the two in flight").isEmpty();
            due.addAll(List.of(first.nanos, second.nanos));
            first.succeed(1);
            if (pair == 3) {
                second.fail("refused by the test");
            } else {
                second.succeed(1);
            }
        }

        assertThat(answer.get()).startsWith("7 1 ");
        assertThat(due).map(nanos -> (nanos - due.get(0)) / 1e6).containsExactly(0., 0., 1., 1., 2., 2., 3., 3.);
    }
}

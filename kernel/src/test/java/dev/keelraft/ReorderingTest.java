package dev.keelraft;

import static dev.keelraft.TimedCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts what leader 1 sends to follower 3, with default settings, on links that keep the order and on others. */
class ReorderingTest {
    private static final long WINDOW = 64 << 20;
    private static final long BACKLOG = 4 * WINDOW;
    private static final byte[] COMMAND = new byte[64 << 10];

    /** Returns a group whose member 3 has just returned, and lacks {@link #BACKLOG}. */
    private static TimedCluster lagging(long seed, boolean on) {
        TimedCluster group = new TimedCluster(seed, 3, Deviations.with(Deviation.REORDERING_SHRINKS_WINDOW, on));
        group.member(1).node.campaign();
        group.run(SECOND);
        leaveBehind(group);
        return group;
    }

    private static void leaveBehind(TimedCluster group) {
        group.member(3).isCutOff = true;
        for (long bytes = COMMAND.length; bytes <= BACKLOG; bytes += COMMAND.length) {
            assertThat(group.member(1).node.propose(COMMAND).isAccepted()).isTrue();
            if (bytes % (1 << 20) == 0) {
                group.run(SECOND / 100);
            }
        }
        group.run(SECOND);
        group.member(3).isCutOff = false;
    }

    private static long catchUp(TimedCluster group) {
        long last = group.member(1).storage.lastIndex();
        long micros = group.runUntil(300 * SECOND, () -> group.member(3).storage.lastIndex() >= last);
        assertThat(group.member(3).storage.lastIndex()).isEqualTo(last);
        group.run(SECOND);
        return micros;
    }

    private static TimedCluster reordering(TimedCluster group, int percent, long lateMicros) {
        group.delay = message -> 250 + (group.random.nextInt(100) < percent ? group.random.nextLong(lateMicros) : 0);
        return group;
    }

    @ParameterizedTest
    @CsvSource({"1, 20000", "10, 20000", "100, 200", "100, 20000"})
    void a_catch_up_costs_at_most_twice_its_bytes_and_two_windows(int percent, long lateMicros) {
        for (long seed = 1; seed <= 10; seed++) {
            TimedCluster group = reordering(lagging(seed, true), percent, lateMicros);
            catchUp(group);

            assertThat(group.member(3).receivedBytes).as("seed %d", seed).isBetween(BACKLOG, 2 * BACKLOG);
            assertThat(group.member(3).maxQueuedBytes).as("seed %d", seed).isLessThanOrEqualTo(2 * WINDOW);
        }
    }

    @Test
    @LongRun
    void rare_reordering_at_most_doubles_the_time_of_a_catch_up_with_small_appends_over_a_long_link() {
        for (long seed = 1; seed <= 5; seed++) {
            assertThat(farCatchUp(seed, 1)).as("seed %d", seed).isLessThanOrEqualTo(2 * farCatchUp(seed, 0));
        }
    }

    /** Returns the time of a catch-up over a round trip of 150 ms, if each 1,000 appends have this many late ones. */
    private static long farCatchUp(long seed, int lateAppends) {
        TimedCluster group = new TimedCluster(seed, 3, config -> config.maxMessageBytes(COMMAND.length));
        group.member(1).node.campaign();
        group.run(SECOND);
        leaveBehind(group);
        int[] appends = {group.random.nextInt(1000)};
        group.delay = message -> 75_000
                + (message.type() == MessageType.APPEND && message.to() == 3 && appends[0]++ % 1000 < lateAppends
                        ? 5000
                        : 0);
        return catchUp(group);
    }

    @Test
    void a_long_and_fast_link_that_reorders_carries_32_megabytes_a_second() {
        for (long seed = 1; seed <= 5; seed++) {
            TimedCluster group = new TimedCluster(seed, 3, config -> config);
            group.bytesPerMicro = Long.MAX_VALUE;
            group.member(1).node.campaign();
            group.run(SECOND);
            group.delay = message -> 30_000 + group.random.nextLong(200);
            int writes = 2500;
            long[] uncommitted = new long[writes];
            for (int i = 0; i < writes; i++) {
                RawNode leader = group.member(1).node;
                uncommitted[i] = leader.propose(COMMAND).index()
                        - leader.status().hardState().commit();
                group.run((long) (2000 * group.random.nextExponential()));
            }
            Arrays.sort(uncommitted);

            assertThat(uncommitted[writes / 2])
                    .as("seed %d: at most the writes of two and a half round trips wait", seed)
                    .isBetween(25L, 75L);
            assertThat(group.member(3).receivedBytes).as("seed %d", seed).isLessThan(2L * writes * COMMAND.length);
        }
    }

    @Test
    void in_etcds_library_each_rejection_adds_a_window() {
        TimedCluster group = reordering(lagging(1, false), 100, 20_000);
        catchUp(group);

        assertThat(group.member(3).maxQueuedBytes).isGreaterThan(10 * WINDOW);
    }

    @ParameterizedTest
    @CsvSource({"250, 8", "250, 128", "150000, 8", "150000, 128"})
    void a_link_that_keeps_the_order_is_no_slower_after_a_loss(long delayMicros, long afterMebibytes) {
        List<Long> times = new ArrayList<>();
        for (boolean on : List.of(false, true)) {
            TimedCluster group = lagging(1, on);
            group.delay = message -> delayMicros;
            // A second loss, in the middle of a window.
            group.runUntil(60 * SECOND, () -> group.member(3).receivedBytes > afterMebibytes << 20);
            group.member(3).appendsToLose = 2;
            times.add(catchUp(group));
            assertThat(group.member(3).receivedBytes)
                    .as("the loss has hit entries")
                    .isGreaterThan(BACKLOG);
        }
        assertThat(times.get(1)).isEqualTo(times.get(0));
    }

    @Test
    void the_window_grows_again_when_the_order_holds() {
        TimedCluster group = reordering(lagging(1, true), 100, 20_000);
        catchUp(group);
        leaveBehind(reordering(group, 0, 1));
        group.member(3).maxQueuedBytes = 0;
        catchUp(group);

        assertThat(group.member(3).maxQueuedBytes).isGreaterThan(WINDOW / 2);
    }

    @Test
    void no_window_follows_one_that_is_on_its_way_and_its_late_rejections_start_no_probe() {
        TestNode leader = withFullWindow();

        leader.reject(3, 2, 1, leader.term());
        leader.acknowledge(2, 3);
        leader.reject(3, 9, 2, leader.term());

        assertThat(leader.peer(3).inflightMessages()).isEqualTo(1);
    }

    @Test
    void a_second_loss_at_the_end_of_a_window_costs_nothing() {
        TestNode leader = withFullWindow();
        for (long index = 2; index <= 6; index++) {
            leader.reject(3, index, 1, leader.term());
        }

        leader.acknowledge(2, 3);

        assertThat(leader.peer(3).inflightMessages()).isEqualTo(10);
    }

    @Test
    void a_second_loss_that_takes_most_of_a_window_costs_one_round_trip() {
        TestNode leader = withFullWindow();
        leader.reject(3, 2, 1, leader.term());
        leader.reject(3, 3, 1, leader.term());

        leader.acknowledge(2, 3);
        assertThat(leader.peer(3).inflightMessages()).isEqualTo(1);
        leader.acknowledge(3, 3);
        assertThat(leader.peer(3).inflightMessages()).isEqualTo(10);
    }

    /** Returns a leader that has the entries 2 to 11 in flight, each in its own append. */
    private static TestNode withFullWindow() {
        TestNode leader = TestNode.of(1, 3, config -> config.maxMessageBytes(1).maxInflightMessages(10))
                .win();
        leader.acknowledge(1, 3);
        for (int i = 0; i < 100; i++) {
            leader.propose("x");
        }
        return leader;
    }

    @Test
    void empty_appends_that_overtake_all_entries_shrink_the_window_by_the_bytes_that_were_given_up() {
        TestNode leader = TestNode.of(1, 3, config -> config.maxMessageBytes(1).maxInflightMessages(40))
                .win();
        leader.acknowledge(1, 3);
        byte[] mebibyte = new byte[1 << 20];
        for (int i = 0; i < 50; i++) {
            leader.raw.propose(mebibyte);
        }
        leader.run();

        List<Integer> windows = new ArrayList<>();
        for (long match = 1; match <= 3; match++) {
            leader.reject(3, leader.peer(3).next() - 1, match, leader.term());
            leader.acknowledge(match + 1, 3);
            // Each proposal lets a further append leave.
            for (int i = 0; i < 40; i++) {
                leader.propose("x");
            }
            windows.add(leader.peer(3).inflightMessages());
        }

        assertThat(windows).containsExactly(40, 64 - 40, 1);
    }

    @Test
    void a_rejection_that_fits_no_append_in_flight_starts_no_probe() {
        TestNode leader = afterReordering();
        leader.sent();

        leader.reject(3, 4, 2, leader.term());

        assertThat(leader.appendsTo(3)).isEmpty();
    }

    @Test
    void on_a_link_that_reorders_a_probe_has_no_entries() {
        TestNode leader = afterReordering();
        leader.reject(3, 4, 2, leader.term());
        leader.sent();

        leader.reject(3, 11, 2, leader.term());
        assertThat(leader.appendsTo(3))
                .extracting(append -> append.entries().size())
                .containsExactly(0);

        leader.acknowledge(2, 3);
        assertThat(leader.appendsTo(3))
                .as("the answer shows that the entries were lost")
                .extracting(append -> append.entries().size())
                .containsExactly(9);
    }

    /** Returns a leader whose entry 2 was late, and that has sent the entries 3 to 11 again in one append. */
    private static TestNode afterReordering() {
        TestNode leader = TestNode.of(1, 3).win();
        leader.acknowledge(1, 3);
        for (int i = 0; i < 10; i++) {
            leader.propose("x");
        }
        leader.reject(3, 2, 1, leader.term());
        leader.acknowledge(2, 3);
        return leader;
    }
}

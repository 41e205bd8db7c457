package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.RealFiles;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How waiters and commands share a loop thread. The clock is virtual, and only queries and commands advance it. */
@ExtendWith(QuietHosts.class)
@LongRun
class BusyWaitersTest {
    private static final long SECOND = 1_000_000;
    private static final int WAITERS = 10_000;
    private static final int QUERY_MICROS = 25;
    private static final Duration DAY = Duration.ofDays(1);

    private final RealFiles files = new RealFiles();
    private final Map<Integer, byte[]> rows = new TreeMap<>();
    private final RaftHost host;
    private RaftGroup<? extends Flag> busy;
    private long micros;
    private long microsInQueries;

    /** The load: so many commands of that length arrive in each period. */
    private int commands;

    private int commandMicros;
    private long periodMicros = 1_000;
    private long nextMicros;

    /** A command that is not empty sets the flag. */
    private class Flag implements StateMachine {
        boolean isSet;

        @Override
        public byte[] apply(long index, byte[] command) {
            micros += commandMicros;
            isSet |= command.length > 0;
            return command;
        }

        @Override
        public SnapshotWriter snapshot() {
            int copy = isSet ? 1 : 0;
            return out -> out.write(copy);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            isSet = in.read() == 1;
        }
    }

    /** Its queries need a commit. */
    private final class StoredFlag extends Flag implements DiskStateMachine {
        StoredFlag(Path directory) throws IOException {
            Files.writeString(directory.resolve("flag"), "");
        }

        @Override
        public Map<Integer, byte[]> hostRows() {
            return rows;
        }

        @Override
        public void commit(Map<Integer, byte[]> changed) {
            rows.putAll(changed);
        }

        @Override
        public void sync() {}

        @Override
        public void close() {}
    }

    BusyWaitersTest() throws IOException {
        host = RaftHost.open(
                files.next(),
                1,
                1,
                new NoTransport() {},
                HostOptions.builder()
                        .turnedByHand(() -> {})
                        .simulated(() -> 1_000 * micros, new Random(1))
                        .build());
        busy = host.group(1, Flag::new, Map.of(1L, "a"));
    }

    @AfterEach
    void close() throws IOException {
        host.close();
        files.close();
    }

    private List<CompletableFuture<Boolean>> await(
            RaftGroup<? extends Flag> group, int count, int queryMicros, Duration timeout) {
        List<CompletableFuture<Boolean>> waits = IntStream.range(0, count)
                .mapToObj(any -> group.withTimeout(timeout)
                        .awaitChange(
                                flag -> {
                                    micros += queryMicros;
                                    microsInQueries += queryMicros;
                                    return flag.isSet;
                                },
                                false))
                .toList();
        run(3 * SECOND, () -> false);
        return waits;
    }

    private void load(int count, int length, long period) {
        commands = count;
        commandMicros = length;
        periodMicros = period;
        run(SECOND / 2, () -> false);
        microsInQueries = 0;
    }

    private void run(long maxMicros, BooleanSupplier until) {
        for (long end = micros + maxMicros; micros < end && !until.getAsBoolean(); ) {
            for (; nextMicros <= micros; nextMicros += periodMicros) {
                for (int i = 0; i < commands; i++) {
                    var _ = busy.propose(new byte[0]);
                }
            }
            long pause = host.turn() / 1_000;
            micros += Math.max(1, Math.min(pause, nextMicros - micros));
        }
    }

    private void assertEndWithin(long maxMicros, boolean result, List<CompletableFuture<Boolean>> waits) {
        run(maxMicros, CompletableFuture.allOf(waits.toArray(CompletableFuture<?>[]::new))::isDone);
        assertThat(waits.stream().map(wait -> wait.getNow(!result)).distinct()).containsExactly(result);
    }

    @ParameterizedTest
    @CsvSource({"false, 0, 4000", "false, 200, 500", "true, 100, 4000"})
    void with_time_to_spare_all_waiters_wake_within_two_passes(boolean isOnDisk, int length, int period)
            throws IOException {
        busy = isOnDisk ? host.groupOnDisk(2, StoredFlag::new, Map.of(1L, "a")) : busy;
        List<CompletableFuture<Boolean>> waits = await(busy, WAITERS, QUERY_MICROS, DAY);
        load(1, length, period);

        var _ = busy.propose(new byte[1]);

        assertEndWithin(2 * WAITERS * QUERY_MICROS, true, waits);
    }

    @ParameterizedTest
    @CsvSource({"1, 800, 25", "50, 1, 25", "1, 100, 6000"})
    void long_commands_many_commands_and_slow_queries_leave_the_waiters_only_their_share(
            int count, int length, int queryMicros) {
        var _ = await(busy, 100, queryMicros, DAY);
        load(count, length, 1_000);

        run(SECOND, () -> false);

        assertThat(microsInQueries).isBetween(SECOND / 50, SECOND / 10);
    }

    @Test
    void at_full_load_waits_end_soon_after_their_timeout_without_a_failure_and_within_a_tenth() {
        List<CompletableFuture<Boolean>> waits = await(busy, WAITERS, QUERY_MICROS, Duration.ofSeconds(4));
        load(1, 900, 1_000);

        for (int second = 0; second < 4; second++) {
            microsInQueries = 0;
            run(SECOND, () -> false);
            assertThat(microsInQueries).isLessThan(SECOND / 10);
        }
        assertEndWithin(SECOND / 2, false, waits);
    }

    @Test
    void the_groups_of_a_thread_take_turns_in_one_share_and_a_new_wait_does_not_queue_behind_a_pass()
            throws IOException {
        RaftGroup<Flag> other = host.group(2, Flag::new, Map.of(1L, "a"));
        var _ = await(busy, WAITERS, QUERY_MICROS, DAY);
        List<CompletableFuture<Boolean>> waits = await(other, 600, QUERY_MICROS, DAY);
        load(1, 800, 1_000);
        long begin = micros;

        var _ = other.propose(new byte[1]);

        assertEndWithin(SECOND, true, waits);
        assertThat(microsInQueries).isLessThan((micros - begin) / 20);
        assertEndWithin(SECOND / 10, false, List.of(busy.awaitChange(flag -> flag.isSet, true)));
    }

    @Test
    void a_change_during_a_pass_wakes_the_waiters_that_have_had_their_turn() {
        List<CompletableFuture<Boolean>> waits = await(busy, WAITERS, QUERY_MICROS, DAY);
        var _ = busy.propose(new byte[0]);
        run(SECOND / 10, () -> false);

        var _ = busy.propose(new byte[1]);

        assertEndWithin(SECOND, true, waits);
    }

    @Test
    void a_lone_waiter_sees_each_command_of_a_busy_thread_that_has_no_backlog() {
        var _ = await(busy, 1, 150, DAY);
        load(1, 700, 1_000);

        run(SECOND, () -> false);

        assertThat(microsInQueries / 150).isGreaterThan(900);
    }
}

package dev.keelraft.multiraft.internal.state;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.NO_SNAPSHOTS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.internal.loop.Gateway;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.Tally;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualDatabase;
import dev.keelraft.multiraft.internal.loop.VirtualLoad;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Too much load on a database costs only the excess. The four threads of each process work in virtual time. */
class OverloadTest {
    private static final byte[] QUERY = {};
    private static final int QUERY_MILLIS = 4;
    private static final int SECONDS = 10;

    /** The milliseconds of a command, by process. */
    private IntUnaryOperator commandMillis = process -> 4;

    private Limits limits = Limits.DEFAULT;
    private final List<Kind> writes = new ArrayList<>();
    private final List<Kind> reads = new ArrayList<>();

    private VirtualCluster cluster(int groups) {
        List<VirtualCluster> own = new ArrayList<>();
        own.add(new VirtualCluster(
                groups,
                limits,
                () -> new Tally(bytes -> {
                    VirtualCluster.Member process = own.get(0).current;
                    process.spend(bytes.length == 0 ? QUERY_MILLIS : commandMillis.applyAsInt((int) process.id));
                }),
                1,
                true));
        own.get(0).keepsPackets = false;
        return own.get(0);
    }

    /** Offers so many requests a second to the leaders of random groups, and waits for no answer. */
    private void offer(VirtualCluster cluster, int seconds, int writeRate, int readRate) {
        for (long millis = 0; millis < 1000L * seconds; millis++, cluster.pass(1)) {
            for (long i = millis * writeRate / 1000; i < (millis + 1) * writeRate / 1000; i++) {
                long group = cluster.dice.nextInt(cluster.groups);
                leaders(cluster, group)
                        .forEach(leader -> leader.write(group, COMMAND, outcome -> writes.add(outcome.kind())));
            }
            for (long i = millis * readRate / 1000; i < (millis + 1) * readRate / 1000; i++) {
                long group = cluster.dice.nextInt(cluster.groups);
                leaders(cluster, group)
                        .forEach(leader -> leader.read(group, QUERY, outcome -> reads.add(outcome.kind())));
            }
        }
    }

    private static Stream<Gateway> leaders(VirtualCluster cluster, long group) {
        return cluster.running().filter(process -> process.host.leads(group)).map(VirtualCluster.Member::gateway);
    }

    private void measure(VirtualCluster cluster, int writeRate, int readRate) {
        offer(cluster, 6, writeRate, readRate);
        writes.clear();
        reads.clear();
        offer(cluster, SECONDS, writeRate, readRate);
    }

    @Test
    @LongRun
    void a_member_moves_under_full_load_although_it_cannot_catch_up() {
        limits = new Limits(Limits.DEFAULT.catchUpBytes(), 100, 500);
        VirtualCluster cluster = cluster(1);
        cluster.add();
        cluster.members.forEach(process -> process.streamMillis = 3000);
        offer(cluster, 5, 500, 0);

        cluster.gateway(1).voters(0, List.of(1L, 2L, 4L), outcome -> {});
        offer(cluster, 15, 500, 0);

        assertThat(cluster.voters(0)).containsExactly(1, 2, 4);
    }

    private static int served(List<Kind> kinds) {
        return Collections.frequency(kinds, OK) / SECONDS;
    }

    /** One state has one thread. Each process applies all commands, and answers a third of the queries. */
    @LongRun
    @ParameterizedTest
    @CsvSource({
        "1, 250, 0, 2",
        "1, 250, 0, 4",
        "1, 0, 250, 2",
        "1, 0, 250, 8",
        "1, 125, 125, 2",
        "60, 1000, 0, 2",
        "60, 0, 3000, 2",
        "60, 500, 1500, 4",
        "600,  1000, 0, 2",
        "600,  0, 3000, 4"
    })
    void most_of_the_capacity_is_served_and_no_write_times_out(
            int groups, int writeCapacity, int readCapacity, int factor) {
        measure(cluster(groups), factor * writeCapacity, factor * readCapacity);

        double share = (served(writes) + served(reads) / (groups == 1 ? 1.0 : 3)) / (groups == 1 ? 250 : 1000);
        assertThat(share).isGreaterThan(0.85);
        assertThat(writes).doesNotContain(UNKNOWN);
    }

    @LongRun
    @ParameterizedTest
    @CsvSource({"1, 500, 25", "1, 25, 500", "60, 2000, 300", "60, 100, 6000", "600,  2000, 300", "600,  100, 6000"})
    void a_light_kind_beside_a_heavy_one_gets_nine_of_ten_answers(int groups, int writeRate, int readRate) {
        measure(cluster(groups), writeRate, readRate);

        assertThat(served(writeRate < readRate ? writes : reads)).isGreaterThan(Math.min(writeRate, readRate) * 9 / 10);
    }

    @Test
    void one_state_serves_its_capacity_and_each_light_read() {
        measure(cluster(1), 500, 20);

        assertThat(served(writes)).isBetween(200, 240);
        assertThat(reads).containsOnly(OK);
    }

    @ParameterizedTest
    @CsvSource({"1, 100, 100", "60, 400, 1200"})
    @LongRun
    void below_the_capacity_nothing_is_refused(int groups, int writeRate, int readRate) {
        offer(cluster(groups), SECONDS, writeRate, readRate);

        assertThat(Stream.concat(writes.stream(), reads.stream())).containsOnly(OK);
    }

    @Test
    void a_burst_is_taken_whole_by_a_database_whose_price_is_that_of_the_call() {
        VirtualCluster cluster = cluster(1);
        commandMillis = process -> 0;
        cluster.members.forEach(process -> process.database.orElseThrow().beforeBatch = () -> process.spend(150));
        for (int i = 0; i < 3; i++) {
            cluster.write(0);
        }

        IntStream.range(0, 5000)
                .forEach(i -> cluster.gateway(1).write(0, COMMAND, outcome -> writes.add(outcome.kind())));
        cluster.pass(3 * TIMEOUT);

        assertThat(writes).hasSize(5000).containsOnly(OK);
    }

    static Stream<Arguments> loads() {
        return Runs.rows(
                1,
                arguments(1, 10, 10),
                arguments(1, 4, 11),
                arguments(1, 11, 4),
                arguments(1, 11, 6),
                arguments(30, 10, 10));
    }

    @Sampled
    @ParameterizedTest
    @MethodSource("loads")
    @LongRun
    void under_full_load_a_failover_takes_at_most_five_timeouts(int groups, int secondMillis, int thirdMillis) {
        VirtualCluster cluster = cluster(groups);
        commandMillis = process -> List.of(4, secondMillis, thirdMillis).get(process - 1);
        int rate = groups == 1 ? 500 : 2000;
        offer(cluster, 25, rate, 0);
        cluster.losePower(1);
        writes.clear();

        offer(cluster, 3, rate, 0);
        Set<Long> stalled = LongStream.range(0, groups).boxed().collect(Collectors.toSet());
        for (int i = 0; i < 2000; i++, cluster.pass(1)) {
            long group = i % groups;
            leaders(cluster, group)
                    .forEach(leader ->
                            leader.write(group, COMMAND, outcome -> stalled.remove(outcome.kind() == OK ? group : -1)));
        }

        assertThat(stalled).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"4, 11, 250", "8, 8, 125"})
    @LongRun
    void the_leader_takes_what_a_majority_applies(int secondMillis, int thirdMillis, int capacity) {
        VirtualCluster cluster = cluster(1);
        commandMillis = process -> List.of(4, secondMillis, thirdMillis).get(process - 1);

        measure(cluster, 500, 0);

        assertThat(served(writes)).isBetween(capacity * 85 / 100, capacity * 110 / 100);
    }

    @Test
    void a_slow_follower_is_sent_each_entry_about_once() {
        limits = NO_SNAPSHOTS;
        VirtualCluster cluster = cluster(1);
        commandMillis = process -> process == 2 ? 60 : 0;
        byte[] command = NumberSet.add(0, "x".repeat(200 << 10));
        for (int i = 0; i < 250; i++, cluster.pass(10)) {
            cluster.gateway(1).write(0, command, outcome -> writes.add(outcome.kind()));
        }

        assertThat(cluster.until(
                        30 * TIMEOUT, () -> cluster.stateOf(cluster.group(2, 0)).endsWith("after 250 commands")))
                .isTrue();
        assertThat(writes).hasSize(250).containsOnly(OK);
        assertThat(cluster.member(2).receivedPayload).isLessThan(260L * command.length);
        assertThat(cluster.member(2).restores).isZero();
    }

    @Test
    void an_idle_database_has_forgotten_its_slow_queries() {
        VirtualCluster cluster = cluster(6);
        VirtualDatabase database = cluster.member(1).database.orElseThrow();
        database.beforeQuery = group -> cluster.current.spend(300);
        IntStream.range(0, 18).forEach(i -> cluster.read(1, i % 6));
        database.beforeQuery = group -> {};
        cluster.pass(2000);

        IntStream.range(0, 120)
                .forEach(i -> cluster.gateway(1).read(i % 6, QUERY, outcome -> reads.add(outcome.kind())));
        cluster.pass(1000);

        assertThat(reads).hasSize(120).containsOnly(Kind.OK);
    }

    @Test
    void a_burst_of_large_commands_waits_for_no_tick() {
        VirtualCluster cluster = new VirtualCluster(90);
        byte[] command = NumberSet.add(0, "x".repeat(1 << 20));
        LongStream.range(0, 90)
                .filter(cluster.host(1)::leads)
                .forEach(group -> cluster.gateway(1).write(group, command, outcome -> writes.add(outcome.kind())));

        cluster.pass(TICK / 4);

        assertThat(writes)
                .hasSizeGreaterThan(25)
                .hasSize((int) cluster.member(1).leads())
                .containsOnly(OK);
    }

    private void burst(VirtualCluster cluster, int count) {
        writes.clear();
        for (int i = 0; i < count; i++) {
            leaders(cluster, 0).forEach(leader -> leader.write(0, COMMAND, outcome -> writes.add(outcome.kind())));
        }
        cluster.pass(5 * TIMEOUT);
    }

    @ParameterizedTest
    @CsvSource({"0", "300"})
    void an_old_cost_refuses_no_cheap_command_and_lets_no_costly_one_time_out(int laterMillis) {
        VirtualCluster cluster = cluster(1);
        commandMillis = process -> 300;
        burst(cluster, 3);
        burst(cluster, 3);
        cluster.pass(3 * TIMEOUT);
        commandMillis = process -> laterMillis;

        burst(cluster, 200);

        assertThat(writes).hasSize(200).contains(OK).doesNotContain(UNKNOWN);
        assertThat(writes.stream().allMatch(OK::equals)).isEqualTo(laterMillis == 0);
    }

    @Test
    void a_member_that_moves_away_first_answers_its_committed_writes() {
        VirtualCluster cluster = cluster(0);
        cluster.create(0, List.of(1L));
        cluster.pass(2 * TIMEOUT);
        commandMillis = process -> 0;
        cluster.member(1).database.orElseThrow().beforeBatch =
                () -> cluster.member(1).spend(400);
        var load = new VirtualLoad(cluster, 10, (i, reply) -> cluster.gateway(3).forwardWrite(0, COMMAND, reply));
        cluster.pass(2 * TIMEOUT);

        cluster.setVoters(0, List.of(2L)).result();
        cluster.pass(5 * TIMEOUT);

        assertThat(load.count(UNKNOWN)).as("%s", load).isZero();
        assertThat(cluster.holders(0)).containsExactly(2);
    }
}

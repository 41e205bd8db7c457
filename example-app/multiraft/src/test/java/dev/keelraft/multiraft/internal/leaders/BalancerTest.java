package dev.keelraft.multiraft.internal.leaders;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.loop.GroupLoop;
import dev.keelraft.multiraft.internal.loop.Tally;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.loop.VirtualLoad;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import dev.keelraft.testsupport.Sampled;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which process leads. */
class BalancerTest {
    private static final int GROUPS = 120;

    @Test
    void leaders_spread_again_after_a_rolling_restart() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        for (int id = 1; id <= 3; id++) {
            cluster.losePower(id);
            cluster.writeAll(0);
            cluster.start(id);
            cluster.pass(TIMEOUT);
        }
        assertThat(cluster.member(3).leads()).isZero();
        cluster.pass(20 * TIMEOUT);

        assertThat(cluster.members)
                .allSatisfy(member -> assertThat(member.leads()).isBetween(GROUPS * 3L / 10, GROUPS * 4L / 10));
    }

    @Test
    void a_member_that_keeps_losing_a_group_gets_it_ever_more_rarely() {
        VirtualCluster cluster = new VirtualCluster(1);
        List<Boolean> returnsSoon = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            cluster.host(1).call(0, node -> node.transferLeadership(2));
            cluster.pass(10 * TIMEOUT);
            returnsSoon.add(cluster.member(1).leads() == 1);
            cluster.pass(100 * TIMEOUT);
        }

        assertThat(returnsSoon).endsWith(false, false);
        assertThat(cluster.member(1).leads()).isOne();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void a_rolling_restart_fails_no_write_and_delays_none_by_a_timeout(int diskMillis) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        for (int id = 1; id <= 3; id++) {
            GroupLoop host = cluster.host(id);
            cluster.running().forEach(member -> member.diskMillis = 1L + diskMillis);
            assertThat(cluster.until(5 * TIMEOUT, () -> host.describe().isSafeToStop()))
                    .isTrue();
            List<Outcome> outcomes = new ArrayList<>();
            LongStream.range(0, GROUPS)
                    .filter(host::leads)
                    .forEach(group -> host.gateway().write(group, COMMAND, outcomes::add));
            List<Long> done = new ArrayList<>();
            host.handOver(() -> done.add(cluster.now));

            assertThat(cluster.until(TIMEOUT / 2, () -> !done.isEmpty())).isTrue();
            cluster.kill(id);
            assertThat(outcomes).isNotEmpty().allMatch(outcome -> outcome.kind() == OK);
            assertThat(cluster.leaders()).isEqualTo(GROUPS);
            assertThat(cluster.writeAll(0)).isLessThan(3 * TICK);
            cluster.start(id);
        }
    }

    @Test
    void a_process_that_has_no_successor_stops_at_once() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        List<Integer> done = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            int each = id;
            cluster.host(id).handOver(() -> done.add(each));
        }

        assertThat(cluster.until(TIMEOUT, () -> done.containsAll(List.of(1, 2, 3))))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @LongRun
    void a_slow_process_leads_nothing_until_it_is_healthy(boolean isNetwork) {
        VirtualCluster cluster = new VirtualCluster(30);
        Member slow = cluster.member(1);
        long led = slow.leads();
        slow.diskMillis = isNetwork ? 1 : 500;
        slow.sendMillis = isNetwork ? 400 : 0;
        load(cluster, 8 * TIMEOUT);
        long terms = slow.sumOfTerms();
        load(cluster, 30 * TIMEOUT);

        assertThat(slow.leads()).isZero();
        assertThat(slow.host.describe().isSlow()).isTrue();
        assertThat(slow.sumOfTerms()).as("nothing flaps").isEqualTo(terms);
        assertThat(cluster.writeAll(0)).isLessThan(10);
        slow.diskMillis = 1;
        slow.sendMillis = 0;
        load(cluster, 20 * TIMEOUT);
        assertThat(slow.leads()).isEqualTo(led);
    }

    @ParameterizedTest
    @CsvSource({"500, 500, 500, 0", "500, 500, 1, 0", "300, 500, 400, 0", "1, 1, 1, 200"})
    @LongRun
    void equally_slow_processes_change_nothing(int first, int second, int third, int sendMillis) {
        VirtualCluster cluster = new VirtualCluster(30);
        long terms = cluster.member(1).sumOfTerms();
        cluster.member(1).diskMillis = first;
        cluster.member(2).diskMillis = second;
        cluster.member(3).diskMillis = third;
        cluster.members.forEach(member -> member.sendMillis = sendMillis);
        load(cluster, 30 * TIMEOUT);

        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    private static void load(VirtualCluster cluster, long millis) {
        for (long end = cluster.now + millis; cluster.now < end; cluster.pass(3 * TICK)) {
            cluster.writeAll(0);
        }
    }

    @Test
    void a_distant_voter_that_keeps_up_gets_its_busy_group() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.lines.roundTripMillis = (from, to) -> from == 1 || to == 1 ? 60 : 0;
        cluster.kill(1);
        VirtualLoad load = new VirtualLoad(
                cluster, 100, (i, reply) -> cluster.gateway(2).forwardWrite(0, VirtualCluster.COMMAND, reply));
        cluster.pass(TIMEOUT);
        cluster.start(1);
        load.reset();

        assertThat(cluster.until(15 * TIMEOUT, () -> cluster.host(1).leads(0))).isTrue();
        cluster.pass(TIMEOUT);
        assertThat(load.failures()).isZero();
    }

    @Test
    void a_voter_that_does_not_keep_up_gets_no_group() {
        VirtualCluster cluster = new VirtualCluster(1);
        cluster.kill(1);
        new VirtualLoad(cluster, 20, (i, reply) -> cluster.gateway(2).forwardWrite(0, Tally.sized(20_000, 1), reply));
        cluster.lines.megabits = (from, to) -> to == 1 ? 2 : 0;
        cluster.start(1);
        cluster.pass(TIMEOUT);
        long terms = cluster.member(2).sumOfTerms();

        cluster.pass(15 * TIMEOUT);

        assertThat(cluster.member(2).sumOfTerms()).isEqualTo(terms);
    }

    static Stream<Arguments> cutLinks() {
        return Runs.rows(
                1,
                arguments(3, 1, 2, true),
                arguments(3, 2, 3, false),
                arguments(4, 4, 1, true),
                arguments(4, 1, 4, false));
    }

    @Sampled
    @ParameterizedTest
    @MethodSource("cutLinks")
    @LongRun
    void with_one_cut_link_each_process_serves_all_writes_after_three_timeouts(
            int processes, long one, long other, boolean isBothWays) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        while (cluster.members.size() < processes) {
            cluster.add();
        }
        VirtualLoad load = new VirtualLoad(
                cluster,
                300,
                (i, reply) -> cluster.any().gateway().forwardWrite(i % GROUPS, VirtualCluster.COMMAND, reply));
        cluster.isCut = (from, to) -> (from == one && to == other) || (from == other && to == one && isBothWays);
        cluster.pass(2 * TIMEOUT + 5 * VirtualCluster.TICK);
        load.reset();
        cluster.pass(10 * TIMEOUT);
        long terms = cluster.member(1).sumOfTerms();
        cluster.pass(10 * TIMEOUT);

        assertThat(cluster.member(1).sumOfTerms()).as("the leaders stay").isEqualTo(terms);
        assertThat(load.failures()).as("%s", load).isZero();
        assertThat(load.millis(OK, 99)).isLessThan(20);

        cluster.isCut = (from, to) -> false;
        cluster.pass(15 * TIMEOUT);
        assertThat(cluster.member(1).leads()).as("after the cut").isGreaterThan(GROUPS / 4);
    }
}

package dev.keelraft.multiraft.internal.peers;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.loop.RivalFlow;
import dev.keelraft.multiraft.internal.loop.Tally;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualLoad;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.LongRun;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole clusters on lines that are thin, long or full. Process 1 leads each group in which it has a voter. */
@LongRun
class LinesTest {
    private static final int SMALL_GROUP = 100_000;
    private static final int MIB = 1 << 20;
    private static final int ROUND_TRIP = 30;

    /** What fills the uplink of process 1. */
    enum Traffic {
        WRITES,
        FORWARDED_WRITES,
        FORWARDED_READS,
        RESULTS_OF_WRITES
    }

    private final VirtualCluster cluster =
            new VirtualCluster(0, new Limits(Limits.DEFAULT.catchUpBytes(), 2000, 100_000), Tally::new, 1);

    private void found(int processes, int groups, IntFunction<List<Long>> voters) {
        cluster.keepsPackets = false;
        cluster.readsAtOnce = true;
        while (cluster.members.size() < processes) {
            cluster.add();
        }
        cluster.members.forEach(member -> cluster.preferences.put(member.id, (group, ids) -> ids.get(0)));
        cluster.restartAll();
        cluster.create(SMALL_GROUP, VirtualCluster.FOUNDERS);
        for (int group = 0; group < groups; group++) {
            cluster.create(group, voters.apply(group));
        }
        cluster.pass(8 * TIMEOUT);
    }

    private void found(int groups) {
        found(3, groups, group -> VirtualCluster.FOUNDERS);
    }

    private VirtualLoad writes(int process, int groups, int bytes, double perSecond) {
        byte[] command = Tally.sized(bytes, 1);
        return new VirtualLoad(
                cluster, perSecond, (i, reply) -> cluster.gateway(process).forwardWrite(i % groups, command, reply));
    }

    private VirtualLoad smallWrites() {
        return new VirtualLoad(
                cluster, 50, (i, reply) -> cluster.gateway(2).forwardWrite(SMALL_GROUP, Tally.sized(0, 1), reply));
    }

    private void measure(int seconds, VirtualLoad... loads) {
        List.of(loads).forEach(VirtualLoad::reset);
        cluster.pass((long) seconds * TIMEOUT);
    }

    private static double perSecond(int megabits, int bytes) {
        return 125_000.0 * megabits / bytes;
    }

    @ParameterizedTest
    @EnumSource
    void twice_what_an_uplink_carries_costs_only_the_excess(Traffic traffic) {
        overload(traffic, 20, 2, 3, 20_000, 0);
    }

    @ParameterizedTest
    @CsvSource({
        "WRITES,           100, 2,   10,   16384,  0",
        "WRITES,            20, 2,    1,   16384, 10",
        "WRITES,            20, 5,  200,   16384, 10",
        "WRITES,           100, 5,   10,   16384, 10",
        "WRITES,            20, 2,   10,     200,  0",
        "WRITES,           100, 2,    4,  500000,  0",
        "FORWARDED_WRITES, 100, 2,   10,   16384,  0",
        "FORWARDED_WRITES,  20, 5,   10,   16384, 10",
        "FORWARDED_WRITES, 100, 5, 1000,   16384, 10",
        "FORWARDED_READS,  100, 2,    1, 1000000,  0",
        "FORWARDED_READS,   20, 5,   10,   16384, 10",
        "FORWARDED_READS,  100, 5,   10,   16384, 10",
        "RESULTS_OF_WRITES, 20, 2,  500,   16384,  0"
    })
    void so_it_does_with_many_peers_or_groups_and_with_losses(
            Traffic traffic, int megabits, int peers, int groups, int bytes, int lostPerThousand) {
        overload(traffic, megabits, peers, groups, bytes, lostPerThousand);
    }

    private void overload(Traffic traffic, int megabits, int peers, int groups, int bytes, int lostPerThousand) {
        VirtualLoad bulk = fill(traffic, megabits, peers, groups, bytes);
        cluster.lines.lostPerThousand = lostPerThousand;
        long failovers = cluster.failovers();
        VirtualLoad small = smallWrites();
        cluster.pass(3 * TIMEOUT);
        measure(6, bulk, small);

        double capacity = perSecond(megabits, bytes) / (traffic == Traffic.WRITES ? 2 : 1);
        assertThat(bulk.count(OK) / capacity / 6)
                .as("%s", bulk)
                .isGreaterThan(lostPerThousand > 0 ? 0.75 : bytes < 1000 ? 0.8 : 0.9);
        assertThat(bulk.count(UNKNOWN)).as("%s", bulk).isZero();
        // A loss changes the shares of the lines, so some writes that were in time are refused later.
        assertThat(bulk.millis(UNAVAILABLE, lostPerThousand == 0 ? 90 : 75))
                .as("the usual wait for a refusal")
                .isLessThan(2 * ROUND_TRIP + 200);
        assertThat(bulk.millis(UNAVAILABLE, 100)).as("the longest wait").isLessThan(4 * TIMEOUT + 2 * TICK);
        assertThat(cluster.failovers()).isEqualTo(failovers);
        assertThat(small.failures()).as("%s", small).isZero();
        assertThat(small.millis(OK, 99)).isLessThan(2 * ROUND_TRIP + (lostPerThousand == 0 ? 200 : 400));
    }

    private VirtualLoad fill(Traffic traffic, int megabits, int peers, int groups, int bytes) {
        found(peers + 1, groups, group -> switch (traffic) {
            case WRITES -> List.of(1L, 2L + group % peers, 2L + (group + 1) % peers);
            case FORWARDED_WRITES -> List.of(2L + group % peers);
            case FORWARDED_READS, RESULTS_OF_WRITES -> List.of(1L);
        });
        cluster.lines.shape(megabits, ROUND_TRIP);
        cluster.lines.shareUplinks();
        double capacity = perSecond(megabits, bytes);
        byte[] request = Tally.sized(0, bytes);
        return switch (traffic) {
            case WRITES -> writes(1, groups, bytes, capacity);
            case FORWARDED_WRITES -> writes(1, groups, bytes, 2 * capacity);
            case FORWARDED_READS ->
                new VirtualLoad(
                        cluster,
                        2 * capacity,
                        (i, reply) -> cluster.gateway(2 + i % peers).forwardRead(i % groups, request, reply));
            case RESULTS_OF_WRITES ->
                new VirtualLoad(
                        cluster,
                        2 * capacity,
                        (i, reply) -> cluster.gateway(2 + i % peers).forwardWrite(i % groups, request, reply));
        };
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITES", "FORWARDED_WRITES", "FORWARDED_READS"})
    void the_window_follows_a_rate_that_drops_to_a_tenth_and_returns(Traffic traffic) {
        VirtualLoad bulk = fill(traffic, 20, 2, 5, 16_000);
        double capacity = perSecond(20, 16_000) / (traffic == Traffic.WRITES ? 2 : 1);
        long failovers = cluster.failovers();
        VirtualLoad small = smallWrites();
        cluster.pass(3 * TIMEOUT + 5 * TICK);

        cluster.lines.shape(2, ROUND_TRIP);
        long stored = entriesOfFollowers(5);
        measure(10, bulk, small);
        // A follower that has fallen behind on the wide line now catches up, which is useful too.
        double carried = traffic == Traffic.WRITES ? (entriesOfFollowers(5) - stored) / 2.0 : bulk.count(OK);
        assertThat(carried / capacity).as("%s", bulk).isGreaterThan(0.75);
        assertThat(bulk.count(UNKNOWN) + small.failures())
                .as("%s, %s", bulk, small)
                .isZero();

        cluster.lines.shape(20, ROUND_TRIP);
        measure(4, bulk);
        assertThat(bulk.count(OK) / capacity / 4).as("%s", bulk).isGreaterThan(0.75);
        assertThat(cluster.failovers()).isEqualTo(failovers);
    }

    private long entriesOfFollowers(int groups) {
        return Stream.of(2, 3)
                .flatMap(id -> cluster.member(id).groups.ofUser().stream())
                .filter(member -> member.id < groups)
                .mapToLong(member -> member.storage.lastIndex())
                .sum();
    }

    @Test
    void copies_make_way_for_a_full_line_but_keep_half_of_the_time() {
        VirtualLoad bulk = fill(Traffic.WRITES, 10, 3, 3, 50_000);
        cluster.members.forEach(member -> member.pausedCopyTicks = 0);
        measure(20, bulk);

        assertThat(cluster.member(1).pausedCopyTicks).isBetween(80L, 120L);
        assertThat(cluster.member(2).pausedCopyTicks).isZero();
    }

    /** Each line alone would fit the uplink. */
    @ParameterizedTest
    @CsvSource({"16000, 0.8", "131072, 0.6", "131072, 0.8"})
    void two_lines_that_fill_an_uplink_together_keep_its_queue_short(int bytes, double shareOfEach) {
        found(3);
        cluster.lines.shape(15, 60);
        cluster.lines.shareUplinks();
        cluster.pass(3 * TIMEOUT);
        writes(1, 3, bytes, shareOfEach * perSecond(15, bytes));
        VirtualLoad small = smallWrites();
        cluster.pass(5 * TIMEOUT);

        measure(25, small);

        assertThat(small.millis(OK, 95)).isLessThan(300);
    }

    @Test
    void the_queue_of_a_line_that_stays_full_does_not_grow() {
        VirtualLoad bulk = fill(Traffic.FORWARDED_READS, 10, 3, 3, 50_000);
        cluster.pass(60 * TIMEOUT);
        cluster.lines.maxQueueMillis = 0;
        measure(10, bulk);

        assertThat(cluster.lines.maxQueueMillis).isLessThan(150);
    }

    @Test
    void several_processes_share_the_downlink_of_one() {
        found(5, 4, group -> List.of(1L));
        cluster.lines.shape(20, ROUND_TRIP);
        cluster.lines.bottleneck = (from, to) -> to;
        List<VirtualLoad> loads = new ArrayList<>();
        for (int process = 2; process <= 5; process++, cluster.pass(3 * TIMEOUT + 3 * TICK)) {
            loads.add(writes(process, 4, 30_000, perSecond(20, 30_000)));
        }
        cluster.pass(20 * TIMEOUT);
        cluster.lines.maxQueueMillis = 0;
        measure(10, loads.toArray(VirtualLoad[]::new));

        assertThat(cluster.lines.maxQueueMillis).isLessThan(300);
        assertThat(loads).allSatisfy(load -> {
            assertThat(load.count(UNKNOWN)).isZero();
            assertThat(load.count(OK) / perSecond(20, 30_000) / 10).isGreaterThan(0.1);
        });
    }

    @Test
    void a_full_direction_does_not_slow_the_other() {
        found(3, 2, group -> List.of(1L + group));
        cluster.lines.shape(0, ROUND_TRIP);
        cluster.lines.megabits = (from, to) -> from == 1 ? 5 : 50;
        byte[] query = Tally.sized(0, 50_000);
        var thin = new VirtualLoad(
                cluster, perSecond(10, 50_000), (i, reply) -> cluster.gateway(2).forwardRead(0, query, reply));
        var wide = new VirtualLoad(
                cluster,
                perSecond(100, 50_000),
                (i, reply) -> cluster.gateway(1).forwardRead(1, query, reply));
        cluster.pass(3 * TIMEOUT);
        measure(5, thin, wide);

        assertThat(thin.count(OK) / perSecond(5, 50_000) / 5).isGreaterThan(0.8);
        assertThat(wide.count(OK) / perSecond(50, 50_000) / 5).isGreaterThan(0.75);
    }

    /** The follower forwards each command, and gets it back as an entry. So each receipt waits in the other direction's queue. */
    @ParameterizedTest
    @CsvSource({"15, 60, 131072, 0.88", "18, 130, 131072, 0.8"})
    void two_full_directions_keep_their_rate(int megabits, int roundTripMillis, int bytes, double minShare) {
        found(3, 1, group -> List.of(1L, 2L));
        cluster.lines.shape(megabits, roundTripMillis);
        cluster.pass(3 * TIMEOUT);
        long failovers = cluster.failovers();
        VirtualLoad bulk = writes(2, 1, bytes, 2 * perSecond(megabits, bytes));
        cluster.pass(3 * TIMEOUT);
        measure(10, bulk);

        assertThat(bulk.count(OK) / perSecond(megabits, bytes) / 10).isGreaterThan(minShare);
        assertThat(bulk.count(UNKNOWN)).isZero();
        assertThat(cluster.failovers()).isEqualTo(failovers);
    }

    /** A user's network may drop what its queue cannot take. The lines to a lower id have the second rate. */
    @ParameterizedTest
    @CsvSource({"20, 2, 300", "20, 20, 300", "10, 10, 150"})
    void queues_that_overflow_in_both_directions_leave_hardly_a_write_unknown(
            int megabits, int backMegabits, int queueMillis) {
        found(
                3,
                12,
                group -> LongStream.range(0, 3)
                        .mapToObj(i -> 1 + (group + i) % 3)
                        .toList());
        cluster.members.forEach(member -> cluster.preferences.put(member.id, (group, _) -> 1 + (int) (group % 3)));
        cluster.restartAll();
        cluster.pass(20 * TIMEOUT);
        cluster.lines.shape(0, 20);
        cluster.lines.megabits = (from, to) -> from > to ? backMegabits : megabits;
        cluster.lines.queueLimitMillis = queueMillis;
        cluster.pass(3 * TIMEOUT);
        long failovers = cluster.failovers();
        Dice dice = new Dice(queueMillis);
        var bulk = new VirtualLoad(cluster, 6 * perSecond(megabits, 16_000), (i, reply) -> {
            if (i % 3 == 0) {
                cluster.gateway(dice.between(1, 3)).forwardRead(dice.nextInt(12), Tally.sized(0, 16_000), reply);
            } else {
                cluster.gateway(dice.between(1, 3)).forwardWrite(dice.nextInt(12), Tally.sized(16_000, 1), reply);
            }
        });
        cluster.pass(20 * TIMEOUT);

        assertThat(bulk.count(UNKNOWN)).as("%s", bulk).isLessThan(bulk.count(OK) / 200);
        assertThat(cluster.failovers()).isEqualTo(failovers);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void the_largest_commands_and_results_pass_a_thin_uplink_without_an_election(int lostPerThousand) {
        found(4, 1, group -> VirtualCluster.FOUNDERS);
        cluster.lines.shape(20, ROUND_TRIP);
        cluster.lines.shareUplinks();
        cluster.lines.lostPerThousand = lostPerThousand;
        long failovers = cluster.failovers();
        VirtualLoad small = smallWrites();
        byte[] largest = Tally.sized(4 * MIB, 4 * MIB);
        List<Outcome> outcomes = new ArrayList<>();

        for (Consumer<Consumer<Response>> request : List.<Consumer<Consumer<Response>>>of(
                reply -> cluster.gateway(1).write(0, largest, reply),
                reply -> cluster.gateway(4).forwardWrite(0, largest, reply),
                reply -> cluster.gateway(4).forwardRead(0, largest, reply))) {
            outcomes.clear();
            request.accept(outcomes::add);
            cluster.until(10 * TIMEOUT, () -> !outcomes.isEmpty());
            assertThat(outcomes.get(0).result().length).isEqualTo(4 * MIB);
        }

        assertThat(cluster.failovers()).isEqualTo(failovers);
        assertThat(small.failures()).isZero();
        assertThat(small.millis(OK, 95)).isLessThan(2 * ROUND_TRIP + 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_long_line_that_is_not_full_refuses_nothing(boolean growsUnderLoad) {
        found(5);
        cluster.lines.shape(0, growsUnderLoad ? 2 : 150);
        VirtualLoad load = writes(1, 5, 16_000, 300);
        cluster.pass(TIMEOUT);
        cluster.lines.shape(0, 150);
        cluster.pass(4 * TIMEOUT);
        assertThat(load.count(UNKNOWN)).isZero();
        if (growsUnderLoad) { // The longer way looks like a queue until the window is halved.
            load.reset();
        }
        assertThat(load.failures()).as("%s", load).isZero();

        measure(4, load);
        assertThat(load.failures()).isZero();
        assertThat(load.millis(OK, 99)).isLessThan(150 + 20);
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 600})
    void a_short_delay_refuses_nothing_of_a_burst(int afterMillis) {
        found(4);
        cluster.lines.shape(0, 150);
        cluster.pass(5 * TIMEOUT);
        long begin = cluster.now + afterMillis;
        cluster.lines.extraMillis = () -> cluster.now >= begin && cluster.now < begin + 150 ? 20 : 0;
        VirtualLoad burst = writes(2, 4, 30_000, 100_000);
        cluster.pass(4);
        burst.stop();
        cluster.pass(4 * TIMEOUT);

        assertThat(burst.count(OK)).as("%s", burst).isGreaterThan(400);
        assertThat(burst.failures()).as("%s", burst).isZero();
    }

    @ParameterizedTest
    @CsvSource({"70, false", "120, true"})
    void a_delay_that_varies_is_no_queue(int maxMillis, boolean beginsUnderLoad) {
        found(4);
        cluster.lines.shape(50, 20);
        Dice dice = new Dice(maxMillis);
        cluster.lines.extraMillis = () -> beginsUnderLoad ? 0 : dice.nextInt(maxMillis);
        cluster.pass(5 * TIMEOUT);
        VirtualLoad load = writes(1, 4, 12_000, perSecond(20, 12_000));
        cluster.pass(2 * TIMEOUT);
        cluster.lines.extraMillis = () -> dice.nextInt(maxMillis);
        cluster.pass(5 * TIMEOUT);
        assertThat(load.count(UNKNOWN)).isZero();

        measure(10, load);
        assertThat(load.failures()).as("%s", load).isZero();
    }

    /** Starts writes that need so many thirds of the uplink of process 1, and some time later a bulk flow beside them. */
    private VirtualLoad writesBesideBulkFlow(int megabits, int queueMillis, int bytes, int thirds, int afterMillis) {
        found(7);
        cluster.lines.shape(megabits, ROUND_TRIP);
        cluster.lines.shareUplinks();
        VirtualLoad load = writes(1, 7, bytes, thirds * perSecond(megabits, bytes) / 6);
        cluster.pass(afterMillis);
        cluster.lines.rivals.put(1L, new RivalFlow(cluster.now, megabits, ROUND_TRIP, queueMillis));
        // Other leaders would not need the line.
        cluster.lines.roundTripMillis = (from, to) -> from == 1 || to == 1 ? ROUND_TRIP : queueMillis;
        return load;
    }

    @ParameterizedTest
    @CsvSource({"20, 300, 0", "20, 300, 700", "50, 150, 300", "10, 400, 1300"})
    void writes_that_need_a_third_of_the_line_keep_it_beside_a_bulk_flow(
            int megabits, int queueMillis, int afterMillis) {
        VirtualLoad load = writesBesideBulkFlow(megabits, queueMillis, 12_000, 1, afterMillis);
        long failovers = cluster.failovers();

        measure(20, load);

        assertThat(load.failures()).as("%s", load).isZero();
        assertThat(cluster.failovers()).isEqualTo(failovers);
        assertThat(cluster.lines.rivals)
                .hasEntrySatisfying(
                        1L, rival -> assertThat(rival.sentBytes() / 20.0).isGreaterThan(perSecond(megabits, 1) / 2));

        cluster.lines.rivals.clear();
        writes(1, 7, 12_000, perSecond(megabits, 12_000));
        cluster.pass(12 * TIMEOUT);
        cluster.lines.maxQueueMillis = 0;
        cluster.pass(4 * TIMEOUT);
        assertThat(cluster.lines.maxQueueMillis).as("the own queue, afterwards").isLessThan(150);
    }

    @Test
    void writes_that_need_twice_the_line_keep_a_share_beside_a_bulk_flow() {
        VirtualLoad load = writesBesideBulkFlow(20, 300, 12_000, 6, 0);
        cluster.pass(5 * TIMEOUT);

        measure(20, load);

        assertThat(2 * load.count(OK) / perSecond(20, 12_000) / 20).isGreaterThan(0.4);
    }

    @Test
    void a_slow_line_to_one_follower_costs_the_other_no_share_beside_a_bulk_flow() {
        VirtualLoad load = writesBesideBulkFlow(20, 300, 12_000, 1, 0);
        cluster.lines.roundTripMillis = (from, to) -> from == 3 || to == 3 ? 300 : ROUND_TRIP;

        measure(20, load);

        assertThat(load.failures()).as("%s", load).isZero();
    }

    @Test
    void commands_that_leave_in_pieces_do_not_shrink_the_window_beside_a_bulk_flow() {
        int bytes = 60_000;
        writesBesideBulkFlow(10, 300, bytes, 1, 3 * TIMEOUT);
        Line line = cluster.member(1).outbox.lineTo(2);

        assertThat(cluster.until(12 * TIMEOUT, () -> line.windowBytes() < bytes))
                .as("whether the window is ever smaller than one command")
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 5000", "390, 5810", "1020, 6980", "1690, 8510"})
    void the_share_beside_a_bulk_flow_returns_after_a_long_delay(int afterMillis, int delayAfterMillis) {
        VirtualLoad load = writesBesideBulkFlow(20, 300, 12_000, 1, afterMillis);
        cluster.pass(delayAfterMillis);
        cluster.lines.extraMillis = () -> 150;
        cluster.pass(TIMEOUT);
        cluster.lines.extraMillis = () -> 0;

        measure(23, load);

        assertThat(load.failures()).as("%s", load).isZero();
    }

    /** TCP holds all bytes back until it has repeated a lost segment, which takes a round trip through the full queue. */
    @ParameterizedTest
    @CsvSource({"20, 300", "50, 250"})
    void lost_segments_beside_a_bulk_flow_cost_no_share(int megabits, int queueMillis) {
        VirtualLoad load = writesBesideBulkFlow(megabits, queueMillis, 12_000, 1, 0);
        cluster.pass(3 * TIMEOUT);
        cluster.lines.extraMillis = () -> (int) Math.max(0, queueMillis + ROUND_TRIP - cluster.now % 4300);

        measure(25, load);

        assertThat(load.failures()).as("%s", load).isZero();
    }

    /** The receipts of packets that have met no backlog still arrive when the window has long shrunk. */
    @ParameterizedTest
    @ValueSource(ints = {200, 800})
    void the_queue_of_a_slight_overload_stays_short_once_it_is_noticed(int afterMillis) {
        found(3, 1, group -> List.of(1L));
        cluster.lines.shape(13, 20);
        cluster.pass(3 * TIMEOUT + afterMillis);
        byte[] query = Tally.sized(0, 4096);
        var reads = new VirtualLoad(
                cluster,
                1.3 * perSecond(13, 4096),
                (_, reply) -> cluster.gateway(2).forwardRead(0, query, reply));
        cluster.pass(3 * TIMEOUT);
        cluster.lines.maxQueueMillis = 0;

        measure(4, reads);

        assertThat(cluster.lines.maxQueueMillis).isLessThan(300);
    }

    @ParameterizedTest
    @CsvSource({"40, 160, 2000", "20, 250, 700"})
    void a_round_trip_that_changes_refuses_nothing(int shortMillis, int longMillis, int periodMillis) {
        found(5);
        cluster.lines.shape(20, shortMillis);
        cluster.lines.shareUplinks();
        cluster.lines.extraMillis = () -> cluster.now / periodMillis % 2 * (longMillis - shortMillis) / 2;
        VirtualLoad load = writes(1, 5, 16_000, perSecond(4, 16_000));

        measure(15, load);

        assertThat(load.failures()).as("%s", load).isZero();
    }

    @Test
    void the_results_that_wait_for_all_lines_have_one_budget_and_a_thin_line_leaves_a_part_of_it() {
        cluster.maxResultBytes = 12 * MIB;
        found(5, 4, group -> List.of(1L));
        cluster.lines.megabits = (from, to) -> to == 5 ? 500 : 10;
        List<Outcome> thin = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            cluster.gateway(2 + i % 2).forwardWrite(i % 4, Tally.sized(0, 200_000), thin::add);
        }
        cluster.pass(2 * TICK);
        List<Outcome> wide = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            cluster.gateway(5).forwardWrite(0, Tally.sized(0, 200_000), wide::add);
        }

        assertThat(Stream.of(2, 3)
                        .mapToLong(id ->
                                cluster.member(1).outbox.lineTo(id).figures().waitingBytes())
                        .sum())
                .isBetween(4L * MIB, 12L * MIB);
        cluster.pass(5 * TIMEOUT);
        assertThat(thin).hasSize(300);
        assertThat(wide).map(Outcome::kind).hasSize(5).containsOnly(OK);
    }

    @Test
    void results_count_until_their_receipt() {
        cluster.maxResultBytes = 2 * MIB;
        found(3, 1, group -> List.of(1L));
        cluster.lines.shape(10_000, 60);
        VirtualLoad load = new VirtualLoad(
                cluster, 400, (i, reply) -> cluster.gateway(2).forwardRead(0, Tally.sized(0, 100_000), reply));
        cluster.pass(3 * TIMEOUT);
        Line line = cluster.member(1).outbox.lineTo(2);
        long before = line.figures().sentBytes();

        measure(3, load);

        // The line may keep 1 MiB for each round trip of 60 ms, and the reads ask for 2.4 MB.
        assertThat(line.figures().sentBytes() - before).isBetween(10L * MIB, 60L * MIB);
    }

    @Test
    void a_group_with_medium_commands_gets_its_share_beside_one_with_large_commands() {
        found(2);
        cluster.lines.shape(20, 10);
        VirtualLoad large = writes(1, 1, 800_000, perSecond(30, 800_000));
        byte[] command = Tally.sized(40_000, 1);
        var medium = new VirtualLoad(
                cluster, perSecond(30, 40_000), (i, reply) -> cluster.gateway(1).write(1, command, reply));
        cluster.pass(3 * TIMEOUT);
        measure(10, large, medium);

        assertThat(medium.count(OK) / perSecond(20, 40_000) / 10).isGreaterThan(0.4);
        assertThat(large.count(OK) / perSecond(20, 800_000) / 10).isGreaterThan(0.4);
    }

    @Test
    void a_very_thin_uplink_to_four_followers_changes_no_leader() {
        found(5, 6, group -> List.of(1L, 2L, 3L, 4L, 5L));
        cluster.lines.shape(2, 10);
        cluster.lines.shareUplinks();
        long failovers = cluster.failovers();
        long elections = cluster.member(2).host.describe().elections();
        VirtualLoad bulk = writes(1, 6, 20_000, 20);
        cluster.pass(30 * TIMEOUT);

        assertThat(cluster.failovers()).isEqualTo(failovers);
        assertThat(cluster.member(2).host.describe().elections()).isEqualTo(elections);
        assertThat(bulk.count(OK)).as("%s", bulk).isGreaterThan(60);
    }

    @ParameterizedTest
    @CsvSource({"150, 40000, 20", "100, 1000000, 400"})
    void what_waits_for_a_thin_follower_of_many_groups_is_bounded(int groups, int bytes, int megabits) {
        found(groups);
        cluster.lines.megabits = (from, to) -> to == 3 ? 2 : 0;
        VirtualLoad bulk = writes(1, groups, bytes, perSecond(megabits, bytes));
        cluster.pass((bytes < MIB / 2 ? 40L : 3L) * TIMEOUT);

        assertThat(bulk.failures()).isZero();
        assertThat(cluster.member(1).outbox.lineTo(3).entryBytes())
                .isLessThan(bytes < MIB / 2 ? 12L * MIB : Line.MAX_WAITING_BYTES + 2L * MIB);
    }

    @Test
    void a_thin_follower_refuses_nothing_and_small_requests_pass_its_entries() {
        found(3, 11, group -> group < 10 ? VirtualCluster.FOUNDERS : List.of(3L));
        cluster.lines.shape(0, ROUND_TRIP);
        cluster.lines.megabits = (from, to) -> from == 3 || to == 3 ? 10 : 0;
        VirtualLoad bulk = writes(1, 10, 20_000, perSecond(40, 20_000));
        var small = new VirtualLoad(
                cluster, 50, (i, reply) -> cluster.gateway(1).forwardWrite(10, Tally.sized(0, 1), reply));
        long[] mostWaiting = {0};
        cluster.until(15 * TIMEOUT, () -> {
            mostWaiting[0] =
                    Math.max(mostWaiting[0], cluster.member(1).outbox.lineTo(3).entryBytes());
            return false;
        });

        assertThat(bulk.failures() + small.failures()).isZero();
        assertThat(small.millis(OK, 99)).isLessThan(ROUND_TRIP + 200);
        assertThat(mostWaiting[0]).as("of the 50 MiB that it lacks").isLessThan(20 * MIB);
    }

    @Test
    void writes_are_refused_while_the_majority_needs_a_thin_follower_that_is_far_behind() {
        found(1);
        cluster.lines.megabits = (from, to) -> to == 3 ? 10 : 0;
        VirtualLoad bulk = writes(1, 1, 20_000, perSecond(40, 20_000));
        cluster.pass(3 * TIMEOUT);
        cluster.kill(2);
        cluster.pass(TICK);

        measure(15, bulk);

        assertThat(bulk.count(UNKNOWN)).as("%s", bulk).isZero();
        assertThat(bulk.count(OK)).as("after the catch-up").isGreaterThan(200);
    }

    /** Its line is free, so only the leader's node knows that it is behind. */
    @Test
    void so_they_are_while_that_follower_waits_for_a_copy() {
        found(1);
        cluster.kill(3);
        VirtualLoad load = writes(1, 1, 100, 1000);
        cluster.pass(2 * TIMEOUT);
        cluster.ask(reply -> cluster.gateway(1).snapshot(0, reply)).result();
        cluster.start(3);
        cluster.members.forEach(member -> member.streamMillis = 8 * TIMEOUT);
        cluster.pass(TIMEOUT);
        cluster.kill(2);
        cluster.pass(TICK);

        measure(12, load);

        assertThat(load.count(UNKNOWN)).as("%s", load).isZero();
        assertThat(load.count(UNAVAILABLE)).as("%s", load).isPositive();
        assertThat(load.count(OK)).as("after the copy").isGreaterThan(1000);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void each_read_of_a_burst_gets_its_result_or_an_early_refusal(int megabits) {
        found(3, 40, group -> List.of(1L));
        cluster.lines.shape(megabits, 2);
        var burst = new VirtualLoad(
                cluster, 1000, (i, reply) -> cluster.gateway(2).forwardRead(i, Tally.sized(0, 3 * MIB), reply));
        cluster.pass(39);
        burst.stop();
        cluster.pass(5 * TIMEOUT);

        assertThat(burst.count(OK) + burst.count(UNAVAILABLE)).isEqualTo(40);
        assertThat(burst.count(OK)).as("%s", burst).isGreaterThan(megabits == 0 ? 15 : 4);
        assertThat(burst.millis(UNAVAILABLE, 90)).isLessThan(TIMEOUT);
    }

    @Test
    void no_result_of_a_write_is_dropped() {
        found(3, 40, group -> List.of(1L));
        cluster.lines.shape(1000, 2);
        List<Integer> sizes = new ArrayList<>();
        for (int group = 0; group < 40; group++) {
            cluster.gateway(2)
                    .forwardWrite(group, Tally.sized(0, 2 * MIB), outcome -> sizes.add(outcome.result().length));
        }
        cluster.pass(2 * TIMEOUT);

        assertThat(sizes).hasSize(40).containsOnly(2 * MIB);
    }

    @Test
    void results_that_a_line_cannot_carry_in_time_leave_it_to_the_others() {
        found(3, 50, group -> List.of(1L));
        cluster.lines.shape(20, 10);
        List<Outcome> outcomes = new ArrayList<>();
        for (int group = 0; group < 50; group++) {
            cluster.gateway(2).forwardWrite(group, Tally.sized(0, 300_000), outcomes::add);
        }
        cluster.pass(5 * TIMEOUT - TICK);

        assertThat(outcomes).hasSize(50).filteredOn(each -> each.kind() == OK).hasSizeGreaterThan(25);
        assertThat(outcomes)
                .filteredOn(each -> each.kind() != OK)
                .are(ofKind(
                        UNKNOWN,
                        "the request has succeeded, but the line from process 1 to 2 is too full for its result"));
    }

    @Test
    void a_request_that_has_not_left_when_its_leader_fails_goes_to_the_next_one() {
        found(1);
        cluster.lines.shape(10, ROUND_TRIP);
        List<Outcome> outcomes = new ArrayList<>();
        cluster.gateway(2).forwardWrite(0, Tally.sized(MIB, 1), outcomes::add);
        cluster.pass(3 * TICK);
        cluster.kill(1);
        cluster.pass(6 * TIMEOUT);

        assertThat(outcomes).map(Outcome::kind).containsExactly(OK);
        assertThat(cluster.stateOf(cluster.group(2, 0))).endsWith("after 1 commands");
    }

    @Test
    void a_request_that_the_line_cannot_carry_in_time_is_withdrawn_and_has_no_effect() {
        found(1);
        cluster.lines.shape(2, ROUND_TRIP);
        long begin = cluster.now;

        assertThat(cluster.ask(reply -> cluster.gateway(2).forwardWrite(0, Tally.sized(4 * MIB, 1), reply)))
                .is(ofKind(UNAVAILABLE, "the line from process 2 to 1 is full"));
        assertThat(cluster.now - begin).isLessThan(TIMEOUT);
        assertThat(cluster.ask(reply -> cluster.gateway(2).forwardWrite(0, Tally.sized(100_000, 1), reply))
                        .kind())
                .isEqualTo(OK);
        assertThat(cluster.stateOf(cluster.group(1, 0))).endsWith("after 1 commands");
    }

    @Test
    void a_process_gives_up_its_connection_to_a_silent_peer() {
        found(1);
        cluster.members.forEach(member -> member.reconnected.clear());
        cluster.isCut = (from, to) -> from == 3 || to == 3;
        cluster.pass(TIMEOUT + 2 * TICK);

        assertThat(cluster.member(1).reconnected).containsExactly(3L);
        assertThat(cluster.member(3).reconnected).containsExactlyInAnyOrder(1L, 2L);
    }
}

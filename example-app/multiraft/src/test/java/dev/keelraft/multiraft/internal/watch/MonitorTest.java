package dev.keelraft.multiraft.internal.watch;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.keelraft.multiraft.Readings;
import dev.keelraft.multiraft.Status;
import dev.keelraft.multiraft.internal.disk.LogWriter;
import dev.keelraft.multiraft.internal.loop.Tally;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualLoad;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.model.Samples;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.WalSpaceExhausted;
import dev.keelraft.wal.files.TooManyFilesException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The lines and the metrics of each fault, in virtual time. Process 1 leads all groups while it is healthy. */
class MonitorTest {
    private static final List<Integer> ALL = List.of(1, 2, 3);

    @SuppressWarnings("NullAway.Init")
    private VirtualCluster cluster;

    private int groups;

    private void found(int count, boolean isOnDisk) {
        groups = count;
        cluster = new VirtualCluster(
                0, new Limits(Limits.DEFAULT.catchUpBytes(), 2000, 100_000), Tally::new, 1, isOnDisk);
        cluster.keepsPackets = false;
        cluster.readsAtOnce = true;
        ALL.forEach(id -> cluster.preferences.put((long) id, (group, voters) -> voters.get(0)));
        cluster.restartAll();
        for (int group = 0; group < count; group++) {
            cluster.create(group, VirtualCluster.FOUNDERS);
        }
        cluster.pass(12 * TIMEOUT);
    }

    private VirtualLoad writes(int process, int bytes, double perSecond) {
        byte[] command = Tally.sized(bytes, 1);
        return new VirtualLoad(
                cluster, perSecond, (i, reply) -> cluster.gateway(process).forwardWrite(i % groups, command, reply));
    }

    private void slowBatches(int process, long millis) {
        cluster.member(process).database.orElseThrow().beforeBatch =
                () -> cluster.member(process).spend(millis);
    }

    private Readings read(int process) {
        Samples samples = new Samples();
        cluster.host(process).monitor().addTo(samples, false);
        return new Readings(samples.toList());
    }

    private List<String> warnings(int process) {
        return cluster.member(process).conditions.stream()
                .filter(line -> line.startsWith("WARNING "))
                .map(line -> line.substring("WARNING ".length()))
                .toList();
    }

    private void assertEnd(int process, String line) {
        assertThat(cluster.member(process).conditions)
                .filteredOn(each -> each.startsWith(line))
                .hasSize(1);
    }

    @Test
    void the_number_of_metrics_does_not_depend_on_the_groups() {
        found(1, false);
        int few = read(1).metrics().size();
        found(60, false);

        assertThat(read(1).metrics()).hasSize(few);
        assertThat(read(1).of("keel_members")).isEqualTo(60);
        assertThat(read(1).of("keel_elections_total{cause='start'}")).isEqualTo(60);
        for (Status.Condition condition : Status.Condition.values()) {
            assertThat(read(1).of("keel_groups{condition='" + condition + "'}"))
                    .isEqualTo(condition == Status.Condition.LEADING ? 60 : 0);
        }
    }

    @Test
    void one_slow_disk_is_named_with_its_figure_until_it_recovers() {
        found(3, false);
        writes(2, 10, 20);
        cluster.pass(TIMEOUT);
        cluster.member(1).diskMillis = 250;
        cluster.pass(TIMEOUT);
        Readings before = read(1);
        cluster.pass(8 * TIMEOUT);

        assertThat(warnings(1))
                .containsExactly(
                        "its disk is slow: a sync takes 250 ms",
                        "gives up its leaderships, because it is much slower than the other processes");
        assertThat(warnings(2)).isEmpty();
        assertThat(read(1).meanSince(before, "keel_sync_seconds")).isCloseTo(0.25, within(0.001));
        assertThat(read(1).of("keel_sync_seconds_bucket{le='0.1'}"))
                .isEqualTo(before.of("keel_sync_seconds_bucket{le='0.1'}"));
        assertThat(read(1).of("keel_sync_seconds_bucket{le='0.25'}")).isEqualTo(read(1).of("keel_sync_seconds_count"));
        assertThat(List.of(read(1).of("keel_slow{part='disk'}"), read(2).of("keel_slow{part='disk'}")))
                .containsExactly(1.0, 0.0);
        assertThat(read(1).of("keel_transfers_total")).isEqualTo(3);
        assertThat(read(2).of("keel_elections_total{cause='transfer'}")
                        + read(3).of("keel_elections_total{cause='transfer'}"))
                .isEqualTo(3);

        cluster.member(1).diskMillis = 1;
        cluster.pass(20 * TIMEOUT);
        assertEnd(1, "its disk is no longer slow");
        assertEnd(1, "takes leaderships again");
        assertThat(read(1).of("keel_slow{part='disk'}")).isZero();
    }

    @Test
    void disks_that_are_equally_slow_are_named_too() {
        found(3, false);
        writes(2, 10, 20);
        ALL.forEach(id -> cluster.member(id).diskMillis = 150);
        cluster.pass(8 * TIMEOUT);

        assertThat(ALL).allSatisfy(id -> {
            assertThat(warnings(id)).containsExactly("its disk is slow: a sync takes 150 ms");
            assertThat(read(id).of("keel_slow{part='disk'}")).isOne();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {2500, 4000, 12_000, 500_000})
    void a_disk_that_stalls_never_looks_healthy_and_blames_no_peer(int syncMillis) {
        found(3, false);
        writes(1, 10, 20);
        cluster.member(3).diskMillis = syncMillis;
        cluster.pass(3 * TIMEOUT);

        for (int look = 0; look < 300; look++, cluster.pass(TICK)) {
            assertThat(cluster.status(3).isSlow()).isTrue();
            assertThat(cluster.status(3).problem()).contains("the disk is too slow");
            assertThat(cluster.host(3).monitor().problem()).isPresent();
            assertThat(read(3).of("keel_slow{part='disk'}")).isOne();
        }
        assertThat(warnings(3).get(0)).matches("its disk hangs: a write of the log has taken 2\\d+ ms so far.*");
        assertThat(warnings(3))
                .hasSizeLessThan(4)
                .noneMatch(line -> line.matches(".*(is silent for \\d|no majority).*"));
        assertThat(warnings(1)).hasSizeLessThan(4);
    }

    @Test
    void a_process_whose_disk_hangs_refuses_forwarded_requests_at_once() {
        found(1, false);
        writes(1, 10, 20);
        cluster.member(3).diskMillis = 6000;
        cluster.pass(3 * TIMEOUT);
        cluster.member(3).diskMillis = 1;
        long begin = cluster.now;

        assertThat(cluster.ask(reply -> cluster.gateway(3).forwardWrite(0, Tally.sized(1, 1), reply)))
                .is(ofKind(UNAVAILABLE, "the disk is too slow"));
        assertThat(cluster.ask(reply -> cluster.gateway(3).forwardRead(0, Tally.sized(1, 1), reply)))
                .is(ofKind(UNAVAILABLE, "the disk is too slow"));
        assertThat(cluster.now).isEqualTo(begin);
        assertThat(read(3).of("keel_sync_pending_seconds")).isCloseTo(3, within(0.2));

        cluster.pass(4 * TIMEOUT);
        assertThat(cluster.status(3).problem()).as("after a fast sync").isEmpty();
        cluster.pass(10 * TIMEOUT);
        assertThat(warnings(3)).hasSize(1);
        assertEnd(3, "its disk no longer hangs");
    }

    @Test
    void a_full_disk_is_named_once() {
        found(2, false);
        writes(1, 2000, 50);
        cluster.member(2).fill(true);
        cluster.pass(30 * TIMEOUT);

        assertThat(warnings(2))
                .singleElement()
                .asString()
                .startsWith("serves nothing until its disk has space again: ");
        assertThat(read(2).of("keel_disk_full")).isOne();
        assertThat(read(1).of("keel_disk_full")).isZero();
    }

    @Test
    void a_lack_of_file_descriptors_is_not_called_a_full_disk() {
        found(2, false);
        AtomicBoolean lacksFiles = new AtomicBoolean(true);
        LogWriter.Write needsFile = new LogWriter.Write() {
            @Override
            public void store() {
                if (lacksFiles.get()) {
                    throw new WalSpaceExhausted("no descriptor", new TooManyFilesException("Too many open files"));
                }
            }

            @Override
            public void stored() {}
        };
        cluster.member(2).log.add(needsFile, true, 0);
        cluster.pass(5 * TIMEOUT);

        assertThat(cluster.status(2).problem().orElseThrow()).contains("no file descriptor left");
        assertThat(read(2).of("keel_files_exhausted")).isOne();
        assertThat(read(2).of("keel_disk_full")).isZero();
        lacksFiles.set(false);
        cluster.pass(5 * TIMEOUT);
        assertThat(read(2).of("keel_files_exhausted")).isZero();
    }

    @Test
    void a_slow_state_is_named_and_not_its_disk() {
        found(3, true);
        writes(1, 10, 10);
        cluster.pass(TIMEOUT);
        slowBatches(2, 40);
        Readings before = read(2);
        cluster.pass(8 * TIMEOUT);

        assertThat(warnings(2)).hasSize(2).first().isEqualTo("its states are slow: a command takes 40 ms");
        assertThat(read(2).of("keel_slow{part='states'}")).isOne();
        assertThat(read(2).meanSince(before, "keel_batch_seconds")).isCloseTo(0.04, within(0.005));

        slowBatches(2, 0);
        cluster.pass(20 * TIMEOUT);
        assertEnd(2, "its states are no longer slow");
    }

    @Test
    void a_state_that_hangs_is_named_and_becomes_a_fault() {
        found(3, true);
        slowBatches(2, 40_000);
        cluster.ask(reply -> cluster.gateway(1).write(1, Tally.sized(1, 1), reply));
        cluster.pass(4 * TIMEOUT);
        slowBatches(2, 0);

        assertThat(warnings(2)).singleElement().asString().startsWith("the states of 1 groups lag, such as group 1");
        assertThat(read(2).of("keel_groups{condition='LAGGING'}")).isOne();
        assertThat(read(2).of("keel_faults")).isZero();
        cluster.pass(30 * TIMEOUT);
        assertThat(read(2).of("keel_faults")).isOne();
        cluster.pass(15 * TIMEOUT);
        assertEnd(2, "no state lags any more");
    }

    @Test
    void a_slow_network_is_named_and_each_round_trip_is_measured() {
        found(3, false);
        writes(2, 10, 20);
        cluster.member(3).sendMillis = 430;
        cluster.pass(8 * TIMEOUT);

        assertThat(warnings(3).get(0))
                .matches("its network is slow: a round trip to the other processes takes [345]00 ms");
        assertThat(read(3).of("keel_slow{part='network'}")).isOne();
        assertThat(read(1).of("keel_peer_round_trip_seconds{peer='3'}")).isCloseTo(0.432, within(0.002));
        assertThat(read(1).of("keel_peer_round_trip_seconds{peer='2'}")).isCloseTo(0.002, within(0.001));

        cluster.member(3).sendMillis = 0;
        cluster.pass(20 * TIMEOUT);
        assertEnd(3, "its network is no longer slow");
    }

    @Test
    void a_full_line_is_named_with_its_rate() {
        found(4, false);
        cluster.lines.megabits = (from, to) -> to == 3 ? 8 : 0;
        VirtualLoad bulk = writes(1, 20_000, 100);
        cluster.pass(3 * TIMEOUT);
        Readings before = read(1);
        cluster.pass(5 * TIMEOUT);

        assertThat(warnings(1))
                .singleElement()
                .asString()
                .matches("the line to process 3 is full: it carries [78]\\d{3} kbit/s, and \\d+ KiB wait for it");
        String sent = "keel_peer_sent_bytes_total{peer='3'}";
        assertThat(read(1).of(sent) - before.of(sent)).isBetween(4.5e6, 5.5e6);
        assertThat(read(1).of("keel_peer_full_seconds{peer='3'}")).isBetween(6.0, 8.0);
        assertThat(read(1).of("keel_peer_waiting_bytes{peer='3'}")).isGreaterThan(100_000);
        assertThat(read(1).of("keel_peer_waiting_bytes{peer='2'}")).isZero();

        bulk.stop();
        cluster.pass(20 * TIMEOUT);
        assertEnd(1, "the line to process 3 is no longer full");
    }

    @Test
    void a_cut_link_is_told_from_a_process_that_is_down() {
        found(3, false);
        cluster.isCut = (from, to) -> from + to == 5;
        cluster.pass(5 * TIMEOUT);

        assertThat(warnings(2))
                .singleElement()
                .asString()
                .matches("process 3 is silent for 1\\d00 ms, but the processes \\[1] reach it: the link to it is cut");
        assertThat(warnings(1)).isEmpty();
        assertThat(read(2).of("keel_peer_silent_seconds{peer='3'}")).isCloseTo(5, within(0.5));
        assertThat(read(2).of("keel_peer_silent_seconds{peer='1'}")).isZero();

        cluster.isCut = (from, to) -> false;
        cluster.pass(5 * TIMEOUT);
        assertEnd(2, "process 3 answers again");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failover_of_many_groups_takes_a_few_lines(boolean isKilled) {
        found(200, false);
        if (isKilled) {
            cluster.kill(1);
        } else {
            cluster.losePower(1);
        }
        cluster.pass(15 * TIMEOUT);

        double won = read(2).of("keel_elections_total{cause='failover'}");
        assertThat(won + read(3).of("keel_elections_total{cause='failover'}")).isEqualTo(200);
        assertThat(warnings(2))
                .hasSize(2)
                .anyMatch(line -> line.matches("process 1 "
                        + (isKilled ? "has ended without a close.*" : "is silent for .*, also for the others.*")))
                .anyMatch(line ->
                        line.matches("failover: it has won \\d+ elections in groups that the processes \\[1] had led"));
        assertEnd(2, "the failover has ended: it has won " + (int) won + " elections");
        assertThat(read(2).of("keel_groups{condition='LACKING_VOTER'}")).isEqualTo(200);
        assertThat(read(2).of("keel_groups{condition='NO_MAJORITY'}")).isZero();
    }

    @Test
    void a_lost_majority_is_named_with_the_silent_processes() {
        found(20, false);
        cluster.losePower(1);
        cluster.losePower(3);
        cluster.pass(5 * TIMEOUT);

        assertThat(warnings(2))
                .hasSize(4)
                .anyMatch(line -> line.startsWith("it can create and remove no group, because"))
                .contains(
                        "20 of its 20 groups have no majority, such as group 19: their voters on the processes [1, 3] are silent or lost")
                .anyMatch(line -> line.matches("process 3 is silent .* like all other processes.*"));
        assertThat(read(2).of("keel_groups{condition='NO_MAJORITY'}")).isEqualTo(20);
        assertThat(cluster.host(2).monitor().problem()).isPresent();

        cluster.start(3);
        cluster.pass(8 * TIMEOUT);
        assertEnd(2, "each of its groups has a majority again");
        assertThat(cluster.host(2).monitor().problem()).isEmpty();
    }

    @Test
    void a_process_that_is_replaced_leaves_the_metrics_and_its_copies_are_counted() {
        found(2, false);
        for (int group = 0; group < groups; group++) {
            long id = group;
            cluster.ask(reply -> cluster.gateway(1).write(id, Tally.sized(500_000, 1), reply));
            ALL.forEach(process -> cluster.ask(reply -> cluster.gateway(process).snapshot(id, reply)));
        }
        cluster.kill(3);
        cluster.add();
        assertThat(cluster.insist(reply -> cluster.gateway(1).replace(3, 4, reply))
                        .kind())
                .isEqualTo(OK);
        cluster.pass(5 * TIMEOUT);

        assertEnd(1, "process 3 is retired");
        assertThat(cluster.status(2).retired()).containsExactly(3);
        assertThat(read(1).metrics())
                .noneMatch(metric -> "3".equals(metric.labels().get("peer")));
        assertThat(read(1).of("keel_copies_total{direction='sent'}")).isEqualTo(2);
        assertThat(read(4).of("keel_copies_total{direction='received'}")).isEqualTo(2);
        assertThat(read(4).of("keel_copy_bytes_total{direction='received'}"))
                .isPositive()
                .isEqualTo(read(1).of("keel_copy_bytes_total{direction='sent'}"))
                .isEqualTo((double) cluster.member(4).streamedBytes);
        assertThat(read(1).of("keel_copy_failures_total")).isZero();
    }

    private void stopAsPlanned(int process) {
        boolean[] isDone = {false};
        cluster.host(process).handOver(() -> isDone[0] = true);
        assertThat(cluster.until(10 * TIMEOUT, () -> isDone[0])).isTrue();
        cluster.kill(process);
    }

    @Test
    void a_planned_stop_becomes_a_problem_after_five_minutes() {
        found(3, false);
        stopAsPlanned(1);
        cluster.pass(290 * TIMEOUT);
        assertThat(cluster.member(2).conditions).containsExactly("process 1 has stopped as planned");
        assertThat(read(2).of("keel_peer_stopped{peer='1'}")).isOne();

        cluster.pass(20 * TIMEOUT);
        assertThat(warnings(2)).containsExactly("process 1 has not returned 300 s after its planned stop");
    }

    @Test
    void a_rolling_restart_under_load_warns_of_nothing() {
        restartInTurn(10);
    }

    @LongRun
    @Test
    void nor_does_an_hour_with_one() {
        restartInTurn(1200);
    }

    private void restartInTurn(int pauseSeconds) {
        found(12, true);
        int[] asked = {2};
        VirtualLoad load = new VirtualLoad(
                cluster,
                20,
                (i, reply) -> cluster.gateway(asked[0]).forwardWrite(i % groups, Tally.sized(100, 1), reply));
        List<String> all = new ArrayList<>();
        for (int process : ALL) {
            asked[0] = process % 3 + 1;
            cluster.pass((long) pauseSeconds * TIMEOUT);
            all.addAll(warnings(process));
            stopAsPlanned(process);
            cluster.pass(20 * TIMEOUT);
            cluster.start(process);
        }
        cluster.pass(20 * TIMEOUT);
        ALL.forEach(process -> all.addAll(warnings(process)));

        assertThat(all).isEmpty();
        assertThat(load.failures()).isZero();
        assertThat(cluster.member(1).conditions)
                .containsExactly(
                        "process 2 has stopped as planned",
                        "process 2 has started again",
                        "process 3 has stopped as planned",
                        "process 3 has started again");
        assertThat(read(1).of("keel_peer_stopped{peer='3'}")).isZero();
    }

    @Test
    void a_new_leader_names_no_lag_of_a_member_that_has_not_answered_it() {
        found(1, false);
        cluster.losePower(1);
        cluster.pass(5 * TIMEOUT);
        int leader = (int) cluster.leaderOf(0).id;

        assertThat(cluster.host(leader).describe(0).orElseThrow().lags()).containsOnlyKeys(5 - leader);
    }

    @Test
    void a_copy_that_does_not_arrive_is_counted() {
        found(1, false);
        cluster.ask(reply -> cluster.gateway(1).snapshot(0, reply));
        cluster.add().streamMillis = 5 * TIMEOUT;
        cluster.ask(reply -> cluster.gateway(1).voters(0, List.of(1L, 2L, 4L), reply));
        cluster.kill(4);
        cluster.pass(TIMEOUT);

        assertThat(read(1).of("keel_copy_failures_total")).isOne();
        assertThat(read(1).of("keel_groups{condition='MOVING'}")).isOne();
    }

    @Test
    void a_database_that_fails_for_all_groups_takes_a_few_lines() {
        found(40, true);
        cluster.member(2).database.orElseThrow().beforeBatch = () -> {
            throw new IllegalStateException("a stored error");
        };
        writes(1, 10, 100);
        cluster.pass(5 * TIMEOUT);

        assertThat(read(2).of("keel_groups{condition='STOPPED'}")).isEqualTo(40);
        assertThat(cluster.member(2).warnings).hasSizeBetween(1, 10).allMatch(line -> line.contains("a stored error"));
        assertThat(warnings(2)).singleElement().asString().contains("groups have stopped", "or repair it");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @LongRun
    void a_backlog_is_no_full_line_while_either_process_lacks_processor_time(int busy) {
        found(2, false);
        cluster.member(busy).tickDelayMillis = 30;
        cluster.pass(6 * TIMEOUT);
        cluster.lines.megabits = (from, to) -> to == 2 ? 5 : 0;
        writes(1, 20_000, 100);
        cluster.pass(8 * TIMEOUT);

        assertThat(read(1).of("keel_peer_waiting_bytes{peer='2'}")).isPositive();
        assertThat(read(1).of("keel_peer_full_seconds{peer='2'}")).isZero();
        assertThat(read(busy).of("keel_slow{part='processors'}")).isOne();
        assertThat(warnings(1)).noneMatch(line -> line.contains("is full"));

        cluster.member(busy).tickDelayMillis = 0;
        cluster.pass(6 * TIMEOUT);
        assertThat(read(1).of("keel_peer_full_seconds{peer='2'}")).isPositive();
        assertThat(read(busy).of("keel_slow{part='processors'}")).isZero();
    }

    @Test
    void each_silence_of_a_link_that_comes_and_goes_is_counted_and_a_planned_stop_is_not() {
        found(1, false);
        double before = read(1).of("keel_peer_silences_total{peer='3'}");
        cluster.isCut = (from, to) -> to == 3 && cluster.now / TIMEOUT % 4 < 3;
        cluster.pass(24 * TIMEOUT);
        cluster.isCut = (from, to) -> false;
        cluster.pass(2 * TIMEOUT);
        double silences = read(1).of("keel_peer_silences_total{peer='3'}");
        assertThat(silences - before).isBetween(6.0, 7.0);

        cluster.host(3).handOver(() -> {});
        cluster.pass(TIMEOUT);
        cluster.kill(3);
        cluster.pass(2 * TIMEOUT);
        assertThat(read(1).of("keel_peer_silences_total{peer='3'}")).isEqualTo(silences);
    }

    @Test
    void a_voter_that_stays_behind_is_counted_and_named() {
        found(4, false);
        cluster.kill(3);
        VirtualLoad load = writes(1, 50_000, 20);
        cluster.pass(5 * TIMEOUT);
        load.stop();
        assertThat(read(1).of("keel_peer_lagging_voters{peer='3'}"))
                .as("while it is down")
                .isZero();
        cluster.lines.megabits = (from, to) -> to == 3 ? 2 : 0;
        cluster.start(3);

        cluster.pass(14 * TIMEOUT);
        assertThat(read(1).of("keel_peer_lagging_voters{peer='3'}")).isEqualTo(4);
        assertThat(read(1).of("keel_peer_lagging_voters{peer='2'}")).isZero();
        assertThat(warnings(1)).anyMatch(line -> line.startsWith("process 3 is behind in 4 groups"));

        cluster.pass(30 * TIMEOUT);
        assertThat(read(1).of("keel_peer_lagging_voters{peer='3'}")).isZero();
        assertEnd(1, "process 3 is no longer behind");
    }

    @Test
    void the_queue_of_an_own_copy_is_no_slow_network() {
        found(2, false);
        cluster.kill(3);
        writes(1, 100, 20);
        cluster.pass(TIMEOUT);
        cluster.ask(reply -> cluster.gateway(1).snapshot(0, reply)).result();
        cluster.start(3);
        cluster.member(3).streamMillis = 20 * TIMEOUT;
        cluster.pass(2 * TIMEOUT);
        cluster.member(1).sendMillis = 350;

        cluster.pass(10 * TIMEOUT);
        assertThat(read(1).of("keel_slow{part='network'}")).isZero();

        cluster.pass(15 * TIMEOUT);
        assertThat(read(1).of("keel_slow{part='network'}")).as("after the copy").isOne();
    }
}

package dev.keelraft.multiraft.internal.snapshots;

import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.BUDGET;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.NO_SNAPSHOTS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.internal.loop.Ballast;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link SnapshotSender} and {@link SnapshotReceiver}. */
class SnapshotStreamsTest {
    private final Ballast.Counts counts = new Ballast.Counts();

    /** Returns a cluster whose stopped process 3 needs a snapshot of each group. */
    private VirtualCluster behind(int groups, int bytes) {
        VirtualCluster cluster =
                new VirtualCluster(groups, new Limits(BUDGET, 100, 10), () -> new Ballast(bytes, counts), 1);
        cluster.kill(3);
        for (int i = 0; i < 8; i++) {
            cluster.writeAll(bytes / 4); // The entries cost more than the state.
        }
        cluster.pass(5 * TIMEOUT);
        return cluster;
    }

    @ParameterizedTest
    @CsvSource({"9, 300000, 2", "60, 1000, 64"})
    void each_state_is_sent_once_and_only_a_few_at_a_time(int groups, int bytes, long maxStreams) {
        VirtualCluster cluster = behind(groups, bytes);
        cluster.start(3);
        cluster.member(3).streamMillis = 50;
        long terms = cluster.member(1).sumOfTerms();

        assertThat(cluster.until(3 * TIMEOUT, () -> cluster.hasAll(3))).isTrue();
        assertThat(cluster.member(3).streamedBytes / bytes).isEqualTo(groups);
        assertThat(cluster.member(1).maxStreamsOut).isBetween(1L, maxStreams);
        assertThat(cluster.member(1).sumOfTerms()).isEqualTo(terms);
    }

    /** Returns the time in which process 4 replaces process 3, in groups that each need a small copy. */
    private static long replace(VirtualCluster cluster) {
        for (int round = 0; round < 2; round++) {
            cluster.writeAll(round == 0 ? 0 : 10);
        }
        cluster.running()
                .forEach(process -> LongStream.range(0, cluster.groups)
                        .forEach(group -> process.gateway().snapshot(group, outcome -> {})));
        cluster.pass(5 * TIMEOUT);
        long begin = cluster.now;
        assertThat(cluster.insist(reply -> cluster.gateway(1).replace(3, 4, reply)))
                .is(ok());
        assertThat(cluster.member(4).restores).isEqualTo(cluster.groups);
        return cluster.now - begin;
    }

    @LongRun
    @Test
    void small_copies_to_a_distant_process_do_not_wait_for_each_other() {
        VirtualCluster cluster = new VirtualCluster(1000);
        cluster.keepsPackets = false;
        VirtualCluster.Member distant = cluster.add();
        distant.sendMillis = 75;
        distant.receiveMillis = 75;
        distant.streamMillis = 4 * 150;

        assertThat(replace(cluster)).isLessThan(20 * TIMEOUT);
        assertThat(cluster.member(1).maxStreamsOut).isEqualTo(SnapshotSender.MAX_SMALL_STREAMS);
    }

    @Test
    void small_copies_that_are_slow_stay_few() {
        VirtualCluster cluster = new VirtualCluster(30);
        cluster.add().streamMillis = 1500;

        replace(cluster);

        assertThat(cluster.member(1).maxStreamsOut).isEqualTo(SnapshotSender.MAX_STREAMS);
    }

    @Test
    void copies_share_the_flushes_of_a_database_which_loads_only_a_few_at_a_time() {
        VirtualCluster cluster = new VirtualCluster(120, VirtualCluster.NO_SNAPSHOTS, NumberSet::new, 1, true);
        VirtualCluster.Member target = cluster.add();
        target.copyMillis = 40;

        replace(cluster);

        assertThat(target.database.orElseThrow().flushes).isLessThan(12);
        assertThat(target.maxCopyJobs).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"12, 300000, 4", "40, 262144, 32", "130, 0, 128"})
    void the_receiver_declines_what_it_cannot_take_and_gets_it_soon_afterwards(int groups, long bytes, int admitted) {
        VirtualCluster cluster = behind(groups, bytes > SnapshotReceiver.SMALL_BYTES ? (int) bytes : 1000);
        cluster.startAndGreet(3);
        List<Offer.Intake> intakes = LongStream.range(0, groups)
                .mapToObj(group -> cluster.host(3)
                        .admit(new Offer(group, offer(group, 0, 0).message(), bytes, 0)))
                .flatMap(Optional::stream)
                .toList();
        cluster.pass(2 * TIMEOUT);
        assertThat(intakes).hasSize(admitted);
        assertThat(cluster.member(3).streamedBytes).isZero();

        intakes.forEach(intake -> intake.finish(false, result -> {}));

        assertThat(cluster.until(5 * TICK, () -> cluster.hasAll(3))).isTrue();
    }

    @Test
    void a_stream_that_outlasts_the_timeout_of_the_kernel_is_not_sent_twice() {
        VirtualCluster cluster = behind(1, 1000);
        cluster.start(3);
        cluster.member(3).streamMillis = 100 * TIMEOUT;

        assertThat(cluster.until(103 * TIMEOUT, () -> cluster.hasAll(3))).isTrue();
        cluster.pass(110 * TIMEOUT);
        assertThat(cluster.member(3).streamedBytes).isLessThan(2000);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 8, 0, ARRIVED, ''",
        "50, 3, 0, FAILED, unreadable snapshot of group 0",
        "50, 8, 1, FAILED, damaged on its way"
    })
    void a_snapshot_that_is_late_or_bad_touches_no_state(
            long index, int bytes, int flipped, Offer.Result expected, String warning) throws IOException {
        VirtualCluster cluster = new VirtualCluster(1, NO_SNAPSHOTS, () -> new Ballast(0, counts), 1);
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);
        Path probe = Files.write(cluster.member(3).wal.newSnapshotFile().path(), new byte[bytes]);
        Offer template = offer(0, index, index == 2 ? 1 : 2);
        Offer.Intake intake = cluster.host(3)
                .admit(new Offer(
                        0, template.message(), bytes, SnapshotFile.of(probe).crc32c() ^ flipped))
                .orElseThrow();
        Files.write(intake.path(), new byte[bytes]);
        List<Offer.Result> results = new ArrayList<>();

        intake.finish(true, results::add);
        cluster.pass(TICK);

        assertThat(results).containsExactly(expected);
        assertThat(String.join("", cluster.member(3).warnings)).contains(warning);
        assertThat(counts.installs).isZero();
        assertThat(counts.discards).isEqualTo(expected == Offer.Result.ARRIVED ? 1 : 0);
        assertThat(cluster.hasAll(3)).isTrue();
        assertThat(intake.path()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 20})
    void a_second_move_gets_its_snapshot_while_the_stream_of_the_first_still_runs(int timeouts) {
        VirtualCluster cluster = behind(1, 1000);
        cluster.start(3);
        cluster.add().streamMillis = (long) timeouts * TIMEOUT;
        assertThat(cluster.ask(reply -> cluster.leaderOf(0).gateway().voters(0, cluster.votersAfter(0, 3, 4), reply)))
                .is(ofKind(UNKNOWN, "still moving"));
        assertThat(cluster.move(0, 3, 3)).is(ok());
        assertThat(cluster.member(4).streamsIn).isOne();
        long start = cluster.now;

        assertThat(cluster.move(0, 3, 4)).is(ok());
        assertThat(cluster.now - start).isLessThan((timeouts + 3L) * TIMEOUT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void a_folder_among_the_files_stops_neither_own_snapshots_nor_received_ones(int id) throws IOException {
        VirtualCluster cluster = behind(2, 1000);
        cluster.start(3);
        Path folder =
                Files.createDirectory(cluster.member(id).wal.snapshotDirectory().resolve("old"));
        Path copy = Files.write(folder.resolve("copy"), new byte[1]);
        long before = cluster.group(id, 0).tail.snapshotIndex();
        for (int i = 0; i < 30; i++) {
            cluster.writeAll(100);
            cluster.pass(TICK);
        }

        assertThat(cluster.group(id, 0).storage.firstIndex()).isGreaterThan(before + 15);
        assertThat(cluster.member(id).warnings).singleElement().asString().contains("cannot delete", folder.toString());
        assertThat(copy).exists();
    }

    private static Offer offer(long group, long index, long term) {
        Snapshot snapshot = new Snapshot(Math.max(1, index), Math.max(1, term), ConfState.of(FOUNDERS), new byte[0]);
        return new Offer(
                group, new Message(MessageType.INSTALL_SNAPSHOT, 1, 3, 2, new Body.InstallSnapshot(snapshot)), 0, 0);
    }
}

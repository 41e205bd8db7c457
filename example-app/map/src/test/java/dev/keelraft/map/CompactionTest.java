package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Runs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the bounds on snapshots sent, on snapshots written, and on the log. */
class CompactionTest {
    private static final long MIB = 1 << 20;

    private final Cluster cluster = new Cluster(Runs.firstSeed(), 5);
    private long leader;
    private long follower;

    private void startFounders(long minKeptBytes) {
        cluster.minKeptBytes = minKeptBytes;
        Cluster.VOTERS.forEach(cluster::start);
        cluster.settle();
        leader = cluster.leader();
        follower = leader % 3 + 1;
    }

    @ParameterizedTest
    @ValueSource(strings = {"the same leader", "another leader", "a restarted leader"})
    void a_short_absence_costs_entries(String sender) {
        startFounders(Compaction.MIN_KEPT_BYTES);
        cluster.crash(follower);
        cluster.pass(30);
        write(30, 100);
        if (!sender.equals("the same leader")) {
            cluster.crash(leader);
        }
        if (sender.equals("a restarted leader")) {
            cluster.crash(follower % 3 + 1);
            cluster.start(leader);
        }
        cluster.start(follower);
        cluster.settle();
        assertThat(cluster.installedSnapshots).isZero();
    }

    @Test
    void frequent_restarts_do_not_let_the_log_grow() {
        startFounders(3 * MIB / 2);
        for (int i = 0; i < 6; i++) {
            write(10, Api.MAX_VALUE_BYTES);
            cluster.crash(follower);
            cluster.start(follower);
            cluster.settle();
        }
        var log = cluster.wal(follower).storage();
        assertThat((log.lastIndex() - log.firstIndex()) * Api.MAX_VALUE_BYTES).isBetween(3 * MIB / 2, 3 * MIB);
    }

    @Test
    void a_new_member_under_load_gets_one_slow_snapshot_and_then_entries() {
        startFounders(10_000);
        write(100, 100);
        cluster.isDelayed = Packet::isSnapshot;
        assertThat(cluster.add(leader, 4, cluster.address(4))).isNotCompletedExceptionally();
        cluster.start(4);
        for (int transfer = 0; transfer < 4; transfer++) {
            for (int i = 0; i < 20; i++) {
                write(1, 100);
                cluster.pass(2); // A simulated disk may read only one old entry in each tick.
            }
            cluster.deliverDelayed();
        }
        assertThat(cluster.installedSnapshots).isEqualTo(1);
        assertThat(cluster.status(leader).confState().voters()).contains(4L);
        assertThat(cluster.status(4).applied())
                .isGreaterThan(cluster.status(leader).applied() - 10);
    }

    @Test
    @LongRun
    void a_member_that_stays_slow_holds_back_a_bounded_log() throws IOException {
        startFounders(Compaction.MIN_KEPT_BYTES);
        cluster.isDelayed = packet -> packet.to() == follower
                && packet.message()
                        .filter(message -> message.type() != MessageType.HEARTBEAT)
                        .isPresent();
        long maxBytes = 0;
        for (int mib = 0; mib < 24; mib++) {
            write(16, Api.MAX_VALUE_BYTES);
            cluster.deliverDelayed();
            maxBytes = Math.max(maxBytes, logBytes(leader));
        }
        assertThat(maxBytes).isBetween(16 * MIB, 22 * MIB); // The files also have unused space.

        cluster.crash(leader);
        cluster.minKeptBytes = 0;
        cluster.start(leader);
        cluster.pass(100); // Each tick deletes 16 of the small segments.
        assertThat(logBytes(leader)).as("idle, with a smaller limit").isLessThan(2 * MIB);
    }

    @ParameterizedTest
    @ValueSource(strings = {"saved", "recovered", "received"})
    void snapshots_cost_about_as_many_bytes_as_the_writes(String lastSnapshot) {
        startFounders(0);
        if (lastSnapshot.equals("received")) {
            cluster.crash(follower);
            write(40, 100);
        }
        assertThat(cluster.put(leader, "large", "v".repeat(40_000))).isNotCompletedExceptionally();
        cluster.settle();
        cluster.snapshot(leader);
        if (!lastSnapshot.equals("received")) {
            cluster.snapshot(follower);
        }
        cluster.pass(5);
        if (lastSnapshot.equals("recovered")) {
            cluster.crash(follower);
        }
        cluster.start(follower);
        cluster.settle();
        assertThat(cluster.installedSnapshots).isEqualTo(lastSnapshot.equals("received") ? 1 : 0);

        assertThat(snapshotBytesDuring(30, 1000)).isZero();
        assertThat(snapshotBytesDuring(70, 1000)).isBetween(80_000L, 100_000L);
    }

    @Test
    void few_large_entries_make_a_snapshot_due_and_so_do_many_empty_ones() {
        Compaction compaction = new Compaction(100, 0);
        compaction.entryApplied(MIB / 2);
        assertThat(compaction.isSnapshotDue(1)).isFalse();
        compaction.entryApplied(MIB / 2);
        assertThat(compaction.isSnapshotDue(2)).isTrue();

        compaction.snapshotAt(2, 1000);
        for (int i = 0; i < 100; i++) {
            compaction.entryApplied(0);
        }
        assertThat(compaction.isSnapshotDue(102)).isTrue();
    }

    @Test
    void a_large_snapshot_lets_a_member_lag_further() {
        Compaction compaction = new Compaction(100, Compaction.MIN_KEPT_BYTES);
        compaction.snapshotAt(7, 10 * MIB);
        compaction.entryApplied(35 * MIB);
        assertThat(compaction.takeReleaseIndex()).isZero();
        compaction.entryApplied(MIB);
        assertThat(compaction.takeReleaseIndex()).isEqualTo(7);
    }

    private long snapshotBytesDuring(int writes, int valueBytes) {
        var before = cluster.wal(follower).referencedSnapshots();
        Map<String, Long> saved = new HashMap<>();
        for (int i = 0; i < writes; i++) {
            write(1, valueBytes);
            cluster.wal(follower).referencedSnapshots().stream()
                    .filter(file -> !before.contains(file))
                    .forEach(file -> saved.put(file.name(), file.bytes()));
        }
        return saved.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Overwrites one key, and waits only for a majority. */
    private void write(int count, int valueBytes) {
        for (int i = 0; i < count; i++) {
            var result = cluster.put(leader, "k", "v".repeat(valueBytes));
            cluster.runUntil(result::isDone);
            assertThat(result).isCompleted();
        }
    }

    private long logBytes(long id) throws IOException {
        long bytes = 0;
        try (var segments =
                Files.newDirectoryStream(cluster.wal(id).snapshotDirectory().resolveSibling("wal"))) {
            for (Path segment : segments) {
                bytes += Files.size(segment);
            }
        }
        return bytes;
    }
}

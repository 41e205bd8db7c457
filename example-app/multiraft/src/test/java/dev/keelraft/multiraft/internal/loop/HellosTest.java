package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Volume;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An older copy of a directory, and a process of another cluster, take no part. */
class HellosTest {
    private static Member restore(VirtualCluster cluster, int id, Volume copy) {
        cluster.kill(id);
        Member restored = cluster.start(id, copy);
        restored.isCopy = true;
        return restored;
    }

    private static Path marksOf(Member process) {
        return Founders.directoryOf(process.wal).resolve("MARKS");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_copy_waits_for_the_process_that_knows_better_and_then_never_opens_again(boolean restartsAfterCopy) {
        VirtualCluster cluster = new VirtualCluster(2);
        cluster.losePower(1);
        cluster.writeAll(0);
        Volume copy = cluster.volumeOf(3).copy();
        if (restartsAfterCopy) {
            cluster.kill(3);
            cluster.start(3);
        }
        cluster.writeAll(0);
        cluster.pass(restartsAfterCopy ? TICK : 3 * TIMEOUT);
        cluster.losePower(2);
        cluster.start(2);
        cluster.member(2).sendMillis = TICK;
        cluster.start(1);

        Member restored = restore(cluster, 3, copy);
        cluster.pass(TIMEOUT);

        assertThat(restored.runs()).isFalse();
        assertThat(restored.sent).isNotEmpty().allMatch(Packet::isBare);
        assertThat(restored.refusals).singleElement().asString().contains("process 2 has seen a later state");
        assertThatThrownBy(() -> cluster.start(3)).hasMessageContaining("is an older copy");

        cluster.wipe(3);
        cluster.pass(3 * TIMEOUT);
        assertThat(new Operator(cluster).repair(1, 3)).is(ok());
        assertThat(cluster.read(3, 1)).is(ok("all below 2"));
    }

    @Test
    void the_newest_directory_still_starts_after_its_copy_was_refused() {
        VirtualCluster cluster = new VirtualCluster(1);
        Volume newest = cluster.volumeOf(2);
        Volume copy = newest.copy();
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);
        restore(cluster, 2, copy);
        cluster.pass(TIMEOUT);

        cluster.start(2, newest);
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.read(2, 0)).is(ok("all below 1"));
    }

    @Test
    void a_copy_that_has_run_behind_a_cut_for_longer_than_the_original_is_found_too() {
        Operator operator = Operator.of(3);
        VirtualCluster cluster = operator.cluster();
        operator.fill(5, 1);
        Volume copy = cluster.volumeOf(1).copy();
        cluster.write(5);
        cluster.pass(2 * TIMEOUT);
        cluster.isCut = (from, to) -> from == 1 || to == 1;
        Member restored = restore(cluster, 1, copy);
        for (int i = 0; i < 10; i++, cluster.pass(TIMEOUT)) {
            operator.write(1, 5);
        }

        cluster.isCut = (from, to) -> false;
        cluster.pass(TIMEOUT);

        assertThat(restored.runs()).isFalse();
        assertThat(restored.sent).allMatch(Packet::isBare);
    }

    @Test
    void a_copy_that_has_met_only_an_ignorant_process_and_promised_nothing_does_not_outdate_its_original() {
        Operator operator = Operator.of(5);
        VirtualCluster cluster = operator.cluster();
        operator.fill(5, 1, 2, 3, 4, 5);
        operator.stop(2);
        Volume newest = cluster.volumeOf(3);
        Volume copy = newest.copy();
        cluster.write(5);
        cluster.pass(2 * TIMEOUT);
        operator.stop(1, 4, 5);
        for (int start = 0; start < 5; start++) {
            restore(cluster, 3, copy);
            operator.start(2);
            cluster.kill(2);
        }
        operator.start(1, 2, 4);
        assertThat(cluster.member(3).runs()).isFalse();

        cluster.start(3, newest);
        operator.settle();

        assertThat(cluster.read(3, 5).kind()).isEqualTo(OK);
    }

    @Test
    void a_history_that_an_unnoticed_copy_has_begun_is_a_fault_with_a_way_out(@TempDir Path surveys)
            throws IOException {
        Operator operator = Operator.of(3);
        VirtualCluster cluster = operator.cluster();
        operator.fill(5, 1, 2, 3);
        operator.stop(2);
        cluster.write(5);
        Volume copy = cluster.volumeOf(3).copy();
        assertThat(cluster.insist(reply -> cluster.gateway(1).forwardWrite(5, NumberSet.add(1, ""), reply)))
                .is(ok());
        cluster.pass(2 * TIMEOUT);
        cluster.kill(1);
        restore(cluster, 3, copy);
        operator.start(2);
        operator.start(1);

        assertThat(cluster.status(1).faults().get(5L)).contains("on process 2 has another history", "discard");
        assertThat(cluster.read(1, 5).toString()).startsWith("UNAVAILABLE");

        assertThat(operator.discard(2, 5)).is(ok());
        cluster.rescue(List.of(1, 2), List.of(3L), surveys);
        operator.start(1, 2);
        assertThat(operator.read(2, 5)).is(ok("all below 2"));
        assertThat(cluster.status(1).faults()).isEmpty();
    }

    @Test
    void the_sole_voter_of_a_copy_answers_nothing_before_a_slow_process_has_spoken() {
        Operator operator = Operator.of(3);
        VirtualCluster cluster = operator.cluster();
        operator.fill(5, 2);
        Volume copy = cluster.volumeOf(2).copy();
        cluster.write(5);
        cluster.pass(2 * TIMEOUT);
        cluster.losePower(1);
        cluster.member(3).sendMillis = 8 * TICK;

        Member restored = restore(cluster, 2, copy);

        assertThat(cluster.until(2 * TIMEOUT, () -> restored.leads() > 0)).isFalse();
        assertThat(restored.runs()).isFalse();
    }

    @Test
    void a_log_that_has_lost_synced_writes_is_refused_without_any_peer() throws IOException {
        VirtualCluster cluster = new VirtualCluster(3);
        Volume copy = cluster.volumeOf(2).copy();
        cluster.writeAll(0);
        cluster.pass(2 * TIMEOUT);
        byte[] newest = Files.readAllBytes(marksOf(cluster.member(2)));
        IntStream.of(1, 2, 3).forEach(cluster::kill);
        Files.write(Founders.directoryOf(WalDisk.walOf(copy.disk().open())).resolve("MARKS"), newest);
        copy.disk().kill();

        assertThatThrownBy(() -> cluster.start(2, copy)).hasMessageContaining("lacks an entry that it has synced");
    }

    @Test
    void a_cold_backup_of_the_whole_cluster_serves_again() {
        VirtualCluster cluster = new VirtualCluster(2);
        for (int id = 1; id <= 3; id++, cluster.pass(2 * TIMEOUT)) {
            if (id < 3) {
                cluster.writeAll(0);
            }
            cluster.kill(id);
        }
        List<Volume> backup = IntStream.of(1, 2, 3)
                .mapToObj(id -> cluster.volumeOf(id).copy())
                .toList();
        IntStream.of(1, 2, 3).forEach(cluster::start);
        cluster.writeAll(0);
        cluster.pass(3 * TIMEOUT);
        IntStream.of(1, 2, 3).forEach(cluster::kill);

        IntStream.of(1, 2, 3).forEach(id -> cluster.start(id, backup.get(id - 1)));
        cluster.pass(3 * TIMEOUT);

        assertThat(List.of(1, 2, 3))
                .allSatisfy(id -> assertThat(cluster.read(id, 1)).is(ok("all below 2")));
    }

    @Test
    void neither_a_full_disk_nor_a_power_loss_at_any_moment_accuses_a_directory() {
        VirtualCluster cluster = new VirtualCluster(1);
        for (int round = 0; round < 250; round++) { // The file keeps fewer runs. Process 3 holds a forgotten one.
            if (round == 10) {
                cluster.losePower(3);
            }
            cluster.member(2).fill(round % 7 == 0);
            cluster.gateway(2).forwardWrite(0, VirtualCluster.COMMAND, outcome -> {});
            cluster.pass(round % 2 == 0 ? round % 12 : 7 * TICK + 3 * round);
            cluster.losePower(2);
            cluster.member(2).fill(false);
            cluster.start(2);
            cluster.pass(6 * TICK + round % 5);
            cluster.until(3 * TIMEOUT, () -> cluster.running().anyMatch(each -> each.host.leads(0)));
            cluster.write(0);
        }
        cluster.start(3);
        cluster.pass(3 * TIMEOUT);

        assertThat(cluster.status(2).stores()).containsOnlyKeys(1, 2, 3);
        assertThat(marksOf(cluster.member(2))).binaryContent().hasSizeLessThan(4096);
    }

    @Test
    void a_rescue_accepts_a_copy_and_closes_a_lost_process_that_knows_better(@TempDir Path surveys) throws IOException {
        Operator operator = Operator.of(4);
        VirtualCluster cluster = operator.cluster();
        operator.fill(5, 2);
        Volume copy = cluster.volumeOf(2).copy();
        cluster.write(5);
        cluster.pass(2 * TIMEOUT);
        restore(cluster, 2, copy);
        cluster.pass(TIMEOUT);
        cluster.losePower(4);

        cluster.rescue(List.of(1, 2, 3), List.of(4L), surveys);
        cluster.start(4);
        cluster.member(4).isCopy = true;
        operator.start(1, 2, 3);

        assertThat(operator.write(3, 5).kind()).isEqualTo(OK);
        assertThat(cluster.member(4).runs()).isFalse();
    }

    @Test
    void a_damaged_file_is_refused_until_a_rescue(@TempDir Path surveys) throws IOException {
        VirtualCluster cluster = new VirtualCluster(1);
        Files.write(marksOf(cluster.member(1)), new byte[] {0, 0, 0, 1, 0});
        cluster.kill(1);
        assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("MARKS is damaged");

        cluster.rescue(List.of(1, 2, 3), List.of(), surveys);
        new Operator(cluster).start(1, 2, 3);

        assertThat(cluster.read(1, 0).kind()).isEqualTo(OK);
    }

    @Test
    void a_busy_process_writes_the_file_once_in_a_timeout_and_an_idle_one_never() throws IOException {
        VirtualCluster cluster = new VirtualCluster(1);
        int changes = 0;
        String last = Files.readString(marksOf(cluster.member(1)), ISO_8859_1);
        for (int tick = 0; tick < 200; tick++, cluster.pass(TICK)) {
            if (tick >= 100) {
                cluster.gateway(1).forwardWrite(0, VirtualCluster.COMMAND, outcome -> {});
            }
            String now = Files.readString(marksOf(cluster.member(1)), ISO_8859_1);
            changes += now.equals(last) ? 0 : 1;
            last = now;
            assertThat(changes).isLessThanOrEqualTo(Math.max(0, tick - 90) / 10);
        }
        assertThat(changes).isGreaterThan(8);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 5})
    void a_process_of_an_earlier_cluster_changes_nothing_and_both_sides_say_why(int id) {
        Operator earlier = new Operator(new VirtualCluster(0, VirtualCluster.NO_SNAPSHOTS, NumberSet::new, 2));
        earlier.cluster().add();
        earlier.cluster().add();
        earlier.fill(9, 1, 2, 3);
        earlier.removeEverywhere(1, 9);
        earlier.empty(1, 4);
        earlier.cluster().kill(id);
        Operator operator = Operator.of(4);
        VirtualCluster cluster = operator.cluster();
        operator.fill(9, 1, 3, 4);

        Member stranger = cluster.startStranger(id, earlier.cluster().volumeOf(id));
        operator.settle();

        assertThat(cluster.holders(9)).containsExactly(1, 3, 4);
        assertThat(cluster.status(1).retired()).isEmpty();
        assertThat(cluster.member(1).host.parts.placement.roster().others()).containsExactly(2, 3, 4);
        assertThat(stranger.detector.running()).isEmpty();
        assertThat(cluster.member(3).refusals).singleElement().asString().contains("are of two clusters");
    }

    @Test
    void a_ping_without_a_hello_is_refused_with_the_remedy() {
        VirtualCluster cluster = new VirtualCluster(0);
        Packet ping = cluster.member(3).sent.stream()
                .filter(packet -> !packet.report().isNone())
                .findFirst()
                .orElseThrow();

        assertThatIOException()
                .isThrownBy(() -> cluster.member(1)
                        .founders
                        .admits(
                                ping.withOnly(ping.report()),
                                cluster.member(3).founders.token()))
                .withMessageContaining("process 3 has a release before 0.13.0: upgrade it");
    }
}

package dev.keelraft.multiraft.internal.snapshots;

import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.BUDGET;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.Readings;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.loop.BitRot;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.model.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages the files of a running process. It loses its power as soon as it shows no damage, and must start again. */
class HealerTest {
    @ParameterizedTest
    @CsvSource({"1, 0", "30, 0", "6, 4000"})
    void a_disk_is_replaced_although_an_entry_of_the_leader_is_damaged(int groups, int noteBytes) {
        VirtualCluster cluster = written(new VirtualCluster(groups), noteBytes);
        Member leader = cluster.leaderOf(0);
        Path file =
                BitRot.inAppliedEntry(leader, cluster.group((int) leader.id, 0)).orElseThrow();

        replaceDisk(cluster, leader, file);

        assertThat(leader.saveTimes).as("the other groups need no snapshot").hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"flipped", "truncated", "missing"})
    void an_idle_leader_replaces_its_damaged_snapshot_at_the_same_index(String kind) throws IOException {
        VirtualCluster cluster = written(new VirtualCluster(1, new Limits(BUDGET, 100, 1)), 0);
        Member leader = cluster.leaderOf(0);
        int away = next(leader);
        cluster.kill(away);
        written(cluster, 0);
        Group group = cluster.group((int) leader.id, 0);
        long index = group.tail.snapshotIndex();
        Path file = BitRot.inSnapshot(leader, group).orElseThrow();
        if (kind.equals("truncated")) {
            Files.write(file, new byte[1]);
        } else if (kind.equals("missing")) {
            Files.delete(file);
        }
        cluster.start(away);
        awaitDamage(cluster, leader, file);

        assertThat(cluster.until(3 * TIMEOUT, () -> cluster.hasAll(away))).isTrue();
        assertThat(group.tail.snapshotIndex()).isEqualTo(index);
        assertThat(cluster.member(away).streamedBytes)
                .as("two streams")
                .isLessThanOrEqualTo(2 * group.tail.snapshotBytes());
        restartWhenHealed(cluster, leader);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void a_disk_is_replaced_although_a_snapshot_of_the_leader_is_damaged(int groups) {
        VirtualCluster cluster = written(new VirtualCluster(groups, new Limits(BUDGET, 100, 12)), 0);
        Member leader = cluster.leaderOf(0);

        replaceDisk(
                cluster,
                leader,
                BitRot.inSnapshot(leader, cluster.group((int) leader.id, 0)).orElseThrow());
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 60})
    void many_groups_heal_together_without_a_leader(int groups) {
        VirtualCluster cluster = written(new VirtualCluster(groups), 0);
        cluster.kill(2);
        cluster.kill(3);
        cluster.pass(5 * TIMEOUT);
        Member process = cluster.member(1);
        Path file = BitRot.inEntry(process, cluster.group(1, groups - 1), 1).orElseThrow();
        for (int id = groups - 2; id >= 0; id--) {
            assertThat(BitRot.inEntry(process, cluster.group(1, id), 1)).isPresent();
        }
        Group reader = cluster.group(1, groups - 1);
        for (int i = 0; i < 2; i++) { // The second call gets the result of the read.
            assertThat(reader.guarded.entries(1, 2, 0)).isEmpty();
            cluster.pass(1);
        }
        assertThat(process.healer.damage()).contains(String.valueOf(file.getFileName()));

        restartWhenHealed(cluster, process);
        assertThat(process.saveTimes).hasSize(groups);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void damage_that_a_copy_finds_is_healed(int id) {
        VirtualCluster cluster = written(new VirtualCluster(2, new Limits(BUDGET, 2, Integer.MAX_VALUE)), 0);
        Member process = cluster.member(id);
        Path file = BitRot.inAppliedEntry(process, cluster.group(id, 0)).orElseThrow();
        for (int i = 0; i < 200 && process.wal.damage().isEmpty(); i++) {
            cluster.ask(reply -> cluster.leaderOf(1).gateway().write(1, NumberSet.add(0, "x".repeat(4000)), reply));
            cluster.until(TICK, () -> process.wal.damage().isPresent());
        }

        awaitDamage(cluster, process, file);
        restartWhenHealed(cluster, process);
    }

    @ParameterizedTest
    @ValueSource(ints = {12, Integer.MAX_VALUE})
    void damage_on_a_full_disk_is_shown_until_there_is_space(int entriesPerSnapshot) {
        VirtualCluster cluster = written(new VirtualCluster(1, new Limits(BUDGET, 100, entriesPerSnapshot)), 0);
        Member leader = cluster.leaderOf(0);
        Group group = cluster.group((int) leader.id, 0);
        Path file = BitRot.inSnapshot(leader, group)
                .or(() -> BitRot.inAppliedEntry(leader, group))
                .orElseThrow();
        beginReplacement(cluster, leader);
        awaitDamage(cluster, leader, file);
        leader.disk.fill(true);
        cluster.pass(10 * TIMEOUT);
        assertThat(leader.healer.damage()).isPresent();

        leader.disk.fill(false);
        restartWhenHealed(cluster, leader);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_entry_that_is_not_applied_costs_only_its_member(boolean leads) {
        VirtualCluster cluster = written(new VirtualCluster(2), 0);
        cluster.add();
        int id = leads ? (int) cluster.leaderOf(0).id : next(cluster.leaderOf(0));
        Member process = cluster.member(id);

        awaitDamage(cluster, process, damageNextEntry(cluster, id));
        restartWhenHealed(cluster, process);

        assertThat(process.warnings).anyMatch(warning -> warning.contains("set the same voters"));
        assertThat(cluster.member(id).groups.ofUser())
                .extracting(group -> group.id)
                .containsExactly(1L);
        cluster.writeAll(0);
        assertThat(cluster.setVoters(0, VirtualCluster.FOUNDERS)).is(ok());
    }

    @Test
    void a_member_that_its_majority_needs_is_not_deleted() {
        VirtualCluster cluster = written(new VirtualCluster(1), 0);
        int id = next(cluster.leaderOf(0));
        Member process = cluster.member(id);
        cluster.kill(next(process));
        awaitDamage(cluster, process, damageNextEntry(cluster, id));
        cluster.pass(10 * TIMEOUT);
        Samples samples = new Samples();
        process.host.monitor().addTo(samples, false);
        assertThat(new Readings(samples.toList()).of("keel_damaged")).isOne();
        cluster.writeAll(0);
        assertThat(process.warnings)
                .filteredOn(warning -> warning.contains("Start the other voters"))
                .hasSize(1);

        cluster.start(next(process));
        restartWhenHealed(cluster, process);
        cluster.writeAll(0);
    }

    @Test
    void a_read_that_fails_once_costs_no_member() {
        VirtualCluster cluster = written(new VirtualCluster(1), 0);
        int id = next(cluster.leaderOf(0));
        Member process = cluster.member(id);
        cluster.until(TIMEOUT, () -> process.clock.now() % process.clock.timeout == 1); // A mark would read too.
        storeNextEntry(cluster, id);
        process.disk.failAt(1, true, cluster.dice);
        cluster.pass(TICK);
        cluster.leaderOf(0).host.call(0, node -> node.announceCommit(Long.MAX_VALUE));
        assertThat(cluster.until(3 * TIMEOUT, () -> process.healer.damage().isPresent()))
                .isTrue();
        cluster.pass(3 * TIMEOUT);

        restartWhenHealed(cluster, process);
        assertThat(cluster.until(TIMEOUT, () -> cluster.hasAll(id))).isTrue();
    }

    @Test
    void damage_that_nobody_reads_is_found_and_healed() {
        VirtualCluster cluster = written(new VirtualCluster(2), 3000);
        Member process = cluster.member(2);
        Path file = BitRot.inEntry(process, cluster.group(2, 1), 7).orElseThrow();

        awaitDamage(cluster, process, file);

        restartWhenHealed(cluster, process);
        assertThat(cluster.until(5 * TIMEOUT, () -> cluster.hasAll(2))).isTrue();
    }

    @Test
    void a_command_that_a_start_must_apply_costs_only_its_member() {
        VirtualCluster cluster = written(new VirtualCluster(2), 3000);
        assertThat(BitRot.inEntry(cluster.member(2), cluster.group(2, 1), 10)).isPresent();
        cluster.kill(2);

        cluster.start(2);

        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.read(2, 0)).is(ok());
        assertThat(cluster.member(2).warnings).anyMatch(warning -> warning.contains("set the same voters"));
        assertRepaired(cluster, 2);
    }

    @Test
    void a_member_whose_node_cannot_start_stays_stopped_and_alone() {
        VirtualCluster cluster = written(new VirtualCluster(2), 3000);
        assertThat(BitRot.inEntry(cluster.member(2), cluster.group(2, 1), 2)).isPresent(); // It adds a founder.
        cluster.kill(2);

        cluster.start(2);

        cluster.pass(5 * TIMEOUT);
        assertThat(cluster.write(1)).is(ok());
        assertThat(cluster.read(2, 0)).is(ok());
        assertThat(cluster.member(2).groups.stopped(1)).isPresent();
        assertThat(cluster.member(2).warnings).anyMatch(warning -> warning.contains("its log cannot be read"));
        assertRepaired(cluster, 2);
    }

    private static void assertRepaired(VirtualCluster cluster, int id) {
        assertThat(cluster.insist(reply -> cluster.gateway(1).repair(id, reply)))
                .is(ok());
        assertThat(cluster.until(5 * TIMEOUT, () -> cluster.hasAll(id))).isTrue();
        assertThat(cluster.member(id).healer.damage()).isEmpty();
    }

    private static Path damageNextEntry(VirtualCluster cluster, int id) {
        return BitRot.inEntry(cluster.member(id), cluster.group(id, 0), storeNextEntry(cluster, id))
                .orElseThrow();
    }

    /** Returns the index of a new entry of group 0 that a process has only in its file, and has not applied. */
    private static long storeNextEntry(VirtualCluster cluster, int id) {
        Group group = cluster.group(id, 0);
        long index = group.storage.lastIndex() + 1;
        cluster.leaderOf(0).gateway().write(0, VirtualCluster.COMMAND, outcome -> {});
        assertThat(cluster.until(TICK, () -> group.storage.lastIndex() == index))
                .isTrue();
        assertThat(group.appliedIndex()).isLessThan(index);
        group.storage.trim();
        return index;
    }

    private static VirtualCluster written(VirtualCluster cluster, int noteBytes) {
        for (int i = 0; i < 10; i++) {
            cluster.writeAll(noteBytes);
        }
        cluster.pass(3 * TIMEOUT);
        return cluster;
    }

    private static int next(Member process) {
        return (int) process.id % 3 + 1;
    }

    private static void beginReplacement(VirtualCluster cluster, Member leader) {
        cluster.wipe(next(leader));
        cluster.pass(3 * TIMEOUT);
        leader.gateway().repair(next(leader), outcome -> {});
    }

    private static void replaceDisk(VirtualCluster cluster, Member leader, Path damaged) {
        int lost = next(leader);
        beginReplacement(cluster, leader);
        cluster.until(5 * TIMEOUT, () -> leader.warnings.stream().anyMatch(warning -> warning.contains(" is damaged")));
        assertThat(cluster.writeAll(0)).as("the groups serve meanwhile").isLessThan(TIMEOUT);
        assertThat(cluster.until(10 * TIMEOUT, () -> cluster.hasAll(lost))).isTrue();
        assertThat(cluster.insist(reply -> leader.gateway().repair(lost, reply)))
                .is(ok());
        assertThat(leader.warnings)
                .filteredOn(warning -> warning.contains(damaged + " is damaged"))
                .hasSize(1);
        restartWhenHealed(cluster, leader);
        assertThat(cluster.until(5 * TIMEOUT, () -> cluster.hasAll((int) leader.id)))
                .isTrue();
    }

    private static void awaitDamage(VirtualCluster cluster, Member process, Path file) {
        cluster.until(5 * TIMEOUT, () -> process.healer.damage().isPresent());
        assertThat(process.healer.damage()).contains(String.valueOf(file.getFileName()));
    }

    private static void restartWhenHealed(VirtualCluster cluster, Member process) {
        cluster.until(5 * TIMEOUT, () -> process.healer.damage().isEmpty());
        assertThat(process.healer.damage()).isEmpty();
        cluster.losePower((int) process.id);
        cluster.start((int) process.id);
    }
}

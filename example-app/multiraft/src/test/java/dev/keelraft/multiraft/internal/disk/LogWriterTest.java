package dev.keelraft.multiraft.internal.disk;

import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.COMMAND;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.loop.GroupLoop;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.loop.VirtualCluster.Member;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts syncs, and tests full and hanging disks. */
class LogWriterTest {
    private static final int GROUPS = 120;

    @Test
    void the_writes_of_all_groups_share_their_syncs_and_packets() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Member member = cluster.member(1);
        member.syncs = 0;
        member.sent.clear();
        cluster.writeAll(0);

        assertThat(member.syncs).isBetween(1L, 4L);
        assertThat(member.sent).hasSizeBetween(2, 12);
    }

    @Test
    void a_slow_sync_of_the_leader_delays_no_write_to_the_heap() {
        VirtualCluster cluster = new VirtualCluster(3);
        cluster.member(1).diskMillis = 7 * TICK;

        assertThat(cluster.member(1).leads()).isPositive();
        for (int i = 0; i < 5; i++) {
            assertThat(cluster.writeAll(0)).isLessThan(10);
        }
        cluster.restartAll();
        assertThat(cluster.hasAll(1)).isTrue();
    }

    @Test
    void a_member_with_a_full_disk_says_so_gives_up_its_groups_and_loses_nothing() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        Member full = cluster.member(1);
        full.disk.fill(true);
        for (int i = 0; i < 5; i++) {
            cluster.writeAll(500);
        }
        // A released segment makes room for a moment.
        assertThat(cluster.until(TIMEOUT, () -> full.host.problem().isPresent()))
                .isTrue();

        assertThat(cluster.ask(reply -> full.gateway().write(0, COMMAND, reply)))
                .is(ofKind(UNAVAILABLE, "the disk is full"));
        assertThat(full.conditions).singleElement().asString().contains("until its disk has space");
        full.disk.fill(false);
        assertThat(cluster.until(4 * TIMEOUT, () -> cluster.hasAll(1))).isTrue();
    }

    @Test
    void a_member_whose_disk_hangs_gives_up_its_quiescent_groups() {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.member(1).diskMillis = 1000 * TIMEOUT;
        cluster.pass(6 * TIMEOUT);

        assertThat(cluster.writeAll(0)).isLessThan(TICK);
        assertThat(cluster.ask(reply -> cluster.gateway(1).write(0, COMMAND, reply)))
                .is(ofKind(UNAVAILABLE, "the disk is too slow"));
    }

    /** The answer to an append waits for the disk, and the answer to a heartbeat does not. */
    @ParameterizedTest
    @CsvSource({"APPEND, 1000, 199000, 10", "HEARTBEAT, 1, 10, 30"})
    void a_disk_that_hangs_leaves_a_bounded_number_of_readys(MessageType type, int least, int most, int later) {
        VirtualCluster cluster = new VirtualCluster(1);
        GroupLoop host = cluster.member(2).host;
        Group group = cluster.group(2, 0);
        cluster.member(2).diskMillis = 1000 * TIMEOUT;
        cluster.writeAll(0);
        long term = group.storage.hardState().term();
        Body body =
                type == MessageType.APPEND ? new Body.Append(0, 0, 0, List.of()) : new Body.Heartbeat(0, new byte[0]);
        Message message = new Message(type, 1, 2, term, body);

        for (int i = 0; i < 200_000; i++) {
            long number = (1L << Outbox.BOOT_SHIFT) + 1_000_000 + i; // after those of the true leader
            List<Packet.Item> items = List.of(
                    new Packet.Raft(0, message),
                    new Packet.Sequence(number, number, 0, 0, Packet.Sequence.NO_DELAY, false));
            host.receive(new Packet(1, 2, 1, new Packet.Receipt(1, 0, 0, 0, 0), Report.NONE, items));
            group.handleReadys();
        }
        int readys = group.node.readysOut();
        assertThat(cluster.member(2).log.isBusy()).isEqualTo(type == MessageType.APPEND);
        cluster.pass(100 * TIMEOUT);

        assertThat(readys).isBetween(least, most);
        assertThat(group.node.readysOut()).isLessThan(readys + later);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, GROUPS})
    void a_full_disk_takes_removals_although_writes_of_these_groups_wait(int removed) {
        VirtualCluster cluster = new VirtualCluster(GROUPS);
        cluster.member(1).disk.fill(true);
        for (int i = 0; i < 5; i++) {
            cluster.writeAll(500);
        }
        List<Outcome> outcomes = new ArrayList<>();
        LongStream.range(0, removed).forEach(group -> cluster.gateway(1).discard(group, outcomes::add));
        cluster.pass(2 * TICK);

        assertThat(outcomes).hasSize(removed).are(ok());
        cluster.member(1).disk.fill(false);
        cluster.pass(TIMEOUT);
        cluster.losePower(1);
        cluster.start(1);
        assertThat(cluster.member(1).groups.ofUser()).hasSize(GROUPS - removed);
    }

    @Test
    void so_it_does_with_a_removal_that_was_queued_before_the_refusal() {
        VirtualCluster cluster = new VirtualCluster(2);
        Member full = cluster.member(1);
        full.disk.fill(true);
        full.gateway().write(0, NumberSet.add(0, "x".repeat(100_000)), outcome -> {});
        cluster.pass(0);

        assertThat(cluster.ask(reply -> full.gateway().discard(1, reply))).is(ok());
        assertThat(full.log.fullCause()).isNotEmpty();
        assertThat(full.wal.isRemoved(1)).isTrue();
    }
}

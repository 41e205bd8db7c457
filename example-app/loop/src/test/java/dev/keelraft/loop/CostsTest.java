package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** Counts what a write costs. */
class CostsTest {
    private final Group group = new Group();

    CostsTest() {
        group.compaction = new Compaction() {};
    }

    @Test
    void a_single_write_takes_one_job_for_the_disk_on_each_member_and_three_packets_for_each_follower() {
        group.start(1L, 2L, 3L).write(1, 1);
        group.jobsThatAppend.clear();
        group.packetsSent = 0;
        for (int i = 0; i < 100; i++) {
            assertThat(group.propose(1, 128)).isDone();
        }
        assertThat(group.jobsThatAppend).hasSize(300);
        assertThat(group.packetsSent).isEqualTo(600);
    }

    @Test
    void the_log_gets_a_commit_index_at_the_next_tick_or_for_a_consumer() {
        Group.Member follower = group.start(1L, 2L, 3L).member(2);
        long index = group.settled(group.propose(1, 1)).index();
        assertThat(group.settled(follower.loop.whenCommitted(index))).isEqualTo(index);

        var waiting = follower.loop.whenCommitted(index + 1);
        assertThat(group.propose(1, 1)).isDone();
        assertThat(waiting).isDone();

        assertThat(group.propose(1, 1)).isDone();
        group.tick(1);
        assertThat(follower.wal.storage().hardState().commit()).isEqualTo(index + 2);
    }

    @Test
    void a_stop_writes_the_last_commit_index() {
        long index = group.settled(group.start(1L, 2L).propose(1, 1)).index();
        group.restart(2);
        assertThat(group.member(2).wal.storage().hardState().commit()).isEqualTo(index);
    }

    @Test
    void the_pieces_of_a_turn_share_one_receipt() {
        group.maxPacketBytes = OptionalInt.of(1400);
        group.start(1L, 2L).packetsSent = 0;
        assertThat(group.propose(1, 700_000)).isDone();
        assertThat(group.packetsSent).isBetween(1000, 1100);
    }

    @Test
    void small_commands_cause_one_snapshot_in_a_second() {
        group.start(1L);
        write(50_000, 1);
        assertThat(snapshots()).isOne();
        group.tick(10);
        assertThat(snapshots()).isEqualTo(2);
    }

    @Test
    void large_commands_do_not_wait_for_that_second() {
        group.start(1L);
        write(10_000, 1);
        write(11_000, 6200);
        assertThat(snapshots()).isEqualTo(2);
    }

    private void write(int count, int bytes) {
        for (int i = 1; i <= count; i++) {
            var _ = group.member(1).loop.propose(new byte[bytes]);
            if (i % 1000 == 0) {
                group.runJobs();
            }
        }
    }

    private long snapshots() {
        return group.events.stream()
                .filter(line -> line.contains("has saved a snapshot"))
                .count();
    }
}

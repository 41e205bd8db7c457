package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TICK;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.internal.wire.Packet;
import java.util.List;
import org.junit.jupiter.api.Test;

class PingsTest {
    private final VirtualCluster cluster = new VirtualCluster(3);

    private List<Packet> sentInTimeout(int id) {
        cluster.member(id).sent.clear();
        cluster.pass(TIMEOUT);
        return cluster.member(id).sent;
    }

    private long idleBytesForEachPeer(int processes) {
        while (cluster.members.size() < processes) {
            cluster.add();
        }
        cluster.pass(10 * TIMEOUT);
        return sentInTimeout(1).stream().mapToLong(VirtualLines::bytesOf).sum() / (processes - 1);
    }

    @Test
    void what_an_idle_process_sends_to_a_peer_does_not_grow_with_the_cluster() {
        long amongFew = idleBytesForEachPeer(5);

        assertThat(idleBytesForEachPeer(20)).isLessThanOrEqualTo(amongFew + amongFew / 10);
    }

    @Test
    void a_change_arrives_although_its_first_pings_are_lost() {
        cluster.add();
        cluster.pass(5 * TIMEOUT);
        cluster.member(2).loses =
                packet -> packet.from() == 1 && !packet.report().isNone();
        cluster.kill(4);
        cluster.pass(5 * TICK);
        assertThat(cluster.member(2).detector.reportOf(1).running()).hasSize(3);

        cluster.member(2).loses = packet -> false;
        cluster.pass(3 * TICK);

        assertThat(cluster.member(2).detector.reportOf(1).running()).containsExactlyInAnyOrder(2L, 3L);
    }

    @Test
    void a_repetition_counts_as_a_fresh_report() {
        cluster.pass(5 * TIMEOUT);

        assertThat(sentInTimeout(1))
                .isNotEmpty()
                .allMatch(packet -> packet.report().isNone());
        assertThat(cluster.member(2).clock.now() - cluster.member(2).detector.reportTick(1))
                .isLessThanOrEqualTo(2);
    }
}

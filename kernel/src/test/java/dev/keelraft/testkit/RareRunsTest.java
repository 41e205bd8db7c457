package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The checkers accept correct behaviour that few runs reach. A seed would lose it with the next change of the kernel. */
class RareRunsTest {
    private final SimulatedCluster cluster = isolatedMembers();
    private final SimulatedMember first = cluster.memberList().get(0);

    @Test
    void a_node_may_adopt_a_term_that_a_stranger_and_a_member_send_at_the_same_time() {
        for (Message message : List.of(answer(9, 5), answer(2, 5), answer(3, 4))) {
            cluster.commitChecker().hears(first, message);
            first.call(host -> host.step(message));
        }
        pass(1);
        assertThat(first.term()).isEqualTo(5);
    }

    @Test
    void a_second_snapshot_after_a_long_silence_of_its_receiver_breaks_no_rule() {
        sendSnapshot();
        pass(1_500);
        assertThatThrownBy(this::sendSnapshot).hasMessageContaining("is not installed yet");

        cluster.leaderChecker().hears(first, answer(2, 5));
        pass(1_500);
        sendSnapshot();
    }

    private static SimulatedCluster isolatedMembers() {
        SimulationOptions options =
                SimulationOptions.defaults().withMembers(3).withClients(0).withHostChoices(HostChoices.CAREFUL);
        long seedWithDefaultSettings = 4;
        Dice dice = new Dice(1);
        SimulatedCluster cluster =
                new SimulatedCluster(options, Setup.draw(options, seedWithDefaultSettings, dice), Schedule.NONE, dice);
        cluster.network().cut((from, to) -> true);
        cluster.start();
        cluster.queue().runUntil(100);
        return cluster;
    }

    private static Message answer(long from, long term) {
        return new Message(MessageType.HEARTBEAT_RESPONSE, from, 1, term, new Body.HeartbeatResponse(new byte[0]));
    }

    private void sendSnapshot() {
        Body body = new Body.InstallSnapshot(new Snapshot(10, 5, ConfState.of(List.of(1L, 2L, 3L)), new byte[0]));
        cluster.snapshotChecker().sends(first, new Message(MessageType.INSTALL_SNAPSHOT, 1, 2, 5, body));
    }

    private void pass(long millis) {
        cluster.queue().runUntil(cluster.queue().now() + millis);
    }
}

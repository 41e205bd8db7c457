package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.stream.LongStream;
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

    @Test
    void the_wait_for_a_snapshot_may_begin_before_the_overdue_ticks() {
        sendSnapshot();
        pauseUntilTicksAreOverdue();
        assertThatThrownBy(this::sendSnapshot).hasMessageContaining("is not installed yet");

        cluster.snapshotChecker().answersAfterSilence(first, 2);
        sendSnapshot();
    }

    @Test
    void each_overdue_tick_allows_an_empty_append() {
        Ready probe = readyWithProbe();
        long ticks = pauseUntilTicksAreOverdue();
        Runnable probeAtEachTick = () ->
                LongStream.range(0, ticks).forEach(tick -> first.flowChecker().taken(probe));

        probeAtEachTick.run();
        assertThatThrownBy(probeAtEachTick::run).hasMessageContaining("empty appends");
    }

    @Test
    void a_leader_may_step_down_for_its_stalled_disk_just_before_a_long_pause() {
        SimulationOptions options = SimulationOptions.defaults()
                .withMembers(3)
                .withClients(2)
                .withThinkMillis(20)
                .withMillis(10_000)
                .withHostChoices(HostChoices.CAREFUL);
        // Any member may lead, and only some pauses end without overdue ticks.
        for (long seed : List.of(4L, 17L, 18L)) {
            for (int member = 0; member < 3; member++) {
                Schedule faults = Schedule.parse(
                        "3000:STALLED_DISK:0:0:0:2500,5010:ISOLATION:0:0:0:4500,5400:PAUSE:" + member + ":1:0:3000");
                assertThat(Simulation.run(options, seed, faults).violation()).isEmpty();
            }
        }
    }

    /** Returns the number of overdue ticks. After some pauses, the simulator drops them. */
    private long pauseUntilTicksAreOverdue() {
        long before;
        do {
            before = first.ticks();
            first.pause(1_500);
            pass(1_500);
        } while (first.ticks() - before <= first.electionTicks());
        return first.ticks() - before;
    }

    private static Ready readyWithProbe() {
        MemoryStorage storage = new MemoryStorage();
        RaftConfig config = RaftConfig.builder(1, new Dice(1)).preVote(false).build();
        RawNode node = RawNode.bootstrap(config, storage, List.of(1L, 2L));
        node.limitInflightBytes(2, 0);
        drain(node, storage);
        node.campaign();
        drain(node, storage);
        long term = storage.hardState().term();
        node.step(new Message(MessageType.VOTE_RESPONSE, 2, 1, term, Body.VoteResponse.GRANTED));
        drain(node, storage);
        node.tick();
        node.step(answer(2, term));
        return node.ready();
    }

    private static void drain(RawNode node, MemoryStorage storage) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            storage.append(ready.snapshot(), ready.hardState(), ready.entries());
            ready.committedEntries().stream()
                    .filter(entry -> entry.type().isConfChange())
                    .forEach(node::applyConfChange);
            node.advance(ready);
        }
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

package dev.keelraft.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.MessageType;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One job on the user's thread does little, however much waits, and that costs no request its outcome. */
class LoadTest {
    private final Group group = new Group();

    private List<CompletableFuture<Outcome<byte[]>>> propose(int count, int bytes) {
        return Stream.generate(() -> group.member(1).loop.propose(new byte[bytes]))
                .limit(count)
                .toList();
    }

    /** Runs jobs until the leader has begun to apply further commands. */
    private void runUntilApplied() {
        for (int before = group.member(1).machine.commands; group.member(1).machine.commands == before; ) {
            group.jobs.remove().run();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300_000})
    void a_job_applies_few_commands_and_few_bytes(int bytes) {
        group.compaction = new Compaction() {};
        Tally machine = group.start(1L).member(1).machine;
        var outcomes = propose(bytes == 1 ? 5000 : 30, bytes);

        while (!group.jobs.isEmpty()) {
            int before = machine.commands;
            group.jobs.remove().run();
            assertThat(machine.commands - before).isLessThanOrEqualTo(bytes == 1 ? 64 : 4);
        }

        assertThat(outcomes).allMatch(outcome -> outcome.join().kind() == Kind.OK);
    }

    @Test
    void ticks_do_not_wait_behind_many_requests() {
        AsyncLoop leader = group.start(1L, 2L).member(1).loop;
        var reads = Stream.generate(() -> leader.read(new byte[1], ReadPolicy.LINEARIZABLE))
                .limit(5000)
                .toList();
        group.isolate(1);
        for (int tick = 0; tick < 25; tick++) {
            leader.tick();
        }

        group.jobs.remove().run();

        assertThat(reads.getFirst().getNow(null)).hasToString("UNAVAILABLE: NO_LEADER");
    }

    @Test
    void a_job_answers_few_reads() {
        AsyncLoop leader = group.start(1L).member(1).loop;
        var reads = Stream.generate(() -> leader.read(new byte[1], ReadPolicy.LINEARIZABLE))
                .limit(500)
                .toList();

        group.jobs.remove().run();

        assertThat(reads).filteredOn(CompletableFuture::isDone).hasSize(64);
        group.runJobs();
        assertThat(reads).allMatch(read -> read.join().kind() == Kind.OK);
    }

    @Test
    void the_state_is_captured_while_committed_entries_wait() {
        Tally machine = group.start(1L).member(1).machine;
        var outcomes = propose(1000, 1);
        machine.captures = 0;

        while (machine.captures < 2) {
            group.jobs.remove().run();
        }

        assertThat(outcomes.getLast()).isNotDone();
        group.runJobs();
        group.restart(1);
        group.tick(10);
        assertThat(group.read(1)).isEqualTo("1000");
    }

    @Test
    void a_stop_still_answers_the_committed_commands() {
        group.start(1L, 2L, 3L);
        var outcomes = propose(1000, 1);
        runUntilApplied();

        group.stop(1);

        assertThat(outcomes).allMatch(outcome -> outcome.join().kind() == Kind.OK);
    }

    @Test
    void a_leader_that_steps_down_still_answers_the_committed_commands() {
        group.start(1L, 2L, 3L);
        var outcomes = propose(1000, 1);
        runUntilApplied();
        group.isolate(1);

        for (int tick = 0; tick < 50; tick++) {
            group.member(1).loop.tick();
        }
        group.runJobs();

        assertThat(group.call(1, RawNode::leader)).isZero();
        assertThat(outcomes).allMatch(outcome -> outcome.join().kind() == Kind.OK);
    }

    /** The old leader has heard no acknowledgement of its last command. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_next_leader_decides_an_open_command(boolean hasArrived) {
        group.start(1L, 2L, 3L).write(1, 1);
        group.isLost = (to, packet) -> to == 1 || (!hasArrived && packet.from() == 1);
        var outcome = group.propose(1, 1);
        for (long id : List.of(2L, 3L)) {
            group.call(id, RawNode::forgetLeader);
        }
        group.call(2, RawNode::campaign);

        group.heal();
        group.tick(2);

        assertThat(outcome.getNow(null).kind()).isEqualTo(hasArrived ? Kind.OK : Kind.NOT_LEADER);
        assertThat(group.read(1)).isEqualTo(hasArrived ? "2" : "1");
    }

    @Test
    void a_planned_restart_leaves_no_write_unknown() {
        AsyncLoop leader = group.start(1L, 2L, 3L, 4L, 5L).member(1).loop;
        group.isLost = (to, packet) -> to == 1 && packet.from() > 2 && Group.has(packet, MessageType.APPEND_RESPONSE);
        var outcomes = propose(10, 1);
        group.runJobs();

        var _ = leader.handOver().thenRun(leader::stop);
        group.tick(2);

        assertThat(leader.stopped()).isDone();
        assertThat(outcomes).allMatch(outcome -> outcome.join().kind() == Kind.OK);
    }
}

package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Each machine has an executor, which a test can hold up. */
class BlockingMachineTest {
    private final Group group = new Group();

    BlockingMachineTest() {
        group.hasMachineExecutors = true;
        group.options = (_, builder) -> builder.forwarding();
        group.machines = _ -> new StoredTally();
    }

    private List<CompletableFuture<Outcome<byte[]>>> propose(long id, int count) {
        var outcomes = IntStream.range(0, count)
                .mapToObj(_ -> group.member(id).loop.propose(new byte[1]))
                .toList();
        group.runJobs();
        return outcomes;
    }

    private List<Integer> batchesOf(long id) {
        return ((StoredTally) group.member(id).machine).batches;
    }

    private void hangAll() {
        LongStream.rangeClosed(1, 3).forEach(id -> group.member(id).hangMachine());
    }

    private void resumeAll() {
        LongStream.rangeClosed(1, 3).forEach(id -> group.member(id).resumeMachine());
    }

    @Test
    void a_command_that_holds_up_all_machines_causes_no_election_and_no_unknown_outcome() {
        group.start(1L, 2L, 3L);
        long term = group.call(1, RawNode::term);
        hangAll();
        var own = group.propose(1, 1);
        var forwarded = group.propose(2, 1);
        group.tick(200);
        assertThat(group.member(3).loop.health().commitIndex())
                .isEqualTo(group.member(3).loop.health().appliedIndex() + 2);
        assertThat(group.member(1).loop.health().problem()).hasValue("the member waits for its machine");
        assertThat(forwarded).isNotDone();

        resumeAll();
        assertThat(group.settled(own).result()).asString(UTF_8).isEqualTo("1");
        assertThat(group.settled(forwarded).result()).asString(UTF_8).isEqualTo("2");
        assertThat(group.call(1, RawNode::term)).isEqualTo(term);
    }

    @Test
    void a_forwarded_command_ends_although_no_machine_ever_continues() {
        group.start(1L, 2L, 3L);
        hangAll();
        var forwarded = group.propose(2, 1);
        group.tick(320);
        assertThat(group.settled(forwarded).kind()).isEqualTo(Kind.UNKNOWN);
    }

    @Test
    void a_leader_whose_machine_hangs_hands_over() {
        group.start(1L, 2L, 3L).member(1).hangMachine();
        var open = group.propose(1, 1);
        group.tick(90);
        assertThat(group.call(2, RawNode::leader)).isOne();
        group.tick(20);
        assertThat(group.call(2, RawNode::leader)).isIn(2L, 3L);
        assertThat(group.awaited(group.propose(2, 1)).result()).asString(UTF_8).isEqualTo("2");
        group.member(1).resumeMachine();
        assertThat(group.settled(open).result()).asString(UTF_8).isEqualTo("1");
    }

    @Test
    void a_command_is_refused_before_it_is_proposed_if_others_have_long_waited() {
        group.start(1L, 2L, 3L);
        hangAll();
        var _ = group.propose(1, 1);
        group.tick(51);
        long lastIndex = group.member(1).wal.storage().lastIndex();
        for (long id = 1; id <= 2; id++) {
            assertThat(group.settled(group.propose(id, 1)).toString()).contains("UNAVAILABLE", "its machine");
        }
        assertThat(group.member(1).wal.storage().lastIndex()).isEqualTo(lastIndex);
        resumeAll();
        group.write(1, 1);
    }

    @Test
    void batches_grow_while_they_are_quick_and_shrink_after_a_slow_one() {
        group.start(1L).member(1).hangMachine();
        var outcomes = propose(1, 5000);
        assertThat(group.member(1).machineJobs).hasSize(1);
        group.member(1).resumeMachine();
        assertThat(outcomes.getLast().join().result()).asString(UTF_8).isEqualTo("5000");
        assertThat(batchesOf(1)).hasSizeLessThan(20).contains(1024).allMatch(size -> size <= 1024);

        group.member(1).hangMachine();
        batchesOf(1).clear();
        var _ = propose(1, 100);
        var _ = propose(1, 1000);
        group.tick(21);
        group.member(1).resumeMachine();
        assertThat(batchesOf(1)).startsWith(100, 50, 100);
    }

    @Test
    void reads_and_captures_get_their_turn_between_two_batches() {
        group.compaction = Group.keeping(true);
        group.start(1L).member(1).hangMachine();
        int captures = group.member(1).machine.captures;
        var _ = propose(1, 3000);
        var local = group.member(1).loop.query(new byte[1], 0);
        var linearizable = group.member(1).loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
        long before = group.member(1).loop.health().appliedIndex();
        group.runJobs();
        group.member(1).resumeMachine();
        assertThat(local.join().result()).asString(UTF_8).isEqualTo("64");
        assertThat(local.join().index()).isEqualTo(before + 64);
        assertThat(linearizable.join().result()).asString(UTF_8).isEqualTo("3000");
        assertThat(group.member(1).machine.captures).isGreaterThan(captures + 1);
    }

    @Test
    void a_machine_without_batches_may_use_the_array_of_a_result_again() {
        group.machines = _ -> new Tally() {
            private final byte[] result = new byte[1];

            @Override
            public byte[] apply(long index, byte[] command) {
                result[0]++;
                return result;
            }
        };
        group.start(1L);
        assertThat(propose(1, 3)).map(each -> (int) each.join().result()[0]).containsExactly(1, 2, 3);
    }

    @Test
    void a_stop_ends_the_requests_at_once_and_completes_after_the_last_call() {
        group.start(1L).member(1).hangMachine();
        var read = group.member(1).loop.query(new byte[1], 0);
        var write = group.propose(1, 1);
        group.stop(1);
        assertThat(group.settled(write).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.settled(read).kind()).isEqualTo(Kind.UNAVAILABLE);
        assertThat(group.member(1).loop.stopped()).isNotDone();
        group.member(1).resumeMachine();
        assertThat(group.member(1).loop.stopped()).isCompletedWithValue(false);
    }

    @Test
    void too_few_results_stop_the_member_with_the_cause() {
        group.machines = _ -> new StoredTally() {
            @Override
            List<byte[]> apply(List<Database.Command> batch, byte[] position) {
                return super.apply(batch, position).subList(0, 0);
            }
        };
        group.start(1L);
        assertThat(group.settled(group.propose(1, 1)).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.member(1).loop.stopped().exceptionNow()).hasMessageContaining("one result for each");
    }
}

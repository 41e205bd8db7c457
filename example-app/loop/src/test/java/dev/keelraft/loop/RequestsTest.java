package dev.keelraft.loop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Outcome.Kind;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each request has one true outcome, and a mistake of its caller costs only that request. */
class RequestsTest {
    private final Group group = new Group();

    @Test
    void a_refused_command_is_told_from_one_that_may_take_effect() {
        group.start(1L, 2L, 3L);
        Outcome<byte[]> refused = group.propose(2, 1).join();
        group.isLost = (to, packet) -> to == 1;
        CompletableFuture<Outcome<byte[]>> open = group.propose(1, 1);
        group.tick(60);

        assertThat(refused.kind()).isEqualTo(Kind.NOT_LEADER);
        assertThat(refused.leader()).isOne();
        assertThatThrownBy(refused::result).hasMessageContaining("ask member 1");
        assertThat(group.settled(open).kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(group.read(2)).isEqualTo("1");
    }

    @Test
    void a_stop_leaves_open_commands_unknown_and_refuses_all_else() {
        group.start(1L, 2L).isolate(1);
        AsyncLoop loop = group.member(1).loop;
        CompletableFuture<Outcome<byte[]>> open = group.propose(1, 1);
        CompletableFuture<Outcome<byte[]>> read = loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
        group.runJobs();
        CompletableFuture<Outcome<byte[]>> queued = loop.propose(new byte[1]);
        loop.stop();
        loop.stop();

        assertThat(group.settled(loop.stopped())).isFalse();
        assertThat(open.join().kind()).isEqualTo(Kind.UNKNOWN);
        assertThat(List.of(read, queued, loop.propose(new byte[1])))
                .allSatisfy(
                        refused -> assertThat(refused.getNow(null)).hasToString("UNAVAILABLE: the member has stopped"));
        assertThat(loop.call(RawNode::status)).isCompletedExceptionally();
        assertThat(loop.handOver()).isCompletedWithValue(true);
    }

    @Test
    void a_change_is_answered_and_a_removed_member_ends_also_after_a_restart() {
        group.start(1L, 2L, 3L);

        assertThat(group.change(1, ChangeType.REMOVE, 3).result().voters()).containsExactly(1L, 2L);
        assertThat(group.change(1, ChangeType.REMOVE, 1).result().voters()).containsExactly(2L);
        // No tick has passed, so member 1 has transferred its leadership.
        assertThat(group.change(2, ChangeType.REMOVE, 2).kind()).isEqualTo(Kind.INVALID);

        assertThat(group.member(2).loop.stopped()).isNotDone();
        for (long id : List.of(1L, 3L)) {
            assertThat(group.member(id).loop.stopped()).isCompletedWithValue(true);
            group.restart(id);
            group.tick(1);
            assertThat(group.member(id).loop.stopped()).isCompletedWithValue(true);
        }
    }

    @Test
    void the_machine_gets_each_change_with_its_context() {
        List<String> seen = new ArrayList<>();
        group.start(1L).stop(1);
        group.start(1, group.member(1).disk, new Tally() {
            @Override
            public void applyChange(ConfChange change, ConfState members) {
                seen.add(new String(change.context(), UTF_8) + members.learners());
            }
        });
        group.tick(25);
        byte[] address = "host:7".getBytes(UTF_8);

        var outcome = group.member(1).loop.changeMembers(ConfChange.v1(0, ChangeType.ADD_LEARNER, 2, address));
        address[5] = '8';

        assertThat(group.settled(outcome).kind()).isEqualTo(Kind.OK);
        assertThat(seen).containsExactly("[]", "host:7[2]");
    }

    @Test
    void a_founder_and_a_joiner_give_their_machines_the_same_first_members() {
        group.compaction = new Compaction() {};
        group.start(1L, 2L, 3L).add(4);
        group.change(1, ChangeType.ADD_LEARNER, 4);
        group.tick(2);

        assertThat(group.member(1).machine.voters)
                .isEqualTo(group.member(4).machine.voters)
                .startsWith(List.of(1L), List.of(1L, 2L), List.of(1L, 2L, 3L));
    }

    /** Keeps the array of each command as its state, doubles it with the command "x", and returns it. */
    private static final class Sharing extends Tally {
        private byte[] value = {};

        @Override
        public byte[] apply(long index, byte[] command) {
            if (command[0] == 'x') {
                value[0] = (byte) (2 * value[0]);
            } else {
                value = command;
            }
            return value;
        }

        @Override
        public byte[] query(byte[] question) {
            return value;
        }
    }

    @Test
    void no_array_that_a_caller_or_a_machine_changes_lets_members_differ() {
        group.start(1L, 2L, 3L, 4L, 5L);
        for (long id = 1; id <= 5; id++) {
            group.stop(id);
            group.start(id, group.member(id).disk, new Sharing());
        }
        group.compaction = new Compaction() {};
        group.call(1, RawNode::campaign);
        group.isolate(3);
        group.member(1).hangDisk(); // Member 3 then gets the very array that the leader has applied.
        AsyncLoop leader = group.member(1).loop;
        byte[] command = {21};

        CompletableFuture<Outcome<byte[]>> first = leader.propose(command);
        command[0] = 1;
        group.settled(first).result()[0] = 2;
        group.settled(leader.read(command, ReadPolicy.LINEARIZABLE)).result()[0] = 3;
        assertThat(group.settled(leader.propose(new byte[] {'x'})).result()).containsExactly(42);
        group.heal();
        group.tick(3);

        assertThat(List.of(group.read(1), group.read(2), group.read(3))).containsOnly("*");
    }

    @Test
    @SuppressWarnings("NullAway")
    void a_wrong_request_or_callback_costs_only_itself() {
        group.start(1L).stop(1);
        AsyncLoop loop = group.start(1, group.member(1).disk, new Tally() {
                    @Override
                    public byte[] apply(long index, byte[] command) {
                        return null;
                    }

                    @Override
                    public byte[] query(byte[] question) {
                        return new byte[] {question[0]};
                    }
                })
                .loop;
        group.tick(25);

        assertThat(group.propose(1, 0).join().kind()).isEqualTo(Kind.INVALID);
        assertThat(group.propose(1, 65 << 20).join()).asString().startsWith("INVALID: TOO_LARGE");
        assertThat(group.settled(loop.read(new byte[0], ReadPolicy.LINEARIZABLE)))
                .asString()
                .startsWith("INVALID: the query has failed: java.lang.ArrayIndexOutOfBounds");
        assertThatThrownBy(() -> loop.propose(null)).hasMessage("command");
        var thrown = loop.propose(new byte[1]).thenRun(() -> {
            throw new IllegalStateException("of a callback");
        });
        var failedCall = loop.call(node -> node.propose(null));
        group.call(1, node -> node.readIndex(new byte[16]));

        assertThat(List.of(thrown, failedCall)).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(group.propose(1, 1).join().result()).isEmpty();
        assertThat(loop.stopped()).isNotDone();
    }

    @Test
    void the_reads_of_a_turn_cost_a_follower_one_question() {
        group.start(1L, 2L, 3L).write(2, 1);
        List<Packet> sent = new ArrayList<>();
        group.isLost = (to, packet) -> packet.from() == 2 && !sent.add(packet);

        var reads = Stream.generate(() -> group.member(2).loop.read(new byte[1], ReadPolicy.LINEARIZABLE))
                .limit(500)
                .toList();
        group.runJobs();

        assertThat(reads).map(read -> new String(read.join().result(), UTF_8)).containsOnly("2");
        assertThat(sent)
                .as("the question, and the answer to the leader's heartbeat")
                .hasSizeLessThanOrEqualTo(2);
    }

    @Test
    void a_read_does_not_share_the_index_of_an_earlier_one() {
        group.start(1L, 2L, 3L).write(1, 1);
        AsyncLoop follower = group.member(2).loop;
        List<Runnable> delayed = new ArrayList<>();
        boolean[] isForFollower = {false};
        group.isLost = (to, packet) -> {
            isForFollower[0] = to == 2;
            return false;
        };
        group.network = delivery -> (isForFollower[0] ? delayed : group.jobs).add(delivery);
        var early = follower.read(new byte[1], ReadPolicy.LINEARIZABLE);
        group.runJobs();
        List<Runnable> answers = List.copyOf(delayed);
        group.settled(group.propose(1, 1));
        var late = follower.read(new byte[1], ReadPolicy.LINEARIZABLE);
        group.runJobs();

        answers.forEach(Runnable::run);

        assertThat(group.settled(early).result()).asString(UTF_8).isEqualTo("1");
        assertThat(late).isNotDone();
        group.network = group.jobs::add;
        delayed.forEach(Runnable::run);
        assertThat(group.settled(late).result()).asString(UTF_8).isEqualTo("2");
    }

    @Test
    void a_stop_refuses_the_reads_of_its_own_turn() {
        AsyncLoop loop = group.start(1L).member(1).loop;
        var read = loop.read(new byte[1], ReadPolicy.LINEARIZABLE);
        var _ = loop.call(_ -> {
            loop.stop();
            return true;
        });

        assertThat(group.settled(read)).hasToString("UNAVAILABLE: the member has stopped");
    }

    @Test
    void an_only_voter_serves_after_one_election_timeout_and_a_slow_disk_costs_it_one_term() {
        group.start(1L).write(1, 1);
        long term = group.call(1, RawNode::term);
        group.restart(1);
        group.tick(9);
        assertThat(group.call(1, RawNode::leader)).isZero();
        group.member(1).hangDisk();
        group.tick(5);
        group.member(1).resumeDisk();

        assertThat(group.read(1)).isEqualTo("1");
        assertThat(group.call(1, RawNode::term)).isEqualTo(term + 1);
    }

    @Test
    void a_callback_may_try_again_at_once() {
        group.start(1L, 2L).restart(1);
        int[] attempts = {0};

        readAgain(attempts);
        group.runJobs();

        assertThat(attempts).containsExactly(50_000);
    }

    private void readAgain(int[] attempts) {
        if (++attempts[0] < 50_000) {
            var _ = group.member(1)
                    .loop
                    .read(new byte[0], ReadPolicy.LINEARIZABLE)
                    .thenRun(() -> readAgain(attempts));
        }
    }

    @Test
    void the_open_requests_are_bounded_in_bytes() {
        group.start(1L);
        AsyncLoop loop = group.member(1).loop;
        byte[] question = new byte[(int) (Requests.MAX_OPEN_BYTES / 16)];
        for (int round = 0; round < 2; round++) {
            var reads = Stream.generate(() -> loop.read(question, ReadPolicy.LINEARIZABLE))
                    .limit(20)
                    .toList();
            group.runJobs();

            assertThat(reads).filteredOn(read -> read.join().kind() == Kind.OK).hasSize(16);
            assertThat(reads.get(19).join()).asString().startsWith("UNAVAILABLE: the member is overloaded");
        }
    }

    @Test
    void while_its_disk_hangs_a_sole_voter_serves_reads() {
        group.start(1L).write(1, 1);
        group.member(1).hangDisk();
        CompletableFuture<Outcome<byte[]>> write = group.propose(1, 1);

        assertThat(group.read(1)).isEqualTo("1");
        assertThat(write).isNotDone();
        group.member(1).resumeDisk();
        assertThat(write.join().result()).asString(UTF_8).isEqualTo("2");
    }

    @Test
    void the_writes_that_wait_for_a_hung_disk_are_bounded() {
        group.start(1L).member(1).hangDisk();

        long accepted = IntStream.range(0, 2 * Writes.MAX_WAITING)
                .filter(i -> !group.propose(1, 1).isDone())
                .count();

        assertThat(accepted).isBetween(Writes.MAX_WAITING - 10L, Writes.MAX_WAITING + 10L);
    }

    @Test
    void the_entries_that_wait_for_a_hung_disk_are_bounded_in_bytes() {
        group.settings = config -> config.maxInflightBytes(RaftConfig.NO_LIMIT);
        group.compaction = new Compaction() {};
        group.start(1L, 2L, 3L);
        int before = group.member(3).keptEntries();
        group.member(3).hangDisk();
        for (int i = 0; i < 20; i++) {
            group.settled(group.propose(1, (int) (Writes.MAX_WAITING_BYTES / 16)));
        }

        assertThat(group.propose(3, 1).join()).asString().endsWith("too many entries wait for the disk");
        group.isolate(3);
        group.member(3).resumeDisk();
        assertThat(group.member(3).keptEntries()).isEqualTo(before + 16);
    }

    @Test
    void a_leader_whose_disk_pauses_answers_its_clients_and_stores_its_snapshot_afterwards() {
        Group.Member leader = group.start(1L, 2L, 3L).member(1);
        long stored = leader.wal.storage().lastIndex();
        leader.hangDisk();

        group.write(8, 1);

        assertThat(leader.wal.storage().lastIndex()).isEqualTo(stored);
        leader.resumeDisk();
        group.tick(1);
        assertThat(leader.wal.storage().snapshot().index()).isGreaterThan(stored);
    }
}

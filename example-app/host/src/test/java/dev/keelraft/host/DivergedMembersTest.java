package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.address;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.state.LogEnds;
import dev.keelraft.host.internal.state.RescuePlan;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member whose state differs from that of the majority serves no client, and spreads nothing. In virtual time. */
@ExtendWith(QuietHosts.class)
class DivergedMembersTest {
    private static final long ERROR = 1_000_000;
    private static final int SHORT_LOG = 4_000;
    private static final int LONG_LOG = 1 << 20;

    /** Counts commands. The member that the first byte names miscounts, by the second byte times {@link #ERROR}. */
    private final class Counter implements DigestingStateMachine, SplittableStateMachine<Counter> {
        private final long member;
        private long count;

        Counter(long member, long count) {
            this.member = member;
            this.count = count;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            count += 1 + (command[0] == member ? command[1] * ERROR : 0);
            return new byte[0];
        }

        @Override
        public Optional<Counter> split(byte[] part) {
            return Optional.of(new Counter(member, count));
        }

        @Override
        public SnapshotWriter snapshot() {
            byte[] copy = ByteBuffer.allocate(Long.BYTES).putLong(count).array();
            return out -> out.write(copy);
        }

        @Override
        public void restore(InputStream in) throws IOException {
            count = ByteBuffer.wrap(in.readAllBytes()).getLong();
        }

        @Override
        public long digest() {
            return count + digestOffset;
        }
    }

    private final Map<Long, RaftGroup<Counter>> groups = new TreeMap<>();
    private VirtualHosts hosts = new VirtualHosts();
    private int logBytes = LONG_LOG;
    private int priorityOfFirst;
    private long digestOffset;
    private long written;

    /** Starts three members, and lets member 1 lead. */
    private void begin() {
        upTo(3).keySet().forEach(this::start);
        hosts.answer(group(hosts.leaderOf(groups)).transferLeadership(1));
        groups.keySet().forEach(id -> write(id, 1));
    }

    private void start(long id) {
        HostOptions.Builder options = HostOptions.builder()
                .snapshotLogBytes(logBytes)
                .priority(id == 1 ? priorityOfFirst : 0)
                .compareStatesEvery(Duration.ofSeconds(1));
        RaftHost host = hosts.start(id, address(id), options, () -> {});
        try {
            groups.put(
                    id,
                    id > 3
                            ? host.join(GROUP, () -> new Counter(id, 0), upTo(id))
                            : host.group(GROUP, () -> new Counter(id, 0), upTo(3)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RaftGroup<Counter> group(long id) {
        return requireNonNull(groups.get(id));
    }

    private void write(long id, int commands) {
        for (int i = 0; i < commands; i++) {
            hosts.answer(group(id).propose(new byte[500]));
            written++;
        }
    }

    private void miscount(long id, int errors) {
        hosts.answer(group(2).propose(new byte[] {(byte) id, (byte) errors}));
        written++;
    }

    private void diverge(long id) {
        miscount(id, 1);
        hosts.until(group(id)::differs);
    }

    private void pass(int electionTimeouts) {
        hosts.network.run(electionTimeouts * ELECTION_MILLIS);
    }

    private void assertCorrect(long id) {
        assertThat(hosts.answer(group(id).<Long>read(counter -> counter.count))).isEqualTo(written);
    }

    /** Lets member 1 differ, member 3 miss some commands, and member 2 fail. Member 3 is down afterwards. */
    private void leaveLongestLogToFirst(int missed) {
        begin();
        diverge(1);
        pass(2);
        hosts.kill(3);
        pass(8);
        write(2, missed);
        hosts.kill(2);
    }

    /* That stores the commit indexes, so that a member replays its log without a leader. */
    private void closeAll() {
        groups.keySet().forEach(hosts::close);
    }

    private void deleteMark(long id) {
        hosts.withLog(id, wal -> Files.deleteIfExists(new KnownGroups(wal, Runnable::run).file()));
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void a_member_that_differs_does_not_overwrite_a_correct_one_that_needs_a_snapshot(long seed) {
        hosts = new VirtualHosts(seed, options -> options);
        logBytes = SHORT_LOG;
        leaveLongestLogToFirst(50);
        start(3);
        pass(30);
        assertThat(group(3).installedSnapshots()).isZero();

        start(2);
        pass(15);
        write(3, 1);
        pass(3);
        assertCorrect(2);
        assertCorrect(3);
        assertThat(group(1).differs()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void with_the_only_longest_log_it_passes_on_its_entries_and_the_leadership(int priority) {
        priorityOfFirst = priority;
        leaveLongestLogToFirst(3);
        start(3);
        pass(8);
        assertThat(group(3).status().leader()).isEqualTo(3);
        assertCorrect(3);
    }

    @Test
    void it_leaves_an_election_to_a_correct_member() {
        begin();
        diverge(3);
        pass(3);
        hosts.sent.clear();
        hosts.network.drop(message -> message.from() == 2 && message.type() == MessageType.PRE_VOTE);
        hosts.kill(1);
        pass(2);
        assertThat(hosts.sent).noneMatch(message -> message.type() == MessageType.PRE_VOTE);
    }

    @Test
    void as_the_leader_it_does_not_count_for_the_majority_after_a_removal() {
        begin();
        hosts.network.drop(message -> message.type() == MessageType.TIMEOUT_NOW);
        diverge(1);
        assertThat(hosts.thrown(group(1).withTimeout(Duration.ofSeconds(1)).remove(3)))
                .hasMessageContaining("member 1 has a state that differs");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3, 4})
    void a_leader_a_follower_or_a_replica_that_differs_serves_no_client_and_says_so(
            long wrong, @TempDir Path directory) {
        begin();
        start(4);
        hosts.answer(group(1).addReplica(4, address(4)));
        assertCorrect(4);
        diverge(wrong);
        pass(2);

        assertThat(hosts.leaderOf(groups)).isNotEqualTo(wrong);
        assertThat(List.of(
                        group(wrong).propose(new byte[1]),
                        group(wrong).read(any -> 1),
                        group(wrong).awaitChange(any -> 1, 0),
                        group(wrong).readLocal(0, any -> 1),
                        group(wrong).backup(directory.resolve("wrong")),
                        ToolRequests.backup(hosts.host(wrong), GROUP, directory.resolve("wrong"))))
                .allMatch(request -> hosts.failure(request) == RequestFailure.NOT_READY);
        assertThat(directory).isEmptyDirectory();
        assertThat(hosts.answer(group(2).backup(directory.resolve("right"))).isCurrent())
                .isTrue();
        Health health = hosts.answer(group(wrong).health());
        assertThat(health.toString()).contains("reason=the state of this member differs");
        assertThat(hosts.answer(group(2).health()).toString()).doesNotContain("reason");
        assertThat(hosts.answer(ToolRequests.send(hosts.host(wrong), "health", GROUP))
                        .get(0))
                .containsEntry("reason", health.reason())
                .containsEntry("state", "BEHIND")
                .containsEntry("condition", "DIFFERS");
        assertThat(hosts.answer(ToolRequests.send(hosts.host(2), "members", GROUP))
                        .get((int) wrong - 1))
                .containsEntry("condition", "DIFFERS");
    }

    @Test
    void it_ignores_a_transfer_that_a_leader_has_begun_earlier() {
        begin();
        diverge(3);
        long term = group(1).status().term();
        hosts.send(new Message(MessageType.TIMEOUT_NOW, 1, 3, term, new Body.TimeoutNow()));
        pass(1);
        assertThat(group(3).status().term()).isEqualTo(term);
    }

    @Test
    void it_gets_no_leadership_on_request() {
        begin();
        diverge(3);
        assertThat(hosts.thrown(group(1).transferLeadership(3)))
                .hasMessageContaining("differs from that of the majority");
    }

    @Test
    void a_command_that_is_under_way_gets_no_answer() {
        begin();
        miscount(3, 1);
        List<Boolean> differedAtAnswers = new ArrayList<>();
        for (int millis = 0; millis < 2 * ELECTION_MILLIS; millis += 2) {
            var _ = group(3).propose(new byte[1]).thenRun(() -> differedAtAnswers.add(group(3).differs()));
            hosts.network.run(2);
        }
        assertThat(group(3).differs()).isTrue();
        assertThat(differedAtAnswers).containsOnly(false);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void a_wait_that_is_under_way_fails_at_once_and_only_at_that_member(long wrong) {
        begin();
        Duration timeout = Duration.ofHours(1);
        CompletableFuture<Integer> refused = group(wrong).withTimeout(timeout).awaitChange(any -> 0, 0);
        long limit = written + 1;
        CompletableFuture<Boolean> served =
                group(2).withTimeout(timeout).awaitChange(counter -> counter.count > limit, false);
        pass(1);
        assertThat(refused).isNotDone();

        diverge(wrong);
        hosts.network.run(1);

        assertThat(refused).isDone();
        assertThat(hosts.failure(refused)).isEqualTo(RequestFailure.NOT_READY);
        assertThat(hosts.thrown(refused)).hasMessageContaining("differs");
        write(2, 1);
        assertThat(hosts.answer(served)).isTrue();
    }

    @Test
    void a_backup_that_is_under_way_is_aborted(@TempDir Path directory) {
        begin();
        hosts.network.drop(message -> message.type() == MessageType.READ_INDEX);
        CompletableFuture<Backup> backup = group(3).backup(directory.resolve("wrong"));
        diverge(3);
        hosts.network.heal();
        pass(3);
        assertThat(hosts.failure(backup)).isEqualTo(RequestFailure.NOT_READY);
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void a_group_that_is_split_off_differs_too() throws IOException {
        begin();
        diverge(3);
        hosts.answer(group(1).split(2, new byte[1]));
        pass(1);
        assertThat(hosts.host(3).join(2, () -> new Counter(3, 0), upTo(3)).differs())
                .isTrue();
        assertThat(hosts.host(2).join(2, () -> new Counter(2, 0), upTo(3)).differs())
                .isFalse();
    }

    @Test
    void the_mark_is_deleted_with_its_group_even_if_that_is_not_started() throws IOException {
        begin();
        diverge(3);
        closeAll();
        hosts.answer(hosts.start(3).delete(GROUP));
        assertThat(hosts.host(3).join(GROUP, () -> new Counter(3, 0), upTo(3)).differs())
                .isFalse();
    }

    @Test
    void its_digest_does_not_help_to_outvote_the_last_correct_member() {
        begin();
        diverge(3);
        miscount(1, 1);
        pass(5);
        assertCorrect(2);
        assertThat(group(3).differs()).isTrue();
    }

    @Test
    void members_continue_if_no_majority_agrees() {
        begin();
        groups.forEach((id, group) -> hosts.answer(group.read(counter -> counter.count += id)));
        write(1, 1);
        pass(5);
        assertThat(groups.values())
                .allMatch(group -> hosts.answer(group.health()).isReady());
    }

    @Test
    void the_mark_does_not_wait_for_a_thread_that_writes_snapshots() {
        begin();
        hosts.kill(3);
        boolean isStored = hosts.withLog(3, wal -> {
            KnownGroups.read(wal, neverRun -> {}).noteDiffers(GROUP, true);
            return KnownGroups.read(wal, Runnable::run).differs(GROUP);
        });
        assertThat(isStored).isTrue();
    }

    @Test
    void a_mark_that_met_a_full_disk_is_written_at_the_next_comparison() {
        begin();
        hosts.kill(3);
        boolean isStored = hosts.withLog(3, wal -> {
            KnownGroups known = KnownGroups.read(wal, Runnable::run);
            hosts.disk(3).fill(true);
            known.noteDiffers(GROUP, true);
            hosts.disk(3).heal();
            known.noteDiffers(GROUP, true);
            return KnownGroups.read(wal, Runnable::run).differs(GROUP);
        });
        assertThat(isStored).isTrue();
    }

    @Test
    void a_replay_finds_the_difference_again_if_the_mark_was_not_stored() {
        begin();
        diverge(3);
        closeAll();
        deleteMark(3);
        start(3);
        assertThat(hosts.failure(group(3).readLocal(0, any -> 1))).isEqualTo(RequestFailure.NOT_READY);
    }

    @Test
    void the_replay_of_an_earlier_agreement_removes_no_mark() {
        begin();
        pass(3);
        hosts.answer(group(3).read(counter -> counter.count = ERROR));
        diverge(3);
        closeAll();
        start(3);
        assertThat(hosts.failure(group(3).readLocal(0, any -> 1))).isEqualTo(RequestFailure.NOT_READY);
    }

    @Test
    void a_replay_with_another_digest_function_marks_no_member() {
        begin();
        pass(3);
        closeAll();
        digestOffset = 1;
        upTo(3).keySet().forEach(this::start);
        pass(3);
        groups.keySet().forEach(this::assertCorrect);
    }

    @Test
    void it_serves_again_when_a_comparison_agrees_and_also_after_a_replay() {
        begin();
        diverge(3);
        miscount(3, -1);
        pass(3);
        assertCorrect(3);
        closeAll();
        start(3);
        pass(1);
        assertThat(group(3).differs()).isFalse();
    }

    @Test
    void it_serves_again_when_it_has_received_a_snapshot() {
        logBytes = SHORT_LOG;
        begin();
        diverge(3);
        hosts.kill(3);
        write(1, 50);
        hosts.kill(2);
        start(3);
        pass(8);
        assertCorrect(3);
    }

    private String rescue(List<Long> remaining, Set<Long> lost) {
        List<LogEnds> reports = remaining.stream()
                .map(id -> LogEnds.parse(hosts.withLog(id, LogEnds::of).toString()))
                .toList();
        StringBuilder plans = new StringBuilder();
        for (long id : remaining) {
            hosts.withLog(id, wal -> {
                RescuePlan plan = new RescuePlan(wal, lost, reports, Instant.parse("2027-01-01T00:00:00Z"));
                plan.apply(wal);
                return plans.append(plan);
            });
        }
        remaining.forEach(this::start);
        pass(10);
        return plans.toString();
    }

    @Test
    void a_rescue_takes_its_log_and_the_state_of_a_correct_replica() {
        begin();
        start(4);
        hosts.answer(group(1).addReplica(4, address(4)));
        diverge(3);
        hosts.kill(4);
        write(1, 3);
        pass(1);
        upTo(3).keySet().forEach(hosts::kill);

        assertThat(rescue(List.of(3L, 4L), Set.of(1L, 2L))).contains("Member 3 differs");
        assertThat(group(4).status().leader()).isEqualTo(4);
        assertCorrect(4);
        hosts.answer(group(4).remove(3));
    }

    @Test
    void a_rescue_takes_its_state_only_if_the_operator_deletes_the_mark() {
        begin();
        diverge(3);
        pass(1);
        groups.keySet().forEach(hosts::kill);
        assertThatThrownBy(() -> rescue(List.of(3L), Set.of(1L, 2L))).hasMessageContaining("have one that differs");

        deleteMark(3);
        rescue(List.of(3L), Set.of(1L, 2L));
        assertThat(hosts.answer(group(3).health()).isReady()).isTrue();
    }
}

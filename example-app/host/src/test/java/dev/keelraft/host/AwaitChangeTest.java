package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.RemoteClient;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.fixtures.VirtualMembers;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads that wait for a change, at whole hosts in virtual time. No timeout makes up for a lost wakeup. */
@ExtendWith(QuietHosts.class)
@SuppressWarnings("FutureReturnValueIgnored") // Some waits only have to stay open.
class AwaitChangeTest {
    private static final Duration DAY = Duration.ofDays(1);

    private final List<Object> reported = new ArrayList<>();
    private final HostListener listener = new HostListener() {
        @Override
        public void requestFailed(long group, RequestKind kind, RequestFailure failure) {
            reported.add(failure);
        }

        @Override
        public void requestAnswered(long group, RequestKind kind, long nanos) {
            reported.add(kind);
        }
    };
    private final VirtualMembers members =
            new VirtualMembers(options -> options.snapshotLogBytes(2_000).listener(listener));
    private final long leader = members.leader();
    private final long follower = members.follower();
    private final Map<Long, Service> services = new TreeMap<>();
    private int queries;

    private int count(Diary diary) {
        queries++;
        return diary.lines().size();
    }

    private CompletableFuture<Integer> await(long member, int known) {
        return members.group(member).withTimeout(DAY).awaitChange(this::count, known);
    }

    private <T> CompletableFuture<T> waiting(CompletableFuture<T> wait) {
        members.network.run(3_000);
        assertThat(wait).isNotDone();
        return wait;
    }

    private void serve(long member, long maxBytes) {
        services.put(member, new Service(member, maxBytes));
        services.get(member).serve(members.group(member), (diary, query) -> new byte[] {(byte) count(diary)});
    }

    private CompletableFuture<byte[]> awaitRemotely() {
        RemoteClient client = new RemoteClient(members.network, new Dice(1), services::get, reported::add);
        client.work();
        return waiting(client.awaitChange(GROUP, new byte[1], DAY));
    }

    @Test
    void a_wait_ends_with_the_command_that_changes_its_result() {
        CompletableFuture<Boolean> wait = waiting(
                members.group(follower).awaitChange(diary -> diary.lines().contains("b"), false));
        members.write(follower, "a");
        assertThat(wait).isNotDone();
        members.write(follower, "b");
        assertThat(wait).isCompletedWithValue(true);
        assertThat(members.answer(await(follower, 0))).isEqualTo(2);
        assertThat(members.answer(await(follower, 1)))
                .as("without another command")
                .isEqualTo(2);
    }

    @Test
    void a_member_that_lags_does_not_give_its_old_state_as_a_change() {
        members.network.run(1_000);
        members.network.drop(message -> message.to() == follower && message.type() == MessageType.APPEND);
        members.write(leader, "a");
        CompletableFuture<Integer> wait = waiting(await(follower, 1));
        members.network.drop(message -> false);
        members.write(leader, "b");
        assertThat(members.answer(wait)).isEqualTo(2);
    }

    @Test
    void a_wait_continues_through_a_pause_and_a_failover_and_is_woken_by_a_snapshot() {
        CompletableFuture<Integer> wait = waiting(await(leader, 0));
        members.network.isolate(leader);
        members.pause(leader, DAY.toMillis());
        members.network.run(10_000);
        for (int i = 0; i < 30; i++) {
            members.write(follower, "x".repeat(500));
        }
        waiting(wait);
        members.network.heal();
        members.pause(leader, 0);
        assertThat(members.answer(wait)).isPositive();
        assertThat(members.group(leader).installedSnapshots()).isPositive();
    }

    @Test
    void the_timeout_gives_a_last_read_and_only_its_failure_is_reported() {
        RaftGroup<Diary> group = members.group(follower).withTimeout(Duration.ofSeconds(4));
        assertThat(members.answer(waiting(group.awaitChange(this::count, 0)))).isZero();
        assertThat(members.answer(group.withTimeout(Duration.ZERO).awaitChange(this::count, 0)))
                .isZero();
        assertThat(reported).isEmpty();

        CompletableFuture<Integer> wait = waiting(group.awaitChange(this::count, 0));
        members.network.isolate(follower);
        assertThat(members.failure(wait)).isEqualTo(RequestFailure.NO_LEADER);
        assertThat(reported).containsExactly(RequestFailure.NO_LEADER);
    }

    @Test
    void null_and_arrays_are_compared_by_value_and_the_caller_may_reuse_its_array() {
        waiting(members.group(leader).awaitChange(diary -> null, null));
        int[] known = {0};
        CompletableFuture<int[]> wait = members.group(leader).awaitChange(diary -> new int[] {count(diary)}, known);
        known[0] = 1;
        waiting(wait);
    }

    @Test
    void a_query_that_throws_costs_its_own_wait_and_the_end_of_the_host_fails_the_others() {
        CompletableFuture<Integer> wrong =
                waiting(members.group(leader).awaitChange(diary -> 1 / (1 - count(diary)), 1));
        CompletableFuture<Integer> other = waiting(members.group(leader).awaitChange(diary -> 0, 0));
        members.write(leader, "a");
        assertThat(members.thrown(wrong)).isInstanceOf(ArithmeticException.class);
        assertThat(other).isNotDone();
        members.close(leader);
        assertThat(members.failure(other)).isEqualTo(RequestFailure.STOPPED);
    }

    @Test
    void waits_are_bounded_and_a_cancelled_one_frees_its_place() {
        CompletableFuture<Integer> first = waiting(await(leader, 0));
        for (int i = 1; i < 65_536; i++) {
            await(leader, 0);
            if (i % 8_192 == 0) {
                members.lines(leader);
            }
        }
        assertThat(members.failure(await(leader, 0))).isEqualTo(RequestFailure.TOO_MANY_REQUESTS);
        first.cancel(false);
        CompletableFuture<Integer> last = await(leader, 0);
        members.lines(leader);
        members.write(leader, "a");
        assertThat(members.answer(last)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_wait_fails_where_a_read_does(boolean hearsLeader) {
        CompletableFuture<Integer> wait = waiting(await(follower, 0));
        members.network.drop(
                message -> message.to() == follower && (!hearsLeader || message.type() == MessageType.APPEND));
        members.write(leader, "a");
        members.network.run(8_000);

        assertThat(wait).isDone();
        assertThat(members.failure(wait))
                .isEqualTo(members.failure(members.group(follower).read(this::count)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void costly_waits_that_end_together_let_other_requests_through(boolean areRemote) {
        List<Integer> overtaking = new ArrayList<>();
        Function<Diary, byte[]> query = diary -> {
            members.spend(leader, 6_000_000);
            int before = ++queries;
            members.group(leader).readLocal(0, any -> overtaking.add(queries - before));
            return new byte[1];
        };
        services.put(leader, new Service(leader, 1 << 20));
        services.get(leader).serve(members.group(leader), (diary, any) -> query.apply(diary));
        RemoteClient client = new RemoteClient(members.network, new Dice(1), services::get, reported::add);
        client.work();
        Duration timeout = Duration.ofSeconds(4);

        Stream.generate(() -> areRemote
                        ? client.awaitChange(GROUP, new byte[1], timeout)
                        : members.group(leader).withTimeout(timeout).awaitChange(query, new byte[1]))
                .limit(20)
                .toList()
                .forEach(members::answer);

        assertThat(overtaking).hasSizeGreaterThan(35).isSubsetOf(0, 1);
    }

    @Test
    void a_group_with_waiters_quiesces_and_runs_no_query() throws IOException {
        serve(follower, 1 << 20);
        CompletableFuture<Integer> local = await(leader, 0);
        CompletableFuture<Integer> cutOff = await(follower, 0);
        CompletableFuture<byte[]> remote = awaitRemotely();
        CompletableFuture<Integer> timed =
                members.group(follower).withTimeout(Duration.ofSeconds(90)).awaitChange(this::count, 0);
        for (long member = 1; member <= 3; member++) {
            for (long group = 2; group < 20; group++) {
                members.host(member).group(group, Diary::new, VirtualHosts.upTo(3));
            }
        }
        members.network.run(30_000);
        members.sent.clear();
        queries = 0;
        members.network.run(30_000);
        assertThat(members.sent)
                .extracting(Message::type)
                .doesNotContain(MessageType.HEARTBEAT_RESPONSE, MessageType.READ_INDEX_RESPONSE);
        assertThat(queries).isZero();
        assertThat(members.answer(timed)).isZero();

        members.network.run(10_000);
        serve(leader, 1 << 20);
        members.network.isolate(follower);
        members.write(leader, "a");
        assertThat(members.answer(local)).isEqualTo(1);
        assertThat(members.answer(remote)).containsExactly(1);
        assertThat(members.failure(cutOff)).isEqualTo(RequestFailure.NO_LEADER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_remote_wait_leaves_a_member_that_stays_behind(boolean hearsLeader) {
        serve(follower, 1 << 20);
        CompletableFuture<byte[]> wait = awaitRemotely();
        serve(leader, 1 << 20);
        members.network.drop(
                message -> message.to() == follower && (!hearsLeader || message.type() == MessageType.APPEND));
        members.write(leader, "a");
        members.network.run(10_000);
        assertThat(wait.getNow(null)).isEqualTo(new byte[] {1});
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_member_forgets_a_remote_wait_that_is_cancelled_or_disconnected(boolean isCancelled) {
        serve(follower, 1 << 20);
        CompletableFuture<byte[]> wait = awaitRemotely();
        if (isCancelled) {
            wait.cancel(false);
        } else {
            services.clear();
        }
        members.network.run(3_000);
        queries = 0;
        members.write(follower, "a");
        assertThat(queries).isZero();
    }

    @Test
    void a_client_polls_a_port_that_is_full() {
        serve(follower, 1);
        CompletableFuture<byte[]> wait = awaitRemotely();
        assertThat(queries).isBetween(4, 31);
        members.write(leader, "a");
        assertThat(members.answer(wait)).containsExactly(1);
    }
}

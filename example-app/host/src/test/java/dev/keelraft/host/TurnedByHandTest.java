package dev.keelraft.host;

import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Hosts without threads, whose work is done on the thread of the test. */
@ExtendWith(QuietHosts.class)
@LongRun
class TurnedByHandTest {
    private static final long GROUP = 3;

    @TempDir
    private Path parent = Path.of("");

    @AutoClose
    private final LocalNetwork network = new LocalNetwork();

    private final AtomicInteger wakeUps = new AtomicInteger();
    private final Thread tester = Thread.currentThread();

    private HostOptions.Builder byHand() {
        return HostOptions.builder()
                .tick(Duration.ofMillis(20))
                .electionTicks(SingleMember.PATIENT_ELECTION)
                .requestTimeout(SingleMember.PATIENCE)
                .threads(task -> {
                    throw new AssertionError("the host starts a thread");
                })
                .turnedByHand(() -> {
                    wakeUps.incrementAndGet();
                    LockSupport.unpark(tester);
                });
    }

    private RaftGroup<Store> start(long member, Map<Long, String> founders, HostOptions options) throws IOException {
        return network.open(parent.resolve("data" + member), member, options).group(GROUP, Store::new, founders);
    }

    private void turnUntil(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            long wait = Long.MAX_VALUE;
            for (RaftHost host : network.hosts.values()) {
                wait = Math.min(wait, host.turn());
            }
            LockSupport.parkNanos(wait);
            assertThat(Thread.currentThread().isInterrupted())
                    .as("the time of the test is over")
                    .isFalse();
        }
    }

    private <T> T get(CompletableFuture<T> future) {
        turnUntil(future::isDone);
        return future.join();
    }

    @Test
    void three_members_write_read_and_take_snapshots_on_the_thread_of_the_application() throws IOException {
        Map<Long, String> founders = Map.of(1L, "a", 2L, "b", 3L, "c");
        List<RaftGroup<Store>> members = new ArrayList<>();
        for (long member : founders.keySet()) {
            members.add(start(member, founders, byHand().snapshotLogBytes(4000).build()));
        }
        turnUntil(() -> members.stream().allMatch(member -> member.status().leader() != 0));
        for (int i = 0; i < 30; i++) {
            get(members.get(i % 3).propose(Store.put("k" + i, 500)));
        }
        for (RaftGroup<Store> member : members) {
            assertThat(get(member.read(Store::writes))).hasSize(30);
        }
    }

    @Test
    void a_member_continues_where_it_was_closed() throws IOException {
        Map<Long, String> founders = Map.of(1L, "a");
        RaftGroup<Store> first =
                start(1, founders, byHand().snapshotLogBytes(4000).build());
        turnUntil(() -> first.status().leader() == 1);
        for (int i = 0; i < 30; i++) {
            get(first.propose(Store.put("k" + i, 500)));
        }
        CompletableFuture<byte[]> late = first.propose(Store.put("late", 5));
        RaftHost closed = network.host(1);
        closed.close();
        network.hosts.clear();
        assertThat(closed.ended()).isCompletedWithValueMatching(failure -> failure.isEmpty());
        assertThat(closed.turn()).isEqualTo(Long.MAX_VALUE);
        assertThat(late).as("every request ends").isDone();

        RaftGroup<Store> second = start(1, founders, byHand().build());
        turnUntil(() -> second.status().leader() == 1);
        assertThat(get(second.read(Store::writes))).hasSizeGreaterThanOrEqualTo(30);
    }

    @Test
    void a_request_wakes_the_application_up() throws IOException {
        RaftGroup<Store> group = start(1, Map.of(1L, "a"), byHand().build());
        turnUntil(() -> group.status().leader() == 1);
        while (network.host(1).turn() == 0) {}
        int before = wakeUps.get();
        CompletableFuture<byte[]> answer = group.propose(Store.put("k", 5));
        assertThat(wakeUps).hasValue(before + 1);
        get(answer);
    }

    @Test
    void a_host_with_threads_refuses_turns() throws IOException {
        RaftHost host = network.open(parent.resolve("data"), 1, HostOptions.defaults());
        assertThatThrownBy(host::turn).isInstanceOf(IllegalStateException.class).hasMessageContaining("turnedByHand");
    }

    @Test
    void an_error_in_a_turn_ends_the_host_and_answers_all_clients() throws IOException {
        List<Throwable> failures = new ArrayList<>();
        RaftHost host = network.open(
                parent.resolve("data"), 1, byHand().onFailure(failures::add).build());
        Scripted.Script script = new Scripted.Script();
        RaftGroup<Scripted> group = host.group(GROUP, script::machine, Map.of(1L, "a"));
        script.inApply = () -> {
            throw new OutOfMemoryError("planted");
        };
        CompletableFuture<byte[]> answer = group.propose(new byte[] {1});
        turnUntil(network.host(1).ended()::isDone);
        assertThat(errorOf(answer)).isEqualTo(RequestFailure.STOPPED);
        assertThat(failures).hasSize(1);
    }
}

package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.Store;
import dev.keelraft.host.internal.member.HostAccess;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.WalFailed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hosts whose groups run on several threads. {@code QuiescenceOnThreadsTest} tests what these say to other processes.
 */
@ExtendWith(QuietHosts.class)
@LongRun
class LoopThreadsTest {
    private static final int THREADS = 4;
    private static final Duration TICK = Duration.ofMillis(20);
    private static final Map<Long, String> ALONE = Map.of(1L, "a");

    @TempDir
    private Path directory = Path.of("");

    @AutoClose
    private final LocalNetwork network = new LocalNetwork();

    private final AtomicInteger threads = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();
    private final Set<Long> slowGroups = ConcurrentHashMap.newKeySet();

    private RaftHost open(long member, int loopThreads) throws IOException {
        HostOptions options = HostOptions.builder()
                .tick(TICK)
                .electionTicks(SingleMember.PATIENT_ELECTION)
                .requestTimeout(SingleMember.PATIENCE)
                .loopThreads(loopThreads)
                .threads(task -> {
                    Thread thread = new Thread(task, "host-" + threads.incrementAndGet());
                    thread.setDaemon(true);
                    return thread;
                })
                .listener(new HostListener() {
                    @Override
                    public void commandsSlow(long group, boolean slow) {
                        slowGroups.add(group);
                    }
                })
                .onFailure(failure -> failures.incrementAndGet())
                .build();
        Path data = directory.resolve("m" + member);
        return network.open(data, member, options);
    }

    /** Answers each command with the name of the thread that executes it. */
    private static final class Where implements StateMachine {
        @Override
        public byte[] apply(long index, byte[] command) {
            return Thread.currentThread().getName().getBytes(UTF_8);
        }

        @Override
        public SnapshotWriter snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    /** Executes one command that is slow, and then one that ends when the test says so. */
    private static final class Blocked implements StateMachine {
        private final CountDownLatch isBlocked = new CountDownLatch(1);
        private final CountDownLatch release = new CountDownLatch(1);
        private int commands;

        @Override
        public byte[] apply(long index, byte[] command) {
            if (commands++ == 0) {
                long begin = System.nanoTime();
                while (System.nanoTime() - begin < 5 * TICK.toNanos()) {
                    Thread.onSpinWait();
                }
                return new byte[0];
            }
            isBlocked.countDown();
            try {
                release.await();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            return new byte[0];
        }

        @Override
        public SnapshotWriter snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    @Test
    void a_command_that_does_not_end_holds_up_its_group_and_the_deletion_of_the_group() throws Exception {
        RaftHost host = open(1, 1);
        RaftGroup<Where> other = host.group(1, Where::new, ALONE);
        String thread = where(other);
        Blocked machine = new Blocked();
        RaftGroup<Blocked> slow = host.group(2, () -> machine, ALONE);
        CompletableFuture<byte[]> first = slow.propose(new byte[1]);
        CompletableFuture<byte[]> second = slow.propose(new byte[1]);
        first.join();
        machine.isBlocked.await();
        assertThat(slowGroups).contains(2L);
        assertThat(where(other)).isEqualTo(thread);
        assertThat(second).isNotDone();

        CompletableFuture<Void> deleted = host.delete(2);
        assertThat(SingleMember.errorOf(second)).isEqualTo(RequestFailure.STOPPED);
        where(other);
        assertThat(deleted).isNotDone();
        machine.release.countDown();
        deleted.join();
    }

    private static String where(RaftGroup<Where> group) {
        return new String(group.propose(new byte[1]).join(), UTF_8);
    }

    @Test
    void groups_are_spread_over_the_threads_and_each_stays_on_its_own() throws IOException {
        RaftHost host = open(1, THREADS);
        Map<Long, String> threadOf = new HashMap<>();
        Map<Long, RaftGroup<Where>> groups = new HashMap<>();
        for (long id = 100; id < 140; id++) {
            groups.put(id, host.group(id, Where::new, ALONE));
        }
        groups.forEach((id, group) -> threadOf.put(id, where(group)));
        groups.forEach((id, group) -> assertThat(where(group)).isEqualTo(threadOf.get(id)));
        Map<String, Integer> counts = new HashMap<>();
        threadOf.values().forEach(name -> counts.merge(name, 1, Integer::sum));
        assertThat(counts).hasSize(THREADS);
        assertThat(counts.values()).allMatch(count -> count >= 8 && count <= 12);
    }

    @Test
    void a_host_with_one_group_starts_no_more_threads_than_with_one_for_all() throws IOException {
        int fewest = threadsForOneGroup(open(1, 1), 100);
        for (long member = 2; member < 10; member++) {
            assertThat(threadsForOneGroup(open(member, THREADS), member)).isEqualTo(fewest);
        }
    }

    private int threadsForOneGroup(RaftHost host, long group) throws IOException {
        where(host.group(group, Where::new, Map.of(host.member(), "a")));
        Await.that(
                "the identity, which another thread writes",
                () -> !HostAccess.partsOf(host).greetings().identity().durable().isNone());
        int started = threads.get();
        host.close();
        threads.set(0);
        return started;
    }

    @Test
    void all_threads_share_one_log_which_a_restart_reads() throws IOException {
        Map<Long, RaftGroup<Store>> groups = new HashMap<>();
        RaftHost first = open(1, THREADS);
        for (long id = 0; id < 12; id++) {
            groups.put(id, first.group(id, Store::new, ALONE));
        }
        List<CompletableFuture<byte[]>> writes = new ArrayList<>();
        groups.forEach((id, group) -> writes.add(group.propose(Store.put("of " + id, 10))));
        writes.forEach(CompletableFuture::join);
        first.delete(7).join();
        first.close();
        RaftHost second = open(1, 3);
        for (long id : groups.keySet()) {
            if (id != 7) {
                RaftGroup<Store> group = second.group(id, Store::new, ALONE);
                assertThat(group.read(Store::writes).join()).containsOnlyKeys("of " + id);
            }
        }
    }

    @Test
    void a_failure_of_the_log_ends_the_groups_of_all_threads_and_is_reported_once() throws IOException {
        Needs.posixFiles();
        RaftHost host = open(1, THREADS);
        Set<CompletableFuture<Optional<Throwable>>> ends = ConcurrentHashMap.newKeySet();
        List<RaftGroup<Where>> groups = new ArrayList<>();
        for (long id = 0; id < 12; id++) {
            RaftGroup<Where> group = host.group(id, Where::new, ALONE);
            where(group);
            groups.add(group);
            ends.add(group.ended());
        }
        Files.delete(directory.resolve("m1/raft/LOCK"));
        Await.that("the log notices that its lock is gone", () -> {
            groups.get(0)
                    .propose(new byte[1])
                    .exceptionally(failure -> new byte[0])
                    .join();
            return host.ended().isDone();
        });
        ends.forEach(CompletableFuture::join);
        assertThat(host.ended().join()).containsInstanceOf(WalFailed.class);
        assertThat(failures).hasValue(1);
        assertThat(host.group(100, Where::new, ALONE).ended().join())
                .as("too late")
                .isEmpty();
    }
}

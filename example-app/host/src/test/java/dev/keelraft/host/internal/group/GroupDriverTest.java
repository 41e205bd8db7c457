package dev.keelraft.host.internal.group;

import static dev.keelraft.host.fixtures.SingleMember.errorOf;
import static dev.keelraft.host.fixtures.SingleMember.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.fixtures.Followers;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.disk.LogThread;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFilesTest;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.host.internal.state.Proposal;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.Recovered;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalFailed;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** One group on a disk that fails, loses power, is slow, or is full. */
@ExtendWith(QuietHosts.class)
class GroupDriverTest {
    private static final long SEED = 20;
    private static final int BURSTS = 8;

    private final MemoryLogDisk disk =
            new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(SEED));

    @AutoClose
    private final LogLines log = new LogLines(LogThread.class, Level.SEVERE);

    @TempDir
    private Path snapshots = Path.of("");

    private SingleMember start(MemoryLogDisk on, long seed) {
        return new SingleMember(on, snapshots, new Random(seed)).start();
    }

    // Elections

    @Test
    void a_member_that_is_alone_does_not_wait_for_the_election_time_out() {
        SingleMember member = new SingleMember(
                disk, snapshots, new Random(SEED), List.of(SingleMember.ID), new NoTransport() {}, SingleMember.STEADY);
        for (int ticks = 0; ticks < 10; ticks++) {
            member.tick();
        }
        assertThat(member.status().leader()).isEqualTo(SingleMember.ID);
        member.start().close();
    }

    /* Each answer arrives just before a tick. The member must not begin again then, though it has not led yet. */
    @Test
    void a_member_that_may_lead_a_new_group_first_needs_one_election() {
        Followers others = new Followers();
        SingleMember member = new SingleMember(
                disk, snapshots, new Random(SEED), List.of(SingleMember.ID, 8L, 9L), others, SingleMember.STEADY);
        others.answerTo(member);
        member.group().campaigns().leadFirst();
        tick(member, 10);
        assertThat(member.status().leader()).isEqualTo(SingleMember.ID);
        assertThat(member.status().term()).isEqualTo(2);
        member.start().close();
    }

    /* One of them may be the leader's heartbeat. */
    @Test
    void a_tick_passes_after_all_tasks_that_have_arrived() {
        SingleMember member = new SingleMember(disk, snapshots, new Random(SEED));
        AtomicInteger done = new AtomicInteger();
        for (int i = 0; i < 5000; i++) {
            assertThat(member.inbox().add(done::incrementAndGet)).isTrue();
        }
        member.tick();
        assertThat(done).hasValue(5000);
        member.start().close();
    }

    // Splits

    /* Only the log of the old group has the data of the new one until then. */
    @Test
    void a_group_that_was_split_keeps_its_log_until_the_new_one_is_stored() {
        SingleMember member = new SingleMember(disk, snapshots, new Random(SEED));
        Queue<Runnable> waiting = new ArrayDeque<>();
        member.storesNewGroups(waiting::add);
        tick(member, 20);
        CompletableFuture<byte[]> written = member.write("key", 1);
        tick(member, 20);
        assertThat(written).isCompleted();
        CompletableFuture<byte[]> split =
                member.client().propose(Proposal.split(99, new byte[0]), SingleMember.PATIENCE);
        tick(member, 20);
        assertThat(split).isCompleted();
        assertThat(split.join()).as("it is split").containsExactly(1);
        assertThat(waiting).hasSize(1);

        member.group().releaseLog();
        tick(member, 20);
        assertThat(member.group().mustReleaseLog()).isTrue();

        // The disk of this test has no files, so the first attempt fails.
        waiting.remove().run();
        tick(member, 2);
        assertThat(member.group().mustReleaseLog()).isTrue();
        member.hasNewGroups();
        tick(member, 20);
        assertThat(member.group().mustReleaseLog()).isFalse();
        member.start().close();
    }

    private static void tick(SingleMember member, int ticks) {
        for (int i = 0; i < ticks; i++) {
            member.tick();
        }
    }

    // Syncs and reads

    @Test
    void writes_of_one_turn_share_one_sync() {
        try (SingleMember member = start(disk, SEED)) {
            get(member.write("first", 10));
            int alone = operationsOf(member, "alone", 1);
            assertThat(operationsOf(member, "together", 100))
                    .as("operations of the disk for 100 writes, where one takes %s", alone)
                    .isLessThan(50);
        }
    }

    private int operationsOf(SingleMember member, String prefix, int writes) {
        int[] before = new int[1];
        member.onHostThread(group -> before[0] = disk.operations());
        CountDownLatch release = member.hold();
        List<CompletableFuture<byte[]>> results = new ArrayList<>();
        for (int i = 0; i < writes; i++) {
            results.add(member.write(prefix + i, 10));
        }
        release.countDown();
        results.forEach(SingleMember::get);
        int[] after = new int[1];
        member.onHostThread(group -> after[0] = disk.operations());
        return after[0] - before[0];
    }

    @Test
    void a_read_that_comes_after_an_acknowledgement_sees_the_write() {
        try (SingleMember member = start(disk, SEED)) {
            for (int i = 0; i < 50; i++) {
                CompletableFuture<Map<String, Long>> before = member.read();
                CompletableFuture<byte[]> write = member.write("k" + i, 10);
                CompletableFuture<Map<String, Long>> after = write.thenCompose(result -> member.read());
                assertThat(get(after)).containsEntry("k" + i, 1L);
                assertThat(get(before)).hasSizeBetween(i, i + 1);
            }
        }
    }

    // A disk that fails or loses power

    private interface Fault {
        void arm(MemoryLogDisk target, int operation, Random random);
    }

    @Test
    @LongRun
    void acknowledged_writes_survive_a_power_loss_at_any_operation() {
        sweep(MemoryLogDisk::powerOffIn);
    }

    @Test
    @LongRun
    void a_failed_operation_ends_the_host_and_every_acknowledged_write_is_durable() {
        sweep(MemoryLogDisk::failIn);
    }

    private void sweep(Fault fault) {
        int operations = operationsOfWorkload();
        assertThat(operations).isGreaterThan(30);
        int failed = 0;
        for (int at = 1; at <= operations; at += Math.max(1, operations / 48)) {
            failed += runInto(fault, at) ? 1 : 0;
        }
        assertThat(failed).as("runs that met their fault").isGreaterThan(24);
    }

    private int operationsOfWorkload() {
        MemoryLogDisk healthy = newDisk(SEED);
        try (SingleMember member = start(healthy, SEED)) {
            int[] begin = new int[1];
            member.onHostThread(group -> begin[0] = healthy.operations());
            Workload workload = new Workload(member, new Random(SEED));
            workload.run();
            assertThat(workload.acknowledged).hasSize(workload.sent);
            int[] end = new int[1];
            member.onHostThread(group -> end[0] = healthy.operations());
            return end[0] - begin[0];
        }
    }

    private static MemoryLogDisk newDisk(long seed) {
        return new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SingleMember.ID), new Random(seed));
    }

    /* Returns whether the fault happened: the number of operations varies a little with the timing of the threads. */
    private boolean runInto(Fault fault, int operation) {
        String run = "fault at operation " + operation + ", seed " + SEED;
        MemoryLogDisk faulty = newDisk(SEED + operation);
        Random random = new Random(SEED + operation);
        SingleMember member = start(faulty, SEED);
        get(member.write("before", 10));
        member.onHostThread(group -> fault.arm(faulty, operation, random));
        Workload workload = new Workload(member, new Random(SEED));
        workload.run();
        member.kill();
        boolean met = member.end().isPresent();
        if (met) {
            assertThat(member.end().get()).as(run).isInstanceOf(WalFailed.class);
            assertThat(workload.lost).as(run).isNotEmpty().allMatch(error -> error == RequestFailure.STOPPED);
        } else {
            assertThat(workload.lost).as(run).isEmpty();
        }
        faulty.crash(random);
        try (SingleMember next = start(faulty, SEED + 1)) {
            Map<String, Long> found = get(next.read());
            assertThat(found.keySet()).as(run).contains("before").containsAll(workload.acknowledged);
            assertThat(found.values()).as(run).allMatch(version -> version == 1);
            get(next.write("after", 10));
        }
        return met;
    }

    /**
     * Bursts of writes. Each burst is one turn and ends with a read; the next burst begins when all of it is answered.
     */
    private static final class Workload {
        private final SingleMember member;
        private final Random random;
        private final List<String> acknowledged = new ArrayList<>();
        private final List<RequestFailure> lost = new ArrayList<>();
        private int sent;

        Workload(SingleMember member, Random random) {
            this.member = member;
            this.random = random;
        }

        void run() {
            for (int burst = 0; burst < BURSTS && lost.isEmpty(); burst++) {
                Map<String, CompletableFuture<byte[]>> writes = new HashMap<>();
                CountDownLatch release = member.hold();
                for (int i = 1 + random.nextInt(4); i > 0; i--) {
                    String key = "k" + sent++;
                    writes.put(key, member.write(key, random.nextInt(3000)));
                }
                CompletableFuture<Map<String, Long>> read = member.read();
                release.countDown();
                List<String> before = List.copyOf(acknowledged);
                writes.forEach((key, write) -> note(write, () -> acknowledged.add(key)));
                note(read, () -> assertThat(get(read).keySet()).containsAll(before));
            }
        }

        private void note(CompletableFuture<?> future, Runnable ifDone) {
            if (catchThrowable(() -> get(future)) == null) {
                ifDone.run();
            } else {
                lost.add(errorOf(future));
            }
        }
    }

    // Answers that bind this member

    /** Cuts the power as soon as the member has sent an answer that it must never forget. */
    private final class PowerGoesAfter implements NoTransport {
        private final MessageType answer;
        private final CompletableFuture<Message> sent = new CompletableFuture<>();

        PowerGoesAfter(MessageType answer) {
            this.answer = answer;
        }

        @Override
        public void send(long group, Message message) {
            if (message.type() == answer && sent.complete(message)) {
                disk.powerOffIn(1, new Random(SEED));
            }
        }
    }

    /** Gives one of three voters a message, cuts the power at its answer, and opens what is on the disk then. */
    private Recovered afterAnswer(MessageType question, long term, Body body, MessageType answer) {
        PowerGoesAfter network = new PowerGoesAfter(answer);
        List<Long> voters = List.of(SingleMember.ID, 8L, 9L);
        SingleMember member =
                new SingleMember(disk, snapshots, new Random(SEED), voters, network, SingleMember.PATIENT).start();
        member.onHostThread(
                group -> group.step(new Message(question, 8, SingleMember.ID, term, body), Greeting.NOT_CARRIED));
        get(network.sent);
        member.kill();
        disk.crash(new Random(SEED));
        Wal wal = disk.open();
        wal.close();
        return wal.recovered();
    }

    @Test
    void a_vote_is_sent_after_it_is_durable() {
        Recovered recovered = afterAnswer(MessageType.VOTE, 5, new Body.Vote(10, 4, false), MessageType.VOTE_RESPONSE);
        assertThat(recovered.hardState().term()).isEqualTo(5);
        assertThat(recovered.hardState().vote()).isEqualTo(8);
    }

    @Test
    void entries_are_acknowledged_after_they_are_durable() {
        List<Entry> entries = List.of(Entry.normal(2, 4, new byte[100]), Entry.normal(2, 5, new byte[100]));
        Recovered recovered =
                afterAnswer(MessageType.APPEND, 2, new Body.Append(3, 1, 3, entries), MessageType.APPEND_RESPONSE);
        assertThat(recovered.lastIndex()).isEqualTo(5);
        assertThat(recovered.hardState().term()).isEqualTo(2);
    }

    // A slow disk

    /**
     * The sync ends after twenty more heartbeats have been sent to each follower and answered, so none of them waits
     * for it.
     */
    @Test
    void heartbeats_of_a_leader_and_their_answers_do_not_wait_for_the_disk() {
        Followers followers = new Followers();
        List<Long> voters = List.of(SingleMember.ID, 8L, 9L);
        SingleMember member =
                new SingleMember(disk, snapshots, new Random(SEED), voters, followers, SingleMember.PATIENT).start();
        followers.answerTo(member);
        Await.that("the member to lead", () -> member.status().leader() == SingleMember.ID);

        CountDownLatch slow = disk.holdForces();
        CompletableFuture<byte[]> write = member.write("waits", 10);
        Await.that(
                "appends, which are sent before they are durable here", () -> followers.count(MessageType.APPEND) > 2);
        int before = followers.count(MessageType.HEARTBEAT);
        Await.that("heartbeats", () -> followers.count(MessageType.HEARTBEAT) >= before + 40);
        assertThat(member.status().leader()).as("a majority answers").isEqualTo(SingleMember.ID);
        assertThat(write).isNotDone();

        slow.countDown();
        member.kill();
        assertThat(member.end()).isEmpty();
    }

    /** The follower does not campaign, although many election time-outs pass. */
    @Test
    void a_follower_answers_heartbeats_while_its_disk_is_busy() {
        Followers others = new Followers();
        List<Long> voters = List.of(SingleMember.ID, 8L, 9L);
        SingleMember member =
                new SingleMember(disk, snapshots, new Random(SEED), voters, others, SingleMember.PATIENT).start();
        Message heartbeat =
                new Message(MessageType.HEARTBEAT, 8, SingleMember.ID, 2, new Body.Heartbeat(0, new byte[0]));
        member.onHostThread(group -> group.step(heartbeat, Greeting.NOT_CARRIED));

        CountDownLatch slow = disk.holdForces();
        List<Entry> entries = List.of(Entry.normal(2, 4, new byte[100]));
        Message append = new Message(MessageType.APPEND, 8, SingleMember.ID, 2, new Body.Append(3, 1, 3, entries));
        member.onHostThread(group -> group.step(append, Greeting.NOT_CARRIED));
        // Its answer promises the same entry, but has nothing to store itself.
        Message empty = new Message(MessageType.APPEND, 8, SingleMember.ID, 2, new Body.Append(4, 2, 3, List.of()));
        member.onHostThread(group -> group.step(empty, Greeting.NOT_CARRIED));
        int answered = others.count(MessageType.HEARTBEAT_RESPONSE);
        for (int i = 0; i < 50; i++) {
            member.onHostThread(group -> group.step(heartbeat, Greeting.NOT_CARRIED));
        }
        Await.that("answers", () -> others.count(MessageType.HEARTBEAT_RESPONSE) >= answered + 50);
        assertThat(others.count(MessageType.APPEND_RESPONSE))
                .as("the entries are not durable")
                .isZero();

        slow.countDown();
        Await.that("the acknowledgements", () -> others.count(MessageType.APPEND_RESPONSE) == 2);
        member.kill();
    }

    // A full disk

    @Test
    void a_full_disk_refuses_new_writes_at_once_and_serves_reads_until_there_is_room() {
        SingleMember member = start(disk, SEED);
        get(member.write("before", 10));
        member.onHostThread(group -> disk.fill());

        CompletableFuture<byte[]> large = member.write("large", 64 << 10);
        Await.that("the disk to be full", () -> member.status().isDiskFull());
        CompletableFuture<byte[]> small = member.write("small", 10);
        assertThat(errorOf(small)).isEqualTo(RequestFailure.NO_SPACE);
        assertThat(get(member.read())).containsOnlyKeys("before");
        assertThat(large).as("it is in the log, but not durable").isNotDone();
        assertThat(log.messages).as("logged once, not at every turn").hasSize(1);

        member.onHostThread(group -> disk.empty());
        get(large);
        get(member.write("small", 10));
        assertThat(get(member.read())).containsOnlyKeys("before", "large", "small");
        member.kill();
        assertThat(member.end()).isEmpty();

        disk.crash(new Random(SEED));
        try (SingleMember next = start(disk, SEED + 1)) {
            Map<String, Long> found = get(next.read());
            assertThat(found).containsOnlyKeys("before", "large", "small");
            assertThat(found.values()).allMatch(version -> version == 1);
        }
    }

    @Test
    void a_stop_on_a_full_disk_answers_waiting_clients_and_loses_no_acknowledged_write() {
        SingleMember member = start(disk, SEED);
        get(member.write("before", 10));
        member.onHostThread(group -> disk.fill());
        CompletableFuture<byte[]> large = member.write("large", 64 << 10);
        Await.that("the disk to be full", () -> !log.messages.isEmpty());

        member.close();

        assertThat(errorOf(large)).isEqualTo(RequestFailure.STOPPED);
        disk.empty();
        try (SingleMember next = start(disk, SEED + 1)) {
            assertThat(get(next.read())).containsOnlyKeys("before");
        } catch (WalException e) {
            throw new AssertionError("the log opens again", e);
        }
    }

    // An old snapshot of a leader

    @Test
    void an_old_snapshot_is_ignored_and_its_file_is_deleted() throws IOException {
        try (SingleMember member = start(disk, SEED)) {
            get(member.write("mine", 10));
            member.awaitEndOfTurn();
            long index = member.status().appliedIndex();
            long term = member.status().term();
            assertThat(index).isGreaterThan(1);
            Snapshot old = new Snapshot(1, 1, ConfState.of(List.of(SingleMember.ID)), new byte[0]);
            SnapshotFiles.Stored stored =
                    member.files().write(SingleMember.GROUP, old, SnapshotFilesTest.writer(old, 0));
            byte[] bytes = Files.readAllBytes(snapshots.resolve(stored.file().name()));
            member.files().release(stored.file().name());
            Message message = new Message(
                    MessageType.INSTALL_SNAPSHOT,
                    9,
                    SingleMember.ID,
                    term,
                    new Body.InstallSnapshot(stored.snapshot()));

            SnapshotSink sink = member.inbound().receiveSnapshot(SingleMember.GROUP, message, bytes.length);
            sink.write(ByteBuffer.wrap(bytes));
            sink.finish();

            member.awaitEndOfTurn();
            assertThat(member.client().handle().installedSnapshots()).isZero();
            assertThat(get(member.read())).containsOnlyKeys("mine");
            Await.that("its file to be deleted", () -> files(snapshots) == 0);
            get(member.write("more", 10));
        }
    }

    private static long files(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.count();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

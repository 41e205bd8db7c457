package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.ReadPolicy;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Await;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a single member on real threads and real files. Its state is the number of applied commands. */
class AsyncLoopTest implements AsyncLoop.Application {
    private static final WalIdentity IDENTITY = new WalIdentity(1, 1);

    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final ExecutorService disk = Executors.newFixedThreadPool(3);
    private final Random random = new Random(1);
    private final List<String> warnings = new ArrayList<>();
    private volatile Runnable beforeAppend = () -> {};
    private Executor encoder = disk;
    private int count;

    @AfterEach
    void endThreads() {
        thread.shutdownNow();
        disk.shutdownNow();
    }

    @Test
    void commands_survive_snapshots_and_a_restart(@TempDir Path data) throws Exception {
        AsyncLoop first = lead(data);
        for (int i = 1; i <= 30; i++) {
            assertThat(get(propose(first))).isEqualTo(i);
        }
        stop(first);
        assertThat(get(propose(first))).isEqualTo(-1);

        AsyncLoop second = lead(data);
        assertThat(get(propose(second))).isEqualTo(31);
        stop(second);
    }

    @Test
    void while_the_disk_hangs_the_loop_serves_reads_and_bounds_its_queue(@TempDir Path data) throws Exception {
        AsyncLoop loop = lead(data);
        get(propose(loop));
        CompletableFuture<Void> recovered = new CompletableFuture<>();
        beforeAppend = recovered::join;
        CompletableFuture<Integer> write = propose(loop);
        try {
            int served = 0;
            while (served < 2 * AsyncLoop.MAX_WAITING_WRITES && get(read(loop)) == 1) {
                served++;
            }
            assertThat(served).isBetween(AsyncLoop.MAX_WAITING_WRITES - 10, 2 * AsyncLoop.MAX_WAITING_WRITES - 1);
            assertThat(write).isNotDone();
        } finally {
            recovered.complete(null);
        }
        assertThat(get(write)).isEqualTo(2);
        stop(loop);
    }

    @Test
    void a_failed_write_fails_the_requests_and_closes_the_log(@TempDir Path data) throws Exception {
        AsyncLoop loop = lead(data);
        beforeAppend = () -> {
            throw new IllegalStateException("planned failure");
        };
        assertThat(get(propose(loop))).isEqualTo(-1);
        assertThatThrownBy(() -> get(loop.stopped())).hasRootCauseMessage("planned failure");
        Wal.open(data, IDENTITY, WalOptions.defaults()).close();
    }

    @Test
    void an_own_snapshot_that_the_leaders_has_overtaken_is_dropped() {
        Wal wal =
                WalDisk.walOf(new WalDisk(1, new Dice(1), WalOptions.defaults().onItsOwnThread()).open());
        RaftConfig config =
                RaftConfig.builder(1, random).asyncStorageWrites(true).build();
        Queue<Runnable> jobs = new ArrayDeque<>();
        Queue<Runnable> captures = new ArrayDeque<>();
        encoder = captures::add;
        AsyncLoop loop = new AsyncLoop(config, List.of(1L, 2L), wal, this, jobs::add, jobs::add, 1);
        loop.call(RawNode::tick);
        runAll(jobs);

        Snapshot newer = new Snapshot(20, 2, ConfState.of(List.of(1L, 2L)), new byte[0]);
        loop.stepSnapshot(
                new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 2, new Body.InstallSnapshot(newer)), new byte[] {9});
        captures.remove().run();
        runAll(jobs);
        assertThat(wal.storage().snapshot()).isEqualTo(newer);
        assertThat(count).isEqualTo(9);
    }

    @Test
    void a_file_that_cannot_be_deleted_costs_one_warning(@TempDir Path data) throws IOException {
        try (Wal wal = Wal.create(
                data, IDENTITY, WalOptions.defaults().withSegmentBytes(1 << 16).onItsOwnThread())) {
            Files.createDirectories(wal.snapshotDirectory().resolve("lost+found/inner"));
            RaftConfig config =
                    RaftConfig.builder(1, random).asyncStorageWrites(true).build();
            Queue<Runnable> jobs = new ArrayDeque<>();
            encoder = jobs::add;
            AsyncLoop loop = new AsyncLoop(config, List.of(1L, 2L), wal, this, jobs::add, jobs::add, 1);
            loop.tick();
            runAll(jobs);
            assertThat(wal.storage().snapshot().index()).isEqualTo(2);

            Body newer = new Body.InstallSnapshot(new Snapshot(20, 2, ConfState.of(List.of(1L, 2L)), new byte[0]));
            loop.stepSnapshot(new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 2, newer), new byte[] {9});
            runAll(jobs);
            assertThat(count).isEqualTo(9);
            assertThat(wal.snapshotDirectory().toFile().list()).hasSize(2);
            assertThat(warnings).singleElement().asString().contains("cannot delete", "lost+found");
        }
    }

    @Test
    void a_wrong_request_or_an_immediate_retry_does_not_stop_the_member() {
        Wal wal =
                WalDisk.walOf(new WalDisk(1, new Dice(1), WalOptions.defaults().onItsOwnThread()).open());
        RaftConfig.Builder config = RaftConfig.builder(1, random).asyncStorageWrites(true);
        Queue<Runnable> jobs = new ArrayDeque<>();
        AsyncLoop loop = new AsyncLoop(config.build(), List.of(1L, 2L), wal, this, jobs::add, jobs::add, 100);
        assertThatThrownBy(() -> loop.propose(new byte[0], result -> {}, leader -> {}))
                .hasMessageContaining("bytes, not 0");
        readWithoutLeader(loop);
        runAll(jobs);
        assertThat(count).isEqualTo(50_000);
        assertThat(loop.stopped()).isNotDone();
        RaftConfig forwarding = config.forwardProposals(true).build();
        assertThatThrownBy(() -> new AsyncLoop(forwarding, List.of(1L), wal, this, jobs::add, jobs::add, 100))
                .hasMessageContaining("turn forwardProposals off");
        RaftConfig leases = config.forwardProposals(false).leaseReads(true).build();
        assertThatThrownBy(() -> new AsyncLoop(leases, List.of(1L), wal, this, jobs::add, jobs::add, 100))
                .hasMessageContaining("implement Application.clockTicks");
    }

    private void readWithoutLeader(AsyncLoop loop) {
        if (++count < 50_000) {
            loop.read(ReadPolicy.LINEARIZABLE, () -> {}, leader -> readWithoutLeader(loop));
        }
    }

    private static void runAll(Queue<Runnable> jobs) {
        while (!jobs.isEmpty()) {
            jobs.remove().run();
        }
    }

    @Test
    void a_log_that_is_not_on_its_own_thread_is_refused(@TempDir Path data) {
        try (Wal wal = Wal.create(data, IDENTITY, WalOptions.defaults().withSegmentBytes(1 << 16))) {
            assertThatThrownBy(() -> start(wal)).hasMessageContaining("onItsOwnThread (is false)");
        }
    }

    private AsyncLoop start(Wal wal) {
        count = 0;
        RaftConfig config =
                RaftConfig.builder(1, random).asyncStorageWrites(true).build();
        return new AsyncLoop(config, List.of(1L), wal, this, thread, disk, 5);
    }

    private AsyncLoop lead(Path data) {
        WalOptions options = WalOptions.defaults().withSegmentBytes(1 << 16).onItsOwnThread();
        AsyncLoop loop =
                start(Wal.exists(data) ? Wal.open(data, IDENTITY, options) : Wal.create(data, IDENTITY, options));
        Await.that("the member leads", () -> {
            thread.execute(() -> loop.call(node -> {
                if (node.status().softState().role() == RaftRole.FOLLOWER) {
                    node.campaign();
                }
            }));
            return read(loop).orTimeout(Await.SECONDS, TimeUnit.SECONDS).join() >= 0;
        });
        return loop;
    }

    private void stop(AsyncLoop loop) throws Exception {
        thread.execute(loop::stop);
        get(loop.stopped());
    }

    /** Returns the new count, or -1 for a failure. */
    private CompletableFuture<Integer> propose(AsyncLoop loop) {
        CompletableFuture<Integer> result = new CompletableFuture<>();
        thread.execute(() ->
                loop.propose(new byte[1], bytes -> result.complete((int) bytes[0]), leader -> result.complete(-1)));
        return result;
    }

    private CompletableFuture<Integer> read(AsyncLoop loop) {
        CompletableFuture<Integer> result = new CompletableFuture<>();
        thread.execute(
                () -> loop.read(ReadPolicy.LINEARIZABLE, () -> result.complete(count), leader -> result.complete(-1)));
        return result;
    }

    private static <T> T get(Future<T> future) throws Exception {
        return future.get(Await.SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public byte[] apply(Entry entry) {
        count += entry.type().isConfChange() ? 0 : entry.data().length;
        return new byte[] {(byte) count};
    }

    @Override
    public void capture(Consumer<byte[]> encoded) {
        byte[] state = {(byte) count};
        encoder.execute(() -> encoded.accept(state));
    }

    @Override
    public void restore(Snapshot snapshot, byte[] state) {
        count = state[0];
    }

    @Override
    public void warn(String problem) {
        warnings.add(problem);
    }

    @Override
    public void appends(Ready ready) {
        beforeAppend.run();
    }

    @Override
    public void membersChanged(long index, ConfState members) {}

    @Override
    public void send(Message message) {}

    @Override
    public void sendSnapshot(Message message, byte[] state, Consumer<Boolean> arrived) {}
}

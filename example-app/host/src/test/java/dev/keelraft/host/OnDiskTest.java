package dev.keelraft.host;

import static dev.keelraft.host.fixtures.TcpMembers.COMMAND;
import static dev.keelraft.host.fixtures.TcpMembers.GROUP;
import static dev.keelraft.host.fixtures.TcpMembers.done;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.bank.HeapBank;
import dev.keelraft.host.bank.MvStoreBank;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.ScriptedStore.Script;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.state.Applier;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** States on the disk, in whole hosts with their threads. */
@ExtendWith(QuietHosts.class)
@LongRun
class OnDiskTest {
    /** About 25 commands. */
    private static final int SHORT_LOG = 1_000;

    @TempDir
    Path directory;

    private final Map<Long, Script> scripts = new ConcurrentHashMap<>();

    /** How many messages the members have sent since the last one of the group on the disk. */
    private final AtomicInteger otherMessages = new AtomicInteger();

    private TcpMembers members;

    @BeforeEach
    void begin() {
        members = new TcpMembers(directory);
    }

    @AfterEach
    void end() {
        members.close();
        scripts.forEach((member, script) -> {
            assertThat(script.count("close"))
                    .as("closed stores of member %d", member)
                    .isEqualTo(script.count("open"));
            assertThat(script.count("release")).isGreaterThanOrEqualTo(script.count("write"));
        });
    }

    private Script script(long member) {
        return scripts.computeIfAbsent(member, any -> new Script());
    }

    private RaftHost open(long member, long logBytes) throws IOException {
        return members.open(member, TcpMembers.options().snapshotLogBytes(logBytes));
    }

    private RaftGroup<ScriptedStore> start(long member, long founders, long logBytes) throws IOException {
        return open(member, logBytes).groupOnDisk(GROUP, script(member)::open, members.upTo(founders));
    }

    private Path stores(long member) {
        return members.directory(member).resolve("stores").resolve(Long.toString(GROUP));
    }

    private static List<String> namesIn(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> !name.endsWith(".keel"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Executes commands, each one once. */
    private static void write(RaftGroup<?> group, int commands) {
        long session = Await.value("a session", () -> answerOf(group.openSession()));
        for (int i = 1; i <= commands; i++) {
            long number = i;
            Await.value("an answer", () -> answerOf(group.propose(session, number, COMMAND)));
        }
    }

    private static <T> Optional<T> answerOf(CompletableFuture<T> future) {
        return future.thenApply(Optional::of)
                .exceptionally(failure -> Optional.empty())
                .join();
    }

    private static int read(RaftGroup<ScriptedStore> group) {
        return done(() -> group.read(ScriptedStore::count));
    }

    /** Executes commands until the log of a member is released, and returns how many. */
    private int writeUntilReleased(RaftGroup<?> group, long member) {
        long syncs = script(member).count("sync");
        AtomicInteger commands = new AtomicInteger();
        Await.that("four syncs", () -> {
            write(group, 10);
            commands.addAndGet(10);
            return script(member).count("sync") >= syncs + 4;
        });
        return commands.get();
    }

    @Test
    void a_restart_executes_no_command_again_and_a_client_that_repeats_one_gets_its_answer() throws IOException {
        RaftGroup<ScriptedStore> before = start(1, 1, Long.MAX_VALUE);
        long session = done(before::openSession);
        write(before, 69);
        byte[] answer = done(() -> before.propose(session, 1, COMMAND));
        members.host(1).close();

        RaftGroup<ScriptedStore> after = start(1, 1, Long.MAX_VALUE);

        assertThat(done(() -> after.propose(session, 1, COMMAND))).isEqualTo(answer);
        assertThat(read(after)).isEqualTo(70);
        assertThat(script(1).count("apply")).isEqualTo(70);
    }

    @Test
    void the_log_is_released_without_a_snapshot_but_not_before_the_sync_has_returned() throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, SHORT_LOG);
        CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
        script(1).before.put("sync", mayReturn::join);
        Path checkpoints = members.directory(1).resolve("raft/snap");

        write(group, 200);
        assertThat(namesIn(checkpoints)).allMatch(name -> name.endsWith(".tmp"));
        assertThat(script(1).count("sync"))
                .as("one of the new store, and one that waits")
                .isEqualTo(2);
        mayReturn.complete(true);

        Await.that("a checkpoint", () -> namesIn(checkpoints).stream().anyMatch(name -> name.endsWith(".snap")));
        assertThat(script(1).calls).doesNotContain("write");
    }

    @Test
    void commands_that_wait_together_share_a_commit() throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, Long.MAX_VALUE);
        write(group, 1);
        CompletableFuture<Boolean> allWait = new CompletableFuture<>();
        script(1).before.put("apply", allWait::join);

        List<CompletableFuture<byte[]>> answers =
                Stream.generate(() -> group.propose(COMMAND)).limit(5_000).toList();
        allWait.complete(true);
        answers.forEach(CompletableFuture::join);

        assertThat(script(1).count("commit")).isLessThan(2_500);
    }

    @Test
    void a_member_gets_one_snapshot_however_long_that_takes_and_however_far_the_log_grows() throws IOException {
        RaftGroup<ScriptedStore> first = start(1, 1, SHORT_LOG);
        int commands = writeUntilReleased(first, 1);
        RaftGroup<ScriptedStore> second = open(2, SHORT_LOG).joinOnDisk(GROUP, script(2)::open, members.upTo(2));
        CompletableFuture<Boolean> mayWrite = new CompletableFuture<>();
        script(1).before.put("write", mayWrite::join);

        CompletableFuture<?> added = first.add(2, members.address(2));
        Await.that("a snapshot", () -> script(1).calls.contains("write"));
        commands += writeUntilReleased(first, 1);
        mayWrite.complete(true);
        Await.that("the new member", added::isDone);
        added.join();

        assertThat(read(second)).isEqualTo(commands);
        assertThat(script(1).count("write")).isOne();
        assertThat(script(2).calls).containsSequence("restore", "commit", "sync");
        Await.that(
                "only the new store",
                () -> namesIn(stores(2)).size() == 1 && !namesIn(stores(2)).contains("0"));
        Await.that(
                "no file but checkpoints",
                () -> namesIn(members.directory(1).resolve("raft/snap")).size() <= 2);
        members.host(2).close();
        assertThat(read(open(2, SHORT_LOG).joinOnDisk(GROUP, script(2)::open, members.upTo(2))))
                .isEqualTo(commands);
    }

    @Test
    void a_leader_that_cannot_write_a_snapshot_lets_another_member_send_it() throws IOException {
        RaftGroup<ScriptedStore> first = start(1, 3, SHORT_LOG);
        RaftGroup<ScriptedStore> second = start(2, 3, SHORT_LOG);
        read(start(3, 3, SHORT_LOG));
        members.host(3).close();
        int commands = writeUntilReleased(first, 1) + writeUntilReleased(second, 2);
        script(first.status().leader()).before.put("write", () -> {
            throw new IllegalStateException("planned failure");
        });
        assertThat(read(start(3, 3, SHORT_LOG))).isEqualTo(commands);
    }

    @Test
    void a_member_whose_store_is_deleted_gets_the_state_from_the_leader_and_keeps_it() throws IOException {
        start(1, 3, SHORT_LOG);
        start(2, 3, SHORT_LOG);
        int commands = writeUntilReleased(start(3, 3, SHORT_LOG), 3);
        members.host(3).close();
        StoreDirectories.delete(stores(3));

        assertThat(read(start(3, 3, SHORT_LOG))).isEqualTo(commands);
        Await.that("only the new store", () -> namesIn(stores(3)).size() == 1);
        members.host(3).close();
        long restores = script(3).count("restore");

        assertThat(read(start(3, 3, SHORT_LOG))).isEqualTo(commands);
        assertThat(script(3).count("restore")).isPositive().isEqualTo(restores);
    }

    @Test
    void two_members_without_a_state_serve_nobody_until_the_third_comes() throws IOException {
        start(1, 3, SHORT_LOG);
        RaftGroup<ScriptedStore> second = start(2, 3, SHORT_LOG);
        int commands = writeUntilReleased(start(3, 3, SHORT_LOG), 3) + writeUntilReleased(second, 2);
        List.of(1L, 2L, 3L)
                .forEach(member ->
                        Await.that("a checkpoint", () -> script(member).count("sync") > 4));
        members.close();
        StoreDirectories.delete(stores(2));
        StoreDirectories.delete(stores(3));
        start(2, 3, SHORT_LOG);
        RaftGroup<ScriptedStore> third = start(3, 3, SHORT_LOG);

        Await.that("a leader without a state", () -> third.status().leader() != 0);
        assertThatThrownBy(() -> third.withTimeout(Duration.ofMillis(500))
                        .read(ScriptedStore::count)
                        .join())
                .hasCauseInstanceOf(RequestFailedException.class);
        assertThatThrownBy(() -> third.withTimeout(Duration.ZERO)
                        .readLocal(0, ScriptedStore::count)
                        .join())
                .hasMessageContaining("has lost its store");
        start(1, 3, SHORT_LOG);

        assertThat(read(third)).isEqualTo(commands);
    }

    @Test
    void a_member_gets_its_state_back_without_a_client_also_if_the_group_rests() throws IOException {
        List<RaftGroup<ScriptedStore>> groups = new ArrayList<>();
        for (long member = 1; member <= 3; member++) {
            groups.add(startAmongOthers(member));
        }
        write(groups.get(0), 1);
        long follower = groups.get(0).status().leader() % 3 + 1;
        writeUntilReleased(groups.get(0), follower);
        Await.that("the rest of the group", () -> otherMessages.get() > 300);
        members.host(follower).close();
        StoreDirectories.delete(stores(follower));
        long restores = script(follower).count("restore");

        startAmongOthers(follower);

        Await.that("the state", () -> script(follower).count("restore") > restores);
    }

    /* The commit index of the last command need not be in the log. Then the log refuses a checkpoint of it. */
    @Test
    void a_store_that_is_ahead_of_the_stored_commit_index_does_not_keep_the_log_of_all_groups() throws IOException {
        // With this seed the follower has ext4, where a kill loses the frames that wait for a sync.
        VirtualHosts hosts = new VirtualHosts(2, options -> options.snapshotLogBytes(SHORT_LOG));
        Map<Long, String> all = VirtualHosts.upTo(3);
        ScriptedStore.Script script = new ScriptedStore.Script();
        Map<Long, RaftGroup<ScriptedStore>> quiet = new TreeMap<>();
        for (long member = 1; member <= 3; member++) {
            quiet.put(member, hosts.start(member).groupOnDisk(GROUP, script::open, all));
        }
        long leader = hosts.leaderOf(quiet);
        long follower = leader % 3 + 1;
        RaftGroup<ScriptedStore> leading = requireNonNull(quiet.get(leader));
        RaftGroup<ScriptedStore> following = requireNonNull(quiet.get(follower));
        hosts.answer(leading.propose(COMMAND));
        hosts.network.run(5_000);
        hosts.answer(leading.propose(COMMAND));
        hosts.answer(following.read(store -> true));
        long applied = following.status().appliedIndex();
        hosts.kill(follower);
        long stored =
                hosts.withLog(follower, wal -> wal.storage(GROUP).hardState().commit());
        assertThat(stored).isLessThan(applied);

        RaftHost host = hosts.start(follower);
        Map<Long, String> alone = Map.of(follower, VirtualHosts.address(follower));
        RaftGroup<HeapBank> busy = host.group(20, HeapBank::new, alone);
        // With few groups, the process would register at its start, and that entry would allow a checkpoint.
        for (long other = GROUP + 1; other < 20; other++) {
            host.group(other, HeapBank::new, alone);
        }
        hosts.network.run(1_000);
        host.groupOnDisk(GROUP, script::open, all);
        for (int i = 0; i < 100; i++) {
            hosts.network.run(300);
            hosts.answer(busy.propose(new byte[20_000]));
        }

        hosts.close(follower);
        long first = hosts.withLog(follower, wal -> wal.storage(GROUP).firstIndex());
        assertThat(first).isGreaterThan(applied);
    }

    private RaftGroup<ScriptedStore> startAmongOthers(long member) throws IOException {
        Transport tcp = members.transport(member);
        Transport counting = (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("send")) {
                        otherMessages.updateAndGet(count -> arguments[0].equals(GROUP) ? 0 : count + 1);
                    }
                    return method.invoke(tcp, arguments);
                });
        RaftHost host = members.open(member, counting, TcpMembers.options().snapshotLogBytes(SHORT_LOG));
        for (long other = GROUP + 1; other <= 20; other++) {
            host.group(other, HeapBank::new, members.upTo(3));
        }
        return host.groupOnDisk(GROUP, script(member)::open, members.upTo(3));
    }

    @Test
    void the_last_member_with_a_state_cannot_be_removed() throws IOException {
        RaftGroup<ScriptedStore> first = start(1, 2, SHORT_LOG);
        writeUntilReleased(start(2, 2, SHORT_LOG), 2);
        members.host(2).close();
        StoreDirectories.delete(stores(2));
        CompletableFuture<Boolean> mayWrite = new CompletableFuture<>();
        script(1).before.put("write", mayWrite::join);
        start(2, 2, SHORT_LOG);
        Await.that("a snapshot", () -> script(1).calls.contains("write"));

        Throwable refusal = catchThrowable(() -> first.remove(1).join());
        mayWrite.complete(true);

        assertThat(refusal)
                .cause()
                .isInstanceOfSatisfying(
                        RequestFailedException.class,
                        e -> assertThat(e.failure()).isEqualTo(RequestFailure.NOT_READY));
    }

    @Test
    void a_new_log_does_not_delete_a_store_that_it_does_not_name() throws IOException {
        write(start(1, 1, SHORT_LOG), 1);
        members.close();
        Path received = Files.move(stores(1).resolve("0"), stores(1).resolve("1"));
        replaceLog(1);

        assertThatThrownBy(() -> start(1, 1, SHORT_LOG))
                .hasMessageContainingAll("is refused", "The log is new, or an old copy");
        assertThat(received.resolve("count")).exists();
    }

    @Test
    void the_only_member_does_not_start_without_its_store() throws IOException {
        writeUntilReleased(start(1, 1, SHORT_LOG), 1);
        members.host(1).close();
        StoreDirectories.delete(stores(1));

        assertThatThrownBy(() -> start(1, 1, SHORT_LOG)).hasMessageContainingAll("is at index 0", "put the store back");
    }

    @Test
    void the_store_of_another_member_or_of_an_earlier_log_is_refused() throws IOException {
        start(1, 2, SHORT_LOG);
        write(start(2, 2, SHORT_LOG), 1);
        members.close();
        byte[] ofSecond = Files.readAllBytes(stores(2).resolve("0/count"));
        Files.write(stores(1).resolve("0/count"), ofSecond);
        replaceLog(2);

        assertThatThrownBy(() -> start(1, 2, SHORT_LOG))
                .hasMessageContainingAll("belongs to member 2 of group 1", "this is member 1");
        assertThatThrownBy(() -> start(2, 2, SHORT_LOG)).hasMessageContainingAll("is refused", "with the log");
        assertThat(stores(2).resolve("0/count")).hasBinaryContent(ofSecond);
    }

    @Test
    void a_store_that_is_ahead_of_an_old_copy_of_the_log_is_refused() throws IOException {
        write(start(1, 1, Long.MAX_VALUE), 1);
        members.host(1).close();
        Path log = members.directory(1).resolve("raft");
        Path copy = directory.resolve("copy");
        try (Stream<Path> files = Files.walk(log)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(log.relativize(file)));
            }
        }
        write(start(1, 1, Long.MAX_VALUE), 1);
        members.host(1).close();
        StoreDirectories.delete(log);
        Files.move(copy, log);

        assertThatThrownBy(() -> start(1, 1, Long.MAX_VALUE)).hasMessageContaining("which the log does not have");
    }

    @ParameterizedTest
    @ValueSource(strings = {"apply", "commit", "sync"})
    void a_failure_of_the_store_ends_its_group_which_starts_again_with_each_command_once(String call)
            throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, SHORT_LOG);
        write(group, 3);
        script(1).before.put(call, () -> {
            throw new IOException("broken " + call);
        });
        long session = answerOf(group.openSession()).orElse(1L);
        int answered = 0;
        while (answerOf(group.propose(session, answered + 1, COMMAND)).isPresent()) {
            assertThat(++answered).isLessThan(10_000);
        }
        assertThat(group.ended().join().orElseThrow()).hasMessageContaining("broken " + call);
        script(1).before.clear();

        RaftGroup<ScriptedStore> again = members.host(1).groupOnDisk(GROUP, script(1)::open, members.upTo(1));

        assertThat(read(again)).isBetween(3 + answered, 3 + answered + 1);
    }

    private void failSync(RaftGroup<?> group, long member) {
        script(member).before.put("sync", () -> {
            throw new IOException("broken sync");
        });
        Await.that("the end of the group", () -> {
            answerOf(group.propose(COMMAND));
            return group.ended().isDone();
        });
        script(member).before.clear();
        members.host(member).close();
    }

    @Test
    void a_sole_voter_refuses_a_store_whose_sync_has_failed_until_the_operator_takes_the_risk() throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, SHORT_LOG);
        int commands = writeUntilReleased(group, 1);
        failSync(group, 1);
        Path mark = stores(1).resolve("0/keel-sync-failed");

        assertThatThrownBy(() -> start(1, 1, SHORT_LOG))
                .hasMessageContainingAll("its sync has failed", "restore a backup", mark.toString());

        Files.delete(mark);
        assertThat(read(members.host(1).groupOnDisk(GROUP, script(1)::open, members.upTo(1))))
                .isGreaterThan(commands);
    }

    @Test
    void a_store_whose_sync_has_failed_is_rebuilt_from_a_log_that_is_whole() throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, SHORT_LOG);
        failSync(group, 1);
        long executed = script(1).count("apply");

        int count = read(start(1, 1, SHORT_LOG));

        assertThat(count).isPositive();
        assertThat(script(1).count("apply")).isEqualTo(executed + count);
    }

    @Test
    void a_store_whose_sync_has_failed_is_replaced_by_the_state_of_the_leader() throws IOException {
        RaftGroup<ScriptedStore> first = start(1, 3, SHORT_LOG);
        start(2, 3, SHORT_LOG);
        RaftGroup<ScriptedStore> third = start(3, 3, SHORT_LOG);
        writeUntilReleased(third, 3);
        failSync(third, 3);
        script(3).calls.remove("restore");
        write(first, 1);

        assertThat(read(start(3, 3, SHORT_LOG))).isEqualTo(read(first));
        assertThat(script(3).calls).contains("restore");
        Await.that(
                "only the new store",
                () -> namesIn(stores(3)).size() == 1 && !namesIn(stores(3)).contains("0"));
    }

    @Test
    void a_sync_that_the_close_of_the_host_interrupts_damages_nothing() throws IOException {
        RaftGroup<ScriptedStore> group = start(1, 1, SHORT_LOG);
        int commands = writeUntilReleased(group, 1);
        CountDownLatch syncs = new CountDownLatch(1);
        script(1).before.put("sync", () -> {
            syncs.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
        });
        for (; syncs.getCount() > 0; commands++) {
            write(group, 1);
        }
        members.host(1).close();
        script(1).before.clear();

        assertThat(read(start(1, 1, SHORT_LOG))).isEqualTo(commands);
    }

    @Test
    void one_thread_runs_a_transaction_even_if_the_commands_move_to_a_thread_of_their_own() throws IOException {
        RaftHost host = open(1, Long.MAX_VALUE);
        host.group(GROUP + 1, Diary::new, members.upTo(1));
        RaftGroup<ScriptedStore> group = host.groupOnDisk(GROUP, script(1)::open, members.upTo(1));
        Set<Thread> ofTransaction = ConcurrentHashMap.newKeySet();
        Set<Thread> ofCommands = ConcurrentHashMap.newKeySet();
        AtomicInteger most = new AtomicInteger();
        script(1).before.put("apply", () -> {
            ofTransaction.add(Thread.currentThread());
            ofCommands.add(Thread.currentThread());
            LockSupport.parkNanos(2 * Applier.SLOW_NANOS);
        });
        script(1).before.put("commit", () -> {
            ofTransaction.add(Thread.currentThread());
            most.accumulateAndGet(ofTransaction.size(), Math::max);
            ofTransaction.clear();
        });

        Await.that("commands on another thread", () -> {
            Stream.generate(() -> group.propose(COMMAND)).limit(5).toList().forEach(OnDiskTest::answerOf);
            return ofCommands.size() > 1;
        });
        read(group);

        assertThat(most).hasValue(1);
    }

    @Test
    void a_deleted_group_leaves_no_store() throws IOException {
        write(start(1, 1, SHORT_LOG), 1);
        Path left = Files.copy(stores(1).resolve("0/count"), directory.resolve("count"));

        members.host(1).delete(GROUP).join();
        assertThat(stores(1)).doesNotExist();
        members.host(1).close();

        // As after a crash between the two steps.
        Files.move(left, Files.createDirectories(stores(1).resolve("0")).resolve("count"));
        Files.createFile(stores(1).resolve("0.keel"));
        open(1, SHORT_LOG);
        assertThat(stores(1)).doesNotExist();
    }

    @Test
    void a_group_moves_from_the_heap_to_the_disk_and_the_way_back_is_named() throws IOException {
        AtomicInteger snapshots = new AtomicInteger();
        HostOptions.Builder options = TcpMembers.options()
                .snapshotLogBytes(SHORT_LOG)
                .listener(new HostListener() {
                    @Override
                    public void snapshotWritten(long group, long bytes, long nanos) {
                        snapshots.incrementAndGet();
                    }
                });
        RaftGroup<HeapBank> onHeap = members.open(1, options).group(GROUP, HeapBank::new, members.upTo(1));
        done(() -> onHeap.propose("open ada 70 Ada".getBytes(StandardCharsets.UTF_8)));
        Await.that("four snapshots", () -> {
            write(onHeap, 10);
            return snapshots.get() >= 4;
        });
        members.host(1).close();

        RaftGroup<MvStoreBank> onDisk = members.open(1, options).groupOnDisk(GROUP, MvStoreBank::new, members.upTo(1));
        long balance = done(() -> onDisk.read(bank -> bank.balance("ada")));
        assertThat(balance).isEqualTo(70);
        int before = snapshots.get();
        Await.that("two checkpoints", () -> {
            write(onDisk, 10);
            return snapshots.get() >= before + 2;
        });
        members.host(1).close();

        assertThatThrownBy(() -> members.open(1, options).group(GROUP, HeapBank::new, members.upTo(1)))
                .hasMessageContaining("start it with groupOnDisk");
    }

    @Test
    void the_obvious_wrong_uses_are_refused_at_the_first_start() throws IOException {
        RaftHost host = open(1, SHORT_LOG);
        Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));

        assertThatThrownBy(() -> host.group(1, () -> new MvStoreBank(elsewhere), members.upTo(1)))
                .hasMessageContaining("start it with groupOnDisk");
        assertThatThrownBy(() -> host.groupOnDisk(
                        2,
                        given -> new MvStoreBank(given) {
                            @Override
                            public void commit(Map<Integer, byte[]> changed) {
                                super.commit(Map.of());
                            }
                        },
                        members.upTo(1)))
                .hasMessageContaining("must return the rows that were passed to commit");
        assertThatThrownBy(() -> host.groupOnDisk(3, given -> new MvStoreBank(elsewhere), members.upTo(1)))
                .hasMessageContaining("must keep all of its data in the directory that it is given");
    }

    private void replaceLog(long member) throws IOException {
        StoreDirectories.delete(members.directory(member).resolve("raft"));
        Wal.create(members.directory(member), new WalIdentity(members.id, member), WalOptions.defaults())
                .close();
    }
}

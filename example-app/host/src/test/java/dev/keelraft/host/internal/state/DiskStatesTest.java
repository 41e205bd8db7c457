package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.MemoryStorage;
import dev.keelraft.Storage;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SplittableStateMachine;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.NewFilesStore;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.ScriptedStore.Script;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.disk.SnapshotFiles.Stored;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.host.internal.state.StateSource.First;
import dev.keelraft.host.internal.threads.Worker;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.Proxy;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.logging.Level;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which store a start continues with, and what becomes of the others. All entries have term 1. */
@ExtendWith(QuietHosts.class)
class DiskStatesTest {
    private static final Self SELF = new Self(1, "a", 11);

    private final Script script = new Script();
    private StoreDirectories directories;
    private SnapshotFiles files;

    private DiskStateMachine.Opener<?> opener = script::open;
    private Self self = SELF;
    private ConfState members = ConfState.of(List.of(1L, 2L, 3L));
    private Stored newest = SingleMember.NO_SNAPSHOT;

    @BeforeEach
    void create(@TempDir Path directory) {
        WalOptions options = WalOptions.defaults().withSegmentBytes(WalOptions.MIN_SEGMENT_BYTES);
        try (Wal wal = Wal.create(directory, new WalIdentity(1, 1), options)) {
            directories = new StoreDirectories(wal, 1);
            files = new SnapshotFiles(wal.snapshotDirectory(), 1);
        }
    }

    private Snapshot place(long index) {
        return new Snapshot(index, 1, members, new byte[0]);
    }

    private SnapshotPoint point(long index) {
        return AppliedState.pointOf(1, 1, place(index));
    }

    private Storage log(long first, long commit, long last, long term) {
        MemoryStorage log = first == 1
                ? new MemoryStorage()
                : new MemoryStorage(new Snapshot(first - 1, term, members, new byte[0]));
        log.append(LongStream.rangeClosed(first, last)
                .mapToObj(index -> Entry.empty(term, index))
                .toList());
        log.setHardState(new HardState(term, 0, commit));
        return log;
    }

    private First open(Storage log) throws IOException {
        script.calls.clear();
        return new DiskStates(opener, 1, 1, self, directories, Runnable::run)
                .open(newest, AppliedState.pointOf(1, 1, newest.snapshot()), files, log);
    }

    /** Starts with a log that has the committed entries from an index up to 9. */
    private First openFrom(long first) throws IOException {
        return open(log(first, 9, 9, 1));
    }

    private void apply(ReplicatedState state, long index) {
        state.applied(Entry.empty(1, index), members);
    }

    /** Lets the store get to an index, and closes it. */
    private void runTo(long index) throws IOException {
        ReplicatedState state = openFrom(1).state();
        apply(state, index);
        state.close().join();
    }

    private void checkpoint(ReplicatedState state, long index) throws IOException {
        apply(state, index);
        state.commit();
        newest = files.write(1, place(index), state.checkpoint(point(index)));
    }

    /** Lets the store get to an index of which the log has a checkpoint, and closes it. */
    private void checkpointAt(long index) throws IOException {
        ReplicatedState state = openFrom(1).state();
        state.setMember(2, Optional.of("b"));
        checkpoint(state, index);
        state.close().join();
    }

    private List<String> stores() throws IOException {
        return StoreDirectories.list(requireNonNull(directories.of(0).getParent())).stream()
                .map(store -> String.valueOf(store.getFileName()))
                .filter(name -> !name.endsWith(".keel"))
                .sorted()
                .toList();
    }

    private void assertRefused(Storage log, String why) {
        assertThatThrownBy(() -> open(log)).hasMessageContaining(why);
        assertThat(script.calls).filteredOn("close"::equals).hasSize(Collections.frequency(script.calls, "open"));
    }

    /** Returns the snapshot of a leader whose state machine has this one number. */
    private byte[] snapshotAt(long index, int number) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        SnapshotFormat.writerOf(HostData.empty(), out -> new DataOutputStream(out).writeInt(number), point(index))
                .writeTo(bytes);
        return bytes.toByteArray();
    }

    private ReplicatedState receive(ReplicatedState state, long index) throws IOException {
        return state.read(new ByteArrayInputStream(snapshotAt(index, 42)), point(index));
    }

    // The store that the log names

    @Test
    void a_new_store_is_made_durable_and_opened_a_second_time() throws IOException {
        open(new MemoryStorage());

        assertThat(script.calls).containsExactly("open", "commit", "sync", "close", "open");
    }

    @Test
    void a_start_continues_after_the_last_entry_that_was_applied_before_the_end() throws IOException {
        runTo(5);

        assertThat(openFrom(1).place().index()).isEqualTo(5);
    }

    @Test
    void a_store_is_enough_if_the_log_begins_with_its_next_entry() throws IOException {
        checkpointAt(5);

        assertThat(openFrom(6).state().isPresent()).isTrue();
    }

    @Test
    void a_start_deletes_the_stores_that_the_log_does_not_name() throws IOException {
        checkpointAt(5);
        directories.create(1);

        openFrom(1);

        assertThat(stores()).containsExactly("0");
    }

    @Test
    void a_state_that_was_on_the_heap_is_restored_into_the_first_store() throws IOException {
        byte[] snapshot = snapshotAt(5, 42);
        newest = files.write(1, place(5), out -> out.write(snapshot));

        assertThat(openFrom(6).place().index()).isEqualTo(5);
        assertThat(script.calls).containsExactly("open", "restore", "commit", "sync", "close", "open");
    }

    @Test
    void a_store_at_the_commit_index_and_at_the_checkpoint_allows_a_checkpoint() throws IOException {
        checkpointAt(5);

        assertThat(open(log(1, 5, 9, 1)).state().allowsCheckpoint()).isTrue();
    }

    @Test
    void a_store_that_is_ahead_of_the_stored_commit_index_needs_another_entry_for_a_checkpoint() throws IOException {
        runTo(5);

        ReplicatedState state = open(log(1, 4, 9, 1)).state();

        assertThat(state.allowsCheckpoint()).isFalse();
        apply(state, 6);
        assertThat(state.allowsCheckpoint()).isTrue();
    }

    // A store that is gone, or behind the log

    @Test
    void a_deleted_store_is_rebuilt_from_a_whole_log() throws IOException {
        checkpointAt(5);
        directories.deleteAll();

        First first = openFrom(1);

        assertThat(first.state().isPresent()).isTrue();
        assertThat(first.place().index()).isZero();
    }

    @Test
    void a_store_that_is_being_rebuilt_allows_no_checkpoint_up_to_the_one_that_it_has_lost() throws IOException {
        checkpointAt(5);
        directories.deleteAll();
        ReplicatedState state = openFrom(1).state();

        apply(state, 5);
        assertThat(state.allowsCheckpoint()).isFalse();
        apply(state, 6);
        assertThat(state.allowsCheckpoint()).isTrue();
    }

    @Test
    void an_old_copy_of_a_store_is_no_state_if_the_log_lacks_its_next_entry() throws IOException {
        runTo(4);
        Path file = directories.of(0).resolve("count");
        byte[] old = Files.readAllBytes(file);
        checkpointAt(5);
        Files.write(file, old);

        assertThat(openFrom(6).state().isPresent()).isFalse();
        assertThat(script.calls).containsExactly("open", "close");
    }

    @Test
    void a_member_without_its_state_knows_the_members_of_the_checkpoint_and_no_others() throws IOException {
        ReplicatedState state = openFrom(1).state();
        state.setMember(3, Optional.of("c"));
        apply(state, 4);
        state.commit();
        Path file = directories.of(0).resolve("count");
        byte[] old = Files.readAllBytes(file);
        state.setMember(3, Optional.empty());
        state.setMember(2, Optional.of("b"));
        checkpoint(state, 5);
        Files.write(file, old);

        assertThat(openFrom(6).state().members()).containsExactly(Map.entry(2L, new MemberInfo("b", 0)));
    }

    @Test
    void a_member_without_its_state_neither_commits_nor_allows_a_checkpoint() throws IOException {
        checkpointAt(5);
        directories.deleteAll();
        ReplicatedState state = openFrom(2).state();

        apply(state, 6);
        state.commit();

        assertThat(script.calls).doesNotContain("commit");
        assertThat(state.allowsCheckpoint()).isFalse();
    }

    @Test
    void the_only_voter_does_not_start_without_its_state() throws IOException {
        members = ConfState.of(List.of(1L), List.of(2L));
        checkpointAt(5);
        directories.deleteAll();

        assertRefused(log(2, 9, 9, 1), "No other member can lead, and send the state: put the store back");
    }

    @Test
    void the_only_new_voter_of_a_joint_configuration_waits_for_the_state_of_an_old_one() throws IOException {
        members = new ConfState(List.of(1L), List.of(1L, 2L), List.of(), List.of(), true);
        checkpointAt(5);
        directories.deleteAll();

        assertThat(openFrom(2).state().isPresent()).isFalse();
    }

    // A store that does not belong to the log

    @Test
    void the_store_of_an_earlier_log_is_refused() throws IOException {
        runTo(5);
        self = new Self(1, "a", 12);

        assertRefused(log(1, 9, 9, 1), "it belongs to member 1 of group 1 in cluster 1, with the log b, and this is");
    }

    @Test
    void a_store_that_is_ahead_of_the_log_is_refused() throws IOException {
        runTo(5);

        assertRefused(log(1, 4, 4, 1), "it has executed entry 5 of term 1, which the log does not have");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 6})
    void a_store_whose_last_entry_has_another_term_in_the_log_is_refused(long first) throws IOException {
        runTo(5);

        assertRefused(log(first, 9, 9, 2), "it has executed entry 5 of term 1, which the log does not have");
    }

    @Test
    void a_new_log_deletes_no_store_that_it_does_not_name() throws IOException {
        directories.create(3);

        assertRefused(new MemoryStorage(), "the log names number 0, and there is only another one");
        assertThat(stores()).containsExactly("3");
    }

    // Files of the user

    private Path inGroup(String name) {
        return directories.of(0).resolveSibling(name);
    }

    private Path fileOfUser(String directory) throws IOException {
        return Files.writeString(Files.createDirectories(inGroup(directory)).resolve("mine"), "the only copy");
    }

    @Test
    void files_in_place_of_the_first_store_are_refused_and_stay() throws IOException {
        Path mine = fileOfUser("0");

        assertRefused(new MemoryStorage(), directories.of(0) + " is refused");
        assertThat(mine).exists();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 6})
    void files_in_place_of_a_later_store_are_set_aside(long first) throws IOException {
        checkpointAt(5);
        Files.delete(inGroup("0/count"));
        fileOfUser("0");
        fileOfUser("0.kept-1");

        openFrom(first).state().discard();

        assertThat(inGroup("0.kept-1/mine")).exists();
        assertThat(inGroup("0.kept-2/mine")).exists();
    }

    @Test
    void restarts_without_a_store_set_nothing_aside() throws IOException {
        checkpointAt(5);
        directories.deleteAll();

        openFrom(6);
        openFrom(6);

        assertThat(stores()).containsExactly("0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "20270101", "0.bak", "unfinished"})
    void a_directory_next_to_the_store_stays_and_is_named(String name) throws IOException {
        checkpointAt(5);
        Path mine = fileOfUser(name);

        try (LogLines warnings = new LogLines(StoreDirectories.class, Level.WARNING)) {
            receive(openFrom(1).state(), 7).discard();
            assertThat(warnings.messages)
                    .singleElement()
                    .asString()
                    .contains(inGroup(name).toString());
        }
        assertThat(mine).exists();
    }

    @Test
    void a_deleted_group_leaves_only_the_files_of_the_user_and_can_return() throws IOException {
        runTo(5);
        fileOfUser("0.bak");
        fileOfUser("7");

        directories.deleteAll();

        assertThat(stores()).containsExactly("0.bak", "7.kept-1");
        assertThat(openFrom(1).place().index()).isZero();
    }

    @Test
    void an_unclaimed_store_with_rows_is_claimed_at_its_first_start() throws IOException {
        runTo(5);
        Files.delete(inGroup("0.keel"));

        runTo(6);
        directories.deleteAll();

        assertThat(directories.exist()).isFalse();
    }

    @Test
    void a_link_to_a_store_is_used_but_neither_deleted_nor_replaced(@TempDir Path elsewhere) throws IOException {
        runTo(5);
        Path moved = Files.move(directories.of(0), elsewhere.resolve("store"));
        Needs.symbolicLink(directories.of(0), moved);

        openFrom(6).state().discard();
        Files.delete(moved.resolve("count"));

        assertRefused(new MemoryStorage(), "the symbolic link " + directories.of(0));
    }

    @Test
    void a_start_deletes_unused_snapshots_but_no_copy_of_them() throws IOException {
        checkpointAt(5);
        Path unfinished = Files.createFile(files.unfinished(newest.file().name()));
        Path copy = Files.createFile(unfinished.resolveSibling(newest.file().name() + ".bak"));

        files.begin(Map.of());

        assertThat(StoreDirectories.list(requireNonNull(copy.getParent()))).containsExactly(copy);
    }

    // Mistakes in the code of a store

    @Test
    void a_store_whose_data_is_in_another_directory_is_refused(@TempDir Path elsewhere) throws IOException {
        opener = directory -> script.open(elsewhere);

        assertRefused(new MemoryStorage(), "has no files");
        assertRefused(new MemoryStorage(), "is not empty");
        assertThat(stores()).isEmpty();
    }

    @Test
    void a_store_that_forgets_its_rows_is_refused() {
        opener = directory -> {
            Files.deleteIfExists(directory.resolve("count"));
            return script.open(directory);
        };

        assertRefused(new MemoryStorage(), "has lost its first commit");
    }

    @Test
    void a_store_that_can_be_split_is_refused() {
        opener = directory -> {
            ScriptedStore store = script.open(directory);
            return (DiskStateMachine) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {DiskStateMachine.class, SplittableStateMachine.class},
                    (proxy, method, arguments) -> method.invoke(store, arguments));
        };

        assertRefused(new MemoryStorage(), "a group on disk cannot be split");
    }

    @Test
    void an_opener_that_returns_the_open_store_again_is_refused() throws IOException {
        List<ScriptedStore> opened = new ArrayList<>();
        opener = directory -> {
            if (opened.size() < 2) {
                opened.add(script.open(directory));
            }
            return opened.get(opened.size() - 1);
        };
        ReplicatedState state = openFrom(1).state();

        assertThatThrownBy(() -> receive(state, 7)).hasMessageContaining("has returned the same object again");
    }

    @Test
    void an_interrupt_that_one_call_leaves_does_not_reach_the_next() throws IOException {
        for (String call : List.of("open", "commit", "sync", "close")) {
            script.before.put(call, () -> {
                if (Thread.currentThread().isInterrupted() && !call.equals("open")) {
                    script.calls.add("interrupted in " + call);
                }
                if (!call.equals("close")) {
                    Thread.currentThread().interrupt();
                }
            });
        }
        Worker worker = new Worker(this, "test", false);
        Worker before = worker.enter();
        try {
            runTo(5);
        } finally {
            worker.leave(before);
            Thread.interrupted();
        }

        assertThat(script.calls).noneMatch(call -> call.startsWith("interrupted"));
    }

    @Test
    void a_store_in_a_group_on_the_heap_is_closed_and_refused() throws IOException {
        ScriptedStore store = script.open(directories.create(0));

        assertThatThrownBy(() -> SingleMember.emptyState(() -> store, SELF))
                .hasMessageContaining("start it with groupOnDisk");
        assertThat(script.calls).containsExactly("open", "close");
    }

    // Commits

    @Test
    void a_digest_sees_only_what_is_committed() throws IOException {
        ReplicatedState state = openFrom(1).state();
        apply(state, 1);
        script.calls.clear();

        state.prepare(Entry.normal(1, 2, new DigestProbe(0, 0, 0, OptionalLong.of(0)).encode()));

        assertThat(script.calls).containsExactly("commit");
    }

    /** A thread of its own commits before the loop thread hears of the command. */
    @Test
    void a_commit_right_after_a_command_has_the_index_of_that_command() throws IOException {
        ReplicatedState state = openFrom(1).state();
        state.execute(Entry.normal(1, 1, state.encodeRegistration(new CommandName(7, 1, 1), 0)));

        state.close().join();

        assertThat(openFrom(1).place().index()).isOne();
    }

    @Test
    void the_end_does_not_commit_a_command_that_has_thrown() throws IOException {
        ReplicatedState state = openFrom(1).state();
        state.execute(Entry.normal(1, 1, state.encodeRegistration(new CommandName(7, 1, 1), 0)));
        script.before.put("apply", () -> {
            throw new IOException("halfway");
        });
        Entry command = Entry.normal(1, 2, Proposal.of(new byte[1]).encode(new CommandName(7, 2, 2)));
        assertThatThrownBy(() -> state.execute(command)).hasRootCauseMessage("halfway");

        state.close().join();

        assertThat(script.calls).endsWith("open", "apply", "close");
    }

    /** Only the disk in memory can fail so. It cannot create the mark, so this test looks at the message. */
    @Test
    void a_store_whose_directory_cannot_be_synced_counts_as_damaged() {
        VirtualHosts hosts = new VirtualHosts();
        DiskStateMachine.Opener<?> failing =
                directory -> new NewFilesStore(directory, () -> hosts.disk(1).failAt(1, false, new Dice(1)));

        try (LogLines errors = new LogLines(FailedSync.class, Level.SEVERE)) {
            assertThatThrownBy(() -> hosts.start(1).groupOnDisk(1, failing, VirtualHosts.upTo(1)))
                    .isInstanceOf(IOException.class);
            assertThat(errors.count("counts as damaged")).isOne();
        }
    }

    @Nested
    class WhenASyncFails {
        private ReplicatedState state;

        @BeforeEach
        void start() throws IOException {
            state = openFrom(1).state();
            checkpoint(state, 5);
        }

        private void failSync(ScriptedStore.Action failure) {
            script.before.put("sync", failure);
            assertThatThrownBy(() -> checkpoint(state, 6)).isInstanceOf(IOException.class);
            script.before.clear();
            Thread.interrupted();
            state.close().join();
        }

        private void failSync() {
            failSync(() -> {
                throw new IOException("lost");
            });
        }

        private void failSyncInClose(IOException failure) {
            failSync(() -> {
                var _ = state.close();
                throw failure;
            });
        }

        private boolean isDamaged() throws IOException {
            return !openFrom(2).state().isPresent();
        }

        @Test
        void the_store_is_rebuilt_from_a_whole_log() throws IOException {
            failSync();

            First first = openFrom(1);

            assertThat(first.state().isPresent()).isTrue();
            assertThat(first.place().index()).isZero();
        }

        @Test
        void the_store_stays_until_the_leader_has_sent_another_and_no_other_directory_does() throws IOException {
            failSync();
            directories.create(1);

            assertThat(isDamaged()).isTrue();
            assertThat(stores()).containsExactly("0");
            assertThat(script.calls).containsExactly("open", "close");
        }

        @Test
        void a_failure_during_the_close_damages_the_store() throws IOException {
            failSyncInClose(new IOException("lost"));

            assertThat(isDamaged()).isTrue();
        }

        @Test
        void an_interrupt_without_a_close_damages_the_store() throws IOException {
            failSync(() -> {
                throw new InterruptedIOException();
            });

            assertThat(isDamaged()).isTrue();
        }

        @Test
        void the_interrupt_of_a_close_damages_nothing() throws IOException {
            failSyncInClose(new InterruptedIOException());

            assertThat(isDamaged()).isFalse();
        }

        @Test
        void the_interrupt_of_a_close_damages_nothing_if_the_store_wraps_it() throws IOException {
            failSyncInClose(new IOException(new InterruptedException()));

            assertThat(isDamaged()).isFalse();
        }

        @Test
        void the_interrupt_of_a_close_damages_nothing_if_only_the_thread_shows_it() throws IOException {
            failSync(() -> {
                var _ = state.close();
                Thread.currentThread().interrupt();
                throw new ClosedByInterruptException();
            });

            assertThat(isDamaged()).isFalse();
        }
    }

    @Nested
    class WithTheSnapshotOfALeader {
        private ReplicatedState old;

        @BeforeEach
        void start() throws IOException {
            old = openFrom(1).state();
            script.calls.clear();
        }

        private ReplicatedState install(ReplicatedState before, long index) throws IOException {
            ReplicatedState next = receive(before, index);
            next.replaces(before, place(index));
            return next;
        }

        @Test
        void the_new_store_is_durable_before_the_log_can_name_it() throws IOException {
            receive(old, 7);

            assertThat(script.calls).containsExactly("open", "restore", "commit", "sync");
        }

        @Test
        void the_first_checkpoint_of_the_new_store_names_it() throws IOException {
            ReplicatedState installed = install(old, 7);
            newest =
                    files.write(1, place(7), installed.firstCheckpoint(point(7)).orElseThrow());
            installed.close().join();

            assertThat(openFrom(8).place().index()).isEqualTo(7);
        }

        @Test
        void the_snapshot_of_a_store_has_its_state() throws IOException {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();

            receive(old, 7).snapshot(point(7)).writeTo(bytes);

            assertThat(bytes.toByteArray()).isEqualTo(snapshotAt(7, 42));
        }

        @Test
        void a_released_writer_does_not_keep_its_store_open() {
            old.snapshot(point(1)).release();
            assertThat(script.calls).containsExactly("release");

            assertThat(old.close()).isCompleted();
            assertThat(script.calls).containsExactly("release", "close");
        }

        @Test
        void the_old_stores_stay_until_the_log_names_the_new_one() throws IOException {
            ReplicatedState last = install(install(old, 7), 8);
            assertThat(stores()).containsExactly("0", "1", "2");

            last.checkpointed();

            assertThat(stores()).containsExactly("2");
            assertThat(script.calls).endsWith("sync", "close", "close");
        }

        @Test
        void the_stores_after_a_restart_get_numbers_that_the_log_does_not_name() throws IOException {
            ReplicatedState installed = install(old, 7);
            checkpoint(installed, 7);
            installed.close().join();

            receive(openFrom(8).state(), 9);

            assertThat(stores()).containsExactly("1", "2");
        }

        @Test
        void a_snapshot_that_ends_too_early_leaves_no_store() throws IOException {
            byte[] whole = snapshotAt(7, 42);

            assertThatThrownBy(() -> old.read(new ByteArrayInputStream(whole, 0, whole.length - 1), point(7)))
                    .hasMessageContaining("ends too early");
            assertThat(script.calls).containsExactly("open", "restore", "close");
            assertThat(stores()).containsExactly("0");
        }

        @Test
        void the_end_of_the_group_waits_for_a_snapshot_that_is_being_restored() {
            List<Boolean> wasClosed = new ArrayList<>();
            script.before.put("restore", () -> wasClosed.add(old.close().isDone()));

            var _ = catchThrowable(() -> receive(old, 7));

            assertThat(wasClosed).containsExactly(false);
            assertThat(old.close()).isCompleted();
        }
    }
}

package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.state.NewCluster;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The backup of a group that one of many concurrent commands has stopped. Each command is answered with a count. */
@ExtendWith(QuietHosts.class)
@LongRun
class StoppedGroupBackupTest {
    private static final int COMMANDS = 10;
    private static final byte FAILS = 1;
    private static final byte IS_SLOW = 2;

    private final ScriptedStore.Script script = new ScriptedStore.Script();
    private final List<Long> sessions = new ArrayList<>();
    private final Path file;
    private VirtualHosts hosts = new VirtualHosts();
    private boolean isOnDisk;
    private boolean isCorrected;
    private long failedIndex;
    private long lastIndex;

    StoppedGroupBackupTest(@TempDir Path directory) {
        file = directory.resolve("backup");
    }

    private <M extends StateMachine> M faulty(Class<M> type, ScriptedStore store) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Object result = method.invoke(store, arguments);
                    if (method.getName().equals("apply")) {
                        applied((long) arguments[0], ((byte[]) arguments[1])[0]);
                    }
                    return result;
                }));
    }

    private void applied(long index, byte kind) {
        lastIndex = index;
        if (kind == IS_SLOW) {
            hosts.spend(1, TimeUnit.MILLISECONDS.toNanos(500));
        } else if (kind == FAILS && !isCorrected) {
            failedIndex = index;
            throw new IllegalStateException("a defect");
        }
    }

    /* Without a commit, the store writes no file. */
    private StateMachine onHeap() {
        try {
            return faulty(StateMachine.class, script.open(file));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private RaftGroup<?> startAlone() throws IOException {
        return isOnDisk
                ? hosts.start(1).groupOnDisk(1, store -> faulty(DiskStateMachine.class, script.open(store)), upTo(1))
                : hosts.start(1).group(1, this::onHeap, upTo(1));
    }

    /** Proposes all commands at once, each in a session of its own. */
    private void stop(RaftGroup<?> group, int failing, int bytes) {
        for (int i = 0; i < COMMANDS; i++) {
            sessions.add(hosts.answer(group.openSession()));
        }
        // A group begins to use batches under load.
        Stream.generate(group::openSession).limit(200).toList().forEach(hosts::answer);
        hosts.network.runUntil(5 * VirtualHosts.ELECTION_MILLIS, () -> false);
        for (int i = 0; i < COMMANDS; i++) {
            byte[] command = new byte[bytes];
            command[0] = i == failing ? FAILS : 0;
            var _ = group.propose(sessions.get(i), 1, command);
        }
        hosts.answer(group.ended());
    }

    private int count(CompletableFuture<byte[]> command) {
        return ByteBuffer.wrap(hosts.answer(command)).getInt();
    }

    private RaftGroup<?> restored() throws IOException {
        NewCluster next = new NewCluster(List.of(file), upTo(1));
        hosts = new VirtualHosts(7, options -> options);
        hosts.cluster = next.idAt(Instant.parse("2027-01-01T00:00:00Z"));
        hosts.withLog(1, wal -> {
            next.begin(wal, hosts.cluster);
            return true;
        });
        return startAlone();
    }

    @ParameterizedTest
    @CsvSource({"false,0", "false,1", "false,9", "true,0", "true,1", "true,5", "true,9"})
    void a_restore_has_each_earlier_command_and_its_result(boolean onDisk, int failing) throws IOException {
        isOnDisk = onDisk;
        RaftGroup<?> group = startAlone();
        stop(group, failing, 1);

        assertThat(hosts.answer(group.backup(file)).index()).isEqualTo(failedIndex - 1);

        RaftGroup<?> restored = restored();
        assertThat(count(restored.propose(new byte[1]))).isEqualTo(failing + 1);
        assertThat(lastIndex).isGreaterThan(failedIndex);
        for (int i = 0; i < COMMANDS; i++) {
            assertThat(count(restored.propose(sessions.get(i), 1, new byte[1]))).isEqualTo(i < failing ? i + 1 : i + 2);
        }
    }

    @Test
    void the_backup_leaves_no_copy_and_corrected_code_executes_each_command_once() throws IOException {
        isOnDisk = true;
        RaftGroup<?> group = startAlone();
        stop(group, 5, 1);
        Path stores = hosts.directory(1).resolve("stores/1");
        List<Path> before = StoreDirectories.list(stores);

        assertThat(hosts.answer(group.backup(file))).isEqualTo(hosts.answer(group.backup(file)));

        assertThat(StoreDirectories.list(stores)).isEqualTo(before);
        assertThat(StoreDirectories.list(hosts.directory(1).resolve("raft/snap")))
                .isEmpty();
        hosts.close(1);
        isCorrected = true;
        assertThat(count(startAlone().propose(new byte[1]))).isEqualTo(COMMANDS + 1);
    }

    @ParameterizedTest
    @CsvSource({"false,1", "true,1", "false,5000", "true,5000"})
    void a_group_on_a_thread_of_its_own_saves_batched_and_large_commands(boolean onDisk, int bytes) throws IOException {
        isOnDisk = onDisk;
        RaftGroup<?> group = startAlone();
        hosts.host(1).group(2, Diary::new, upTo(1));
        hosts.answer(group.propose(new byte[] {IS_SLOW}));
        stop(group, 5, bytes);

        hosts.answer(group.backup(file));

        assertThat(count(restored().propose(new byte[1]))).isEqualTo(1 + 5 + 1);
    }

    @Test
    void a_leader_that_stops_tells_its_commit_index_so_that_each_member_has_all_commands() throws IOException {
        Map<Long, RaftGroup<StateMachine>> groups = new TreeMap<>();
        for (long id = 1; id <= 3; id++) {
            groups.put(id, hosts.start(id).group(1, this::onHeap, upTo(3)));
        }
        long leader = hosts.leaderOf(groups);
        stop(requireNonNull(groups.get(leader)), 5, 1);
        hosts.network.runUntil(10 * VirtualHosts.ELECTION_MILLIS, () -> false);
        Backup whole = hosts.answer(requireNonNull(groups.get(leader)).backup(file));

        assertThat(whole.index()).isEqualTo(failedIndex - 1);
        assertThat(groups.values())
                .filteredOn(group -> group.ended().isDone())
                .hasSize(3)
                .allSatisfy(
                        group -> assertThat(hosts.answer(group.backup(file))).isEqualTo(whole));
    }
}

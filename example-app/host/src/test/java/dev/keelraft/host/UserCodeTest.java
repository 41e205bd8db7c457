package dev.keelraft.host;

import static dev.keelraft.host.fixtures.TcpMembers.COMMAND;
import static dev.keelraft.host.fixtures.TcpMembers.GROUP;
import static dev.keelraft.host.fixtures.TcpMembers.done;
import static dev.keelraft.host.fixtures.TcpMembers.read;
import static dev.keelraft.host.fixtures.TcpMembers.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.internal.disk.SnapshotOutput;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The table in the description of {@link RaftHost}, for what needs real threads. {@code CarelessUserTest} has the rest.
 */
@LongRun
class UserCodeTest {
    private final Scripted.Script script = new Scripted.Script();
    private final CompletableFuture<Boolean> release = new CompletableFuture<>();
    private final CompletableFuture<List<StackTraceElement>> stuck = new CompletableFuture<>();
    private final Set<Long> snapshots = ConcurrentHashMap.newKeySet();
    private final TcpMembers members;

    UserCodeTest(@TempDir Path directory) {
        members = new TcpMembers(directory);
    }

    @AfterEach
    void close() {
        release.complete(true);
        members.close();
    }

    private HostOptions.Builder options() {
        return TcpMembers.options().snapshotLogBytes(200).listener(new HostListener() {
            @Override
            public void threadStuck(Thread thread, List<StackTraceElement> stack) {
                if (stack.toString().contains("neverReturn")) {
                    stuck.complete(stack);
                }
            }

            @Override
            public void snapshotWritten(long group, long bytes, long nanos) {
                snapshots.add(group);
            }
        });
    }

    private RaftGroup<Scripted> alone(HostOptions.Builder options) throws IOException {
        return members.open(1, options).group(GROUP, script::machine, members.upTo(1));
    }

    private void neverReturn() {
        release.join();
    }

    private void writeUntilSnapshot(RaftGroup<Scripted> group, long id) {
        Await.that("a snapshot", () -> write(group) != Integer.MIN_VALUE && snapshots.contains(id));
    }

    @Test
    void a_read_fails_with_the_error_of_its_query() throws IOException {
        RaftGroup<Scripted> group = alone(options());
        write(group);
        CompletableFuture<Object> read = group.read(state -> {
            throw new AssertionError("of the query");
        });

        assertThatThrownBy(read::join).hasRootCauseMessage("of the query");
    }

    @Test
    void a_stuck_thread_is_reported_with_its_stack_and_all_requests_get_an_answer() throws Exception {
        RaftGroup<Scripted> group = alone(options().requestTimeout(Duration.ofMillis(500)));
        write(group);
        script.inApply = this::neverReturn;
        Await.that(
                "a command that is executed",
                () -> group.propose(COMMAND)
                        .handle((answer, failure) -> stuck.isDone())
                        .orTimeout(Await.SECONDS, TimeUnit.SECONDS)
                        .join());

        for (CompletableFuture<?> request :
                List.of(group.propose(COMMAND), group.read(Scripted::count), group.remove(7))) {
            assertThatThrownBy(request::join).hasMessageContaining("a thread of the host is stuck");
        }
        script.inApply = () -> {};
        release.complete(true);
        write(group);
    }

    @Test
    void a_stage_that_blocks_keeps_no_other_late_answer_back() throws Exception {
        RaftGroup<Scripted> group = alone(options().requestTimeout(Duration.ofMillis(300)));
        write(group);
        script.inApply = this::neverReturn;
        List<CompletableFuture<?>> requests =
                List.of(group.propose(COMMAND), group.propose(COMMAND), group.propose(COMMAND));
        Thread test = Thread.currentThread();
        for (CompletableFuture<?> request : requests) {
            var _ = request.whenComplete((answer, failure) -> {
                if (Thread.currentThread() != test) {
                    neverReturn();
                }
            });
        }

        Await.that("all answers", () -> requests.stream().allMatch(CompletableFuture::isDone));
    }

    @Test
    void a_wait_on_the_thread_of_the_group_is_refused_at_once() throws Exception {
        RaftGroup<Scripted> group = alone(options());
        write(group);
        List<Function<Scripted, Object>> waits = List.of(
                machine -> group.propose(COMMAND).join(),
                machine -> group.read(Scripted::count).thenApply(count -> count).join(),
                machine -> group.ended().join(),
                machine -> members.host(1).ended().join(),
                machine -> members.host(1).delete(77).join());

        for (Function<Scripted, Object> wait : waits) {
            assertThatThrownBy(() -> done(() -> group.read(wait)))
                    .hasCauseInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("must not wait for this future");
        }
        write(group);
    }

    @Test
    void a_writer_that_does_not_return_costs_only_the_snapshots_of_its_group() throws Exception {
        script.afterWriting = out -> neverReturn();
        RaftGroup<Scripted> group = alone(options());
        Await.that("a stuck writer", () -> write(group) != Integer.MIN_VALUE && stuck.isDone());

        writeUntilSnapshot(members.host(1).group(2, new Scripted.Script()::machine, members.upTo(1)), 2);

        assertThat(snapshots).containsExactly(2L);
    }

    @Test
    void a_writer_may_be_interrupted_and_cannot_write_after_it_has_returned() throws Exception {
        CompletableFuture<OutputStream> kept = new CompletableFuture<>();
        script.afterWriting = out -> {
            Thread.currentThread().interrupt();
            out.write(new byte[200_000]);
            kept.complete(out);
            Thread.currentThread().interrupt();
        };

        writeUntilSnapshot(alone(options()), GROUP);

        assertThatThrownBy(() -> kept.join().write(1)).hasMessageContaining("the snapshot is finished");
    }

    @Test
    void a_snapshot_does_not_count_if_its_writer_has_swallowed_a_failure() {
        AtomicBoolean isFull = new AtomicBoolean(true);
        SnapshotOutput out = new SnapshotOutput(new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                if (isFull.getAndSet(false)) {
                    throw new IOException("no space");
                }
            }
        });

        new PrintStream(out, false, UTF_8).print("x".repeat(200_000));

        assertThatThrownBy(out::finish).hasMessage("no space");
    }

    @Test
    void a_restore_that_does_not_return_costs_only_its_group() throws Exception {
        Map<Long, RaftGroup<Scripted>> leaders = new TreeMap<>();
        RaftHost first = members.open(1, options());
        RaftHost second = members.open(2, options());
        script.inRestore = this::neverReturn;
        for (long id = 1; id <= 2; id++) {
            RaftGroup<Scripted> group = first.group(id, new Scripted.Script()::machine, members.upTo(1));
            IntStream.range(0, 20).forEach(i -> write(group));
            leaders.put(id, group);
        }
        second.join(1, script::machine, members.upTo(2));
        var _ = requireNonNull(leaders.get(1L)).add(2, members.address(2));
        stuck.get(Await.SECONDS, TimeUnit.SECONDS);

        RaftGroup<Scripted> other = second.join(2, new Scripted.Script()::machine, members.upTo(2));
        done(() -> requireNonNull(leaders.get(2L)).add(2, members.address(2)));

        assertThat(read(other)).isEqualTo(20);
        assertThat(other.installedSnapshots()).isPositive();
    }

    @Test
    void an_interrupt_that_a_listener_leaves_ends_no_thread_and_reaches_no_state_machine() throws Exception {
        script.inApply =
                () -> assertThat(Thread.currentThread().isInterrupted()).isFalse();
        RaftGroup<Scripted> group = alone(options().listener(new HostListener() {
            @Override
            public void synced(int groups, long nanos) {
                Thread.currentThread().interrupt();
            }

            @Override
            public void applied(long id, int entries) {
                Thread.currentThread().interrupt();
            }
        }));
        assertThat(List.of(write(group), write(group), write(group))).containsExactly(1, 2, 3);

        Thread loop = done(() -> group.read(machine -> {
            Thread.currentThread().interrupt();
            return Thread.currentThread();
        }));

        Await.that(
                "the thread sleeps again",
                () -> !loop.isInterrupted() && loop.getState() == Thread.State.TIMED_WAITING);
    }

    @Test
    void a_listener_that_throws_keeps_nothing_from_the_other_one() {
        List<Long> heard = new ArrayList<>();
        HostListener both = HostListener.both(
                new HostListener() {
                    @Override
                    public void applied(long group, int entries) {
                        throw new OutOfMemoryError("in a listener");
                    }
                },
                new HostListener() {
                    @Override
                    public void applied(long group, int entries) {
                        heard.add(group);
                    }
                });

        both.applied(4, 1);

        assertThat(heard).containsExactly(4L);
    }

    @SuppressWarnings("NullAway") // That is the mistake.
    static Stream<ThreadFactory> brokenFactories() {
        return Stream.of(
                task -> null,
                task -> {
                    throw new IllegalStateException("no threads");
                },
                task -> {
                    Thread started = new Thread(task);
                    started.start();
                    return started;
                });
    }

    @ParameterizedTest
    @MethodSource("brokenFactories")
    void a_broken_thread_factory_is_replaced(ThreadFactory factory) throws Exception {
        TcpOptions tcp = TcpOptions.builder().threads(factory).build();
        Transport transport = new TcpTransport(TcpMembers.CLUSTER, 1, members.address(1), tcp);
        RaftGroup<Scripted> group =
                members.open(1, transport, options().threads(factory)).group(GROUP, script::machine, members.upTo(2));
        members.start(2, members.upTo(2));

        writeUntilSnapshot(group, GROUP);
    }

    @Test
    void a_factory_whose_threads_do_not_run_their_task_is_replaced() throws Exception {
        assertThat(write(alone(options().threads(task -> new Thread(() -> {})))))
                .isEqualTo(1);
    }

    @Test
    void a_supplier_must_make_a_new_state_machine() throws Exception {
        Scripted only = script.machine();
        RaftHost host = members.open(1, options());
        RaftGroup<Scripted> group = host.group(GROUP, () -> only, members.upTo(1));
        write(group);
        script.inApply = () -> {
            throw new IllegalStateException("a defect");
        };
        assertThatThrownBy(() -> done(() -> group.propose(COMMAND))).hasMessageContaining("a defect");
        group.ended().join();

        assertThatThrownBy(() -> host.group(GROUP, () -> only, members.upTo(1)))
                .hasMessageContaining("the same object again");
        assertThatThrownBy(() -> host.group(GROUP, () -> null, members.upTo(1)))
                .hasMessageContaining("has returned null");
    }

    @Test
    void a_group_can_be_started_again_by_the_stage_that_hears_of_its_end() throws Exception {
        RaftGroup<Scripted> group = alone(options());
        writeUntilSnapshot(group, GROUP);
        // When a second snapshot is written, the log has the first.
        snapshots.clear();
        writeUntilSnapshot(group, GROUP);
        int before = read(group);
        Scripted.Script next = new Scripted.Script();
        CompletableFuture<Boolean> restored = new CompletableFuture<>();
        next.inRestore = () -> restored.complete(true);
        CompletableFuture<RaftGroup<Scripted>> again = group.ended().thenApply(failure -> {
            try {
                return members.host(1).group(GROUP, next::machine, members.upTo(1));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        script.inApply = () -> {
            throw new AssertionError("a passing fault");
        };

        assertThatThrownBy(() -> done(() -> group.propose(COMMAND))).hasMessageContaining("a passing fault");

        assertThat(read(again.join())).isEqualTo(before + 1);
        assertThat(restored).as("a snapshot of the earlier run").isCompleted();
    }

    @Test
    void a_group_that_is_deleted_while_it_writes_a_snapshot_ends_no_other() throws Exception {
        CompletableFuture<Boolean> writes = new CompletableFuture<>();
        script.afterWriting = out -> {
            writes.complete(true);
            neverReturn();
        };
        RaftGroup<Scripted> group = alone(options());
        Await.that("the writer", () -> write(group) != Integer.MIN_VALUE && writes.isDone());
        members.host(1).delete(GROUP).join();
        release.complete(true);

        writeUntilSnapshot(members.host(1).group(2, new Scripted.Script()::machine, members.upTo(1)), 2);

        assertThat(members.host(1).ended()).isNotDone();
    }
}

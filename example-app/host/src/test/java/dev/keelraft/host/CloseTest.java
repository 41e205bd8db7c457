package dev.keelraft.host;

import static dev.keelraft.host.fixtures.TcpMembers.COMMAND;
import static dev.keelraft.host.fixtures.TcpMembers.GROUP;
import static dev.keelraft.host.fixtures.TcpMembers.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When {@link RaftHost#close} returns, threads, port and directory are free, whichever thread has called it. */
@LongRun
class CloseTest {
    private static final TransportHandler NO_HANDLER = (TransportHandler) Proxy.newProxyInstance(
            CloseTest.class.getClassLoader(),
            new Class<?>[] {TransportHandler.class},
            (proxy, method, arguments) -> null);

    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final Scripted.Script script = new Scripted.Script();
    private final CompletableFuture<List<String>> left = new CompletableFuture<>();

    @AutoClose
    private final TcpMembers members;

    private volatile Runnable inSync = () -> {};
    private volatile Runnable inOnFailure = () -> {};

    CloseTest(@TempDir Path directory) {
        members = new TcpMembers(directory);
    }

    private RaftGroup<Scripted> start() throws IOException {
        ThreadFactory factory = task -> {
            Thread thread = new Thread(task);
            threads.add(thread);
            return thread;
        };
        HostOptions.Builder options = TcpMembers.options()
                .threads(factory)
                .snapshotLogBytes(200)
                .onFailure(failure -> inOnFailure.run())
                .listener(new HostListener() {
                    @Override
                    public void synced(int groups, long nanos) {
                        inSync.run();
                    }
                });
        Transport transport = new TcpTransport(
                TcpMembers.CLUSTER,
                1,
                members.address(1),
                TcpOptions.builder().threads(factory).build());
        RaftGroup<Scripted> group = members.open(1, transport, options).group(GROUP, script::machine, members.upTo(1));
        write(group);
        return group;
    }

    /** Closes the host, and looks at once what is left, on the same thread. */
    private void closeAndLook() {
        RaftHost host = members.host(1);
        host.close();
        List<String> found = new ArrayList<>();
        threads.stream()
                .filter(thread -> thread.isAlive() && thread != Thread.currentThread())
                .forEach(thread -> found.add("thread " + List.of(thread.getStackTrace())));
        try (Transport port = members.transport(1);
                Wal log =
                        Wal.open(members.directory(1), new WalIdentity(TcpMembers.CLUSTER, 1), WalOptions.defaults())) {
            port.start(NO_HANDLER);
            assertThat(log.recovered().cleanClose()).isTrue();
            assertThat(host.ended()).isCompletedWithValue(Optional.empty());
        } catch (IOException | RuntimeException | AssertionError e) {
            found.add(e.toString());
        }
        left.complete(found);
    }

    private void assertNothingIsLeft(RaftGroup<Scripted> group) {
        Await.that(
                "the close",
                () -> group.propose(COMMAND)
                        .handle((answer, failure) -> left.isDone())
                        .join());
        assertThat(left.join()).isEmpty();
        Await.that(
                "the end of the thread that has closed", () -> threads.stream().noneMatch(Thread::isAlive));
        assertThat(group.ended()).isDone();
    }

    @Test
    void on_an_interrupted_thread() throws IOException {
        RaftGroup<Scripted> group = start();
        Thread.currentThread().interrupt();
        closeAndLook();
        assertThat(Thread.interrupted()).isTrue();
        assertNothingIsLeft(group);
    }

    @Test
    void in_a_command() throws IOException {
        RaftGroup<Scripted> group = start();
        script.inApply = this::closeAndLook;
        assertNothingIsLeft(group);
    }

    @Test
    void in_a_listener_on_the_thread_of_the_log() throws IOException {
        RaftGroup<Scripted> group = start();
        inSync = this::closeAndLook;
        assertNothingIsLeft(group);
    }

    @Test
    void in_the_writer_of_a_snapshot() throws IOException {
        RaftGroup<Scripted> group = start();
        script.afterWriting = out -> closeAndLook();
        assertNothingIsLeft(group);
    }

    @Test
    void when_a_group_has_failed() throws IOException {
        RaftGroup<Scripted> group = start();
        inOnFailure = this::closeAndLook;
        script.inApply = () -> {
            throw new IllegalStateException("a defect");
        };
        assertNothingIsLeft(group);
    }

    @Test
    void when_the_host_has_ended() throws IOException {
        RaftGroup<Scripted> group = start();
        var _ = members.host(1).ended().thenRun(this::closeAndLook);
        members.host(1).stop();
        assertNothingIsLeft(group);
    }

    @Test
    void while_another_thread_closes() throws IOException {
        RaftGroup<Scripted> group = start();
        Thread other = new Thread(members.host(1)::close);
        other.start();
        Await.that("the other call has begun", () -> group.ended().isDone());
        closeAndLook();
        assertNothingIsLeft(group);
    }

    @Test
    void while_a_command_sleeps() throws IOException {
        RaftGroup<Scripted> group = start();
        CompletableFuture<Boolean> sleeps = new CompletableFuture<>();
        script.inApply = () -> {
            sleeps.complete(true);
            assertThatThrownBy(new CountDownLatch(1)::await).isInstanceOf(InterruptedException.class);
        };
        CompletableFuture<byte[]> answer = group.propose(COMMAND);
        sleeps.join();
        closeAndLook();
        assertThat(answer).isDone();
        assertNothingIsLeft(group);
    }

    @Test
    void a_second_host_with_the_same_transport_is_refused_and_does_not_close_it() throws IOException {
        Transport transport = members.transport(1);
        RaftGroup<Scripted> group =
                members.open(1, transport, TcpMembers.options()).group(GROUP, script::machine, members.upTo(2));

        assertThatThrownBy(() ->
                        RaftHost.open(members.directory(9), TcpMembers.CLUSTER, 1, transport, HostOptions.defaults()))
                .hasMessageContaining("each host needs a new one");

        members.start(2, members.upTo(2));
        assertThat(write(group)).isEqualTo(1);
    }
}

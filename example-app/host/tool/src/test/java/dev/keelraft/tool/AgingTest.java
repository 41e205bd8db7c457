package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import bank.Bank;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import dev.keelraft.testsupport.Usage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeats the calls of a service on three real members, with restarts, failed requests, and clients, ports, groups and
 * members that come and go. The first member never restarts. {@link ChangingGroups} adds the calls that a node makes
 * for itself, or never. Ten times the work must take no more resources.
 */
class AgingTest {

    private static final long CLUSTER = 9;
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final int BURST = 100;
    private static final byte[] COMMAND = new byte[128];
    private static final byte[] LARGE_COMMAND = new byte[16 << 10];

    @TempDir
    Path directory;

    private final List<String> addresses = new ArrayList<>();
    private final List<RaftNode<Echo>> nodes = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.forEach(RaftNode::close);
    }

    @Test
    void ten_times_the_work_takes_no_more_resources() throws Exception {
        int rounds = Usage.rounds();
        addresses.addAll(Ports.reserveAddresses(4));
        IntStream.range(0, 3)
                .mapToObj(node -> CompletableFuture.supplyAsync(() -> start(node), task -> new Thread(task).start()))
                .toList()
                .forEach(started -> nodes.add(started.join()));

        try (ChangingGroups others = new ChangingGroups(directory.resolve("others"))) {
            Usage young = work(others, 0, rounds);
            Usage old = work(others, rounds, 10 * rounds);

            old.assertNoGrowthSince(young);
            assertThat(old.snapshotBytes()).isLessThan(8L * BURST * Echo.RESULT_BYTES);
        }
    }

    private RaftNode<Echo> start(int node) {
        HostOptions options = HostOptions.builder().snapshotLogBytes(256 << 10).build();
        try {
            return RaftNode.builder(
                            CLUSTER, directory.resolve("node" + node), addresses.get(node), addresses.subList(0, 3))
                    .options(options)
                    .start(Echo::new);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Usage work(ChangingGroups others, int from, int to) throws Exception {
        RaftNode<Echo> lasting = nodes.get(0);
        for (int round = from; round < to; round++) {
            succeed(() -> leader().transferLeadership(lasting.host().member()));
            poll(lasting);
            request(lasting.group().withTimeout(Await.PATIENCE));
            failRequests(lasting.group());
            serveVisitors(lasting);
            addAndDeleteGroup(lasting.host(), 100 + round);
            addAndRemoveMember(lasting.group(), 100 + round);
            restart(1 + round % 2, round % 10 == 4, round % 10 == 7);
            others.change();
        }
        Path backup = directory.resolve("backup");
        succeed(() -> leader().backup(backup));
        return Usage.measure(to, backup, directory.resolve("node0"), directory.resolve("others"));
    }

    private RaftGroup<Echo> leader() {
        return Await.value(
                "a leader",
                () -> nodes.stream()
                        .filter(node ->
                                node.group().status().leader() == node.host().member())
                        .map(RaftNode::group)
                        .findFirst());
    }

    private static void poll(RaftNode<Echo> node) throws IOException {
        RaftGroup<Echo> group = node.group();
        for (int i = 0; i < 2000; i++) {
            assertThat(node.ended().isDone()
                            || node.host().ended().isDone()
                            || group.ended().isDone()
                            || group.differs())
                    .isFalse();
            var _ = List.of(
                    group.status(),
                    group.version(),
                    group.replicas(),
                    group.installedSnapshots(),
                    node.host().groups());
        }
        assertThat(node.host().logBytes()).isPositive();
    }

    private static void request(RaftGroup<Echo> group) throws Exception {
        // One at a time: large batches would leave megabytes in the pools of buffers, and blur the figure of the heap.
        for (int i = 0; i < 3 * BURST; i++) {
            succeed(() -> group.propose(LARGE_COMMAND));
        }
        burst(() -> group.propose(COMMAND));
        burst(() -> group.read(echo -> 1));
        burst(() -> group.readLocal(0, echo -> 1));
        burst(group::health);
        burst(group::kernelStatus);
        burst(() -> group.raiseVersion(1));
        burst(() -> group.openSession()
                .thenCompose(session -> group.propose(session, 1, COMMAND)
                        .thenCompose(any -> group.propose(new CommandName(session, 2, 2), COMMAND))
                        .thenCompose(any -> group.closeSession(session))));
        for (int i = 0; i < BURST; i++) {
            group.whileLeading(leadership -> {}).close();
        }
    }

    private void failRequests(RaftGroup<Echo> group) {
        RaftGroup<Echo> hasty = group.withTimeout(Duration.ZERO);
        List<Supplier<CompletableFuture<?>>> requests = List.of(
                () -> hasty.propose(new byte[1]),
                () -> hasty.readLocal(Long.MAX_VALUE, echo -> 1),
                () -> group.read(echo -> Optional.empty().orElseThrow()),
                () -> group.propose(Long.MAX_VALUE, 1, new byte[1]),
                () -> group.split(99, new byte[1]),
                () -> hasty.raiseVersion(2),
                () -> hasty.promote(99),
                () -> hasty.transferLeadership(99),
                () -> group.backup(directory.resolve("missing/backup")));
        requests.forEach(request -> burst(() -> request.get().handle((any, failure) -> true)));
    }

    private void serveVisitors(RaftNode<Echo> node) throws IOException {
        try (ClientPort port = ClientPort.open(node.host(), ANY_PORT, TcpOptions.defaults());
                AdminPort admin = AdminPort.open(node.host(), ANY_PORT)) {
            for (int i = 0; i < 5; i++) {
                port.serve(node.group(), (echo, query) -> query);
                try (RaftClient client =
                        RaftClient.connect(CLUSTER, List.of("127.0.0.1:" + port.port()), TcpOptions.defaults())) {
                    RemoteGroup remote = client.group(RaftNode.GROUP).withTimeout(Await.PATIENCE);
                    burst(() -> remote.propose(new byte[1]));
                    burst(() -> remote.read(new byte[1]));
                    succeed(remote::closeSession);
                    remote.renewSession();
                    succeed(() -> remote.propose(new byte[1]));
                }
            }
            String at = "--at=127.0.0.1:" + admin.port();
            Stream.of("status", "health", "members").forEach(verb -> Call.untilSuccess(() -> Call.of(verb, at)));
            Call.untilSuccess(() -> Call.of("backup", directory.resolve("backup"), at));
            Call.of("status", "--at", addresses.get(0) + ",127.0.0.1:" + port.port())
                    .failed(3, "not the admin port");
        }
    }

    private void addAndDeleteGroup(RaftHost host, long id) throws IOException {
        RaftGroup<Bank> group = host.groupOnDisk(id, Bank::new, Map.of(host.member(), addresses.get(0)));
        succeed(() -> group.propose("open a 5 Ada".getBytes(UTF_8)));
        host.delete(id).join();
    }

    private void addAndRemoveMember(RaftGroup<Echo> group, long id) {
        succeed(() -> id % 2 == 0 ? group.addLearner(id, addresses.get(3)) : group.addReplica(id, addresses.get(3)));
        succeed(() -> group.remove(id));
    }

    private void restart(int node, boolean losesDisk, boolean leaves) throws IOException {
        RaftNode<Echo> old = nodes.get(node);
        succeed(() -> leader().transferLeadership(old.host().member()));
        burst(() -> old.group().propose(new byte[1]));
        if (leaves) {
            // If the answer is lost, the new process replaces the member.
            old.leave().handle((any, failure) -> true).join();
        } else {
            old.host().handOver();
        }
        old.close();
        if (losesDisk || leaves) {
            StoreDirectories.delete(directory.resolve("node" + node));
        }
        nodes.set(node, start(node));
        Await.that(
                "the member",
                () -> nodes.get(node).group().health().join().isReady()
                        && leader().status().members().size() == 3);
    }

    static void burst(Supplier<CompletableFuture<?>> request) {
        succeed(() ->
                CompletableFuture.allOf(Stream.generate(request).limit(BURST).toArray(CompletableFuture<?>[]::new)));
    }

    static void succeed(Supplier<CompletableFuture<?>> request) {
        Await.that("a request; its failures are in the log", () -> {
            try {
                request.get().join();
                return true;
            } catch (CompletionException e) {
                System.out.println("Repeating after " + e.getCause());
                return false;
            }
        });
    }
}

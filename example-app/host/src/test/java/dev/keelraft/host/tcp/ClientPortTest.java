package dev.keelraft.host.tcp;

import static dev.keelraft.host.fixtures.Diary.bytes;
import static dev.keelraft.host.fixtures.Diary.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.FaultyProxy;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.client.Answer;
import dev.keelraft.host.internal.client.Request;
import dev.keelraft.host.internal.client.ServedReads;
import dev.keelraft.host.internal.client.Service;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Clients and ports over real sockets. */
@ExtendWith(QuietHosts.class)
class ClientPortTest {
    private static final long CLUSTER = 9;

    @TempDir
    Path directory;

    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
    private TcpTransport transport;
    private RaftHost host;
    private RaftGroup<Diary> group;
    private final Semaphore mayAnswer = new Semaphore(0);

    @BeforeEach
    void start() throws IOException {
        transport = new TcpTransport(CLUSTER, 1, "127.0.0.1:0", TcpOptions.defaults());
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(SingleMember.PATIENT_ELECTION)
                .requestTimeout(Await.PATIENCE)
                .maxSessions(2)
                .loopThreads(2)
                .build();
        host = keep(RaftHost.open(directory.resolve("data"), CLUSTER, 1, transport, options));
        group = host.group(1, Diary::new, Map.of(1L, "127.0.0.1:1"));
    }

    @AfterEach
    void close() throws Exception {
        mayAnswer.release(100);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.push(closeable);
        return closeable;
    }

    /** The query "size" counts the commands, "wait" waits for the test, and a number gives so many bytes. */
    private ClientPort port(TcpOptions.Builder options) throws IOException {
        ClientPort port = keep(ClientPort.open(host, "127.0.0.1:0", options.build()));
        port.serve(group, (diary, query) -> switch (text(query)) {
            case "size" -> bytes(Integer.toString(diary.lines().size()));
            case "wait" -> {
                mayAnswer.acquireUninterruptibly();
                yield query;
            }
            default -> new byte[Integer.parseInt(text(query))];
        });
        return port;
    }

    private RaftClient client(long cluster, int port, TcpOptions.Builder options) {
        return keep(RaftClient.connect(cluster, List.of("127.0.0.1:" + port), options.build()));
    }

    private RemoteGroup remote(int port, TcpOptions.Builder options) {
        return client(CLUSTER, port, options).group(1).withTimeout(Await.PATIENCE);
    }

    private RemoteGroup remote(ClientPort port) {
        return remote(port.port(), TcpOptions.builder());
    }

    /** Returns a connection that has said hello, and whose frames the test writes and reads. */
    private Connection raw(ClientPort port) throws IOException {
        Connection connection = keep(new Sockets(TcpOptions.defaults(), Buffers.forClients(), false)
                .connect(new Address("127.0.0.1", port.port())));
        connection.timeout(Await.PATIENCE.toMillis());
        connection.greet(new Hello(1, 1, Hello.CLIENT, 5000, CLUSTER, 0, 0, 1, 16 << 20, new byte[0]));
        connection.expectStart();
        connection.hello();
        return connection;
    }

    private static void read(Connection connection, long id, String query) throws IOException {
        send(connection, new Request(id, Request.Kind.READ, 1, 0, Await.PATIENCE.toMillis(), bytes(query)));
    }

    private static void send(Connection connection, Request request) throws IOException {
        request.write(connection.out.begin(FrameType.REQUEST, request.bytes()));
        connection.out.end();
        connection.out.flush();
    }

    private static Answer answer(Connection connection) throws IOException {
        ByteBuffer body = connection.in.next(1 << 20);
        return body.get() == FrameType.ANSWER ? Answer.read(body).orElseThrow() : answer(connection);
    }

    @Test
    void each_of_many_commands_is_executed_once_while_connections_break() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        FaultyProxy proxy = keep(new FaultyProxy(port.port()));
        RemoteGroup remote = remote(proxy.port(), TcpOptions.builder());
        List<CompletableFuture<byte[]>> answers = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            int first = answers.size();
            IntStream.range(first, first + 500).forEach(line -> answers.add(remote.propose(bytes("line " + line))));
            answers.get(first).join();
            proxy.cut();
        }

        assertThat(answers.stream().map(answer -> text(answer.join()))).doesNotHaveDuplicates();
        assertThat(text(remote.read(bytes("size")).join())).isEqualTo("2500");
        assertThat(group.read(Diary::lines).join()).doesNotHaveDuplicates();
    }

    @Test
    void a_session_is_shared_closed_with_its_client_and_never_renewed_in_silence() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        RaftClient client = client(CLUSTER, port.port(), TcpOptions.builder());
        IntStream.range(0, 3).forEach(any -> client.group(1).propose(bytes("a")).join());
        assertThat(group.health().join().sessions()).isOne();
        group.openSession().join();
        group.openSession().join();

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(client.group(1).propose(bytes("b"))::join)
                    .hasMessageContaining("has expired")
                    .hasMessageContaining("renewSession");
        }
        client.group(1).renewSession();
        client.group(1).propose(bytes("c")).join();
        client.close();

        assertThat(group.read(Diary::lines).join()).containsExactly("a", "a", "a", "c");
        Await.that("the end of the session", () -> group.health().join().sessions() == 1);
        assertThatThrownBy(client.group(1).propose(bytes("d"))::join).hasMessageContaining("this client is closed");
    }

    @Test
    void a_wrong_cluster_port_or_group_is_named() throws IOException {
        ClientPort port = port(TcpOptions.builder());

        assertThatThrownBy(client(8, port.port(), TcpOptions.builder()).group(1).propose(bytes("a"))::join)
                .hasMessageContaining("the client wants cluster 8, and member 1 belongs to cluster 9");
        assertThatThrownBy(remote(transport.port(), TcpOptions.builder()).propose(bytes("a"))::join)
                .hasMessageContaining("this is the port of the members");
        RemoteGroup unknown =
                client(CLUSTER, port.port(), TcpOptions.builder()).group(2).withTimeout(Duration.ofMillis(300));
        Await.that(
                "the name of the group",
                () -> catchThrowable(unknown.propose(bytes("a"))::join)
                        .toString()
                        .contains("member 1 does not serve group 2"));
    }

    @Test
    void a_wrong_request_costs_only_itself() throws IOException {
        RemoteGroup remote = remote(
                port(TcpOptions.builder().maxMessageBytes(2 << 20)).port(),
                TcpOptions.builder().maxMessageBytes(4 << 20));

        assertThatThrownBy(remote.read(bytes("no number"))::join).hasMessageContaining("NumberFormatException");
        assertThatThrownBy(remote.read(bytes("5000000"))::join).hasMessageContaining("its answer has 5000017 bytes");
        assertThatThrownBy(remote.propose(new byte[3 << 19])::join).hasMessageContaining("larger than the log accepts");
        assertThatThrownBy(remote.propose(new byte[3 << 20])::join)
                .hasMessageContaining("maxMessageBytes of the port is 2097152");
        assertThatThrownBy(remote.propose(new byte[5 << 20])::join)
                .hasMessageContaining("maxMessageBytes of this client");
        CompletableFuture<byte[]> waits = remote.read(bytes("wait"))
                .thenApply(answer -> remote.read(bytes("size")).join());
        mayAnswer.release();
        assertThatThrownBy(waits::join).hasMessageContaining("must not wait for this future");

        assertThat(remote.read(bytes("3000000")).join()).hasSize(3_000_000);
        assertThat(text(remote.read(bytes("size")).join())).isEqualTo("0");
    }

    @Test
    void a_client_beyond_the_limit_is_told_so_and_is_served_when_there_is_a_place() throws IOException {
        ClientPort port = port(TcpOptions.builder().maxClients(1).silenceTimeout(Await.PATIENCE));
        Connection first = raw(port);
        RemoteGroup second = remote(port);

        assertThatThrownBy(second.propose(bytes("a"))::join).hasMessageContaining("member 1 has 1 clients already");
        first.close();

        Await.that(
                "a place",
                () -> second.propose(bytes("b"))
                        .handle((answer, failure) -> failure == null)
                        .join());
        assertThat(group.read(Diary::lines).join()).containsExactly("b");
    }

    @Test
    void a_request_beyond_the_limit_of_the_port_is_refused_and_the_connection_goes_on() throws IOException {
        Await.that("a leader", () -> group.health().join().isReady());
        Connection connection = raw(port(TcpOptions.builder().queueMessages(1).silenceTimeout(Await.PATIENCE)));

        read(connection, 1, "wait");
        read(connection, 2, "size");

        Answer refusal = answer(connection);
        assertThat(refusal.id()).isEqualTo(2);
        assertThat(text(refusal.data())).startsWith("TOO_MANY_REQUESTS the port has 1 requests");
        mayAnswer.release();
        assertThat(answer(connection).id()).isOne();
        read(connection, 3, "size");
        assertThat(text(answer(connection).data())).isEqualTo("0");
    }

    @Test
    @LongRun
    void a_client_that_does_not_read_is_closed_and_others_are_served() throws IOException {
        ClientPort port = port(TcpOptions.builder().queueBytes(4 << 20).silenceTimeout(Duration.ofMillis(500)));
        Connection deaf = raw(port);

        Await.that("the end of the connection", () -> catchThrowable(() -> read(deaf, 1, "1000000")) != null);

        assertThat(remote(port).read(bytes("1000000")).join()).hasSize(1_000_000);
    }

    @Test
    void bytes_that_are_no_frames_end_only_their_connection() throws IOException {
        ClientPort port = port(TcpOptions.builder().queueMessages(1));
        Random random = new Random(1);
        for (int attempt = 0; attempt < 100; attempt++) {
            try (Connection connection = raw(port)) {
                byte[] bytes = new byte[random.nextInt(80)];
                random.nextBytes(bytes);
                if (random.nextBoolean()) {
                    connection.wire.write(ByteBuffer.wrap(bytes));
                } else {
                    connection
                            .out
                            .begin(random.nextBoolean() ? FrameType.REQUEST : (byte) random.nextInt(20), bytes.length)
                            .put(bytes);
                    connection.out.end();
                    connection.out.flush();
                }
            }
        }

        assertThat(text(remote(port).read(bytes("size")).join())).isEqualTo("0");
        Await.that("the end of the others", () -> port.clients() == 1);
    }

    @Test
    @LongRun
    void with_tls_only_a_trusted_client_is_served_and_only_by_a_trusted_member() throws Exception {
        KeyStore member = Certificates.make(directory, "member", "localhost,ip:127.0.0.1");
        KeyStore known = Certificates.make(directory, "client", "client.example.org");
        int port = port(TcpOptions.builder()
                        .connectTimeout(Await.PATIENCE)
                        .tls(() -> Certificates.context(member, known)))
                .port();

        remote(port, TcpOptions.builder().tls(() -> Certificates.context(known, member)))
                .propose(bytes("a"))
                .join();

        Map.of(
                        "expects TLS", TcpOptions.builder(),
                        "the TLS handshake has failed",
                                TcpOptions.builder().tls(() -> Certificates.context(known, known)))
                .forEach((text, options) -> assertThatThrownBy(
                                remote(port, options).propose(bytes("b"))::join)
                        .hasMessageContaining(text));
        RemoteGroup stranger = remote(port, TcpOptions.builder().tls(() -> Certificates.context(null, member)));
        assertThatThrownBy(stranger.propose(bytes("b"))::join).hasMessageContaining("TLS");
        assertThat(group.read(Diary::lines).join()).containsExactly("a");
    }

    @Test
    @LongRun
    void the_threads_of_a_port_and_of_the_clients_do_not_grow_with_the_connections() throws IOException {
        CountedThreads ofPort = new CountedThreads();
        CountedThreads ofClients = new CountedThreads();
        ClientPort port = port(TcpOptions.builder().threads(ofPort));
        List<RaftClient> clients = IntStream.range(0, 200)
                .mapToObj(
                        any -> client(CLUSTER, port.port(), TcpOptions.builder().threads(ofClients)))
                .toList();
        Await.that("all connections", () -> port.clients() == 200);
        Await.that("two threads on each side", () -> ofPort.alive() == 2 && ofClients.alive() == 2);

        clients.subList(1, 200).forEach(RaftClient::close);
        clients.get(1).close();
        assertThat(ofClients.alive()).as("for the last client").isGreaterThanOrEqualTo(2);
        assertThat(text(clients.get(0).group(1).read(bytes("size")).join())).isEqualTo("0");
        Await.that("the end of the other connections", () -> port.clients() == 1);
        clients.get(0).close();
        port.close();
        Await.that("no thread is left", () -> ofPort.alive() + ofClients.alive() == 0);
    }

    @Test
    void a_dependent_stage_that_blocks_holds_up_no_other_client() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        RemoteGroup careless = remote(port);
        RemoteGroup other = remote(port);
        CompletableFuture<byte[]> waits = careless.read(bytes("wait"))
                .thenApply(answer -> other.read(bytes("size")).join());
        mayAnswer.release();
        assertThat(text(waits.join())).isEqualTo("0");
        assertThat(text(careless.read(bytes("size")).join())).isEqualTo("0");
    }

    @Test
    void a_stuck_group_holds_up_no_request_for_another_group() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        RaftClient client = client(CLUSTER, port.port(), TcpOptions.builder());
        CompletableFuture<byte[]> stuck = client.group(1).read(bytes("wait"));
        Await.that("the query runs", mayAnswer::hasQueuedThreads);
        port.serve(host.group(2, Diary::new, Map.of(1L, "127.0.0.1:1")), (diary, query) -> query);

        assertThat(text(client.group(2).read(bytes("heard")).join())).isEqualTo("heard");
        assertThat(stuck).isNotDone();
    }

    @Test
    void a_client_that_leaves_in_the_middle_of_a_request_frees_its_place_at_work() throws IOException {
        ClientPort port = port(TcpOptions.builder().queueMessages(1));
        try (Connection connection = raw(port)) {
            connection.wire.write(ByteBuffer.allocate(20).putInt(0, 1000));
        }
        Await.that("the end of the connection", () -> port.clients() == 0);
        Connection next = raw(port);
        read(next, 1, "size");
        assertThat(text(answer(next).data())).isEqualTo("0");
    }

    @Test
    void the_port_closes_with_its_host() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        remote(port).propose(bytes("a")).join();

        host.close();

        Await.that("the end of the connection", () -> port.clients() == 0);
        assertThatThrownBy(() -> raw(port)).isInstanceOf(IOException.class);
    }

    @Test
    void clients_get_only_a_part_of_the_files_and_the_heap() throws IOException {
        TcpOptions options = TcpOptions.builder().silenceTimeout(Await.PATIENCE).build();
        ClientPort port =
                keep(new ClientPort(host, new Address("127.0.0.1", 0), options, new ProcessLimits(4, 80_000)));
        port.serve(group, (diary, query) -> {
            mayAnswer.acquireUninterruptibly();
            return bytes("served");
        });
        Await.that("a leader", () -> group.health().join().isReady());
        Connection greedy = raw(port);
        Connection modest = raw(port);
        assertThatThrownBy(() -> raw(port)).hasMessageContainingAll("has 2 clients", "ulimit -n");

        read(greedy, 1, "x".repeat(20_000));
        read(greedy, 2, "x");
        assertThat(text(answer(greedy).data())).contains("10000 bytes in flight");
        read(modest, 1, "x");
        read(modest, 2, "x");
        assertThat(answer(modest).id()).as("only the second one is refused").isEqualTo(2);
    }

    @Test
    void a_port_reports_a_running_query_and_answers_a_probe_meanwhile() throws IOException {
        Await.that("a leader", () -> group.health().join().isReady());
        Connection connection = raw(port(TcpOptions.builder().silenceTimeout(Await.PATIENCE)));

        send(connection, new Request(1, Request.Kind.READ, 1, 0, Long.MAX_VALUE, bytes("wait")));
        assertThat(answer(connection).data()).as("the notice").isEmpty();
        send(connection, new Request(-1, Request.Kind.PROBE, 1, 0, 0, new byte[0]));
        assertThat(answer(connection).id()).isEqualTo(-1);
        mayAnswer.release();
        assertThat(text(answer(connection).data())).isEqualTo("wait");
    }

    @Test
    void a_read_waits_for_the_timeout_of_the_member_and_runs_for_that_of_the_client() {
        Await.that("a leader", () -> group.health().join().isReady());
        List<String> begun = new CopyOnWriteArrayList<>();
        Service service = new Service(1, 1 << 20);
        service.serve(group.withTimeout(Duration.ofNanos(1)), (diary, query) -> {
            begun.add(text(query));
            mayAnswer.acquireUninterruptibly();
            return query;
        });
        ServedReads reads = new ServedReads(() -> 0, Duration.ZERO, notice -> {});
        CompletableFuture<Answer> running = new CompletableFuture<>();
        CompletableFuture<Answer> waiting = new CompletableFuture<>();
        service.answer(new Request(1, Request.Kind.READ, 1, 0, 3_600_000, bytes("a")), reads, running::complete);
        Await.that("the first query", mayAnswer::hasQueuedThreads);
        service.answer(new Request(2, Request.Kind.READ, 1, 0, 3_600_000, bytes("b")), reads, waiting::complete);

        reads.tick();
        mayAnswer.release(2);

        assertThat(text(waiting.join().data())).startsWith("TIMEOUT");
        assertThat(text(running.join().data())).isEqualTo("a");
        assertThat(group.read(diary -> List.copyOf(begun)).join()).containsExactly("a");
    }

    @Test
    void ten_thousand_waits_leave_room_for_commands_and_all_learn_of_the_change() throws IOException {
        ClientPort port = port(TcpOptions.builder().queueMessages(300));
        AtomicInteger queries = new AtomicInteger();
        port.serve(group, (diary, query) -> {
            queries.incrementAndGet();
            return new byte[diary.lines().size()];
        });
        RemoteGroup remote = remote(port);
        List<CompletableFuture<byte[]>> waits = Stream.generate(
                        () -> remote.withTimeout(Duration.ofDays(1)).awaitChange(bytes("q"), new byte[0]))
                .limit(10_000)
                .toList();
        Await.that("the first queries", () -> queries.get() >= waits.size());
        assertThat(waits).noneMatch(CompletableFuture::isDone);
        remote.propose(bytes("a")).join();
        waits.forEach(wait -> assertThat(wait).succeedsWithin(Await.PATIENCE).isEqualTo(new byte[1]));
    }

    @Test
    void an_invalid_wait_costs_only_itself() throws IOException {
        ClientPort port = port(TcpOptions.builder());
        assertThatThrownBy(remote(port).awaitChange(bytes("no number"), new byte[0])::join)
                .hasMessageContaining("NumberFormatException");
        Connection connection = raw(port);
        send(connection, new Request(1, Request.Kind.AWAIT, 1, 5, 0, bytes("size")));
        assertThat(text(answer(connection).data())).contains("invalid length of a query");
    }
}

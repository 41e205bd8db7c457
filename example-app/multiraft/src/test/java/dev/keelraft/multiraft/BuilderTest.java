package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static dev.keelraft.multiraft.LocalCluster.insist;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.multiraft.internal.tcp.Transport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each setting has its effect. {@link GuestTest} has the executors and the network. */
class BuilderTest {
    private static final int TLS_HANDSHAKE = 22;

    private final Path directory;

    BuilderTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void with_tls_a_process_begins_each_connection_with_a_handshake() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true);
                ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).tls(SSLContext.getDefault()));
            raft.meet(2, "127.0.0.1:" + peer.getLocalPort());

            try (Socket connection = peer.accept()) {
                assertThat(connection.getInputStream().read()).isEqualTo(TLS_HANDSHAKE);
            }
        }
    }

    @Test
    void a_founder_is_reached_at_its_new_address() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 2, true)) {
            String moved = Ports.reserveAddress();
            cluster.start(1, cluster.builder(1).address(moved));
            cluster.start(2);
            cluster.create(1);

            assertThat(cluster.increment(1)).isOne();
            connectTo(moved);
        }
    }

    @Test
    void a_process_binds_one_address_and_announces_another() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true);
                ServerSocket announced = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String bound = Ports.reserveAddress();
            cluster.start(1);
            cluster.start(
                    2,
                    cluster.builder(2)
                            .address("127.0.0.1:" + announced.getLocalPort())
                            .listen(bound));

            announced.setSoTimeout(1000 * Await.SECONDS);
            announced.accept().close(); // The founder has dialed it.
            connectTo(bound);
        }
    }

    @Test
    void a_process_serves_while_its_own_name_does_not_resolve() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            String bound = Ports.reserveAddress();
            cluster.founders.put(1, "not-yet.invalid:7001");
            cluster.start(1, cluster.builder(1).listen(bound).plaintext());
            cluster.create(1);

            assertThat(cluster.increment(1)).isOne();
            connectTo(bound);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:7001", "[::]:7001", "192.0.2.7:7001", "[2001:db8::7]:7001"})
    void a_port_beyond_the_loopback_is_refused_before_anything_is_stored(String bound) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            assertThatThrownBy(() -> cluster.start(1, cluster.builder(1).listen(bound)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(bound + " is not on the loopback", "tls", "plaintext()");
            assertThat(directory).isEmptyDirectory();
        }
    }

    @Test
    void an_announced_address_beyond_the_loopback_needs_plaintext_but_its_rescue_does_not(@TempDir Path surveys)
            throws Exception {
        String bound = Ports.reserveAddress().replace("127.0.0.1", "localhost");
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft.Builder builder =
                    cluster.builder(1).address("192.0.2.7:7001").listen(bound);
            assertThatThrownBy(() -> cluster.start(1, builder)).hasMessageContaining("192.0.2.7:7001 is not on");

            cluster.start(1, builder.plaintext());
            cluster.create(1);
            cluster.stopAll();

            assertThat(cluster.builder(1).address("192.0.2.7:7001").planRescue(List.of(), surveys))
                    .isNotEmpty();
            assertThatThrownBy(() -> cluster.start(1, builder.tls(SSLContext.getDefault())))
                    .hasMessageContaining("contradict");
            cluster.start(1, cluster.builder(1).address(bound));
        }
    }

    private static void connectTo(String address) throws IOException {
        new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(address.split(":", 2)[1])).close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:7001", "[::]:7001"})
    void only_listen_takes_a_wildcard(String wildcard) {
        MultiRaft.Builder builder = MultiRaft.builder(1, directory, Map.of(1, "127.0.0.1:7001"));

        // A plan checks the settings as an open does, and binds nothing.
        assertThatThrownBy(() -> builder.listen(wildcard).planRescue(List.of(), directory))
                .hasMessageContaining("there is no log");
        assertThatThrownBy(() -> builder.address(wildcard).planRescue(List.of(), directory))
                .hasMessageContaining("Only listen takes a wildcard");
    }

    @Test
    void a_restart_that_cannot_listen_frees_its_directory() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            cluster.start(1);
            cluster.create(7);
            cluster.process(1).close();
            try (ServerSocket taken = Transport.listen(cluster.founders.getOrDefault(1, ""))) {
                assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining(":" + taken.getLocalPort());
            }

            cluster.start(1);
            assertThat(cluster.increment(7)).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"STORE", "ADDRESSES"})
    void a_file_with_invalid_utf_8_is_named(String name) throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            cluster.start(1).started().join();
            cluster.process(1).close();
            Files.write(directory.resolve("process 1").resolve(name), new byte[] {'2', '=', (byte) 0xb1, ':', '7'});

            assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining(name);
        }
    }

    @Test
    void listen_needs_a_port_and_tcp() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            for (String address : List.of("7001", "127.0.0.1", "127.0.0.1:0")) {
                assertThatThrownBy(() -> cluster.builder(1).listen(address))
                        .hasMessageContaining("invalid address '" + address);
            }
            assertThatThrownBy(() -> cluster.start(1, cluster.builder(1).listen("127.0.0.1:7001")))
                    .hasMessageContaining("listen have no effect");
        }
    }

    @Test
    void the_election_timeout_is_ten_ticks_of_the_loop() throws IOException {
        Set<Long> pauses = ConcurrentHashMap.newKeySet();
        ScheduledExecutorService loop = new ScheduledThreadPoolExecutor(1) {
            @Override
            public ScheduledFuture<?> schedule(Runnable job, long delay, TimeUnit unit) {
                pauses.add(unit.toMillis(delay));
                return super.schedule(job, delay, unit);
            }
        };
        ExecutorService blocking = Executors.newCachedThreadPool();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.start(
                    1,
                    cluster.builder(1).electionTimeout(Duration.ofMillis(730)).executors(loop, blocking));
            cluster.create(1);

            assertThat(pauses).containsOnly(0L, 73L);
        } finally {
            loop.shutdownNow();
            blocking.shutdown();
        }
    }

    @Test
    void a_request_beyond_the_open_ones_is_unavailable() throws IOException {
        Counters database = new Counters();
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(30).maxOpenRequests(6), database);
            cluster.create(1);
            database.hook = call -> mayContinue.join();

            List<CompletableFuture<Outcome>> writes =
                    Stream.generate(() -> raft.write(1, INCREMENT)).limit(5).toList();
            raft.status().join();
            mayContinue.complete(true);

            assertThat(writes).map(write -> write.join().kind()).containsExactly(OK, OK, OK, UNAVAILABLE, UNAVAILABLE);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 1, 3", "100000, 4194304, 12"})
    void a_group_takes_a_snapshot_after_so_many_commands_or_bytes(int commands, int bytes, int writes)
            throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            AtomicInteger snapshots = new AtomicInteger();
            cluster.beforeSnapshot = snapshots::incrementAndGet;
            MultiRaft raft = cluster.start(1, cluster.builder(1).snapshotAfter(commands, 16 << 20));
            cluster.create(1);

            for (int i = 0; i < writes; i++) {
                insist(() -> raft.write(1, new byte[bytes]));
            }

            Await.that("it takes a snapshot", () -> snapshots.get() > 0);
        }
    }

    @Test
    void a_database_keeps_its_states_and_is_called_by_its_executor() throws IOException {
        Counters database = new Counters();
        List<String> callers = new CopyOnWriteArrayList<>();
        database.hook = call -> {
            if (call.equals("apply")) {
                callers.add(Thread.currentThread().getName());
            }
        };
        ExecutorService pool = Executors.newSingleThreadExecutor(job -> new Thread(job, "the user's pool"));
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            for (int start = 1; start <= 2; start++) {
                cluster.start(1, cluster.builder(1).databaseExecutor(pool), database);
                cluster.create(1);
                assertThat(cluster.increment(1)).isEqualTo(start);
                cluster.process(1).close();
            }

            assertThat(callers).containsExactly("the user's pool", "the user's pool");
        } finally {
            pool.shutdown();
        }
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.etcd.DirectBackend;
import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.Retention;
import dev.keelraft.example.peer.ConnectionLimit;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@LongRun
class ClientServersTest {
    private final PeriodicTasks tasks = new PeriodicTasks(Thread::new, Throwable::printStackTrace);
    private final ClientServers servers = new ClientServers(Duration.ofSeconds(10), "test", tasks);
    private final DirectBackend backend = new DirectBackend();
    private List<URI> urls = List.of();

    @BeforeEach
    void start() throws IOException, ServerFailure {
        urls = TestCluster.freeUrls(2);
        servers.start(
                ListenAddresses.of("--listen-client-urls", urls),
                backend,
                new MonitorPages(backend, new Measurements(), Duration.ofSeconds(1)),
                new ConnectionLimit("clients", 3),
                Optional.empty(),
                Retention.UNLIMITED,
                EtcdServices.DEFAULT_PROGRESS_INTERVAL);
    }

    @AfterEach
    void stop() {
        tasks.close();
        servers.close(Duration.ofSeconds(5));
    }

    /**
     * Connects, and returns the connection if the server answers the beginning of HTTP/2; returns empty if the
     * server has closed the connection.
     */
    private static Optional<Socket> connect(URI url) throws IOException {
        Socket socket = new Socket(url.getHost(), url.getPort());
        try {
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            if (socket.getInputStream().read() >= 0) {
                return Optional.of(socket);
            }
        } catch (IOException e) {
            // A reset connection also counts as closed.
        }
        socket.close();
        return Optional.empty();
    }

    @Test
    void the_port_for_clients_also_has_the_pages() throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        HttpResponse<String> version = http.send(
                HttpRequest.newBuilder(urls.get(0).resolve("/version")).build(), BodyHandlers.ofString());
        HttpResponse<String> gateway = http.send(
                HttpRequest.newBuilder(urls.get(0).resolve("/v3/kv/put"))
                        .POST(HttpRequest.BodyPublishers.ofString("{}"))
                        .build(),
                BodyHandlers.ofString());

        assertThat(version.body()).startsWith("{\"etcdserver\":\"3.6.");
        assertThat(gateway.statusCode()).isEqualTo(501);
        assertThat(gateway.body()).contains("no JSON gateway");
    }

    @Test
    void connections_beyond_the_limit_are_closed_at_once_and_others_go_on() throws IOException {
        URI first = urls.get(0);
        URI second = urls.get(1);
        try (TestClient client = new TestClient(first)) {
            client.put("a", "1");
            Socket idle = connect(first).orElseThrow();
            Socket other = connect(second).orElseThrow();
            assertThat(connect(first)).isEmpty();
            assertThat(connect(second)).as("the addresses share one limit").isEmpty();
            client.put("a", "2");

            idle.close();
            Await.that("room for another client", () -> {
                try {
                    Optional<Socket> next = connect(second);
                    if (next.isPresent()) {
                        next.get().close();
                    }
                    return next.isPresent();
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
            });
            other.close();
        }
    }
}

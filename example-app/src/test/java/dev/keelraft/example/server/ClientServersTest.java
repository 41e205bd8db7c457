package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.etcd.DirectBackend;
import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.Retention;
import dev.keelraft.example.peer.ConnectionLimit;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClientServersTest {
    private final ClientServers servers = new ClientServers(Duration.ofSeconds(10), "test");
    private List<URI> urls = List.of();

    @BeforeEach
    void start() throws IOException, ServerFailure {
        urls = TestCluster.freeUrls(2);
        servers.start(
                ListenAddresses.of("--listen-client-urls", urls),
                new DirectBackend(),
                new ConnectionLimit("clients", 3),
                Optional.empty(),
                Retention.UNLIMITED,
                EtcdServices.DEFAULT_PROGRESS_INTERVAL);
    }

    @AfterEach
    void stop() {
        servers.close(Duration.ofSeconds(5));
    }

    /**
     * Connects, and returns the connection if the server sends first, as each HTTP/2 server does; returns empty if the
     * server has closed the connection.
     */
    private static Optional<Socket> connect(URI url) throws IOException {
        Socket socket = new Socket(url.getHost(), url.getPort());
        try {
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

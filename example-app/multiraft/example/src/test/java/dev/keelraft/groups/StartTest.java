package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests servers that cannot start, or cannot serve yet. */
class StartTest {
    @TempDir
    private Path directory;

    @Test
    void a_start_that_fails_frees_both_ports_and_stores_nothing() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            for (String address : List.of(servers.addresses.get(0), servers.clientAddresses.get(0))) {
                int port = Integer.parseInt(address.replaceAll(".*:", ""));
                try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                    assertThatThrownBy(() -> servers.start(1))
                            .hasMessageContaining(":" + taken.getLocalPort())
                            .hasMessageContaining(address.equals(servers.addresses.get(0)) ? "--address" : "--clients");
                }
                assertThat(directory).isEmptyDirectory();
            }

            servers.start(1);
            servers.insist(1, "create 7");
        }
    }

    @Test
    void one_port_for_processes_and_clients_is_refused_with_both_flags() throws IOException {
        String address = Ports.reserveAddress();
        List<String> flags =
                List.of("--id=1", "--data=" + directory, "--founders=1=" + address, "--clients=" + address);

        assertThatIOException()
                .isThrownBy(() -> LocalServers.open(flags, group -> new Numbers()))
                .withMessageContainingAll("--founders", "--clients " + address);
    }

    @ParameterizedTest
    @ValueSource(strings = {"99999", "127.0.0.1:65536", "abc", "-1", ""})
    void an_invalid_port_for_clients_is_refused_with_its_flag(String clients) throws IOException {
        List<String> flags = List.of(
                "--id=1", "--data=" + directory, "--founders=1=" + Ports.reserveAddress(), "--clients", clients);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> LocalServers.open(flags, group -> new Numbers()))
                .withMessageStartingWith("invalid --clients '" + clients + "'");
    }

    @ParameterizedTest
    @CsvSource({"0.0.0.0:0, 127.0.0.1:7001", "0, 192.0.2.7:7001"})
    void a_port_beyond_the_loopback_is_refused_with_the_flag_that_allows_it(String clients, String founder) {
        List<String> flags = List.of("--id=1", "--data=" + directory, "--founders=1=" + founder, "--clients", clients);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> LocalServers.open(flags, group -> new Numbers()))
                .withMessageContainingAll("is not on the loopback", "--plaintext");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void with_the_flag_the_server_tries_to_bind_an_address_of_another_machine() {
        List<String> flags =
                List.of("--id=1", "--data=" + directory, "--founders=1=192.0.2.7:7001", "--clients=0", "--plaintext");

        assertThatIOException()
                .isThrownBy(() -> LocalServers.open(flags, group -> new Numbers()))
                .withMessageStartingWith("cannot listen at 192.0.2.7:7001");
    }

    @Test
    void each_spelling_of_the_founders_is_the_same_cluster() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            servers.insist(1, "create 7");
            String port = servers.addresses.get(0).replaceAll(".*:", "");
            for (String founders : List.of("1=" + port, " 1 = :" + port, "1=http://127.0.0.1:" + port + "/")) {
                servers.server(1).close();
                String clients = servers.clientAddresses.get(0);
                servers.start(
                        1,
                        List.of(
                                "--id",
                                "1",
                                "--data",
                                "" + servers.data(1),
                                "--founders",
                                founders,
                                "--clients",
                                clients),
                        group -> new Numbers());

                servers.insist(1, "read 7");
            }
        }
    }

    @Test
    void an_empty_directory_fails_its_probe_until_it_meets_a_founder() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 2)) {
            // Neither process listens where the founders' addresses say.
            List<String> moved = LocalServers.reserveAddresses(2);
            for (int id = 1; id <= 2; id++) {
                List<String> flags = new ArrayList<>(servers.flags(id));
                flags.set(3, "--address=" + moved.get(id - 1));
                servers.start(id, flags, group -> new Numbers());
            }
            assertThat(servers.ask(1, "GET /", "")).startsWith("503 this directory is empty");

            assertThat(servers.ask(1, "POST /", "meet 2 " + moved.get(1))).isEqualTo("200 ok met");

            servers.server(1).raft.started().join();
            assertThat(servers.ask(1, "GET /health", "")).isEqualTo("200 ok");
            assertThat(servers.ask(1, "HEAD /", "")).isEqualTo("200");
            assertThat(servers.ask(1, "GET /", "status")).startsWith("200 ok stores=");
        }
    }

    @Test
    void a_process_that_has_closed_fails_the_probe() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            servers.server(1).raft.close();

            assertThat(servers.ask(1, "GET /", "")).startsWith("503 ");
        }
    }

    @Test
    @LongRun
    void a_state_that_blocks_fails_the_probe_and_its_request() throws IOException {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1, servers.flags(1), group -> {
                released.join();
                return new Numbers();
            });
            servers.server(1).raft.started().join();
            String answer = servers.ask(1, "POST /", "create 7");
            String probe = servers.ask(1, "GET /", "");
            released.complete(true);

            assertThat(answer).startsWith("200 unknown ");
            assertThat(probe).startsWith("503 a call blocks");
            Await.that("the probe succeeds", () -> servers.ask(1, "GET /", "").equals("200 ok"));
        }
    }
}

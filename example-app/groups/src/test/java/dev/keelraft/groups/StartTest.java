package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.groups.host.Host;
import dev.keelraft.groups.transport.Transport;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests servers that cannot start, or cannot serve yet. */
class StartTest {
    @TempDir
    private Path directory;

    @Test
    void a_first_start_that_cannot_listen_stores_nothing() throws IOException {
        try (LocalServers first = new LocalServers(directory, 1);
                ServerSocket taken = Transport.bind(first.addresses.get(0));
                LocalServers second = new LocalServers(directory, 1)) {
            assertThatThrownBy(() -> first.start(1)).hasMessageContaining(":" + taken.getLocalPort());
            assertThat(directory).isEmptyDirectory();

            second.start(1);
            second.insist(1, "create 7");
        }
    }

    @Test
    void a_restart_that_cannot_listen_frees_its_directory() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            servers.insist(1, "create 7");
            servers.server(1).close();
            try (ServerSocket taken = Transport.bind(servers.addresses.get(0))) {
                assertThatThrownBy(() -> servers.start(1)).hasMessageContaining(":" + taken.getLocalPort());
            }

            servers.start(1);
            servers.insist(1, "read 7");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"STORE", "ADDRESSES"})
    void a_file_with_invalid_utf_8_is_named(String name) throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            servers.server(1).close();
            Files.write(servers.data(1).resolve(name), new byte[] {'2', '=', (byte) 0xb1, ':', '7'});

            assertThatThrownBy(() -> servers.start(1)).hasMessageContaining(name);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void an_empty_directory_fails_its_probe_until_it_meets_a_founder(int founders) throws IOException {
        try (LocalServers servers = new LocalServers(directory, founders)) {
            servers.addresses.addAll(0, LocalServers.reserveAddresses(2));
            servers.start(1, 2);
            assertThat(servers.ask(1, "GET /", "")).startsWith("503 this directory is empty");

            assertThat(servers.ask(1, "POST /", "meet 2 " + servers.addresses.get(1) + "\nstatus"))
                    .startsWith("200 ok met\nrefused this directory is empty");

            servers.insist(1, "status");
            assertThat(servers.ask(1, "GET /health", "")).isEqualTo("200 ok");
            assertThat(servers.ask(1, "HEAD /", "")).isEqualTo("200");
            assertThat(servers.ask(1, "GET /", "status")).startsWith("200 ok groups=0");
        }
    }

    @Test
    void a_process_that_stops_fails_the_probe() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            Host host = servers.server(1).host().join();
            host.post(() -> host.handOver(() -> {}));

            assertThat(servers.ask(1, "GET /", "")).isEqualTo("503 the process is stopping");
        }
    }

    @Test
    @LongRun
    void a_loop_that_hangs_fails_the_probe() throws IOException {
        try (LocalServers servers = new LocalServers(directory, 1)) {
            servers.start(1);
            CompletableFuture<Boolean> released = new CompletableFuture<>();
            servers.server(1).host().join().post(released::join);
            String answer = servers.ask(1, "GET /", "");
            released.complete(true);

            assertThat(answer).startsWith("503 the loop has not answered");
            assertThat(servers.ask(1, "GET /", "")).isEqualTo("200 ok");
        }
    }
}

package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "ok added\n", "ok added\nok ad"})
    void a_server_that_ends_in_its_answer_leaves_all_outcomes_unknown(String part) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Client client = new Client(List.of("127.0.0.1:" + server.getLocalPort()), 1);
            var answers = CompletableFuture.supplyAsync(() -> client.post(1, List.of("add 0 0", "add 0 1\n")));
            try (Socket socket = server.accept()) {
                var request = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                assertThat(request.lines().anyMatch("add 0 1"::equals)).isTrue();
                socket.getOutputStream()
                        .write(("HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n" + part).getBytes(UTF_8));
            }

            assertThat(answers.join()).hasSize(2).allMatch(answer -> answer.startsWith("unknown "));
        }
    }
}

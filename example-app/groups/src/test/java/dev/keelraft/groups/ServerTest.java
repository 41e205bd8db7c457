package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.keelraft.map.Endpoint;
import dev.keelraft.map.Flags;
import dev.keelraft.map.Links;
import dev.keelraft.map.Parts;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a server with its threads and its port. It is the only member of its groups. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ServerTest {
    private Flags flags;
    private Server server;

    @BeforeAll
    void start(@TempDir Path directory) {
        HttpServer port = Endpoint.bind("127.0.0.1:0");
        flags = Flags.parse(
                "--id=1",
                "--data=" + directory,
                "--founders=1=" + port.getAddress().getPort());
        server = new Server(flags, port);
    }

    @AfterAll
    void stop() {
        boolean hasFailed = server.failure.isDone();
        server.close();
        assertThat(hasFailed).isFalse();
    }

    private String post(String path, byte[] body) throws IOException {
        Endpoint.Answer answer = Links.call(flags.cluster(), "POST", flags.address() + path, body);
        return answer.status() + " " + new String(answer.body(), UTF_8).strip();
    }

    private String post(String lines) throws IOException {
        return post("/", lines.getBytes(UTF_8));
    }

    @Test
    void the_client_notices_a_write_that_is_not_its_own_and_typed_lines_work() throws IOException {
        Client client = new Client(List.of(flags.address()), 1);
        client.create(0, 1);
        client.write(IntStream.of(0, 0), "");
        assertThat(client.check(1)).isEqualTo(2);

        assertThat(post("\uFEFF ADD\t0  003 a note\r\n\r\nadd 0 3\nadd 0 99999\n"))
                .isEqualTo("200 ok added\nok added\nok not added: add 2 first");
        assertThatThrownBy(() -> client.check(1)).hasMessageContaining("with 'ok all below 2, and 1 more'");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "add 77 1 | 200 refused unknown group 77", "remove 77 | 200 refused unknown group 77",
                        "add 1 | 400 unknown request 'add 1'",
                "read -1 | 400 invalid number '-1'", "create 9999999999999999999 | 400 invalid number",
                        "'' | 400 the body has 0 lines"
            })
    void a_wrong_request_gets_its_cause(String line, String answer) throws IOException {
        assertThat(post(line)).startsWith(answer);
    }

    @Test
    void a_body_with_a_wrong_line_or_beyond_a_limit_has_no_effect() throws IOException {
        assertThat(post("create 5\nadd 5 0 " + "x".repeat(Api.MAX_NOTE_BYTES + 1)))
                .startsWith("400 a note has at most");
        assertThat(post("create 5\n".repeat(Api.MAX_LINES + 1))).startsWith("400 the body has 1001 lines");
        assertThat(post("read 5")).contains("unknown group");
    }

    @Test
    void a_malformed_or_misdirected_packet_is_refused() throws IOException {
        Message message = new Message(MessageType.HEARTBEAT, 2, 1, 9, new Body.Heartbeat(0, new byte[0]));
        byte[] packet = new Packet(2, 1, 1, List.of(new Packet.Raft(0, message), new Packet.Rest(0, 1, 2))).encode();
        assertThat(post("/raft", Parts.join(List.of(packet)))).startsWith("400 a packet of member 2 for member 1");

        for (int part = 0; part < 3; part++) {
            for (int length : new int[] {0, 5, 12, 14}) {
                List<byte[]> parts = Parts.split(packet);
                parts.set(part, Arrays.copyOf(parts.get(part), length));
                assertThat(post("/raft", Parts.join(List.of(Parts.join(parts)))))
                        .startsWith("400 malformed packet");
            }
        }
    }
}

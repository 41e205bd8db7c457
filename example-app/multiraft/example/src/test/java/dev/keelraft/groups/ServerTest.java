package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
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
    private LocalServers servers;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        servers = new LocalServers(directory, 1);
        servers.start(1);
        servers.server(1).raft.started().join();
    }

    @AfterAll
    void stop() {
        boolean hasFailed = servers.server(1).raft.closed().isDone();
        servers.close();
        assertThat(hasFailed).isFalse();
    }

    private String post(String lines) {
        return servers.ask(1, "POST /", lines);
    }

    @Test
    void the_client_notices_a_write_that_is_not_its_own_and_typed_lines_work() {
        Client client = new Client(servers.clientAddresses, 1);
        client.create(0, 1);
        client.write(IntStream.of(0, 0), "");
        assertThat(client.check(1)).isEqualTo(2);

        assertThat(post("\uFEFF ADD\t0  003 a note\r\n\r\nadd 0 3\nadd 0 99999\n"))
                .isEqualTo("200 ok added\nok added\nok not added: add 2 first");
        assertThatThrownBy(() -> client.check(1)).hasMessageContaining("with 'ok all below 2, and 1 more'");
    }

    @Test
    void only_discard_takes_the_last_copy_and_the_group_does_not_return_empty() {
        servers.insist(1, "create 31 1");
        servers.insist(1, "add 31 0");

        assertThat(post("remove 31")).startsWith("200 refused INVALID").contains("call discard");
        assertThat(post("read 31")).isEqualTo("200 ok all below 1, and 0 more");

        assertThat(post("discard 31")).isEqualTo("200 ok removed");
        assertThat(post("create 31 1")).startsWith("200 refused UNAVAILABLE");
    }

    @Test
    void a_deleted_group_leaves_the_list_and_its_id_is_refused() {
        servers.insist(1, "create 42 1");
        assertThat(post("groups")).startsWith("200 ok [").contains("42");

        assertThat(post("delete 42")).isEqualTo("200 ok removed");

        assertThat(post("groups")).startsWith("200 ok [").doesNotContain("42");
        assertThat(post("create 42 1")).startsWith("200 refused INVALID: group 42 was removed");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "add 77 1 | 200 refused NO_MEMBER: unknown group 77",
                "remove 77 | 200 refused NO_MEMBER: unknown group 77",
                "add 1 | 400 no such request 'add 1'",
                "read -1 | 400 invalid number '-1'",
                "create 9999999999999999999 | 400 invalid number",
                "'' | 400 the body has 0 lines",
                "create 8 1, 2 ,x | 400 invalid process 'x'",
                "create 8 99999999999 | 400 invalid process",
                "voters 8 | 400 no such request",
                "voters 8 1,1025 | 400 invalid process '1025'",
                "voters 8 , | 400 invalid process",
                "VOTERS 8 1, 1 | 400 invalid processes '1, 1': name each only once",
                "voters 8 1 7 | 200 refused UNAVAILABLE: unknown process 7",
                "move 8 1 7 | 400 no such request 'move 8 1 7'; post lines of",
                "EMPTY 1 | 200 refused UNAVAILABLE: this process reaches no other",
                "repair 1 | 200 refused UNAVAILABLE: this process reaches no other",
                "replace 1 1 | 200 refused INVALID: process 1 cannot replace itself",
                "empty 4294967297 | 400 invalid process",
                "replace 1 1000 | 400 invalid process",
                "meet 4 nowhere | 400 invalid address 'nowhere'",
                "help me | 400 no such request 'help me'",
                "create 8 1,77 | 200 refused UNAVAILABLE: unknown process 77",
                "meet 1 elsewhere:7004 | 200 refused process 1 is this process",
                "meet 0 7004 | 400 invalid process",
                "meet 4 127.0.0.1:054137 | 400 invalid address"
            })
    void a_wrong_request_gets_its_cause(String line, String answer) {
        assertThat(post(line)).startsWith(answer);
    }

    @Test
    void a_body_with_a_wrong_line_or_beyond_a_limit_has_no_effect() {
        assertThat(post("create 5\nadd 5 0 " + "x".repeat(Api.MAX_NOTE_BYTES + 1)))
                .startsWith("400 a note has at most");
        assertThat(post("create 5\n".repeat(Api.MAX_LINES + 1))).startsWith("400 the body has 1001 lines");
        assertThat(post("create 5" + " ".repeat(Api.MAX_BODY_BYTES))).startsWith("413 the body is over the limit");
        for (String invalid : List.of("meet 9 abc", "meet 9 99999", "meet 9 a b:7009", "create 6 1,1")) {
            assertThat(post("create 5\n" + invalid)).startsWith("400 invalid ");
        }
        assertThat(post("read 5")).contains("unknown group");
    }

    @Test
    void a_client_that_sends_a_huge_body_before_it_reads_gets_the_refusal() {
        assertThat(post("x".repeat(20 << 20))).startsWith("413 the body is over the limit");
    }

    @Test
    void a_request_of_a_web_page_has_no_effect() {
        assertThat(servers.exchange(
                        1, "POST / HTTP/1.0\r\nOrigin: https://example.org\r\nContent-Length: 8\r\n\r\ncreate 4"))
                .startsWith("HTTP/1.1 403 ");
        assertThat(post("read 4")).contains("unknown group");
    }

    @Test
    void a_browser_does_not_take_a_repeated_line_for_a_page() {
        assertThat(servers.exchange(1, "POST / HTTP/1.0\r\nContent-Length: 6\r\n\r\n<html>"))
                .contains("'<html>'")
                .containsIgnoringCase("Content-Type: text/plain; charset=utf-8\r\n")
                .containsIgnoringCase("X-Content-Type-Options: nosniff\r\n");
    }
}

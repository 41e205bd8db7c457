package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.example.Member.Answer;
import dev.keelraft.model.ConfState;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tickets.Tickets;

/** Runs the tutorial's members on real threads, files and sockets. */
class MemberTest {
    private final Map<Integer, Member> members = new TreeMap<>();
    private final List<String> founders = new ArrayList<>();

    private final List<Leadership> leaderships = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
    private final PrintStream standardError = System.err;

    @TempDir
    private Path directory;

    @BeforeEach
    void keepErrors() {
        System.setErr(new PrintStream(errors, true, UTF_8));
    }

    @AfterEach
    void close() {
        members.values().forEach(member -> member.loop.stop()); // Otherwise each would wait for a successor.
        members.values().forEach(Member::close);
        System.setErr(standardError);
        System.err.print(errors.toString(UTF_8));
    }

    @Test
    void a_first_start_must_be_stated_once() throws IOException {
        choosePorts(1);
        assertThatThrownBy(() -> start(1)).hasMessageContainingAll("has no log", "--first-start");
        assertThat(Flags.USAGE).contains("kernel/docs/rescue.md");
        assertThat(directory).isEmptyDirectory();

        start(1, "--first-start");
        assertThat(take(1, "ann")).isEqualTo("1");
        stop(1);
        assertThatThrownBy(() -> start(1, "--first-start")).hasMessageContaining("already has a log");

        start(1);
        assertThat(ticket(1, "ann")).isEqualTo("1");
    }

    @Test
    void a_missing_parent_is_not_created() throws IOException {
        choosePorts(1);
        directory = directory.resolve("unmounted");
        assertThatThrownBy(() -> start(1, "--first-start")).hasMessageContainingAll("unmounted", "is no directory");
        assertThat(directory).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"2=7002, 1 = :7001", "1=7001 ,2=7002\r\n", "1=http://127.0.0.1:7001/,2=127.0.0.1:7002"})
    void founders_as_people_write_them_are_the_same_cluster(String typed) {
        assertThat(Flags.parse("--founders", typed, "--id", " 1", "--data", "d/"))
                .isEqualTo(Flags.parse("--id=1", "--data=d", "--founders=1=7001,2=7002"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --id 3 --data d --founders 1=7001           | neither among the --founders
            --id 1 --data d                             | --founders are needed
            --id 1 --data --founders 1=7001             | --data needs a value
            --id 1 --id 1 --data d --founders 1=7001    | --id is given twice
            --id 1 --data d --founders 1=7001 --port 80 | unknown flag: --port
            --id 1 --data d --founders 7001             | invalid founder '7001'
            --id 1 --data d --founders 1=host           | invalid address 'host'
            --id 1 --data d --founders 1=7001,2=7001    | the same id or address
            --id 1 --data d --founders 1=127.0.0.1:7/x  | invalid address '127.0.0.1:7/x'
            --id 1 --data d --founders 1=db_1:7001      | the character '_'
            --id 1 --data d --founders 1=70001          | invalid address '70001'
            --id x --data d --founders 1=7001           | invalid id 'x'
            --id 2 --data d --founders 1=1 --address b  | invalid address 'b'
            --id 1 --data d --first-start=true          | --first-start takes no value
            """)
    void a_wrong_flag_is_named(String flags, String problem) {
        assertThatThrownBy(() -> Flags.parse(flags.split(" ")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void help_prints_the_flags() {
        PrintStream standardOutput = System.out;
        System.setOut(System.err);
        try {
            Member.run(new Tickets(), new String[] {"--help"}, (member, request) -> new Answer(200, ""));
        } finally {
            System.setOut(standardOutput);
        }
        assertThat(errors.toString(UTF_8)).startsWith("flags: --id");
    }

    @Test
    void an_address_beyond_the_loopback_needs_consent() throws IOException {
        assertThatThrownBy(Flags.parse("--id=1", "--data=d", "--founders=1=192.0.2.1:7001")::ownAddress)
                .hasMessageContaining("--plaintext");
        assertThat(Flags.parse("--id=1", "--data=d", "--founders=1=192.0.2.1:7001", "--plaintext")
                        .ownAddress())
                .hasToString("/192.0.2.1:7001");
        assertThatThrownBy(Flags.parse("--id=1", "--data=d", "--founders=1=1", "--address=0.0.0.0:1")::ownAddress)
                .hasMessageContaining("cannot reach 0.0.0.0:1");
    }

    @Test
    void a_wrong_request_costs_only_itself() throws Exception {
        choosePorts(1);
        Member member = start(1, "--first-start");
        take(1, "ann");

        assertThat(member.write(new byte[0]).status()).isEqualTo(400);
        assertThat(post("/throws").statusCode()).isEqualTo(500);
        assertThat(take(1, "bob")).isEqualTo("2");
    }

    @Test
    void no_error_after_a_write_says_that_nothing_has_changed() throws Exception {
        choosePorts(1);
        start(1, "--first-start");
        take(1, "ann");

        assertThat(post("/check").statusCode()).isEqualTo(400);
        assertThat(post("/empty/check").statusCode()).isEqualTo(400);
        assertThat(ticket(1, "eve")).isEqualTo("0");
        assertThat(post("/write/check").statusCode()).isEqualTo(500);
        assertThat(post("/write/empty").statusCode()).isEqualTo(500);
        assertThat(ticket(1, "eve")).isEqualTo("2");
        assertThat(post("/write-aside/check").statusCode()).isEqualTo(500);
        assertThat(post("/write/empty-aside").statusCode()).isEqualTo(500);
        assertThat(post("/empty-aside/check").statusCode()).isEqualTo(400);
        assertThat(post("/write/refuse").statusCode()).isEqualTo(400);
    }

    @Test
    void an_answer_stays_text() throws Exception {
        choosePorts(1);
        start(1, "--first-start");
        assertThat(post("/page").headers().map())
                .containsEntry("content-type", List.of("text/plain; charset=utf-8"))
                .containsEntry("x-content-type-options", List.of("nosniff"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/raft/packets", "/raft/join", "/%72aft/join"})
    void no_client_reaches_a_route_of_the_members(String path) throws Exception {
        choosePorts(1);
        start(1, "--first-start");
        take(1, "ann");

        HttpResponse<String> answer = post(path);
        assertThat(answer.statusCode()).isEqualTo(403);
        assertThat(answer.body() + answer.headers())
                .doesNotContain(
                        Files.readString(directory.resolve("members.key")).strip());
        assertThat(ticket(1, "eve")).isEqualTo("0");
    }

    @Test
    @LongRun
    void a_member_that_has_lost_its_disk_is_refused_and_replaced() throws IOException {
        choosePorts(3);
        for (int id = 1; id <= 3; id++) {
            start(id, "--first-start");
        }
        for (int i = 1; i <= 12; i++) {
            assertThat(take(1 + i % 3, "n" + i)).isEqualTo("" + i);
        }
        stop(2);
        Files.move(directory.resolve("m2"), directory.resolve("lost"));
        assertThat(start(2, "--first-start").loop.stopped())
                .failsWithin(Await.PATIENCE)
                .withThrowableThat()
                .withMessageContainingAll("member 2 has run with another directory", "new id");
        stop(2);

        Member next = start(1002, "--first-start");
        Await.that(
                "the replacement",
                () -> next.loop
                        .call(node -> node.status().confState())
                        .join()
                        .equals(ConfState.of(List.of(1L, 3L, 1002L))));
        stop(1);
        assertThat(take(1002, "late")).isEqualTo("13");
        assertThat(ticket(1002, "n5")).isEqualTo("5");

        stop(1002);
        Files.move(directory.resolve("m2"), directory.resolve("wiped"));
        Files.move(directory.resolve("lost"), directory.resolve("m2"));
        start(1);
        assertThat(start(2).loop.stopped()).succeedsWithin(Await.PATIENCE).isEqualTo(true);
    }

    @Test
    void a_group_grows_and_a_member_moves() throws IOException {
        choosePorts(1);
        Member first = start(1, "--first-start");
        take(1, "ann");
        start(2, "--first-start", "--address=" + Ports.reserve());
        Await.that("its vote", () -> first.loop.health().members().voters().contains(2L));

        stop(2);
        start(2, "--address=" + Ports.reserve());

        assertThat(take(2, "bob")).isEqualTo("2");
    }

    @Test
    void a_new_member_prints_why_it_is_refused() throws IOException {
        choosePorts(1);
        start(1, "--first-start");

        start(2, "--first-start", "--address=" + Ports.reserve(), "--replaces=7");

        Await.that("the refusal", () -> errors.toString(UTF_8).contains("never had the replaced member 7"));
    }

    @Test
    void a_member_tells_its_health_its_leadership_and_the_index_for_a_local_read() throws Exception {
        choosePorts(1);
        Member member = start(1, "--first-start");
        take(1, "ann");
        Await.that("the health", () -> member.loop.health().problem().isEmpty());

        long index = post("/write").headers().firstValueAsLong("Raft-Index").orElseThrow();

        assertThat(member.query("eve".getBytes(UTF_8), index).body()).asString().isEqualTo("2");
        assertThat(index).isEqualTo(4);
        assertThat(leaderships).hasSize(1);
        assertThat(post("/raft/health").body()).startsWith("ready\n").contains("leader=1");
        member.loop.stop();
        assertThat(post("/raft/health").statusCode()).isEqualTo(503);
    }

    @Test
    void other_founders_are_named() throws IOException {
        choosePorts(1);
        start(1, "--first-start");
        take(1, "ann");
        founders.add("2=" + Ports.reserve());
        start(2, "--first-start");
        Await.that(
                "the refusal",
                () -> errors.toString(UTF_8).matches("(?s).*has --founders 1=[^,]*, and .* has 1=.*,2=.*"));

        stop(1);
        assertThatThrownBy(() -> start(1)).hasMessageContaining("other --founders");
    }

    private void choosePorts(int count) throws IOException {
        for (int id = 1; id <= count; id++) {
            founders.add(id + "=" + Ports.reserve());
        }
    }

    private Member start(int id, String... more) throws IOException {
        List<String> flags = new ArrayList<>(List.of(more));
        flags.addAll(List.of(
                "--id=" + id, "--data=" + directory.resolve("m" + id), "--founders=" + String.join(",", founders)));
        Member.Api api = new Member.Api() {
            @Override
            public Answer serve(Member member, HttpExchange request) throws IOException {
                return MemberTest.serve(member, request);
            }

            @Override
            public void lead(Leadership leadership) {
                leaderships.add(leadership);
            }
        };
        Member member = new Member(
                _ -> new Tickets(),
                Member.OPTIONS,
                Flags.parse(flags.toArray(String[]::new)),
                api,
                new Compaction() {});
        members.put(id, member);
        return member;
    }

    /** Takes each part of the path as one step. */
    private static Answer serve(Member member, HttpExchange request) throws IOException {
        Answer answer = new Answer(200, "<script>");
        for (String step : request.getRequestURI().getPath().split("/", -1)) {
            switch (step) {
                case "throws" -> throw new IllegalStateException("planned failure");
                case "check" -> throw new IllegalArgumentException("planned refusal");
                case "write" -> answer = member.write(request.getRequestBody().readAllBytes());
                case "empty" -> answer = member.write(new byte[0]);
                case "write-aside" ->
                    answer = writeAside(member, request.getRequestBody().readAllBytes());
                case "empty-aside" -> answer = writeAside(member, new byte[0]);
                case "refuse" -> answer = new Answer(400, "the handler's verdict");
                default -> {}
            }
        }
        return answer;
    }

    private static Answer writeAside(Member member, byte[] command) {
        return CompletableFuture.supplyAsync(() -> member.write(command), Thread::startVirtualThread)
                .join();
    }

    private void stop(int id) {
        Objects.requireNonNull(members.remove(id)).close();
    }

    private HttpResponse<String> post(String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + founders.get(0).substring(2) + path);
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(uri)
                                .POST(HttpRequest.BodyPublishers.ofString("take eve"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private String take(int id, String name) {
        return await(() -> Objects.requireNonNull(members.get(id)).write(("take " + name).getBytes(UTF_8)));
    }

    private String ticket(int id, String name) {
        return await(() -> Objects.requireNonNull(members.get(id)).read(name.getBytes(UTF_8)));
    }

    /** Repeats a request until it succeeds. */
    private static String await(Supplier<Answer> request) {
        return Await.value(
                "an answer",
                Duration.ofMillis(50),
                () -> Optional.of(request.get())
                        .filter(answer -> answer.status() == 200)
                        .map(answer -> new String(answer.body(), UTF_8)));
    }
}

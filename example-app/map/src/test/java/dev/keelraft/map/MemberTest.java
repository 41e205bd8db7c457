package dev.keelraft.map;

import static java.net.HttpURLConnection.HTTP_GONE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.keelraft.map.Peer.State;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members with their threads, sockets and files, through HTTP. Each char of a body stands for one byte. */
class MemberTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final Packet GREETING =
            new Packet(new Peer(2, "127.0.0.1:2", 7, State.VOTER), 1, Optional.empty(), new byte[0]);

    @TempDir
    private Path directory;

    private final Map<Long, HttpServer> servers = new TreeMap<>();
    private final List<Member> members = new ArrayList<>();
    private final Queue<String> log = new ConcurrentLinkedQueue<>();

    @AfterEach
    void stop() {
        members.stream().filter(member -> !member.ended.isDone()).forEach(Member::close);
        servers.values().forEach(server -> server.stop(0));
    }

    @Test
    void the_leader_and_the_follower_serve_alike() {
        start(1, 1, 2);
        start(2, 1, 2);
        for (long id = 1; id <= 2; id++) {
            assertThat(ask(id, "PUT /keys/k", "from " + id)).isEqualTo("204 ");
            assertThat(ask(3 - id, "GET /keys/k", "")).isEqualTo("200 from " + id);
            assertThat(askRaw(id, "PUT /keys/Zürich", "raw " + id)).startsWith("HTTP/1.1 204");
            assertThat(ask(3 - id, "GET /keys/Z%C3%BCrich", "")).isEqualTo("200 raw " + id);
            assertThat(askRaw(id, "GET /keys/Köln", "")).endsWith("no such key: K%C3%B6ln\n");
            assertThat(ask(id, "DELETE /members/9", "")).startsWith("404 9 is not a member");
        }
    }

    @Test
    void a_founder_waits_for_the_other_founders_and_says_so() {
        start(1, 1, 2);
        assertThat(ask(1, "GET /members", "")).contains("2 " + address(2) + " EXPECTED");
        assertThat(send(1, "PUT /keys/k", "v").join()).startsWith("503").contains("all founders");
    }

    @Test
    void only_the_first_start_creates_a_log() throws IOException {
        assertThatThrownBy(() -> new Member(flags(1, "1=" + address(1)), server(1), log::add))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("has no log", "add --first-start", "mount its disk");
        assertThat(directory).isEmptyDirectory();

        Member member = start(1, 1);
        ask(1, "PUT /keys/k", "v");
        stop(1, member);
        assertThatThrownBy(() -> start(1, 1)).hasMessageContaining("already has a log: omit --first-start");
        restart(1, 1);
        assertThat(ask(1, "GET /keys/k", "")).isEqualTo("200 v");
    }

    @Test
    void a_founder_with_a_new_directory_ends_and_can_be_replaced() throws IOException {
        start(1, 1, 2, 3);
        start(2, 1, 2, 3);
        Member third = start(3, 1, 2, 3);
        ask(3, "PUT /keys/k", "v");
        stop(3, third);
        Files.move(directory.resolve("3"), directory.resolve("lost"));

        Member wiped = start(3, 1, 2, 3);
        Await.that("the end of the member", wiped.ended::isDone);
        assertThatThrownBy(wiped::close).hasMessageContainingAll("another directory", "remove this member");

        assertThat(ask(1, "DELETE /members/3", "")).matches("(?s)(204|404 3 is not a member).*");
        ask(1, "PUT /members/4", address(4));
        start(4, 1, 2, 3);
        assertThat(ask(4, "GET /keys/k", "")).isEqualTo("200 v");
    }

    @Test
    void a_member_with_another_key_is_refused_until_it_has_the_same() throws IOException {
        start(1, 1, 2);
        Path key = Files.writeString(directory.resolve("key"), "k".repeat(32));
        String founders = founders(1, 2);
        Member second = run(flags(2, founders, "--first-start", "--key", key.toString()));
        Await.that("the cause", () -> log.stream().anyMatch(line -> line.contains("the members have different keys")));
        stop(2, second);

        Files.writeString(
                key, Files.readString(directory.resolve("members.key")).strip() + " \r\n");
        run(flags(2, founders, "--key", key.toString()));
        assertThat(ask(2, "PUT /keys/k", "v")).isEqualTo("204 ");
    }

    @Test
    void a_missing_or_short_key_is_named() throws IOException {
        Path key = directory.resolve("key");
        Flags flags = flags(1, founders(1), "--first-start", "--key=" + key);
        assertThatThrownBy(() -> run(flags)).hasMessageContainingAll("cannot use the key file " + key, "Give --key");
        Files.writeString(key, "secret\n");
        assertThatThrownBy(() -> run(flags)).hasMessageContainingAll("invalid key in " + key, "32 or more");
        assertThat(directory.resolve("1")).doesNotExist();
    }

    @Test
    void only_the_owner_may_have_access_to_the_default_key() throws IOException {
        assumeTrue(directory.getFileSystem().supportedFileAttributeViews().contains("posix"));
        stop(1, start(1, 1));
        Path key = directory.resolve("members.key");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
                .isEqualTo("rw-------");

        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
        assertThatThrownBy(() -> restart(1, 1)).hasMessageContainingAll("chmod 600", "--key");
        run(flags(1, founders(1), "--key", key.toString()));
        assertThat(ask(1, "PUT /keys/k", "v")).isEqualTo("204 ");
    }

    @Test
    void a_client_without_the_key_changes_no_members_at_the_leader_or_at_a_follower() {
        start(1, 1, 2);
        start(2, 1, 2);
        for (long id = 1; id <= 2; id++) {
            for (String request : List.of("PUT /members/3", "DELETE /members/2")) {
                assertThat(askRaw(id, request, address(3)))
                        .startsWith("HTTP/1.1 403")
                        .contains("Map-Key");
            }
        }
        assertThat(ask(1, "GET /members", "")).hasLineCount(2);
    }

    @Test
    void a_stored_value_stays_text() {
        start(1, 1);
        ask(1, "PUT /keys/logo.svg", "<svg onload='alert(1)'/>");
        assertThat(askRaw(1, "GET /keys/logo.svg", ""))
                .containsIgnoringCase("Content-Type: text/plain")
                .containsIgnoringCase("X-Content-Type-Options: nosniff");
    }

    @Test
    void the_log_keeps_a_command_although_its_caller_reuses_the_array() {
        Member member = start(1, 1);
        ask(1, "PUT /keys/k", "v");
        byte[] command = Store.command("k".getBytes(UTF_8), "first".getBytes(UTF_8));
        member.write(command);
        byte[] next = Store.command("k".getBytes(UTF_8), "other".getBytes(UTF_8));
        System.arraycopy(next, 0, command, 0, next.length);

        ask(1, "PUT /members/2", address(2));
        start(2, 1);
        assertThat(ask(2, "GET /keys/k", "")).isEqualTo("200 first");
    }

    @Test
    void odd_keys_and_values_are_kept_and_wrong_requests_are_named() {
        start(1, 1);
        List<String> keys = List.of("a+b", "a%20b", "a/b", "a/b/", "%FF", "%FE", "%00", "%E2%82%AC", "k".repeat(1024));
        keys.forEach(key -> assertThat(ask(1, "PUT /keys/" + key, key)).isEqualTo("204 "));
        for (String value : List.of(" \0\377\r\n", "v".repeat(Api.MAX_VALUE_BYTES))) {
            assertThat(ask(1, "PUT /keys/k", value)).isEqualTo("204 ");
            assertThat(ask(1, "GET /keys/%6B", "")).isEqualTo("200 " + value);
        }
        assertThat(ask(1, "PUT /keys/k", "v".repeat(1 << 20))).startsWith("413 the body is over the limit of 65536");
        assertThat(ask(1, "PUT /keys/" + "k".repeat(1025), "")).startsWith("400 the key has 1025 bytes");
        assertThat(ask(1, "PUT /keys/k?value=1", "")).startsWith("400 unexpected query");
        assertThat(ask(1, "PUT /keys/k", "")).startsWith("400 the value is empty");
        assertThat(ask(1, "GET /keys/absent", "")).startsWith("404 no such key: absent");
        for (String request : List.of("GET /", "PUT /k", "PUT /keys/", "POST /keys/k", "PUT /members")) {
            assertThat(ask(1, request, "")).startsWith("400 unknown request " + request);
        }
        assertThat(ask(1, "PUT /members/two", address(2))).startsWith("400 invalid id 'two'");
        assertThat(ask(1, "PUT /members/2", "")).startsWith("400 invalid address ''");
        assertThat(ask(1, "PUT /members/2", address(1))).startsWith("409 member 1 has the address");
        assertThat(ask(1, "PUT /members/1", address(2))).startsWith("409 member 1 is already a voter");
        assertThat(ask(1, "DELETE /members/1", "")).startsWith("409 member 1 is the last voter");
        keys.forEach(key -> assertThat(ask(1, "GET /keys/" + key, "")).isEqualTo("200 " + key));
    }

    @Test
    void head_gets_the_status_and_the_length_of_get() {
        start(1, 1);
        ask(1, "PUT /keys/k", "value");
        assertThat(askRaw(1, "HEAD /keys/k", ""))
                .startsWith("HTTP/1.1 200")
                .containsIgnoringCase("Content-Length: 5\r\n")
                .endsWith("\r\n\r\n");
        assertThat(ask(1, "HEAD /keys/absent", "")).isEqualTo("404 ");
        assertThat(ask(1, "HEAD /members", "")).isEqualTo("200 ");
    }

    @Test
    void an_address_of_another_cluster_member_or_program_is_named_and_harms_neither_side() {
        start(1, 1);
        start(2, 2);
        start(9, 1);
        server(3).createContext("/", exchange -> {
            exchange.getRequestBody().close();
            exchange.sendResponseHeaders(HTTP_GONE, -1);
            exchange.close();
        });
        server(3).start();
        ask(1, "PUT /members/2", address(2));
        ask(1, "PUT /members/3", address(3));
        ask(1, "PUT /members/4", address(9));
        for (String words : List.of("--founders are 2=" + address(2), "another program", "address of member 9")) {
            Await.that(words, () -> log.stream().anyMatch(line -> line.contains(words)));
        }
        assertThat(ask(1, "PUT /keys/k", "v")).isEqualTo("204 ");
        assertThat(ask(2, "GET /keys/k", "")).startsWith("404");
    }

    @Test
    void clients_over_the_limit_are_refused_at_once() {
        Member member = start(1, 1);
        ask(1, "PUT /keys/k", "v");
        Semaphore stall = new Semaphore(0);
        member.ask((replica, result) -> {
            result.complete(true);
            stall.acquireUninterruptibly();
        });
        try {
            var answers = Stream.generate(() -> send(1, "GET /keys/k", ""))
                    .limit(2L * Api.MAX_CLIENTS)
                    .toList();
            Await.that(
                    "a refusal",
                    () -> answers.stream().anyMatch(answer -> answer.getNow("").contains("overloaded")));
        } finally {
            stall.release();
        }
        assertThat(ask(1, "GET /keys/k", "")).isEqualTo("200 v");
    }

    @Test
    void a_packet_with_any_damaged_byte_is_refused() {
        for (int i = 0; i < GREETING.encode().length; i++) {
            byte[] bytes = GREETING.encode();
            byte[] cut = Arrays.copyOf(bytes, i);
            bytes[i] = (byte) ~bytes[i];
            assertThatThrownBy(() -> Packet.decode(cut)).hasMessageContaining("damaged data");
            assertThatThrownBy(() -> Packet.decode(bytes)).hasMessageContaining("damaged data");
        }
    }

    @Test
    void a_peer_that_reads_nothing_fills_only_its_own_queue() {
        try (Links network = new Links(new ClusterKey("cluster", "secret"), input -> {}, log::add)) {
            assertThat(Stream.generate(() -> network.offer(address(1), GREETING))
                            .limit(3L * Links.MAX_QUEUED_PACKETS))
                    .startsWith(true)
                    .contains(false);
            assertThat(network.offer(address(3), new Packet(GREETING.sender(), 3, Optional.empty(), new byte[0])))
                    .isTrue();
        }
    }

    @Test
    void a_file_that_cannot_be_deleted_costs_one_warning() throws IOException {
        Member member = start(1, 1);
        ask(1, "PUT /keys/k", "v");
        Path snapshots = directory.resolve("1/raft/snap");
        Files.createDirectories(snapshots.resolve("lost+found/inner"));
        for (int i = 0; i < 56; i++) { // three snapshots
            assertThat(ask(1, "PUT /keys/k", "v".repeat(Api.MAX_VALUE_BYTES))).isEqualTo("204 ");
        }
        member.close();
        assertThat(snapshots.toFile().list()).contains("1-3.snap").doesNotContain("1-1.snap");
        assertThat(log).filteredOn(line -> line.contains("lost+found")).hasSize(1);
    }

    @Test
    void a_port_in_use_is_named() {
        assertThatThrownBy(() -> Endpoint.bind(server(1).getAddress()))
                .hasMessageContaining("cannot listen at " + address(1));
    }

    @Test
    void a_member_with_the_directory_of_another_refuses_requests_and_frees_its_port() throws IOException {
        start(1, 1, 2).close();
        Files.move(directory.resolve("1"), directory.resolve("2"));
        Member member = restart(2, 1, 2);
        assertThatThrownBy(member::close).hasMessageContaining("first started with --id 1, not 2");
        assertThatThrownBy(() -> member.read(new byte[1])).hasMessageContaining("stopped");
        Endpoint.bind(server(2).getAddress()).stop(0);
    }

    @Test
    void a_member_with_corrected_founders_is_told_to_use_an_empty_directory() {
        stop(1, start(1, 1, 3));
        assertThatThrownBy(restart(1, 1, 2)::close)
                .hasMessageContainingAll("other --founders", "If the first start was wrong", "empty directory");
    }

    @Test
    void a_key_as_an_editor_saves_it_works_or_its_first_invalid_byte_is_named() throws IOException {
        Path key = directory.resolve("key");
        Flags flags = flags(1, founders(1), "--first-start", "--key=" + key);
        Files.writeString(key, "k".repeat(40), UTF_16);
        assertThatThrownBy(() -> run(flags)).hasMessageContainingAll("invalid key in " + key, "0xFE", "ASCII");
        Files.writeString(key, "k".repeat(40) + "\u00A0");
        assertThatThrownBy(() -> run(flags)).hasMessageContaining("0xC2");

        Files.writeString(key, "\uFEFF" + "k".repeat(40) + "\r\n");
        assertThat(ClusterKey.load(flags).is("k".repeat(40))).isTrue();
    }

    @Test
    void no_error_after_a_write_says_that_nothing_has_changed() {
        Api.Routes routes = (member, _, path, body) -> {
            Refusal.require(body.length > 0, "before the write");
            Runnable write = () -> member.write(Store.command(body, body));
            if (path.endsWith("/aside")) {
                CompletableFuture.runAsync(write, Thread::startVirtualThread).join();
            } else {
                write.run();
            }
            Refusal.require(!path.startsWith("/invalid"), "after the write");
            if (path.startsWith("/later")) {
                member.remove(1);
            }
            Keys.checkStored(path.startsWith("/full") ? body : new byte[0]);
            throw path.equals("/busy") ? Refusal.tryAgain("busy") : Refusal.notLeader(Optional.of(address(1)));
        };
        members.add(new Member(flags(1, founders(1), "--first-start"), server(1), new Store(), routes, log::add));

        assertThat(ask(1, "PUT /invalid", "")).startsWith("400 before the write");
        assertThat(ask(1, "PUT /invalid", "k")).startsWith("500").contains("after the write");
        assertThat(ask(1, "PUT /invalid/aside", "k")).startsWith("500").contains("after the write");
        assertThat(ask(1, "PUT /invalid/aside", "")).startsWith("400 before the write");
        assertThat(ask(1, "PUT /later", "k")).startsWith("500").contains("after a write");
        assertThat(ask(1, "PUT /full/aside", "k")).startsWith("507");
        assertThat(send(1, "PUT /busy", "k").join()).startsWith("500").contains("busy");
        assertThat(send(1, "PUT /elsewhere", "k").join()).startsWith("500");
    }

    @Test
    void a_write_with_a_method_that_cannot_be_forwarded_names_the_method() {
        Api.Routes routes =
                (member, _, _, _) -> new Endpoint.Answer(200, member.write(Store.command(new byte[1], new byte[1])));
        for (long id = 1; id <= 2; id++) {
            members.add(
                    new Member(flags(id, founders(1, 2), "--first-start"), server(id), new Store(), routes, log::add));
        }
        Await.that(
                "the refusal of the follower",
                () -> Stream.of(1, 2)
                        .anyMatch(id -> ask(id, "PATCH /next", "").startsWith("405 cannot forward PATCH")));
    }

    private Member start(long id, long... founders) {
        return run(flags(id, founders(founders), "--first-start"));
    }

    private Member restart(long id, long... founders) {
        return run(flags(id, founders(founders)));
    }

    private Member run(Flags flags) {
        Member member = new Member(flags, server(flags.id()), log::add);
        members.add(member);
        return member;
    }

    /** Keeps the port for the next start. */
    private void stop(long id, Member member) {
        member.close();
        servers.put(id, Endpoint.bind(server(id).getAddress()));
    }

    private Flags flags(long id, String founders, String... more) {
        Stream<String> usual = Stream.of(
                "--id=" + id,
                "--data=" + directory.resolve("" + id),
                "--address=" + address(id),
                "--founders=" + founders);
        return Flags.parse(Stream.concat(usual, Stream.of(more)).toArray(String[]::new));
    }

    private String founders(long... ids) {
        return Arrays.stream(ids).mapToObj(id -> id + "=" + address(id)).collect(Collectors.joining(","));
    }

    private String key() {
        try {
            return Files.readString(directory.resolve("members.key")).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private HttpServer server(long id) {
        return servers.computeIfAbsent(id, _ -> Endpoint.bind(Endpoint.resolve("127.0.0.1:0")));
    }

    private String address(long id) {
        return "127.0.0.1:" + server(id).getAddress().getPort();
    }

    /** Returns the status and the body of the first answer that is final. */
    private String ask(long id, String request, String body) {
        return Await.value(
                request,
                PAUSE,
                () -> Optional.of(send(id, request, body).join())
                        .filter(answer -> !answer.startsWith("503") && !answer.startsWith("504")));
    }

    /** Returns the whole final answer to a request in UTF-8, which has no key. The JDK's client would escape the path. */
    private String askRaw(long id, String line, String body) {
        String request = line + " HTTP/1.0\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        return Await.value(line, PAUSE, () -> {
            try (Socket socket = new Socket()) {
                socket.connect(server(id).getAddress());
                socket.getOutputStream().write(request.getBytes(UTF_8));
                return Optional.of(new String(socket.getInputStream().readAllBytes(), UTF_8))
                        .filter(answer -> !answer.matches("(?s)HTTP/1.1 50[34].*"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private CompletableFuture<String> send(long id, String line, String body) {
        String[] words = line.split(" ", 2);
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address(id) + words[1]))
                .header("Map-Key", words[1].startsWith("/members/") ? key() : "none")
                .method(words[0], HttpRequest.BodyPublishers.ofString(body, ISO_8859_1))
                .build();
        return CLIENT.sendAsync(request, HttpResponse.BodyHandlers.ofString(ISO_8859_1))
                .thenApply(response -> response.statusCode() + " " + response.body());
    }
}

package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.keelraft.loop.example.Member.Answer;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the requests between members. Member 1 has a port, and another program has the port of member 2. */
class LinksTest {
    private static final String KEY = "0123456789-the-key";

    private final HttpServer member =
            HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    private final HttpServer stranger =
            HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    private final List<Headers> seenByStranger = new CopyOnWriteArrayList<>();
    private final List<String> seenByMember = new CopyOnWriteArrayList<>();
    private final Path keyFile;
    private final Flags flags;
    private final Links links;

    LinksTest(@TempDir Path directory) throws IOException {
        keyFile = Files.writeString(directory.resolve("members.key"), KEY);
        flags = Flags.parse(
                "--id=1",
                "--data=" + directory.resolve("m1"),
                "--founders=1=" + member.getAddress().getPort() + ",2="
                        + stranger.getAddress().getPort());
        links = new Links(flags);
        member.createContext(
                "/",
                request -> reply(request, links.serve(request, body -> {
                    seenByMember.add(new String(body, UTF_8));
                    return new Answer(200, "");
                })));
        stranger.createContext("/", request -> {
            seenByStranger.add(request.getRequestHeaders());
            reply(request, new Answer(200, "welcome"));
        });
        member.start();
        stranger.start();
    }

    @AfterEach
    void stop() {
        member.stop(0);
        stranger.stop(0);
    }

    @Test
    void another_program_gets_no_key() {
        post(links, 2, "take ann");
        assertThat(seenByStranger.getFirst().entrySet()).asString().doesNotContain(KEY);
    }

    @Test
    void a_proof_fits_only_its_receiver_and_its_body() throws Exception {
        post(links, 2, "take ann");
        assertThat(statusAtMember(
                        "take ann", "Member-Proof", seenByStranger.getFirst().getFirst("Member-Proof")))
                .isEqualTo(403);

        String proof = new MembersKey(keyFile)
                .prove(flags.cluster() + " " + flags.address() + " /raft/join", "take ann".getBytes(UTF_8));
        assertThat(statusAtMember("take ann", "Member-Proof", proof)).isEqualTo(200);
        assertThat(statusAtMember("take eve", "Member-Proof", proof)).isEqualTo(403);
    }

    @Test
    void a_full_common_pool_delays_no_request() {
        int threads = ForkJoinPool.getCommonPoolParallelism();
        Semaphore begun = new Semaphore(0);
        Semaphore end = new Semaphore(0);
        try {
            for (int i = 0; i < threads; i++) {
                var _ = CompletableFuture.runAsync(() -> {
                    begun.release();
                    end.acquireUninterruptibly();
                });
            }
            begun.acquireUninterruptibly(threads);

            for (int packet = 1; packet <= 2; packet++) {
                int sent = packet;
                links.send(2, addressOf(2), new byte[] {1});
                Await.that("packet " + sent, () -> seenByStranger.size() == sent);
            }
        } finally {
            end.release(threads);
        }
    }

    @Test
    void a_key_as_an_editor_saves_it_works_or_its_first_invalid_byte_is_named() throws IOException {
        Files.writeString(keyFile, "\uFEFF" + KEY + " \r\n");
        post(new Links(flags), 1, "take ann");
        assertThat(seenByMember).containsExactly("take ann");

        Files.writeString(keyFile, KEY, UTF_16);
        assertThatThrownBy(() -> new Links(flags)).hasMessageContainingAll(keyFile.toString(), "ASCII", "0xFE");
        Files.writeString(keyFile, KEY + "\n" + KEY);
        assertThatThrownBy(() -> new Links(flags)).hasMessageContainingAll("one word", "0x0A");
    }

    private void post(Links from, long to, String body) {
        from.post(addressOf(to), "/raft/join", body.getBytes(UTF_8));
    }

    private String addressOf(long id) {
        return Objects.requireNonNull(flags.founders().get(id));
    }

    private int statusAtMember(String body, String header, String value) throws Exception {
        URI uri = URI.create("http://" + flags.address() + "/raft/join");
        HttpRequest request = HttpRequest.newBuilder(uri)
                .headers("Founders", flags.cluster(), header, value)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return client.send(request, BodyHandlers.discarding()).statusCode();
        }
    }

    private static void reply(HttpExchange request, Answer answer) throws IOException {
        try (request) {
            request.sendResponseHeaders(answer.status(), answer.body().length > 0 ? answer.body().length : -1);
            request.getResponseBody().write(answer.body());
        }
    }
}

package dev.keelraft.wal.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.loop.Transport;
import dev.keelraft.wal.example.Member.Answer;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The transport: posts packets and requests to other members. They prove themselves with the key in the file {@code members.key}. */
final class Links implements Transport {
    private static final int MAX_WAITING_BYTES = 16 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<Long, Link> links = new ConcurrentHashMap<>();
    private final Flags flags;
    private final String key;

    /** Members whose directories are in one folder share the file. The first one creates it, for its owner alone. */
    Links(Flags flags) throws IOException {
        this.flags = flags;
        Path file = flags.data().resolveSibling("members.key");
        if (Files.notExists(file)) {
            Path drawn = Files.writeString(Files.createTempFile(file.getParent(), "key", ""), UUID.randomUUID() + "\n");
            try {
                Files.createLink(file, drawn);
            } catch (FileAlreadyExistsException anotherWasFirst) {
                // Its key counts.
            }
            Files.delete(drawn);
        }
        key = Files.readString(file).strip();
        Flags.require(key.matches("\\p{Graph}{16,}"), file + " must have one word of at least 16 characters");
    }

    boolean isFromMember(HttpExchange request) {
        String theirs = String.valueOf(request.getRequestHeaders().getFirst("Member-Key"));
        return MessageDigest.isEqual(key.getBytes(UTF_8), theirs.getBytes(UTF_8));
    }

    /** Returns the member's answer. Otherwise the status is 503 if the request has not left, or else 504. */
    CompletableFuture<Answer> post(long member, String path, byte[] body) {
        HttpRequest request = HttpRequest.newBuilder(flags.uriOf(member, path))
                .headers("Member-Key", key, "Founders", flags.cluster())
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                .build();
        return http.sendAsync(request, BodyHandlers.ofByteArray())
                .thenApply(answer -> new Answer(answer.statusCode(), answer.body()))
                .exceptionally(e ->
                        new Answer(e.getCause() instanceof ConnectException ? 503 : 504, "no answer: " + e.getCause()));
    }

    @Override
    public void send(long member, byte[] packet) {
        links.computeIfAbsent(member, Link::new).add(packet);
    }

    /** Passes on each packet of a request. */
    static void receive(InputStream body, Consumer<byte[]> packets) throws IOException {
        DataInputStream in = new DataInputStream(body);
        for (int length = in.readInt(); length > 0; length = in.readInt()) {
            packets.accept(in.readNBytes(length));
        }
    }

    /** Has one request open. The next one takes all packets that have waited meanwhile, each after its length. */
    private final class Link {
        private final long member;
        private ByteArrayOutputStream waiting = new ByteArrayOutputStream();
        private boolean isPosting;
        private int lastStatus = 200;

        Link(long member) {
            this.member = member;
        }

        synchronized void add(byte[] packet) {
            if (waiting.size() < MAX_WAITING_BYTES) {
                waiting.writeBytes(ByteBuffer.allocate(4).putInt(packet.length).array());
                waiting.writeBytes(packet);
                maybePost();
            }
        }

        private void maybePost() {
            if (!isPosting && waiting.size() > 0) {
                isPosting = true;
                waiting.writeBytes(new byte[4]);
                var _ = post(member, "/raft/packets", waiting.toByteArray()).thenAcceptAsync(this::posted);
                waiting = new ByteArrayOutputStream();
            }
        }

        private synchronized void posted(Answer answer) {
            if (answer.status() != lastStatus) {
                System.err.println("member " + member + ": " + new String(answer.body(), UTF_8));
            }
            lastStatus = answer.status();
            isPosting = false;
            maybePost();
        }
    }
}

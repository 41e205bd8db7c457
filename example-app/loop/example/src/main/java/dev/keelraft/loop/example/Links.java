package dev.keelraft.loop.example;

import com.sun.net.httpserver.HttpExchange;
import dev.keelraft.loop.Transport;
import dev.keelraft.loop.example.Member.Answer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** The transport: posts packets to other members. Each request has a proof of the {@link MembersKey}. An answer is only printed. */
final class Links implements Transport.ByAddress {
    private static final int MAX_WAITING_BYTES = 16 << 20;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<String, Link> links = new ConcurrentHashMap<>();
    private final Map<String, String> lastAnswers = new ConcurrentHashMap<>();
    private final Flags flags;
    private final MembersKey key;

    Links(Flags flags) throws IOException {
        this.flags = flags;
        key = new MembersKey(flags.data().resolveSibling("members.key"));
    }

    /** Lets the service answer a request, with its body, if a member has sent it. */
    Answer serve(HttpExchange request, Function<byte[], Answer> service) throws IOException {
        String path = request.getRequestURI().getPath();
        String proof = header(request, "Member-Proof");
        String founders = header(request, "Founders");
        String subject = subject(founders, flags.address(), path);
        boolean hasProof = key.hasMade(proof, subject, header(request, "Content-Length"));
        byte[] body = hasProof ? request.getRequestBody().readAllBytes() : new byte[0];
        if (!hasProof || !MembersKey.isEqual(key.prove(subject, body), proof)) {
            return new Answer(
                    403,
                    "only members may use " + path + " at " + flags.address()
                            + ": give all of them the same file members.key");
        }
        return founders.equals(flags.cluster())
                ? service.apply(body)
                : new Answer(409, "has --founders " + flags.cluster() + ", and the sender has " + founders);
    }

    private static String header(HttpExchange request, String name) {
        return Objects.toString(request.getRequestHeaders().getFirst(name), "");
    }

    /** Names the receiver, so that a stranger at its address cannot pass the request to another member. */
    private static String subject(String founders, String address, String path) {
        return founders + " " + address + " " + path;
    }

    /** Waits for the answer, and prints it if it differs from the last one. */
    void post(String address, String path, byte[] body) {
        String proof = key.prove(subject(flags.cluster(), address, path), body);
        String answer;
        try {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                    .headers("Member-Proof", proof, "Founders", flags.cluster())
                    .timeout(Duration.ofSeconds(10))
                    .POST(HttpRequest.BodyPublishers.ofByteArray(body))
                    .build();
            answer = http.send(request, BodyHandlers.limiting(BodyHandlers.ofString(), 4096))
                    .body();
        } catch (IOException | InterruptedException | IllegalArgumentException e) {
            answer = "no answer: " + e;
        }
        if (!answer.equals(lastAnswers.put(address + path, answer))) {
            System.err.println(address + path + ": " + answer.replaceAll("\\p{Cntrl}", " "));
        }
    }

    @Override
    public void send(long member, String address, byte[] packet) {
        links.computeIfAbsent(address, Link::new).add(packet);
    }

    /** Passes on each packet of a request. */
    static Answer receive(byte[] body, Consumer<byte[]> packets) {
        for (ByteBuffer in = ByteBuffer.wrap(body); in.hasRemaining(); ) {
            byte[] packet = new byte[in.getInt()];
            in.get(packet);
            packets.accept(packet);
        }
        return new Answer(200, "answers");
    }

    /** Has one request open. The next one takes all packets that have waited meanwhile, each after its length. */
    private final class Link {
        private final String address;
        private ByteArrayOutputStream waiting = new ByteArrayOutputStream();
        private boolean isPosting;

        Link(String address) {
            this.address = address;
        }

        synchronized void add(byte[] packet) {
            if (waiting.size() < MAX_WAITING_BYTES) {
                waiting.writeBytes(ByteBuffer.allocate(4).putInt(packet.length).array());
                waiting.writeBytes(packet);
            }
            if (!isPosting) {
                isPosting = true;
                Thread.startVirtualThread(() -> {
                    for (byte[] body = take(); body.length > 0; body = take()) {
                        post(address, "/raft/packets", body);
                    }
                });
            }
        }

        private synchronized byte[] take() {
            byte[] body = waiting.toByteArray();
            waiting = new ByteArrayOutputStream();
            isPosting = body.length > 0;
            return body;
        }
    }
}

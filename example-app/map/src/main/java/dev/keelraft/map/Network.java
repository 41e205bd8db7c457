package dev.keelraft.map;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.map.Api.Answer;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Posts packets to the {@link Api} of other members, with one thread for each, so that a slow one delays no other. */
final class Network implements Replica.Transport, AutoCloseable {
    static final int MAX_QUEUED_PACKETS = 1024;
    private static final int TIMEOUT_MILLIS = (Member.TIMEOUT_SECONDS + 1) * 1000;

    private record Outgoing(String address, Packet packet) {}

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<Long, BlockingQueue<Outgoing>> outboxes = new HashMap<>();
    private final String cluster;
    private final Consumer<Member.Input> inbox;
    private final Consumer<String> log;

    Network(String cluster, Consumer<Member.Input> inbox, Consumer<String> log) {
        this.cluster = cluster;
        this.inbox = inbox;
        this.log = log;
    }

    @Override
    public boolean offer(String address, Packet packet) {
        return outboxes.computeIfAbsent(packet.to(), this::newOutbox).offer(new Outgoing(address, packet));
    }

    private BlockingQueue<Outgoing> newOutbox(long id) {
        BlockingQueue<Outgoing> outbox = new ArrayBlockingQueue<>(MAX_QUEUED_PACKETS);
        threads.execute(() -> drain(id, outbox));
        return outbox;
    }

    private void drain(long id, BlockingQueue<Outgoing> outbox) {
        Optional<String> lastProblem = Optional.empty();
        try {
            while (true) {
                List<Outgoing> batch = new ArrayList<>(List.of(outbox.take()));
                outbox.drainTo(batch);
                String address = batch.get(batch.size() - 1).address();
                List<Packet> packets = batch.stream().map(Outgoing::packet).toList();
                Optional<String> problem = post(address, packets);
                inbox.accept(replica -> packets.forEach(packet -> replica.sent(packet, problem.isEmpty())));
                if (!problem.equals(lastProblem)) {
                    log.accept("member " + id + " at " + address + " " + problem.orElse("answers"));
                }
                lastProblem = problem;
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the problem, if the packets may not have arrived. The kernel sends again what it still needs. */
    private Optional<String> post(String address, List<Packet> packets) {
        try {
            byte[] body = Parts.join(packets.stream().map(Packet::encode).toList());
            Answer answer = call("POST", address + "/raft", body);
            if (answer.status() == HTTP_NO_CONTENT) {
                return Optional.empty();
            }
            Refusal refusal = new Refusal(answer.status(), new String(answer.body(), UTF_8).strip());
            inbox.accept(replica -> replica.refused(refusal));
            return Optional.of("refuses: " + refusal.getMessage());
        } catch (IOException e) {
            return Optional.of("does not answer: " + e.getMessage());
        }
    }

    /** Sends one request to another member. Any thread may call this. */
    Answer call(String method, String target, byte[] body) throws IOException {
        var http = (HttpURLConnection) URI.create("http://" + target).toURL().openConnection(Proxy.NO_PROXY);
        http.setRequestMethod(method);
        http.setRequestProperty(Api.CLUSTER_HEADER, cluster);
        http.setConnectTimeout(TIMEOUT_MILLIS);
        http.setReadTimeout(TIMEOUT_MILLIS);
        http.setInstanceFollowRedirects(false);
        http.setDoOutput(true);
        if (!method.equals("POST")) { // Otherwise the JDK may send the request twice, which only packets allow.
            http.setFixedLengthStreamingMode(body.length);
        }
        http.getOutputStream().write(body);
        int status = http.getResponseCode();
        try (InputStream in = status < HTTP_BAD_REQUEST ? http.getInputStream() : http.getErrorStream()) {
            if (http.getHeaderField(Api.CLUSTER_HEADER) == null) {
                throw new IOException("another program has this address");
            }
            return new Answer(status, in == null ? new byte[0] : in.readAllBytes());
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}

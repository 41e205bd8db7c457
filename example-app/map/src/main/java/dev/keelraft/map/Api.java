package dev.keelraft.map;

import static dev.keelraft.map.Refusal.require;
import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_ENTITY_TOO_LARGE;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_GATEWAY_TIMEOUT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/** Serves clients and other members over HTTP, with one thread for each request. All callers are trusted. */
final class Api implements AutoCloseable {
    /** Carries the founders, in each request of a member and in each answer. */
    static final String CLUSTER_HEADER = "Map-Founders";

    static final int MAX_KEY_BYTES = 1024;
    static final int MAX_VALUE_BYTES = 64 << 10;
    static final int MAX_CLIENTS = 128;
    private static final int MAX_BATCH_BYTES = 128 << 20; // a snapshot, and all that the kernel has in flight

    record Answer(int status, byte[] body) {
        static final Answer DONE = new Answer(HTTP_NO_CONTENT, new byte[0]);

        Answer(int status, String text) {
            this(status, (text + "\n").getBytes(UTF_8));
        }
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Semaphore clients = new Semaphore(MAX_CLIENTS);
    private final HttpServer server;
    private final String cluster;
    private final Member member;
    private final Network network;

    Api(HttpServer server, String cluster, Member member, Network network) {
        this.server = server;
        this.cluster = cluster;
        this.member = member;
        this.network = network;
    }

    static HttpServer bind(String address) {
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("sun.net.httpserver.maxReqTime", "30"); // seconds for a caller to send its request
        System.setProperty("sun.net.httpserver.drainAmount", "" + MAX_BATCH_BYTES); // lets a refused caller finish
        URI uri = URI.create("http://" + address);
        try {
            return HttpServer.create(new InetSocketAddress(uri.getHost(), uri.getPort()), 8 * MAX_CLIENTS);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot listen at " + address + ": " + e.getMessage(), e);
        }
    }

    void start() {
        server.createContext("/", this::handle);
        server.setExecutor(threads);
        server.start();
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            Answer answer = answer(exchange);
            exchange.getResponseHeaders().set(CLUSTER_HEADER, cluster);
            int length = answer.body().length;
            if (exchange.getRequestMethod().equals("HEAD")) {
                exchange.getResponseHeaders().set("Content-Length", Integer.toString(length));
                length = 0;
            }
            exchange.sendResponseHeaders(answer.status(), length == 0 ? -1 : length);
            if (length > 0) {
                exchange.getResponseBody().write(answer.body());
            }
        }
    }

    private Answer answer(HttpExchange exchange) {
        try {
            String theirs = exchange.getRequestHeaders().getFirst(CLUSTER_HEADER);
            if (theirs != null && !theirs.equals(cluster)) {
                throw new Refusal(HTTP_FORBIDDEN, "another cluster: its --founders are " + cluster + ", not " + theirs);
            }
            boolean isRaft =
                    theirs != null && exchange.getRequestURI().getPath().equals("/raft");
            return isRaft ? receive(body(exchange, MAX_BATCH_BYTES)) : serveClient(exchange, theirs != null);
        } catch (Refusal e) {
            return new Answer(e.status, String.valueOf(e.getMessage()));
        } catch (IllegalArgumentException e) {
            return new Answer(HTTP_BAD_REQUEST, String.valueOf(e.getMessage()));
        } catch (ConnectException e) {
            return new Answer(HTTP_UNAVAILABLE, "the leader is unreachable; try again");
        } catch (IOException | CompletionException e) {
            return new Answer(HTTP_GATEWAY_TIMEOUT, "no answer from a majority; a change may still take effect");
        }
    }

    private Answer receive(byte[] body) {
        List<Packet> packets = Parts.split(body).stream().map(Packet::decode).toList();
        return member.ask((replica, result) -> {
            for (Packet packet : packets) {
                replica.receive(packet);
            }
            result.complete(Answer.DONE);
        });
    }

    /** Limits the clients, so that they cannot crowd out the members. Forwards a change to the leader, once. */
    private Answer serveClient(HttpExchange exchange, boolean isForwarded) throws IOException {
        URI uri = exchange.getRequestURI();
        String path = escape(uri.getRawPath());
        require(uri.getRawQuery() == null, "unexpected query after " + path + ": write %3F for a ? in a key");
        byte[] body = body(exchange, MAX_VALUE_BYTES);
        if (!clients.tryAcquire()) {
            throw Refusal.tryAgain("overloaded: " + MAX_CLIENTS + " requests are waiting");
        }
        try {
            return route(exchange.getRequestMethod(), path, body);
        } catch (Refusal refusal) {
            String leader = refusal.leader.filter(address -> !isForwarded).orElseThrow(() -> refusal);
            return network.call(exchange.getRequestMethod(), leader + path, body);
        } finally {
            clients.release();
        }
    }

    /** Writes bytes outside ASCII as %XX. The JDK reads each as one char, but would forward it in another charset. */
    private static String escape(String path) {
        return path.chars()
                .mapToObj(c -> c < 0x80 ? Character.toString(c) : "%%%02X".formatted(c))
                .collect(Collectors.joining());
    }

    private Answer route(String method, String path, byte[] body) {
        String[] steps = path.split("/", 3);
        String name = steps.length == 3 ? steps[2] : "";
        switch (method + " /" + steps[1] + (name.isEmpty() ? "" : "/*")) {
            case "GET /keys/*", "HEAD /keys/*" -> {
                return member.get(key(name))
                        .map(value -> new Answer(HTTP_OK, value))
                        .orElse(new Answer(HTTP_NOT_FOUND, "no such key: " + name));
            }
            case "GET /members", "HEAD /members" -> {
                return new Answer(HTTP_OK, member.describeMembers());
            }
            case "PUT /keys/*" -> {
                var key = key(name);
                require(body.length > 0, "the value is empty: send it with -d VALUE or --data-binary @FILE");
                member.put(key, body);
            }
            case "PUT /members/*" -> member.add(Flags.parseId(name), Flags.parseAddress(new String(body, UTF_8)));
            case "DELETE /members/*" -> member.remove(Flags.parseId(name));
            default ->
                throw new IllegalArgumentException("unknown request " + method + " " + path
                        + ": use GET or PUT /keys/KEY, GET /members, and PUT or DELETE /members/ID");
        }
        return Answer.DONE;
    }

    /** Decodes each %XX to one byte. With UTF-8, all invalid sequences would become the same key. */
    private static byte[] key(String name) {
        byte[] key = URLDecoder.decode(name.replace("+", "%2B"), ISO_8859_1).getBytes(ISO_8859_1);
        require(key.length <= MAX_KEY_BYTES, "the key has " + key.length + " bytes; the limit is " + MAX_KEY_BYTES);
        return key;
    }

    private static byte[] body(HttpExchange exchange, int maxBytes) throws IOException {
        try (var in = exchange.getRequestBody()) {
            byte[] body = in.readNBytes(maxBytes + 1);
            if (body.length > maxBytes) {
                throw new Refusal(HTTP_ENTITY_TOO_LARGE, "the body is over the limit of " + maxBytes + " bytes");
            }
            return body;
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}

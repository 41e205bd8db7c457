package dev.keelraft.map;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_ENTITY_TOO_LARGE;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_GATEWAY_TIMEOUT;
import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The HTTP port of a member, for clients and for {@link Links}, with one thread for each request. All callers are trusted. */
public final class Endpoint implements AutoCloseable {
    /** Carries the founders, in each request of a member and in each answer. */
    static final String CLUSTER_HEADER = "Map-Founders";

    private static final int MAX_BATCH_BYTES = 128 << 20; // a snapshot, and all that the kernel has in flight
    private static final int BACKLOG = 1024;

    /** Serves the requests. A {@link Refusal} or an {@code IllegalArgumentException} becomes the answer. */
    public interface Service {
        /** Handles the packets of another member. Its next ones wait until this call returns. */
        void receive(List<byte[]> packets);

        /** Answers a client, or a member that forwards a client's request. */
        Answer serveClient(HttpExchange exchange, boolean isForwarded) throws IOException;
    }

    /** A status of HTTP, with its body. */
    public record Answer(int status, byte[] body) {
        static final Answer DONE = new Answer(HTTP_NO_CONTENT, new byte[0]);

        /** Creates an answer with a line of text. */
        public Answer(int status, String text) {
            this(status, (text + "\n").getBytes(UTF_8));
        }
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private final String cluster;
    private final Service service;

    /** Takes over a server from {@link #bind}. */
    public Endpoint(HttpServer server, String cluster, Service service) {
        this.server = server;
        this.cluster = cluster;
        this.service = service;
    }

    /** Opens the port of HOST:PORT. */
    public static HttpServer bind(String address) {
        System.setProperty("sun.net.httpserver.nodelay", "true");
        System.setProperty("sun.net.httpserver.maxReqTime", "30"); // seconds for a caller to send its request
        System.setProperty("sun.net.httpserver.drainAmount", "" + MAX_BATCH_BYTES); // lets a refused caller finish
        URI uri = URI.create("http://" + address);
        try {
            return HttpServer.create(new InetSocketAddress(uri.getHost(), uri.getPort()), BACKLOG);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot listen at " + address + ": " + e.getMessage(), e);
        }
    }

    /** Begins to serve. */
    public void start() {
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
            if (theirs != null && exchange.getRequestURI().getPath().equals("/raft")) {
                service.receive(Parts.split(body(exchange, MAX_BATCH_BYTES)));
                return Answer.DONE;
            }
            return service.serveClient(exchange, theirs != null);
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

    /** Reads the body of a request, or refuses it. */
    public static byte[] body(HttpExchange exchange, int maxBytes) throws IOException {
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

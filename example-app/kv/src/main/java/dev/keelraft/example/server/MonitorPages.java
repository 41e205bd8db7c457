package dev.keelraft.example.server;

import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.KeyValueBackend;
import dev.keelraft.example.net.Pages;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** The pages that etcd has for monitors, and one for people at {@code /}. */
final class MonitorPages implements Pages {
    static final String JSON = "application/json";

    private static final Page VERSION = new Page(
            200,
            JSON,
            "{\"etcdserver\":\"" + EtcdServices.VERSION + "\",\"etcdcluster\":\"3.6.0\",\"storage\":\"3.6.0\"}");

    private static final String NO_GATEWAY = "keel-kv has no JSON gateway. Use a client for gRPC, such as etcdctl";

    /** In the form of the gateway's errors, with gRPC's code for a method that is not implemented. */
    private static final Page GATEWAY =
            new Page(501, JSON, "{\"error\":\"" + NO_GATEWAY + "\",\"code\":12,\"message\":\"" + NO_GATEWAY + "\"}");

    private final KeyValueBackend backend;
    private final Measurements measurements;
    private final Probes probes;

    /**
     * Creates the pages.
     *
     * @param patience how long a probe waits for the group
     */
    MonitorPages(KeyValueBackend backend, Measurements measurements, Duration patience) {
        this.backend = backend;
        this.measurements = measurements;
        this.probes = new Probes(backend, patience);
    }

    @Override
    public CompletableFuture<Page> answer(String method, String path, Map<String, List<String>> query) {
        if (path.matches("/v3(alpha|beta)?/.*")) {
            return CompletableFuture.completedFuture(GATEWAY);
        }
        if (!method.equals("GET") && !method.equals("HEAD")) {
            return CompletableFuture.completedFuture(Page.of(405, "only GET\n"));
        }
        return switch (path) {
            case "/" -> CompletableFuture.completedFuture(new Page(200, "text/html; charset=utf-8", statusPage()));
            case "/version" -> CompletableFuture.completedFuture(VERSION);
            case "/metrics" ->
                measurements
                        .text(backend)
                        .thenApply(text -> new Page(200, "text/plain; version=0.0.4; charset=utf-8", text));
            case "/health" -> probes.health(query);
            default ->
                probes.checks(path, query)
                        .orElseGet(() -> CompletableFuture.completedFuture(Page.of(404, "not found\n")));
        };
    }

    private static String statusPage() {
        try (InputStream in = MonitorPages.class.getResourceAsStream("status.html")) {
            return new String(Objects.requireNonNull(in, "status.html").readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.keelraft.example.net.TrustAll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** A real {@code kube-apiserver} on the loopback interface, with a client that may do everything. */
final class ApiServer implements AutoCloseable {
    private final String token = UUID.randomUUID().toString();
    private final int port = TestCluster.freeUrls(1).get(0).getPort();
    private final HttpClient http;
    private final Process process;

    ApiServer(Path directory, List<URI> stores) throws Exception {
        byte[] key = KeyPairGenerator.getInstance("RSA")
                .generateKeyPair()
                .getPrivate()
                .getEncoded();
        Files.writeString(
                directory.resolve("key"),
                "-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                        + "\n-----END PRIVATE KEY-----\n");
        Files.writeString(directory.resolve("tokens"), token + ",admin,admin,system:masters\n");
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, new TrustManager[] {new TrustAll()}, null);
        http = HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        process = new ProcessBuilder(
                        "kube-apiserver",
                        "--bind-address=127.0.0.1",
                        "--advertise-address=127.0.0.1",
                        "--endpoint-reconciler-type=none",
                        "--secure-port=" + port,
                        "--etcd-servers=" + stores.stream().map(URI::toString).collect(Collectors.joining(",")),
                        "--cert-dir=.",
                        "--token-auth-file=tokens",
                        "--service-account-key-file=key",
                        "--service-account-signing-key-file=key",
                        "--service-account-issuer=https://127.0.0.1:" + port,
                        "--service-cluster-ip-range=10.0.0.0/24")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("kube-apiserver.log").toFile())
                .start();
    }

    private HttpRequest request(String method, String path, String body) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", body.startsWith("apiVersion:") ? "application/yaml" : "application/json")
                .method(method, BodyPublishers.ofString(body))
                .build();
    }

    /** Returns the code of the answer, or 0 if there is none. */
    int codeOf(String method, String path, String body) {
        return http.sendAsync(request(method, path, body), BodyHandlers.discarding())
                .handle((answer, failure) -> failure == null ? answer.statusCode() : 0)
                .join();
    }

    /** Returns the answer to a request that must succeed. */
    JsonObject call(String method, String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> answer = http.send(request(method, path, body), BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 201);
        return JsonParser.parseString(answer.body()).getAsJsonObject();
    }

    /** Returns the events of a watch, as they come. */
    Stream<JsonObject> watch(String path) throws IOException, InterruptedException {
        return http.send(request("GET", path, ""), BodyHandlers.ofLines())
                .body()
                .map(line -> JsonParser.parseString(line).getAsJsonObject());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}

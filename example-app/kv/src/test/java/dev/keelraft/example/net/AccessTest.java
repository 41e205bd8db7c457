package dev.keelraft.example.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who gets in at a port with TLS. */
@LongRun
class AccessTest {
    private static TlsFiles first = new TlsFiles(Path.of(""), Path.of(""), Optional.empty());
    private static TlsFiles second = first;
    private static Path revocations = Path.of("");

    @TempDir
    private Path directory = Path.of("");

    private final List<Server> servers = new ArrayList<>();

    @BeforeAll
    static void issue(@TempDir Path shared) throws Exception {
        TestAuthority authority = new TestAuthority(shared);
        first = authority.issue("first", "dns:first.test");
        second = authority.issue("second", "dns:second.test");
        revocations = authority.revoke(second);
    }

    @AfterEach
    void stop() {
        servers.forEach(Server::shutdownNow);
    }

    private Server serve(Tls tls) throws IOException {
        Entrance entrance = new Entrance(
                Optional.of(tls), (method, path, query) -> CompletableFuture.completedFuture(Pages.Page.of(200, "in")));
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), entrance.forGrpc())
                .build();
        servers.add(server);
        return server.start();
    }

    private Server serve(TlsLimits limits) throws IOException {
        return serve(new Tls(new TlsFiles(first.certificate(), first.key(), first.authority(), limits)));
    }

    /** Returns a client, which resumes its sessions. */
    private static SSLContext clientWith(TlsFiles files, String version) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        char[] password = "own".toCharArray();
        store.setKeyEntry(
                "own",
                PemKey.read(files.key()),
                password,
                PemFiles.certificates(files.certificate()).toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, password);
        SSLContext context = SSLContext.getInstance(version);
        context.init(keys.getKeyManagers(), new TrustManager[] {new TrustAll()}, null);
        return context;
    }

    private static boolean getsIn(Server server, SSLContext client) {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", server.getPort())) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
            socket.setSSLParameters(parameters);
            socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).endsWith("\r\n\r\nin")
                    && socket.getApplicationProtocol().equals("http/1.1");
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void each_limit_keeps_out_whom_it_names() throws Exception {
        List<String> all = List.of();
        for (TlsLimits limits : List.of(
                new TlsLimits(Optional.of(revocations), all, all, all, all),
                new TlsLimits(Optional.empty(), List.of("other", "first"), all, all, all),
                new TlsLimits(Optional.empty(), all, List.of("first.test"), all, all))) {
            Server server = serve(limits);

            assertThat(getsIn(server, clientWith(first, "TLSv1.3")))
                    .as("%s", limits)
                    .isTrue();
            assertThat(getsIn(server, clientWith(second, "TLSv1.3")))
                    .as("%s", limits)
                    .isFalse();
        }
    }

    @Test
    void only_the_allowed_versions_and_suites_are_spoken() throws Exception {
        List<String> all = List.of();
        assertThat(getsIn(serve(TlsLimits.NONE), clientWith(first, "TLSv1.2"))).isTrue();
        for (TlsLimits limits : List.of(
                new TlsLimits(Optional.empty(), all, all, List.of("TLSv1.3"), all),
                new TlsLimits(Optional.empty(), all, all, all, List.of("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")))) {
            Server server = serve(limits);

            assertThat(getsIn(server, clientWith(first, "TLSv1.3")))
                    .as("%s", limits)
                    .isTrue();
            assertThat(getsIn(server, clientWith(first, "TLSv1.2")))
                    .as("%s", limits)
                    .isFalse();
        }
    }

    @Test
    void a_replaced_authority_also_keeps_out_resumed_sessions() throws Exception {
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            Path authority = Files.copy(first.authority().orElseThrow(), directory.resolve(version));
            Tls tls = new Tls(new TlsFiles(first.certificate(), first.key(), Optional.of(authority)));
            Server server = serve(tls);
            SSLContext client = clientWith(second, version);
            assertThat(getsIn(server, client)).isTrue();
            assertThat(getsIn(server, client)).as("again with %s", version).isTrue();

            Files.write(authority, Files.readAllBytes(first.certificate()));
            Files.setLastModifiedTime(authority, FileTime.fromMillis(1));
            tls.refresh();

            assertThat(getsIn(server, client)).as(version).isFalse();
        }
    }

    @Test
    void one_file_may_have_the_key_and_the_certificate_in_any_order() throws Exception {
        String certificate = Files.readString(first.certificate());
        String key = Files.readString(first.key());
        for (String text : List.of(certificate + key, "# the key\n" + key + certificate.replace("\n", "\r\n"))) {
            Path file = Files.writeString(directory.resolve("both.pem"), text);

            assertThat(getsIn(
                            serve(new Tls(new TlsFiles(file, file, Optional.empty()))), clientWith(second, "TLSv1.3")))
                    .isTrue();
        }
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.net.TestAuthority;
import dev.keelraft.example.net.Tls;
import dev.keelraft.example.net.TlsFiles;
import dev.keelraft.testsupport.LongRun;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@LongRun
class SecureClusterTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void only_those_with_a_certificate_of_the_authority_are_served() throws Exception {
        TlsFiles files = new TestAuthority(directory).issue("member", "ip:127.0.0.1");
        TlsOptions tls = new TlsOptions(Optional.of(files), Optional.of(files));
        try (TestCluster cluster =
                new TestCluster(directory, 3, 1 << 20).secured(tls).startAll()) {
            URI url = cluster.clientUrl(1);
            assertThat(url).hasScheme("https");
            try (TestClient client = new TestClient(url, new Tls(files).ofCaller())) {
                client.put("a", "1");
                assertThat(client.get("a").getCount()).isEqualTo(1);
                assertThat(client.members().getMembers(0).getPeerURLs(0)).startsWith("https://");
            }
            try (TestClient plain = new TestClient(url).withTimeout(Duration.ofSeconds(2))) {
                assertThatThrownBy(() -> plain.get("a")).isInstanceOf(StatusRuntimeException.class);
            }
            TlsChannelCredentials.Builder withoutCertificate = TlsChannelCredentials.newBuilder()
                    .trustManager(files.authority().orElseThrow().toFile());
            try (TestClient stranger =
                    new TestClient(url, withoutCertificate.build()).withTimeout(Duration.ofSeconds(2))) {
                assertThatThrownBy(() -> stranger.get("a")).isInstanceOf(StatusRuntimeException.class);
            }
        }
    }

    /** Its certificate is of the right authority, but for another host, as if another machine had taken its place. */
    @Test
    void a_member_with_the_certificate_of_another_host_is_refused() throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        TlsFiles right = authority.issue("right", "ip:127.0.0.1");
        TlsFiles wrong = authority.issue("wrong", "ip:10.0.0.1");
        TestCluster others =
                new TestCluster(directory, 3, 1 << 20).secured(new TlsOptions(Optional.of(right), Optional.of(right)));
        try (others) {
            others.startAll().stop(3);
            others.awaitLeader();
            others.secured(new TlsOptions(Optional.of(right), Optional.of(wrong)));
            KeelServer third = others.start(3);
            try (TestClient client = new TestClient(others.clientUrl(1), new Tls(right).ofCaller())) {
                for (int i = 0; i < 20; i++) {
                    client.put("a", "1");
                }
            }
            assertThat(third.state().revision()).isEqualTo(1);
            assertThat(third.status().leader()).isZero();
        }
    }

    @Test
    void a_certificate_need_only_be_for_the_url_that_answers() throws Exception {
        TlsFiles files = new TestAuthority(directory).issue("member", "dns:localhost");
        try (TestCluster cluster = new TestCluster(directory, 2, 1 << 20)
                .secured(new TlsOptions(Optional.of(files), Optional.of(files)))
                .withPeerHost("localhost")
                .startAll()) {
            cluster.awaitEqualStates();
            assertThat(cluster.server(2).status().leader()).isNotZero();
        }
    }

    @Test
    void settings_that_cannot_work_stop_the_start() throws Exception {
        TlsFiles large = new TestAuthority(directory).issue("member", "ip:127.0.0.1", "secp521r1");
        TestCluster cluster = new TestCluster(directory, 1, 1 << 20);
        cluster.secured(new TlsOptions(Optional.of(large), Optional.of(large)));
        assertThatThrownBy(() -> cluster.start(1)).hasMessageContaining("of the kind P-521");

        ServerCommand command = new ServerCommand();
        new CommandLine(command).parseArgs("--cert-file=a", "--key-file=a", "--trusted-ca-file=a");
        assertThatThrownBy(() -> Certificates.of(command.options())).hasMessageContaining("would not restrict access");
    }

    @Test
    void a_missing_file_is_named() throws Exception {
        TlsFiles files = new TlsFiles(directory.resolve("no.pem"), directory.resolve("no-key.pem"), Optional.empty());
        TestCluster cluster =
                new TestCluster(directory, 1, 1 << 20).secured(new TlsOptions(Optional.of(files), Optional.of(files)));
        assertThatThrownBy(() -> cluster.start(1))
                .hasMessageContaining("--cert-file")
                .hasMessageContaining("no.pem");
        assertThatThrownBy(() -> cluster.secured(TlsOptions.NONE).start(1))
                .hasMessageContaining("https needs --cert-file and --key-file");
        assertThat(Files.exists(directory.resolve("m1"))).isFalse();
    }
}

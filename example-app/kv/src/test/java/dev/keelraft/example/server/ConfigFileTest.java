package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.etcd.Retention;
import dev.keelraft.example.net.TlsFiles;
import dev.keelraft.example.net.TlsLimits;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ConfigFileTest {
    @TempDir
    private Path directory = Path.of("");

    private ServerOptions options(String text) throws IOException {
        return options(Files.writeString(directory.resolve("etcd.yml"), text));
    }

    private static ServerOptions options(Path file) {
        ServerCommand command = new ServerCommand();
        new CommandLine(command).parseArgs("--name=ignored");
        return command.optionsOf(file);
    }

    @Test
    void the_keys_are_the_flags_of_etcd() throws IOException {
        ServerOptions options = options("""
                # as in etcd.conf.yml.sample
                name: 'm1'
                data-dir: /var/lib/keel/m1
                listen-client-urls: https://127.0.0.1:2379,https://127.0.0.1:2479
                heartbeat-interval: 200
                election-timeout: 2000
                initial-cluster:
                discovery-fallback: 'proxy'
                quota-backend-bytes: 1000000
                auto-compaction-retention: "1h30m"
                experimental-watch-progress-notify-interval: 5s
                client-transport-security:
                  cert-file: a.pem
                  key-file: a-key.pem
                  client-cert-auth: true
                  trusted-ca-file: ca.pem
                peer-transport-security:
                  cert-file: b.pem
                  key-file: b-key.pem
                """);
        assertThat(options.name()).isEqualTo("m1");
        assertThat(options.dataDirectory()).isEqualTo(Path.of("/var/lib/keel/m1"));
        assertThat(options.listenClientUrls())
                .containsExactly(URI.create("https://127.0.0.1:2379"), URI.create("https://127.0.0.1:2479"));
        assertThat(options.heartbeatInterval()).isEqualTo(Duration.ofMillis(200));
        assertThat(options.quotaBytes()).isEqualTo(1_000_000);
        assertThat(options.retention()).isEqualTo(new Retention(Duration.ofMinutes(90), 0));
        assertThat(options.watchProgressInterval()).isEqualTo(Duration.ofSeconds(5));
        assertThat(options.security().clients())
                .contains(new TlsFiles(Path.of("a.pem"), Path.of("a-key.pem"), Optional.of(Path.of("ca.pem"))));
        assertThat(options.security().peers())
                .contains(new TlsFiles(Path.of("b.pem"), Path.of("b-key.pem"), Optional.empty()));
    }

    @Test
    void values_mean_what_they_mean_to_etcd() throws IOException {
        ServerOptions options = options("""
                Name: 12:30
                data-dir: 2024-01-15
                quota-backend-bytes: 8e+09
                election-timeout: 2_000
                watch-progress-notify-interval: 5000000000
                auto-compaction-retention: 0.5h
                log-outputs: [stderr]
                discovery-config: {endpoints: []}
                tls-min-version: TLS1.3
                peer-transport-security:
                  cert-file: b.pem
                  key-file: b.pem
                  client-cert-auth: yes
                  trusted-ca-file: ca.pem
                  allowed-cn: [a, b]
                """);

        assertThat(options.name()).isEqualTo("12:30");
        assertThat(options.dataDirectory()).hasToString("2024-01-15");
        assertThat(options.quotaBytes()).isEqualTo(8_000_000_000L);
        assertThat(options.electionTimeout()).hasSeconds(2);
        assertThat(options.watchProgressInterval()).hasSeconds(5);
        assertThat(options.retention().time()).hasMinutes(30);
        assertThat(options.security().peers().orElseThrow().limits())
                .isEqualTo(
                        new TlsLimits(Optional.empty(), List.of("a", "b"), List.of(), List.of("TLSv1.3"), List.of()));
        assertThat(options("quota-backend-bytes: -1").quotaBytes()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void nothing_that_restricts_access_is_ignored() throws IOException {
        assertThatThrownBy(() -> options("peer-transport-security: {allowed-cns: [a]}"))
                .hasMessageContaining("unknown key allowed-cns");
        assertThatThrownBy(() -> options("client-transport-security: {auto-tls: true}"))
                .hasMessageContaining("--auto-tls");
        assertThatThrownBy(() -> options("client-transport-security: ca.pem"))
                .hasMessageContaining("must have keys below it");

        ServerCommand beside = new ServerCommand();
        new CommandLine(beside).parseArgs("--client-cert-auth");
        Path file = Files.writeString(directory.resolve("etcd.yml"), "name: m1");
        assertThatThrownBy(() -> beside.optionsOf(file)).hasMessageContaining("some of them restrict access");
    }

    @Test
    void what_is_wrong_is_named() {
        assertThatThrownBy(() -> options("name: [")).hasMessageContaining("etcd.yml cannot be read");
        assertThatThrownBy(() -> options("just text")).hasMessageContaining("lines such as name: m1");
        assertThatThrownBy(() -> options("heartbeat-interval: soon"))
                .hasMessageContaining("etcd.yml")
                .hasMessageContaining("--heartbeat-interval");
        assertThatThrownBy(() -> options(directory.resolve("none.yml")))
                .hasMessageContaining("none.yml cannot be read");
    }
}

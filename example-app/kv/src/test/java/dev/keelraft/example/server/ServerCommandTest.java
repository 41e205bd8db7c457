package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.server.ServerOptions.ClusterState;
import dev.keelraft.testsupport.LongRun;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

class ServerCommandTest {
    private static ServerOptions options(String... flags) {
        ServerCommand command = new ServerCommand();
        new CommandLine(command).parseArgs(flags);
        return command.options();
    }

    @Test
    void the_defaults_are_etcds() {
        ServerOptions options = options();
        assertThat(options.name()).isEqualTo("default");
        assertThat(options.dataDirectory()).isEqualTo(Path.of("default.keel"));
        assertThat(options.listenClientUrls()).containsExactly(URI.create("http://localhost:2379"));
        assertThat(options.advertiseClientUrls()).isEqualTo(options.listenClientUrls());
        assertThat(options.listenPeerUrls()).containsExactly(URI.create("http://localhost:2380"));
        assertThat(options.initialAdvertisePeerUrls()).isEqualTo(options.listenPeerUrls());
        assertThat(options.initialCluster()).isEmpty();
        assertThat(options.initialClusterState()).isEqualTo(ClusterState.NEW);
        assertThat(options.initialClusterToken()).isEqualTo("etcd-cluster");
        assertThat(options.heartbeatInterval()).isEqualTo(Duration.ofMillis(100));
        assertThat(options.electionTimeout()).isEqualTo(Duration.ofSeconds(1));
        assertThat(options.snapshotLogBytes()).isEqualTo(64 << 20);
    }

    /** On a terminal of 80 columns, a line break would split the command that the user should copy. */
    @Test
    void the_example_of_the_help_stays_in_one_piece() {
        CommandLine command = new CommandLine(new ServerCommand());
        assertThat(command.getUsageMessage().lines())
                .containsAll(List.of(command.getCommandSpec().usageMessage().footer()));
    }

    @Test
    void every_flag_is_taken() {
        ServerOptions options = options(
                "--name=m2",
                "--data-dir=/data",
                "--listen-client-urls=http://127.0.0.1:1,http://127.0.0.2:1",
                "--advertise-client-urls=http://client:2",
                "--listen-metrics-urls=http://127.0.0.1:5",
                "--listen-peer-urls=http://127.0.0.1:3",
                "--initial-advertise-peer-urls=http://b:4,http://c:4",
                "--initial-cluster=m1=http://a:4,m2=http://c:4,m2=http://b:4",
                "--initial-cluster-state=existing",
                "--initial-cluster-token=t",
                "--heartbeat-interval=10",
                "--election-timeout=95",
                "--snapshot-log-bytes=1000000");
        assertThat(options)
                .isEqualTo(new ServerOptions(
                        "m2",
                        Path.of("/data"),
                        List.of(URI.create("http://127.0.0.1:1"), URI.create("http://127.0.0.2:1")),
                        List.of(URI.create("http://client:2")),
                        List.of(URI.create("http://127.0.0.1:5")),
                        List.of(URI.create("http://127.0.0.1:3")),
                        List.of(URI.create("http://b:4"), URI.create("http://c:4")),
                        Map.of(
                                "m1",
                                List.of(URI.create("http://a:4")),
                                "m2",
                                List.of(URI.create("http://c:4"), URI.create("http://b:4"))),
                        ClusterState.EXISTING,
                        "t",
                        Duration.ofMillis(10),
                        Duration.ofMillis(95),
                        1_000_000));
        assertThat(options.electionTicks())
                .as("a fraction of a tick counts as one tick")
                .isEqualTo(10);
    }

    @Test
    void clients_are_not_told_to_call_all_addresses() {
        assertThat(options("--listen-client-urls=http://0.0.0.0:1", "--initial-advertise-peer-urls=http://m1:2")
                        .advertiseClientUrls())
                .containsExactly(URI.create("http://m1:1"));
    }

    @Test
    void urls_are_taken_as_people_write_them() {
        ServerOptions options = options(
                "--name=m_2",
                "--listen-peer-urls= HTTP://[::1]:2380/ , http://127.0.0.1:2380",
                "--initial-advertise-peer-urls=http://etcd_2:2380/",
                "--initial-cluster= m_1=http://etcd_1:2380, m_2 = http://etcd_2:2380");
        assertThat(options.listenPeerUrls())
                .containsExactly(URI.create("http://[::1]:2380"), URI.create("http://127.0.0.1:2380"));
        assertThat(options.initialCluster())
                .isEqualTo(Map.of(
                        "m_1", List.of(URI.create("http://etcd_1:2380")),
                        "m_2", List.of(URI.create("http://etcd_2:2380"))));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--listen-client-urls=127.0.0.1:2379 | --listen-client-urls 127.0.0.1:2379 | http://127.0.0.1:2379",
                "--cert-file=a.pem | --cert-file | --key-file",
                "--client-cert-auth | --client-cert-auth | --trusted-ca-file",
                "--peer-client-cert-auth=true | --peer-client-cert-auth | --peer-trusted-ca-file",
                "--auto-compaction-retention=soon | --auto-compaction-retention soon | 1h30m",
                "--auto-compaction-mode=revision --auto-compaction-retention=5m | revision | 1000",
                "--trusted-ca-file=ca.pem | --trusted-ca-file | requires --cert-file",
                "--peer-cert-allowed-cn=a | --peer-cert-allowed-cn | --peer-trusted-ca-file",
                "--tls-min-version=TLS1.1 | --tls-min-version TLS1.1 | TLS1.2 or TLS1.3",
                "--cipher-suites=NONE | --cipher-suites: NONE | TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
                "--initial-cluster=default=http://b:1,default=http://a:1 | has [http://a:1, http://b:1] | they must be the same",
                "--watch-progress-notify-interval=soon | --watch-progress-notify-interval soon | 10m",
                "--log-level=loud | --log-level loud | debug",
                "--log-format=xml | --log-format xml | json",
                "--listen-client-urls=http://127.0.0.1 | the port is missing | http://127.0.0.1:2379",
                "--listen-peer-urls=http://127.0.0.1:99999 | is not a port from 0 to 65535 | http://127.0.0.1:2379",
                "--listen-peer-urls=http://127.0.0.1:2380, | --listen-peer-urls (nothing): the address is empty | http://127.0.0.1:2379",
                "--listen-peer-urls=http://127.0.0.1:2380/x | only scheme, host and port | http://127.0.0.1:2379",
                "--listen-peer-urls=http://u@h:2380 | only scheme, host and port | http://127.0.0.1:2379",
                "--advertise-client-urls=http://a b:1 | not a URL | http://127.0.0.1:2379",
                "--initial-cluster=m1 | \"m1\" is not NAME=URL | m1=http://127.0.0.1:2380",
                "--initial-cluster=m1=http://localhost:2380 | --name default is not among its members | default=http://localhost:2380",
                "--initial-cluster=default=http://h:1 | they must be the same | --initial-advertise-peer-urls",
                "--initial-cluster=default=http://localhost:2380,b=http://localhost:2380 | two members have the same URL | b=",
                "--initial-cluster-state=old | --initial-cluster-state old | new or existing",
                "--name=a,b | --name \"a,b\" | for example m1",
                "--initial-cluster-token=a b | --initial-cluster-token \"a b\" | for example etcd-cluster",
                "--heartbeat-interval=0 | --heartbeat-interval 0 | for example 100",
                "--election-timeout=499 | --election-timeout 499 | 500 or more",
                "--election-timeout=50001 | --election-timeout 50001 | for example 1000",
                "--snapshot-log-bytes=1 | --snapshot-log-bytes 1 | for example 67108864",
            })
    @LongRun
    void a_wrong_flag_is_named_with_what_would_be_right(String flag, String wrong, String right) {
        assertThatThrownBy(() -> options(flag))
                .isInstanceOf(ParameterException.class)
                .hasMessageContaining(wrong)
                .hasMessageContaining(right);
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class EtcdVariablesTest {
    private final ServerCommand command = new ServerCommand();
    private final CommandLine line = new CommandLine(command);

    private ServerOptions options(Map<String, String> environment, String... flags) {
        line.setDefaultValueProvider(new EtcdVariables(environment));
        line.parseArgs(flags);
        return command.options();
    }

    @Test
    void a_variable_takes_the_place_of_a_flag() {
        ServerOptions options = options(
                Map.of(
                        "ETCD_NAME",
                        "m1",
                        "ETCD_INITIAL_CLUSTER_TOKEN",
                        " t ",
                        "ETCD_DATA_DIR",
                        "",
                        "ETCD_HEARTBEAT_INTERVAL",
                        "50",
                        "ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL",
                        "1m30s",
                        "ETCD_VERSION",
                        "3.6.4",
                        "PATH",
                        "/bin"),
                "--heartbeat-interval=20");
        assertThat(options.name()).isEqualTo("m1");
        assertThat(options.initialClusterToken()).isEqualTo("t");
        assertThat(options.dataDirectory()).hasToString("m1.keel");
        assertThat(options.heartbeatInterval()).as("the flag").hasMillis(20);
        assertThat(options.watchProgressInterval()).hasSeconds(90);
        assertThat(options.electionTimeout()).as("neither").hasMillis(1000);
    }

    @Test
    void variables_without_a_flag_are_named() {
        Map<String, String> environment =
                Map.of("ETCD_ENABLE_V2", "true", "ETCD_NAME", "m1", "ETCD_DEBUG", "", "ETCDCTL_API", "3");
        assertThat(new EtcdVariables(environment).unknown(line.getCommandSpec()))
                .containsExactly("ETCD_ENABLE_V2");
    }
}

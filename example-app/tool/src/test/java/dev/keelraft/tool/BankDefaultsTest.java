package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import bank.BankServer;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bank has no default that lets in a stranger, or another deployment. */
@LongRun
class BankDefaultsTest {
    /** No machine has this address, so no port opens. */
    private static final String BEYOND_LOOPBACK = "192.0.2.1:7100";

    @TempDir
    Path directory;

    @Test
    void each_refusal_names_the_variable_that_overcomes_it() throws IOException {
        String member = "127.0.0.1:" + Ports.reserve(1).get(0);

        assertThat(outputOf(member, Map.of()))
                .contains("set the environment variable CLUSTER_ID")
                .doesNotContain("\tat ");
        assertThat(outputOf(member, Map.of("CLUSTER_ID", " 5\n")))
                .contains("without TLS", "KEY_DIRECTORY", "PLAINTEXT=true")
                .doesNotContain("\tat ");
        assertThat(outputOf(member, Map.of("CLUSTER_ID", "5", "PLAINTEXT", "True")))
                .contains("cannot listen at " + BEYOND_LOOPBACK);
    }

    private String outputOf(String member, Map<String, String> variables) throws IOException {
        ProcessBuilder bank = JavaProcess.of(
                        BankServer.class,
                        List.of("-Djava.io.tmpdir=" + directory),
                        List.of(directory.resolve("data").toString(), member, member, BEYOND_LOOPBACK, "127.0.0.1:0"))
                .redirectErrorStream(true);
        bank.environment().putAll(variables);
        return new String(bank.start().getInputStream().readAllBytes(), UTF_8);
    }
}

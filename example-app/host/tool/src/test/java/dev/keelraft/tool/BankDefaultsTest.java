package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import bank.BankServer;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The bank has no default that lets in a stranger, or another deployment. */
@LongRun
@EnabledOnOs(OS.LINUX)
class BankDefaultsTest {
    @TempDir
    Path directory;

    @Test
    void each_refusal_names_the_variable_that_overcomes_it() throws IOException {
        assumeTrue(
                isolated(new ProcessBuilder("true")).start().onExit().join().exitValue() == 0,
                "skipped: no network namespace");

        assertThat(outputOf(Map.of()))
                .contains("set the environment variable CLUSTER_ID")
                .doesNotContain("\tat ");
        assertThat(outputOf(Map.of("CLUSTER_ID", " 5\n")))
                .contains("any process that reaches 0.0.0.0:7100", "KEY_DIRECTORY", "PLAINTEXT=true")
                .doesNotContain("\tat ");
        assertThat(outputOf(Map.of("CLUSTER_ID", "5", "PLAINTEXT", "True")))
                .as("the port for clients opens first")
                .contains("the admin port listens only on a loopback address");
    }

    /** Lets a program run in a network namespace of its own, where it may listen on any address. */
    private static ProcessBuilder isolated(ProcessBuilder program) {
        program.command()
                .addAll(0, List.of("env", "unshare", "-rn", "sh", "-c", "ip link set lo up && exec \"$@\"", "-"));
        return program;
    }

    private String outputOf(Map<String, String> variables) throws IOException {
        String member = "127.0.0.1:7000";
        ProcessBuilder bank = isolated(JavaProcess.of(
                        BankServer.class,
                        List.of("-Djava.io.tmpdir=" + directory),
                        List.of(directory.resolve("data").toString(), member, member, "0.0.0.0:7100", "0.0.0.0:7200")))
                .redirectErrorStream(true);
        bank.environment().putAll(variables);
        return new String(bank.start().getInputStream().readAllBytes(), UTF_8);
    }
}

package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import bank.Bank;
import bank.Keys;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.logging.LogManager;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deploys the bank as the pages on TLS and Kubernetes say, with their commands, options and probes.
 */
@LongRun
class DeploymentTest {
    private static final long CLUSTER = 4_000_000_000L;
    private static final String PASSWORD = "changeit";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    static Path directory;

    /** The JDK's own manager drops what a shutdown hook logs. */
    public static final class LastingLog extends LogManager {
        @Override
        public void reset() {}
    }

    @BeforeAll
    static void makeKeys() throws IOException {
        Needs.shell();
        assertThat(shell(
                        find("tls.md", "(?s)```sh\n(.*?)```"),
                        Map.of("NAMES", "ip:127.0.0.1,dns:*.bank.default.svc.cluster.local")))
                .isZero();
    }

    /* A busy machine rightly warns of slow disks and of members that stay away, so this runs only on request. */
    @Test
    void a_start_a_rolling_restart_and_a_replacement_with_tls_log_no_warning() throws IOException {
        assumeTrue(Boolean.getBoolean("keel.deployment"), "skipped: runs with -Dkeel.deployment");
        Path secret = Files.createDirectory(directory.resolve("secret"));
        for (String name : find("kubernetes.md", "--from-file=(\\S+)").split(",", -1)) {
            Files.copy(directory.resolve(name), secret.resolve(name));
        }
        try (StatefulSet set = new StatefulSet(directory)) {
            set.template = templateWith(secret);
            set.scale(3);
            set.awaitReady();
            assertThat(send(set.forClients(0), "open a 5 Ada")).isEqualTo("ok 5");
            for (int pod = 2; pod >= 0; pod--) {
                set.end(pod, false);
                set.scale(3);
                set.awaitReady();
            }
            replaceLastPod(set);
            assertThat(send(set.forClients(0), "transfer cash a 1")).isEqualTo("ok 6");

            List<String> lines = new ArrayList<>();
            for (int pod = 0; pod < 3; pod++) {
                lines.add("The log of pod " + pod + ":");
                lines.addAll(Files.readAllLines(set.log(pod, set.release)));
            }
            lines.forEach(System.out::println);
            assertThat(lines)
                    .anyMatch(line -> line.contains("INFO"))
                    .filteredOn(line -> line.contains("WARNING") || line.contains("SEVERE"))
                    .isEmpty();
        }
    }

    private static ObjIntConsumer<ProcessBuilder> templateWith(Path secret) throws IOException {
        List<String> options = new ArrayList<>(
                List.of(find("kubernetes.md", "command: \\[java, (.*), -cp").split(", ")));
        options.addAll(List.of(
                "-Duser.language=en",
                "-Djava.util.logging.manager=" + LastingLog.class.getName(),
                "-Djava.util.logging.SimpleFormatter.format=%1$tT.%1$tL %4$s %3$s: %5$s%6$s%n"));
        return (process, pod) -> {
            process.command().addAll(1, options);
            process.environment()
                    .putAll(Map.of(
                            "CLUSTER_ID",
                            Long.toString(CLUSTER),
                            "KEY_DIRECTORY",
                            secret.toString(),
                            "KEEL_STORE_PASSWORD",
                            PASSWORD));
        };
    }

    private void replaceLastPod(StatefulSet set) throws IOException {
        assertThat(passes("startupProbe", set)).isTrue();
        Await.that("the removal", () -> {
            Call call = Call.of("remove", set.address(2), "--yes", set.at());
            return call.exitCode() == 0 || call.err().contains("no member is");
        });
        Await.that(
                "the end of the readiness",
                () -> Call.of("health", "--at", set.forOperators(2)).exitCode() != 0);
        assertThat(passes("readinessProbe", set)).isFalse();
        // A restart would let the removed member join again.
        assertThat(passes("livenessProbe", set)).isTrue();
        set.end(2, false);
        assertThat(passes("livenessProbe", set))
                .as("the probe without an answer")
                .isFalse();
        set.loseVolume(2);
        set.scale(3);
        set.awaitReady();
    }

    private boolean passes(String probe, StatefulSet set) throws IOException {
        String line = find("kubernetes.md", probe + ":.*\n.*\\[(?:sh, -c, \")?(.*?)\"?]")
                .replace(",", "")
                .replace("-jar keel-tool.jar", KeelTool.class.getName());
        return shell(line, Map.of("KEEL_AT", set.forOperators(2), "CLASSPATH", JavaProcess.CLASS_PATH)) == 0;
    }

    private String send(String address, String command) throws IOException {
        TcpOptions options =
                TcpOptions.builder().tls(keys("client.p12", "members.p12")).build();
        try (RaftClient client = RaftClient.connect(CLUSTER, List.of(address), options)) {
            return new String(
                    client.group(RaftNode.GROUP)
                            .withTimeout(Await.PATIENCE)
                            .propose(command.getBytes(UTF_8))
                            .join(),
                    UTF_8);
        }
    }

    @Test
    void the_keys_and_the_code_of_the_page_admit_each_role_to_its_port() throws IOException {
        assertThat(Files.readString(Path.of("../bank/src/main/java/bank/Keys.java")))
                .containsIgnoringWhitespaces(find("tls.md", "(?s)```java\n(.*?)```"));
        String address = Ports.reserveAddress();
        System.setProperty("KEEL_STORE_PASSWORD", PASSWORD);
        try (RaftNode<Bank> node = RaftNode.builder(CLUSTER, directory.resolve("alone"), address, List.of(address))
                .startOnDisk(Bank::new)) {
            ClientPort forClients = ClientPort.open(
                    node.host(),
                    "127.0.0.1:0",
                    TcpOptions.builder().tls(keys("member.p12", "clients.p12")).build());
            forClients.serve(node.group(), (bank, query) -> query);
            assertThat(send("127.0.0.1:" + forClients.port(), "open a 5 Ada")).isEqualTo("ok 5");

            int port = AdminPort.open(node.host(), "127.0.0.1:0", keys("member.p12", "operators.p12"))
                    .port();
            Function<String, Call> status = key -> Call.of(
                    "status",
                    "--at=127.0.0.1:" + port,
                    "--keystore",
                    directory.resolve(key),
                    "--truststore",
                    directory.resolve("members.p12"));
            Call.untilSuccess(() -> status.apply("operator.p12"));
            status.apply("client.p12").failed(3, "refuses the operator's certificate");

            Files.copy(
                    directory.resolve("clients.p12"),
                    directory.resolve("operators.p12"),
                    StandardCopyOption.REPLACE_EXISTING);
            status.apply("client.p12").succeeded();
        }
    }

    private Keys keys(String key, String trusted) throws IOException {
        return new Keys(directory.resolve(key), directory.resolve(trusted), PASSWORD);
    }

    /** Runs a script, and returns its exit code. */
    private static int shell(String script, Map<String, String> variables) throws IOException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true);
        shell.environment().putAll(variables);
        shell.environment().put("KEEL_STORE_PASSWORD", PASSWORD);
        shell.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
        shell.environment().put("PATH", System.getProperty("java.home") + "/bin:" + System.getenv("PATH"));
        Process process = shell.start();
        process.getInputStream().transferTo(System.out);
        return process.onExit().join().exitValue();
    }

    private static String find(String page, String pattern) throws IOException {
        Matcher found = Pattern.compile(pattern).matcher(Files.readString(Path.of("../docs/how-to", page)));
        assertThat(found.find()).as("%s in %s", pattern, page).isTrue();
        return found.group(1);
    }
}

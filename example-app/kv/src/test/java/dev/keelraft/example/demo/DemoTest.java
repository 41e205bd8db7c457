package dev.keelraft.example.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.example.files.Directories;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Runs the complete demo, with processes. */
class DemoTest {
    private static final Pattern DIRECTORY = Pattern.compile("data: (\\S+)");
    private static final Pattern PIDS = Pattern.compile("To stop them: \\D+(\\d+)\\D+(\\d+)\\D+(\\d+)");

    private final StringWriter out = new StringWriter();

    private boolean run(List<String> serverCommand, boolean keep) throws IOException, InterruptedException {
        return new Demo(serverCommand, Text.builtIn(), Duration.ofSeconds(4), keep, new PrintWriter(out)).run();
    }

    private Path directory() {
        Matcher matcher = DIRECTORY.matcher(out.toString());
        assertThat(matcher.find()).isTrue();
        return Path.of(matcher.group(1));
    }

    private void assertAllWentWell(boolean good) {
        assertThat(good).as(out.toString()).isTrue();
        assertThat(out.toString())
                .containsPattern("kill -9 \\d+: n[123], the leader, is gone")
                .containsPattern("n[123] has caught up")
                .containsPattern("GOOD: [0-9,]+ acknowledged writes");
    }

    @Test
    @LongRun
    void our_servers_lose_and_double_nothing() throws IOException, InterruptedException {
        assertAllWentWell(run(DemoCommand.serverCommand(), false));
        assertThat(directory()).doesNotExist();
    }

    /**
     * Runs the demo with servers that are known to be correct, to test the demo itself. The test is skipped if etcd is
     * not installed.
     */
    @Test
    @LongRun
    void etcds_servers_lose_and_double_nothing() throws IOException, InterruptedException {
        assumeTrue(
                Pattern.compile(File.pathSeparator)
                        .splitAsStream(System.getenv().getOrDefault("PATH", ""))
                        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "etcd"))),
                "skipped: no etcd on this machine");

        assertAllWentWell(run(List.of("etcd"), false));
        assertThat(directory()).doesNotExist();
    }

    @Test
    @LongRun
    void servers_that_are_kept_run_until_they_are_ended() throws IOException, InterruptedException {
        boolean good = run(DemoCommand.commandOf(List.of("-XX:TieredStopAtLevel=1"), "server"), true);
        Matcher pids = PIDS.matcher(out.toString());
        assertThat(pids.find()).as(out.toString()).isTrue();
        for (int i = 1; i <= Servers.COUNT; i++) {
            ProcessHandle process =
                    ProcessHandle.of(Long.parseLong(pids.group(i))).orElseThrow();
            process.destroyForcibly();
            process.onExit().join();
        }
        assertAllWentWell(good);
        assertThat(directory()).isDirectory();
        assertThat(out.toString()).contains("etcdctl --endpoints=http://127.0.0.1:");
        Directories.delete(directory());
    }

    @Test
    void the_command_that_stops_kept_servers_fits_the_system() {
        assertThat(Demo.stopCommand(List.of(7L, 8L), true)).isEqualTo("kill 7 8");
        assertThat(Demo.stopCommand(List.of(7L, 8L), false)).isEqualTo("taskkill /F /PID 7 /PID 8");
    }

    @Test
    void a_server_that_dies_at_once_is_told_with_its_log() throws IOException, InterruptedException {
        Needs.shell();
        assertThat(run(List.of("sh", "-c", "echo no disk today; exit 3"), false))
                .isFalse();

        assertThat(out.toString())
                .contains("FAILED: n")
                .contains("has exited unexpectedly")
                .contains("    no disk today")
                .contains("The data and logs of the servers are kept in " + directory());
        Directories.delete(directory());
    }

    @Test
    void a_port_that_was_taken_is_a_reason_to_try_once_more() throws IOException, InterruptedException {
        Needs.shell();
        assertThat(run(List.of("sh", "-c", "echo 'bind: Address already in use'; exit 1"), false))
                .isFalse();

        assertThat(out.toString())
                .contains("trying again with other ports")
                .contains("FAILED: another program has taken a port again");
        Directories.delete(directory());
    }
}

package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar, as the README does. */
class CommandIT {
    private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");

    @TempDir
    private Path directory;

    @Test
    @LongRun
    void the_command_keeps_each_write_through_a_kill_a_move_and_a_lost_disk() throws Exception {
        assertThat(run(
                        0,
                        JAVA.toString(),
                        "-Djava.io.tmpdir=" + directory,
                        "-jar",
                        "example-app/groups/target/groups.jar"))
                .contains(
                        "Killed member",
                        "Member 1 has all 9000",
                        "Member 2 has all 9000",
                        "Member 3 has all 9000",
                        "Added member 4",
                        "Wiped the directory",
                        "Member 2 has all 15000",
                        "Member 3 has all 15000",
                        "Member 4 has all 15000");
    }

    @Test
    void a_process_that_is_no_founder_needs_an_address() throws Exception {
        assertThat(run(
                        2,
                        JAVA.toString(),
                        "-jar",
                        "example-app/groups/target/groups.jar",
                        "--id=4",
                        "--data=" + directory,
                        "--founders=1=7001"))
                .contains("--id 4 is not among the --founders", "usage:");
    }

    @Test
    @LongRun
    void the_commands_of_the_page_work() throws Exception {
        Needs.shell();
        assumeTrue(
                run(0, "sh", "-c", "command -v bash && command -v curl || true").contains("curl"),
                "this system has no bash or no curl");
        String commands = Files.readString(Path.of("README.md")).replaceAll("(?s).*```sh\\R(data=.*?)```.*", "$1");
        List<String> addresses = LocalServers.reserveAddresses(4);
        commands = Pattern.compile("700([1-4])")
                .matcher(commands)
                .replaceAll(port ->
                        addresses.get(Integer.parseInt(port.group(1)) - 1).replaceAll(".*:", ""));

        assertThat(run(0, "bash", "-c", commands + "wait"))
                .contains("ok added", "ok all below 1, and 0 more", "ok groups=1", "ok removed");
    }

    private String run(int exitCode, String... command) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(command).directory(new File("../.."));
        builder.environment().merge("PATH", JAVA.getParent() + File.pathSeparator, (path, java) -> java + path);
        builder.environment().put("TMPDIR", directory.toString());
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        if (!process.waitFor(5, TimeUnit.MINUTES)) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        assertThat(process.waitFor()).as(Files.readString(output)).isEqualTo(exitCode);
        return Files.readString(output);
    }
}

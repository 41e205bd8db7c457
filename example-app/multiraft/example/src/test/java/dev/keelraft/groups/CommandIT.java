package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.Checkout.Block;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import dev.keelraft.testsupport.UserShell;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar, as the README does. */
class CommandIT {
    private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");
    private static final String PAGE = "example-app/multiraft/example/README.md";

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
                        "example-app/multiraft/example/target/groups.jar"))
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
                        "example-app/multiraft/example/target/groups.jar",
                        "--id=4",
                        "--data=" + directory,
                        "--founders=1=7001",
                        "--clients=" + Ports.reserve()))
                .contains("process 4 is no founder, so it needs an address");
    }

    @Test
    @LongRun
    void the_commands_of_the_page_work() throws Exception {
        try (UserShell shell = new UserShell(directory)) {
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            assertThat(shell.follow(Checkout.blocksOf(PAGE, "Run it by hand"))).contains(" groups=1 ");
        }
    }

    @Test
    @LongRun
    void the_server_starts_from_an_aot_cache() throws Exception {
        try (UserShell shell = new UserShell(directory)) {
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            assertThat(shell.follow(Checkout.blocksOf("example-app/multiraft/docs/benchmarks.md", "An AOT cache")))
                    .containsSubsequence("ok added", "AOTCache creation is complete", "ok added");
        }
    }

    @Test
    @LongRun
    void a_copy_needs_only_the_published_library() throws Exception {
        List<Block> blocks = Checkout.blocksOf(PAGE, "Copy it");
        assertThat(blocks.get(0).content())
                .as("the command that this test replaces")
                .endsWith(" install\n");
        try (UserShell shell = new UserShell(directory)) {
            shell.install("kernel", "keel-kernel");
            shell.install("proto", "keel-proto");
            shell.install("wal", "keel-wal");
            shell.install("example-app/multiraft", "keel-multiraft");
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            shell.follow(blocks.subList(1, blocks.size()));
            assertThat(shell.run(
                            "for command in '' rescue; do java -jar ../numbers/target/service.jar $command -h; done"))
                    .contains("Usage: service.jar [", "Usage: service.jar rescue [")
                    .doesNotContain("groups.jar", "demonstration");
        }
    }

    private String run(int exitCode, String... command) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(command).directory(Checkout.ROOT.toFile());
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

package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the packaged jar, as the README does. */
class CommandIT {
    @Test
    void the_command_survives_the_stop_of_its_leader_and_exits(@TempDir Path directory) throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(java.toString(), "-Djava.io.tmpdir=" + directory, "-jar", "target/map.jar")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            Await.that("the end of the process", () -> !process.isAlive());
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(output))
                .containsPattern(
                        "(?s)member (\\d) leads\\RStopped member \\1.*member (?!\\1)\\d leads\\RRestarted member \\1")
                .contains("Member 1 has all 300", "Member 2 has all 300", "Member 3 has all 300")
                .doesNotContain("Exception");
        assertThat(process.exitValue()).isZero();
    }
}

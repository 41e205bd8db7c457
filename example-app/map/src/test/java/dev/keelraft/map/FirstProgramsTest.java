package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compiles and runs each whole program of the manual as it is printed. */
class FirstProgramsTest {
    @ParameterizedTest
    @ValueSource(strings = {"kernel/README.md", "kernel/docs/host.md", "wal/README.md"})
    void a_program_prints_what_its_page_shows(String page, @TempDir Path directory) throws Exception {
        Matcher blocks = Pattern.compile("(?s)```java\\R(import .*?)```.*?```text\\R(.*?)```")
                .matcher(Files.readString(Path.of(System.getProperty("basedir", ""), "../..", page)));
        assertThat(blocks.find()).isTrue();
        Path source = Files.writeString(directory.resolve("Program.java"), blocks.group(1));
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        System.getProperty("java.class.path"),
                        source.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines())
                .containsSequence(blocks.group(2).lines().toList());
        assertThat(process.waitFor()).isZero();
    }
}

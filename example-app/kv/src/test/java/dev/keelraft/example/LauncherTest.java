package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the script that starts the server, mostly with a program in place of the JVM that only notes its arguments. */
class LauncherTest {
    private static final Path SCRIPT =
            Path.of(System.getProperty("basedir", "")).resolve("../keel-kv").toAbsolutePath();

    @TempDir
    private Path directory = Path.of("");

    private Path calls = Path.of("");
    private String options = "";
    private int processors = 2;

    @BeforeEach
    void install() throws IOException {
        Needs.shell();
        calls = directory.resolve("calls");
        Files.copy(SCRIPT, directory.resolve("keel-kv"));
        Files.createFile(directory.resolve("keel-kv.jar"));
        java("for a; do case $a in -XX:AOTCacheOutput=*) : > \"${a#*=}\";; esac; done");
    }

    /** Installs a JVM that notes its arguments, and then does something else. */
    private void java(String action) throws IOException {
        Path java = directory.resolve("jvm/bin/java");
        Files.createDirectories(java.getParent());
        Files.writeString(java, "#!/bin/sh\necho \"$@\" >> " + calls + "\n" + action + "\n");
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** Runs the script, and returns the calls of the JVM. */
    private List<String> run(String... arguments) throws IOException, InterruptedException {
        Files.deleteIfExists(calls);
        outputWith(directory.resolve("jvm").toString(), arguments);
        return Files.readAllLines(calls);
    }

    private String outputWith(String javaHome, String... arguments) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("sh", directory.resolve("keel-kv").toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", javaHome);
        builder.environment().put("KEEL_JAVA_OPTS", options);
        // What nproc prints.
        builder.environment().put("OMP_NUM_THREADS", Integer.toString(processors));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private String jar() throws IOException {
        return directory.toRealPath().resolve("keel-kv.jar").toString();
    }

    @Test
    void the_first_server_waits_for_the_archive_and_the_next_ones_use_it() throws IOException, InterruptedException {
        List<String> first = run("server", "--name", "m1");
        assertThat(first).hasSize(2);
        assertThat(first.get(0)).contains("-XX:AOTCacheOutput=", Rehearsal.class.getName());
        assertThat(first.get(1))
                .contains("-XX:AOTCache=", "-XX:-AOTAdapterCaching", "-XX:+UseG1GC")
                .endsWith("-jar " + jar() + " server --name m1");
        assertThat(run("server", "--name", "m2"))
                .singleElement()
                .asString()
                .contains("-XX:AOTCache=")
                .endsWith("server --name m2");
    }

    @Test
    void a_newer_jar_needs_a_new_archive() throws IOException, InterruptedException {
        run("server");
        Path jar = directory.resolve("keel-kv.jar");
        Files.setLastModifiedTime(
                jar, FileTime.fromMillis(Files.getLastModifiedTime(jar).toMillis() + 60_000));
        assertThat(run("server")).hasSize(2);
    }

    @Test
    void other_commands_do_not_need_an_archive() throws IOException, InterruptedException {
        assertThat(run("wal", "inspect", "a directory")).containsExactly("-jar " + jar() + " wal inspect a directory");
    }

    @Test
    void a_server_starts_although_there_is_no_archive() throws IOException, InterruptedException {
        java("case \"$*\" in *Rehearsal*) exit 1;; esac");
        assertThat(run("server")).hasSize(2).last().asString().endsWith(" -jar " + jar() + " server");
        assertThat(directory.toFile().listFiles((parent, name) -> name.endsWith(".lock")))
                .as("a lock that is left over")
                .isEmpty();
    }

    @Test
    void a_server_gets_the_options_of_the_user_after_those_of_the_script() throws IOException, InterruptedException {
        options = "-Xms1g -XX:+UseSerialGC";
        assertThat(run("server"))
                .last()
                .asString()
                .doesNotContain("UseG1GC")
                .containsSubsequence("-Xms64m", " -Xms1g -XX:+UseSerialGC -jar " + jar() + " server");
    }

    @Test
    void an_old_lock_of_a_crashed_start_is_ignored() throws IOException, InterruptedException {
        run("server");
        Path archive;
        try (Stream<Path> files = Files.list(directory)) {
            archive = files.filter(path -> path.toString().endsWith(".aot"))
                    .findFirst()
                    .orElseThrow();
        }
        Files.delete(archive);
        Path lock = Files.createDirectory(
                directory.resolve(archive.getFileName().toString().replace(".aot", ".lock")));
        Files.createFile(lock.resolve("new"));
        assertThat(run("server")).as("another start may hold the lock").hasSize(1);
        Files.setLastModifiedTime(lock, FileTime.fromMillis(System.currentTimeMillis() - 300_000));
        assertThat(run("server")).hasSize(2);
    }

    /* A JVM silently ignores an archive that does not fit its options. */
    @Test
    @LongRun
    void the_jvm_uses_its_archive() throws IOException, InterruptedException {
        String javaHome = System.getProperty("java.home");
        String name = Rehearsal.class.getName();
        Path source = Files.writeString(
                directory.resolve("Rehearsal.java"),
                "package dev.keelraft.example; class Rehearsal { public static void main(String[] arguments) {} }");
        String classes = directory.resolve("classes").toString();
        runTool("javac", "-d", classes, source.toString());
        runTool("jar", "--create", "--file", jar(), "--main-class", name, "-C", classes, ".");
        options = "-Xlog:class+load";
        for (int count : List.of(64, 2)) {
            processors = count;
            assertThat(outputWith(javaHome, "server").lines().filter(line -> line.contains(name + " source:")))
                    .as("with %d processors", count)
                    .singleElement()
                    .asString()
                    .contains("shared objects file");
        }
    }

    private static void runTool(String name, String... arguments) {
        assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    /** What the launcher records must be a cluster that works. */
    @Test
    @LongRun
    void the_rehearsal_succeeds() throws Exception {
        Rehearsal.run(Files.createDirectory(directory.resolve("data")));
    }
}

package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the tutorial of keel-host with its project, and follows the page in a directory outside of the checkout. */
class TutorialTest {
    private static final Path ROOT =
            Path.of(System.getProperty("basedir", ""), "../..").toAbsolutePath().normalize();
    private static final Path PROJECT = ROOT.resolve("example-app/host/tutorial");
    private static final Path TOOL = Path.of("example-app/tool/target/keel-tool.jar");

    /** The groups are the file to save, if any, the language, and the content. */
    private static final Pattern BLOCK = Pattern.compile(
            "(?:^Save this as `([^`]+)`:\n\n)?^```(\\w+)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

    private static final Pattern PORT = Pattern.compile("\\b7[012]0[123]\\b");
    private static final String INSTALL = "mvn -B -ntp -q -DskipTests install\n";
    private static final Map<String, String> MODULES = Map.of(
            "keel-kernel",
            "kernel",
            "keel-proto",
            "proto",
            "keel-wal",
            "wal",
            "keel-host",
            "example-app/host",
            "keel-simulator",
            "example-app/simulator");

    @TempDir
    Path directory;

    private static String read(Path file) throws IOException {
        return Files.readString(file).replace("\r\n", "\n");
    }

    private static List<MatchResult> blocks() throws IOException {
        return BLOCK.matcher(read(ROOT.resolve("example-app/host/docs/tutorial.md")))
                .results()
                .toList();
    }

    @Test
    void the_page_shows_each_file_of_the_project() throws IOException {
        Map<Path, String> shown = new TreeMap<>();
        blocks().stream()
                .filter(block -> block.group(1) != null)
                .forEach(block -> shown.put(PROJECT.resolve(block.group(1)), block.group(3)));
        Map<Path, String> project = new TreeMap<>();
        try (Stream<Path> sources = Files.walk(PROJECT.resolve("src"))) {
            for (Path file : Stream.concat(Stream.of(PROJECT.resolve("pom.xml")), sources.filter(Files::isRegularFile))
                    .toList()) {
                project.put(file, read(file));
            }
        }
        assertThat(shown).isEqualTo(project);
        assertThat(shown.get(PROJECT.resolve("pom.xml"))).contains("<keel.version>" + version() + "<");
    }

    private static String version() throws IOException {
        return read(ROOT.resolve("pom.xml")).split("</?revision>", -1)[1];
    }

    @Test
    @LongRun
    void the_commands_of_the_page_print_what_it_shows() throws Exception {
        Needs.shell();
        assumeTrue(Files.isExecutable(Path.of("/bin/bash")), "this system has no bash");
        assumeTrue(
                Files.exists(ROOT.resolve(TOOL)) && System.getProperty("keel.maven.home") != null,
                "this test needs the jars of all modules, from a Maven build");
        Path clone = directory.resolve("keel");
        Files.createDirectories(clone.resolve(TOOL).resolveSibling(""));
        Files.copy(ROOT.resolve(TOOL), clone.resolve(TOOL));

        String output = run(script(), clone);

        List<String> shown = blocks().stream()
                .filter(block -> block.group(2).equals("text"))
                .flatMap(block -> block.group(3).lines())
                .toList();
        assertThat(output.replaceAll("\\e\\[0m", "").lines()).containsSubsequence(shown);
        assertThat(output).contains("NO_ANSWER", "SimulationFailure", "The shortest story");
    }

    /** Returns all commands of the page, with free ports. */
    private String script() throws IOException {
        StringBuilder script = new StringBuilder("set -e\ntrap 'kill -9 $(jobs -p) 2>/dev/null || true; wait' EXIT\n");
        script.append("mvn() { \"$MAVEN\" -Dmaven.repo.local=\"$REPOSITORY\" \"$@\"; }\n");
        assertThat(blocks().get(0).group(3))
                .as("the command that this test replaces")
                .isEqualTo(INSTALL);
        for (MatchResult block : blocks().stream().skip(1).toList()) {
            if (block.group(1) != null) {
                script.append("cat >" + block.group(1) + " <<'EOF'\n" + block.group(3) + "EOF\n");
            } else if (block.group(2).equals("sh")) {
                script.append(block.group(3));
            }
        }
        Iterator<Integer> free = FreePorts.find(9).iterator();
        Map<String, String> ports = new HashMap<>();
        return PORT.matcher(script)
                .replaceAll(port ->
                        ports.computeIfAbsent(port.group(), any -> free.next().toString()));
    }

    private String run(String script, Path clone) throws IOException, InterruptedException {
        Path log = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(
                        "/bin/bash",
                        Files.writeString(directory.resolve("script"), script).toString())
                .directory(clone.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> variables = builder.environment();
        variables.put(
                "MAVEN",
                Path.of(System.getProperty("keel.maven.home"), "bin/mvn").toString());
        variables.put("REPOSITORY", repository().toString());
        variables.put(
                "PATH", Path.of(System.getProperty("java.home"), "bin") + File.pathSeparator + variables.get("PATH"));
        variables.put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
        variables.remove("MAVEN_BASEDIR");
        Process shell = builder.start();
        try {
            boolean hasEnded = shell.waitFor(10, TimeUnit.MINUTES);
            assertThat(hasEnded && shell.exitValue() == 0)
                    .as("whether the commands succeed:%n%s", read(log))
                    .isTrue();
            return read(log);
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
    }

    /** Makes a Maven repository with the jars of this build, which links to the user's repository for all others. */
    private Path repository() throws IOException {
        Path users = Path.of(System.getProperty("keel.maven.repository"));
        Path own = directory.resolve("repository");
        linkAllBut("dev", users, own);
        linkAllBut("keelraft", users.resolve("dev"), own.resolve("dev"));
        for (Map.Entry<String, String> module : MODULES.entrySet()) {
            String name = module.getKey() + "-" + version();
            Path target = ROOT.resolve(module.getValue()).resolve("target");
            Path installed = Files.createDirectories(own.resolve("dev/keelraft/" + module.getKey() + "/" + version()));
            Files.copy(target.resolve("flattened-pom.xml"), installed.resolve(name + ".pom"));
            for (String jar : List.of(name + ".jar", name + "-testkit.jar")) {
                if (Files.exists(target.resolve(jar))) {
                    Files.copy(target.resolve(jar), installed.resolve(jar));
                }
            }
        }
        return own;
    }

    private static void linkAllBut(String name, Path from, Path to) throws IOException {
        Files.createDirectories(to);
        if (Files.isDirectory(from)) {
            try (Stream<Path> children = Files.list(from)) {
                for (Path child : children.filter(each -> !each.endsWith(name)).toList()) {
                    Needs.symbolicLink(to.resolve(from.relativize(child)), child);
                }
            }
        }
    }
}

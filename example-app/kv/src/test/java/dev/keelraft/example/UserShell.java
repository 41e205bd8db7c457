package dev.keelraft.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.Needs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs bash outside of the checkout, with a new Maven repository whose only artifacts of Keel are those of the release bundle.
 * For other libraries and for plugins, that repository links to the one of this build.
 */
final class UserShell {
    private static final Pattern PORT = Pattern.compile("\\b7[012]0[123]\\b");
    private static final String PREAMBLE = """
            set -e
            trap 'kill -9 $(jobs -p) 2>/dev/null || true; wait' EXIT
            mvn() { "$MAVEN" -Dmaven.repo.local="$REPOSITORY" "$@"; }
            mkdir -p keel && cd keel
            """;

    private final Path directory;
    private final Path repository;

    UserShell(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        this.repository = directory.resolve("repository");
        assertThat(Checkout.ROOT.resolve("target/release"))
                .as("the bundle, which .ci/run bundle makes")
                .isDirectory();
        Path shared = Path.of(System.getProperty("keel.maven.repository"));
        linkAllBut("dev", shared, repository);
        linkAllBut("keelraft", shared.resolve("dev"), repository.resolve("dev"));
        run("cp -R \"$CHECKOUT/target/release/dev/keelraft\" \"$REPOSITORY/dev\"");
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

    /** Runs commands, which must all succeed, and returns their output. Free ports replace those of the pages. */
    String run(String commands) throws IOException, InterruptedException {
        Path script = Files.writeString(directory.resolve("script"), PREAMBLE + withFreePorts(commands));
        Path log = directory.resolve("output");
        ProcessBuilder builder = new ProcessBuilder("bash", script.toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> variables = builder.environment();
        variables.put(
                "MAVEN",
                Path.of(System.getProperty("keel.maven.home"), "bin/mvn").toString());
        variables.put("REPOSITORY", repository.toString());
        variables.put("CHECKOUT", Checkout.ROOT.toString());
        variables.put(
                "PATH", Path.of(System.getProperty("java.home"), "bin") + File.pathSeparator + variables.get("PATH"));
        variables.put("TMPDIR", directory.toString());
        variables.put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1");
        variables.remove("MAVEN_BASEDIR");
        Process shell = builder.start();
        try {
            boolean hasEnded = shell.waitFor(10, TimeUnit.MINUTES);
            String output = Checkout.read(log).replaceAll("\\e\\[0m", "");
            System.out.println(output);
            assertThat(hasEnded && shell.exitValue() == 0)
                    .as("whether these commands succeed:%n%s", commands)
                    .isTrue();
            return output;
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
    }

    private static String withFreePorts(String commands) throws IOException {
        Iterator<Integer> free = FreePorts.find(9).iterator();
        Map<String, String> ports = new HashMap<>();
        return PORT.matcher(commands)
                .replaceAll(port ->
                        ports.computeIfAbsent(port.group(), any -> free.next().toString()));
    }
}

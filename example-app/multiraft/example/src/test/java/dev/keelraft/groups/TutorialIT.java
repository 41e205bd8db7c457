package dev.keelraft.groups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.Checkout.Block;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import dev.keelraft.testsupport.UserShell;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the tutorial of keel-multiraft in an empty project, with the jars of this build. */
@LongRun
class TutorialIT {
    private static final String PAGE = "example-app/multiraft/docs/tutorial.md";

    @Test
    void the_commands_print_what_the_page_shows(@TempDir Path directory) throws Exception {
        List<Block> blocks = Checkout.blocksOf(PAGE);
        assertThat(blocks.get(0).content())
                .as("the command that this test replaces")
                .isEqualTo("mvn -B -ntp -q -DskipTests -pl :keel-multiraft -am install\n");
        try (UserShell shell = new UserShell(directory)) {
            install(shell);
            shell.run("ln -s \"$CHECKOUT/example-app\" .");

            String output = shell.follow(blocks.subList(1, blocks.size()));

            assertThat(output + shell.run("cat ../shards/*.log"))
                    .as("the output and the logs, in which the JVM must not warn")
                    .doesNotContain("sun.misc.Unsafe", "restricted method");

            // The page does not use these sources, and no module compiles them.
            shell.run("javac -d trial -cp '../shards/target/*' example-app/multiraft/tutorial/src/test/java/trial/*");
        }
    }

    @Test
    void a_stored_value_stays_text(@TempDir Path directory) throws Exception {
        try (UserShell shell = new UserShell(directory)) {
            install(shell);

            String output = shell.run("""
                    cp -R "$CHECKOUT"/example-app/multiraft/tutorial/{pom.xml,src} .
                    mvn -B -ntp -q -Dmaven.test.skip package
                    for id in 1 2 3; do
                      ports=(0 7001 7002 7003) peers=(127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103)
                      java -cp 'target/*' shards.Server $id ${ports[id]} ${peers[id - 1]} "${peers[@]}" 2>$id.log &
                    done
                    post() { curl -fs --noproxy '*' --retry 120 --retry-delay 1 --retry-connrefused "$@"; }
                    post -d 1,2,3 127.0.0.1:7001/create/0
                    post -d 'put logo <svg/>' 127.0.0.1:7001/write/0
                    post -i -d logo 127.0.0.1:7001/read/0
                    post -i 127.0.0.1:7001/metrics | grep -i '^content-type'
                    """);

            assertThat(output.toLowerCase(Locale.ROOT))
                    .contains("<svg/>", "content-type: text/plain; charset=utf-8", "x-content-type-options: nosniff")
                    .contains("content-type: text/plain; version=0.0.4");
        }
    }

    @Test
    void prometheus_scrapes_three_servers_and_alerts_only_when_one_is_killed(@TempDir Path directory) throws Exception {
        Needs.program("prometheus");
        try (UserShell shell = new UserShell(directory)) {
            install(shell);

            String output = shell.run(
                    Checkout.read(Checkout.ROOT.resolve("example-app/multiraft/example/src/test/resources/alerts.sh")));

            assertThat(output.lines())
                    .containsSubsequence(
                            "ready: 3",
                            "writes: 1",
                            "a sync has a median: 1",
                            "rules that fail: 0",
                            "firing while healthy: 0",
                            "firing after the kill: KeelPeerSilent KeelPeerSilent");
        }
    }

    @Test
    void the_first_program_runs_as_a_module(@TempDir Path directory) throws Exception {
        String javaHome = System.getProperty("java.home");
        List<Block> blocks = Checkout.blocksOf(PAGE, "2. A first program");
        String libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(jar -> jar.matches(".*/(protobuf-java|jctools-core)[^/]*\\.jar"))
                .collect(Collectors.joining(":"));
        String commands = """
                PATH="%s/bin:$PATH"
                modules=$(printf '%%s:' "$REPOSITORY"/dev/keelraft/*/*/*-%s.jar)"%s"
                echo 'module shards { requires dev.keelraft.multiraft; }' > module-info.java
                javac -p "$modules" -d classes module-info.java Sum.java
                for run in 1 2; do java -p "$modules:classes" -m shards/shards.Sum; done
                """.formatted(javaHome, Checkout.version(), libraries);
        try (UserShell shell = new UserShell(directory)) {
            install(shell);
            // A named module cannot have a compact source file.
            String inClass =
                    blocks.get(0).content().replaceFirst("\n\n", "\nimport module java.base;\npublic class Sum {\n");
            Block program = new Block("Sum.java", "java", "package shards;\n" + inClass + "}\n");
            Block expectedOutput = blocks.get(2);

            shell.follow(List.of(program, new Block("", "sh", commands), expectedOutput));
        }
    }

    private static void install(UserShell shell) throws IOException {
        shell.install("kernel", "keel-kernel");
        shell.install("proto", "keel-proto");
        shell.install("wal", "keel-wal");
        shell.install("example-app/multiraft", "keel-multiraft");
    }
}

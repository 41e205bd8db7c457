package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The locks, elections and transactions of etcd's Go client, with three members. Like {@code EtcdLiveTest}, this test needs the program in
 * {@code src/test/go}: {@code -Dkeel.etcd=PROGRAM}.
 */
class RecipesTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void the_recipes_of_etcds_client_work() throws Exception {
        String program = System.getProperty("keel.etcd", "");
        assumeTrue(!program.isEmpty(), "skipped: -Dkeel.etcd= does not name the program in src/test/go");
        try (TestCluster cluster = new TestCluster(directory, 3, 64 << 20).startAll()) {
            String endpoints = cluster.clientUrls().stream().map(URI::toString).collect(Collectors.joining(","));
            Process process = new ProcessBuilder(program, "recipes", endpoints)
                    .redirectErrorStream(true)
                    .start();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor()).as(text).isZero();
            assertThat(text.lines())
                    .containsExactly("lock: counted to 30", "election: 3 led", "transactions: 500 in 5 accounts");
        }
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.etcd.ServerStatus;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.files.Directories;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BackupTest {
    @TempDir
    private Path directory = Path.of("");

    private final StringWriter output = new StringWriter();
    private Path file = Path.of("");
    private List<KeyValue> saved = List.of();

    @BeforeEach
    void save() throws Exception {
        file = directory.resolve("backup.db");
        try (TestCluster cluster = new TestCluster(directory.resolve("old"), 1, 1 << 20).startAll();
                TestClient client = new TestClient(cluster.clientUrl(1));
                OutputStream out = Files.newOutputStream(file)) {
            for (int i = 0; i < 300; i++) {
                client.put("k" + i, "x".repeat(i * 10));
            }
            saved = client.prefix("").getKvsList();
            client.save(out);
        }
    }

    private int run(String... arguments) {
        return new CommandLine(new SnapshotCommand())
                .setOut(new PrintWriter(output, true))
                .setErr(new PrintWriter(output, true))
                .execute(arguments);
    }

    @Test
    @LongRun
    void a_new_cluster_begins_with_the_data() throws Exception {
        assertThat(Files.size(file) % 512).as("what etcdctl demands").isEqualTo(32);
        assertThat(run("status", file.toString())).isZero();
        assertThat(output.toString()).startsWith("revision 301, 300 keys, 0 leases");

        try (TestCluster cluster = new TestCluster(directory.resolve("new"), 3, 1 << 20)) {
            for (int member = 1; member <= 3; member++) {
                ServerOptions options = cluster.options(member);
                String[] arguments = {
                    "restore",
                    file.toString(),
                    "--name=" + options.name(),
                    "--data-dir=" + options.dataDirectory(),
                    "--initial-cluster-token=test",
                    "--initial-cluster=" + text(options)
                };
                assertThat(run(arguments)).as(output::toString).isZero();
                assertThat(run(arguments)).as("a second time").isEqualTo(2);
            }
            cluster.startAll();
            try (TestClient client = new TestClient(cluster.clientUrl(2))) {
                assertThat(client.prefix("").getKvsList()).isEqualTo(saved);
                assertThat(client.put("more", "1").getHeader().getRevision()).isEqualTo(1_000_000_000_302L);
                assertThat(client.members().getMembersCount()).isEqualTo(3);
            }
            cluster.awaitEqualStates();
            assertThat(cluster.server(1).state().compacted()).isEqualTo(1_000_000_000_301L);
        }
    }

    @Test
    @LongRun
    void a_user_can_keep_the_revision_of_the_backup() throws Exception {
        try (TestCluster cluster = new TestCluster(directory.resolve("new"), 1, 1 << 20)) {
            restore(file, cluster.options(1), "--bump-revision=0");
            try (TestClient client = new TestClient(cluster.startAll().clientUrl(1))) {
                assertThat(client.put("more", "1").getHeader().getRevision()).isEqualTo(302);
            }
        }
    }

    private void restore(Path source, ServerOptions options, String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "restore",
                source.toString(),
                "--name=" + options.name(),
                "--data-dir=" + options.dataDirectory(),
                "--initial-cluster-token=test",
                "--initial-cluster=" + text(options)));
        arguments.addAll(List.of(more));
        assertThat(run(arguments.toArray(String[]::new))).as(output::toString).isZero();
    }

    @Test
    @LongRun
    void the_survivor_of_a_lost_majority_gives_a_backup_for_a_cluster_with_other_ids() throws Exception {
        try (TestCluster cluster = new TestCluster(directory.resolve("two"), 2, 1 << 20).startAll()) {
            ServerStatus old = cluster.server(1).status();
            try (TestClient client = new TestClient(cluster.clientUrl(1));
                    OutputStream out = Files.newOutputStream(file)) {
                client.put("last", "1");
                cluster.stop(2);
                client.save(out);
            }
            cluster.stop(1);
            for (int member = 1; member <= 2; member++) {
                Directories.delete(cluster.options(member).dataDirectory());
                restore(file, cluster.options(member));
            }

            cluster.startAll();
            assertThat(cluster.server(1).status().clusterId())
                    .as("with the same flags")
                    .isNotEqualTo(old.clusterId());
            assertThat(cluster.server(1).status().memberId()).isNotEqualTo(old.memberId());
            assertThat(cluster.server(2).state().keyCount()).isEqualTo(1);
        }
    }

    @Test
    @LongRun
    void the_directory_of_a_stopped_member_is_restored_with_a_higher_revision() throws Exception {
        Path stopped = directory.resolve("old").resolve("m1");
        assertThat(run("restore", stopped.toString(), "--bump-revision=0", "--mark-compacted"))
                .isEqualTo(2);
        assertThat(output.toString()).contains("--bump-revision 0: must be from 1");

        try (TestCluster cluster = new TestCluster(directory.resolve("new"), 1, 1 << 20)) {
            restore(stopped, cluster.options(1), "--bump-revision=1000", "--mark-compacted");
            cluster.startAll();
            try (TestClient client = new TestClient(cluster.clientUrl(1))) {
                assertThat(client.prefix("").getKvsList()).isEqualTo(saved);
                assertThat(client.put("more", "1").getHeader().getRevision()).isEqualTo(1302);
            }
            assertThat(cluster.server(1).state().compacted()).isEqualTo(1301);
            assertThat(run("status", cluster.options(1).dataDirectory().toString()))
                    .as("while it runs")
                    .isEqualTo(2);
        }
    }

    @Test
    @LongRun
    void a_file_of_etcd_is_refused_with_the_way_to_its_data() throws IOException {
        byte[] firstPage = new byte[4096];
        firstPage[8] = 4;
        Files.write(file, firstPage);

        assertThat(run("status", file.toString())).isEqualTo(2);
        assertThat(output.toString()).contains("etcdctl make-mirror");
    }

    @Test
    @LongRun
    void a_file_that_is_not_there_is_named() {
        String missing = directory.resolve("missing.db").toString();
        assertThat(run("status", missing)).isEqualTo(2);
        assertThat(output.toString()).contains(missing + " does not exist").doesNotContain("Exception");
    }

    private static String text(ServerOptions options) {
        return String.join(
                ",",
                options.initialCluster().entrySet().stream()
                        .map(member -> member.getKey() + "=" + single(member.getValue()))
                        .toList());
    }

    private static URI single(List<URI> urls) {
        assertThat(urls).hasSize(1);
        return urls.get(0);
    }

    @Test
    @LongRun
    void a_file_that_is_damaged_or_not_complete_is_refused() throws IOException {
        byte[] whole = Files.readAllBytes(file);
        for (int place : new int[] {0, 9, 100, whole.length / 2, whole.length - 40, whole.length - 1}) {
            byte[] damaged = whole.clone();
            damaged[place] ^= 1;
            Files.write(file, damaged);
            assertThat(run("status", file.toString())).as("byte %d", place).isEqualTo(2);
        }
        Files.write(file, java.util.Arrays.copyOf(whole, whole.length - 512));
        assertThat(run("status", file.toString())).isEqualTo(2);
        assertThat(output.toString()).contains("was not saved from this server").contains("SHA-256");
    }
}

package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A client of {@link SqlPod}s. If it knows only one pod, all answers come from the store of that pod. */
final class SqlClient implements AutoCloseable {
    /** Selects the whole state. */
    static final String EVERYTHING = """
            SELECT name FROM sqlite_schema WHERE name NOT GLOB '*keel_*' ORDER BY name
            SELECT rowid, * FROM accounts
            SELECT * FROM notes ORDER BY id
            SELECT rowid, * FROM search('note') ORDER BY rank, rowid
            SELECT id FROM blobs
            SELECT * FROM migrations
            SELECT * FROM registers
            SELECT * FROM sqlite_sequence
            """;

    private final RaftClient client;
    private final RemoteGroup group;

    SqlClient(StatefulSet set, int... pods) {
        this(StatefulSet.CLUSTER, IntStream.of(pods).mapToObj(set::forClients).toList());
    }

    SqlClient(long cluster, List<String> addresses) {
        client = RaftClient.connect(cluster, addresses, TcpOptions.defaults());
        group = client.group(RaftNode.GROUP).withTimeout(Await.PATIENCE);
    }

    CompletableFuture<String> execute(String sql) {
        return group.propose((SqlPod.SQL + sql).getBytes(UTF_8)).thenApply(answer -> new String(answer, UTF_8));
    }

    CompletableFuture<String> select(String sql) {
        return group.read(sql.getBytes(UTF_8)).thenApply(answer -> new String(answer, UTF_8));
    }

    /** Waits until the group has passed its gate, which needs no operator. */
    void awaitNewRules() {
        String now = Await.value(
                "the new rules",
                Duration.ofMillis(200),
                () -> Optional.of(execute("SELECT CURRENT_TIMESTAMP").join())
                        .filter(answer -> !answer.startsWith("error")));
        assertThat(now).matches("2\\d{3}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d");
    }

    /** Returns the answer to a query, which must be the same on all pods. No digests may have differed so far. */
    static String selectEverywhere(StatefulSet set, String sql) {
        List<String> answers = new ArrayList<>();
        for (int pod : set.running()) {
            assertThat(set.output(pod).lines())
                    .noneMatch(line -> line.matches(".*(states differ|digest has failed).*"));
            try (SqlClient client = new SqlClient(set, pod)) {
                answers.add(client.select(sql).join());
            }
        }
        assertThat(answers).as("the answers of the pods").containsOnly(answers.get(0));
        return answers.get(0);
    }

    @Override
    public void close() {
        client.close();
    }
}

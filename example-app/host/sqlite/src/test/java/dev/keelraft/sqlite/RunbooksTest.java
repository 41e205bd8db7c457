package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.Restore;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the steps of how-to/sqlite.md with a node. */
@LongRun
class RunbooksTest {
    private static final String TABLE = "CREATE TABLE t (a)";

    private final String address;

    @TempDir
    Path root;

    RunbooksTest() throws IOException {
        address = Ports.reserveAddress();
    }

    private RaftNode<Scripted> start(String name, DiskStateMachine.Opener<Scripted> opener) throws IOException {
        return RaftNode.builder(1, root.resolve(name), address, List.of(address))
                .startOnDisk(opener);
    }

    private static RaftGroup<Scripted> group(RaftNode<Scripted> node) {
        return node.group().withTimeout(Await.PATIENCE);
    }

    private static String run(RaftNode<Scripted> node, String sql) {
        return new String(group(node).propose(sql.getBytes(UTF_8)).join(), UTF_8);
    }

    private static List<String> rows(RaftNode<Scripted> node) {
        return group(node)
                .read(state -> state.select("SELECT rowid || a FROM t"))
                .join();
    }

    @Test
    void a_new_group_refuses_what_only_earlier_rules_accept_and_starts_with_corrected_sql() throws IOException {
        assertThatThrownBy(() -> start(
                                "node",
                                at -> new Scripted(at, TABLE, "INSERT INTO t VALUES (date('now', 'localtime'))"))
                        .close())
                .hasStackTraceContaining("'localtime' would differ");
        try (RaftNode<Scripted> node = start("node", at -> new Scripted(at, "CREATE TABLE t (a, b)"))) {
            assertThat(run(node, "SELECT rightstr(1, -1)")).contains("negative length");
        }
    }

    @Test
    void an_export_and_an_import_give_the_space_back() throws IOException {
        Path backup = root.resolve("backup");
        try (RaftNode<Scripted> node = start("old", at -> new Scripted(at, TABLE))) {
            run(node, "INSERT INTO t VALUES (zeroblob(5000000)), ('kept')");
            run(node, "DELETE FROM t WHERE rowid = 1");
            group(node).backup(backup).join();
        }
        SqliteFiles.toDatabase(backup, root.resolve("it's.db"));
        SqliteFiles.toBackup(root.resolve("it's.db"), root.resolve("compact"), RaftNode.GROUP, TABLE);
        Restore restore = Restore.of(List.of(root.resolve("compact")), Map.of(1L, address));
        restore.into(root.resolve("new"), restore.newCluster(), 1);
        try (RaftNode<Scripted> node = start("new", at -> new Scripted(at, TABLE))) {
            assertThat(rows(node)).containsExactly("2kept");
        }
        assertThat(Files.size(backup)).isLessThan(100_000);
        assertThat(Files.size(root.resolve("new/stores/1/0/state.db"))).isLessThan(100_000);
    }

    @Test
    void code_that_refuses_the_fatal_command_brings_the_group_back() throws IOException {
        try (RaftNode<Scripted> node = start("node", at -> new Fatal(at, false))) {
            run(node, "INSERT INTO t VALUES ('before')");
            assertThatThrownBy(() -> run(node, Fatal.COMMAND)).isInstanceOf(RuntimeException.class);
            assertThat(node.group().ended().join()).isPresent();
            group(node).backup(root.resolve("backup")).join();
        }
        try (RaftNode<Scripted> node = start("node", at -> new Fatal(at, true))) {
            run(node, "INSERT INTO t VALUES ('after')");
            assertThat(rows(node)).containsExactly("1before", "2after");
        }
    }

    private static final class Fatal extends Scripted {
        static final String COMMAND = "INSERT INTO t VALUES ('fatal')";

        private final boolean isCorrected;

        Fatal(Path directory, boolean isCorrected) throws IOException {
            super(directory, TABLE);
            this.isCorrected = isCorrected;
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            boolean isFatal = new String(command, UTF_8).equals(COMMAND);
            if (isFatal && isCorrected) {
                throw new SQLException("refused by the operator");
            }
            byte[] result = super.apply(db, index, command);
            if (isFatal) {
                throw new StackOverflowError();
            }
            return result;
        }
    }
}

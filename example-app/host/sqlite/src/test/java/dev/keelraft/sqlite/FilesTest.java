package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.Restore;
import dev.keelraft.host.internal.state.StoreHooks;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots, digests, readers, and the files of other programs. */
class FilesTest extends Stores {
    private static final String TABLE = "CREATE TABLE t (a)";

    @Test
    void a_snapshot_has_its_commit_even_if_an_older_reader_holds_the_checkpoint_up() throws IOException {
        Store store = open(TABLE);
        Store restored = open(TABLE);
        try (StoreHooks.View older = store.hooks.view()) {
            store.run("INSERT INTO t VALUES ('no JSON')");
            store.run("ALTER TABLE t ADD COLUMN b TEXT AS (a ->> 'b')");
            restored.restore(new ByteArrayInputStream(store.bytes()));
            assertThat(older.run(() -> store.ask("SELECT count(*) FROM t"), Link.NEVER))
                    .isEqualTo("0");
        }
        assertThat(restored.ask("SELECT a FROM t")).isEqualTo("no JSON");
        assertThat(store.directory).isDirectoryNotContaining("glob:**/keel-copy*");
    }

    @Test
    void a_snapshot_with_damage_of_its_way_or_of_its_sender_is_refused() throws IOException {
        Store store = open(TABLE + "; INSERT INTO t VALUES (1)");
        byte[] snapshot = store.bytes();
        int head = 1 + Long.BYTES;
        snapshot[
                head
                        + 4096
                                * (Integer.parseInt(store.ask("SELECT rootpage FROM sqlite_schema WHERE name = 't'"))
                                        - 1)
                        + 8] ^= 0x40;
        assertThatThrownBy(() -> open(TABLE).restore(new ByteArrayInputStream(snapshot)))
                .hasMessageContaining("checksum");
        CRC32C crc = new CRC32C();
        crc.update(snapshot, head, snapshot.length - head - Integer.BYTES);
        ByteBuffer.wrap(snapshot).putInt(snapshot.length - Integer.BYTES, (int) crc.getValue());
        assertThatThrownBy(() -> open(TABLE).restore(new ByteArrayInputStream(snapshot)))
                .hasMessageContaining("replace the member that has sent it");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET a = 2.0 WHERE a = 2",
                "UPDATE keyed SET c = 1 WHERE b = 2",
                "UPDATE boxes SET y = 3",
                "UPDATE t SET a = printf('%9000d', 4) WHERE rowid = 3",
                "UPDATE words SET a = 'other'"
            })
    void each_row_is_in_exactly_one_part_of_the_digest(String change) throws Exception {
        Store store = open(TABLE + """
                ; INSERT INTO t VALUES (1), (2), (printf('%9000d', 3));
                CREATE TABLE keyed (a, b, c, PRIMARY KEY (a COLLATE NOCASE, b DESC)) WITHOUT ROWID;
                INSERT INTO keyed (a, b) VALUES ('a', 1), ('A', 2), ('a', 3), ('B', 1), (x'', 1), ('', 1), (0.5, 1);
                CREATE VIRTUAL TABLE boxes USING rtree(id, x, y); INSERT INTO boxes VALUES (1, 1, 2);
                CREATE VIRTUAL TABLE words USING fts5(a); INSERT INTO words VALUES ('word')""");
        Set<Long> before = parts(store);
        assertThat(before).as("a part for each row, and an empty one").hasSize(3 + 7 + 1 + 2 + 1);
        assertThat(store.run(change)).isEqualTo("changed 1");
        assertThat(parts(store)).filteredOn(part -> !before.contains(part)).hasSize(1);
        store.run("CREATE INDEX i ON t (a)");
        assertThat(parts(store)).doesNotContainAnyElementsOf(before);
    }

    /* Members of all releases must agree on this order. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            BINARY | NOCASE      | 642531
            NOCASE | BINARY      | 425163
            NOCASE | RTRIM       | 452163
            BINARY | NOCASE DESC | 531246
            """)
    void the_parts_follow_the_collation_of_the_key(String ofColumn, String ofKey, String order) throws Exception {
        Store store = open("CREATE TABLE t (a COLLATE " + ofColumn + ", b, PRIMARY KEY (a COLLATE " + ofKey + """
                , b)) WITHOUT ROWID;
                INSERT INTO t VALUES ('a', 1), ('a ', 2), ('A', 3), ('b', 4), ('a', 5), ('C', 6)""");
        StringBuilder seen = new StringBuilder();
        try (StoreHooks.View view = store.hooks.view()) {
            byte[] next = view.digest(new byte[0], 1).next();
            while (next.length > 0 && seen.length() <= order.length()) {
                // A position ends with the value of b.
                seen.append(next[next.length - 1]);
                next = view.digest(next, 1).next();
            }
        }
        assertThat(seen).hasToString(order);
    }

    @Test
    void the_digest_is_that_of_format_5() throws IOException {
        assertThat(
                        open("CREATE TABLE t AS VALUES (1, 0.5, NULL, '', x'', zeroblob(9000), 'é', printf('%9000d', 1), x'ff00')")
                                .digest())
                .isEqualTo(-502075339631162321L);
    }

    private static Set<Long> parts(Store store) throws Exception {
        store.save();
        Set<Long> parts = new HashSet<>();
        try (Link link = Link.to(store.directory.resolve(StoreFile.NAME))) {
            byte[] next = {};
            do {
                StoreHooks.Digest part = RowDigest.of(link, next, 1);
                assertThat(parts.add(part.value())).isTrue();
                next = part.next();
            } while (next.length > 0);
        }
        return parts;
    }

    @Test
    void another_program_can_read_a_running_store_but_not_write_to_it() throws Exception {
        Store store = open(TABLE + "; INSERT INTO t VALUES (1)");
        store.save();
        try (Link other = Link.to(store.directory.resolve(StoreFile.NAME))) {
            assertThat(other.texts("SELECT a FROM t")).containsExactly("1");
            assertThatThrownBy(() -> other.run("PRAGMA busy_timeout = 0; DELETE FROM t"))
                    .hasMessageContaining("locked");
        }
    }

    @Test
    void the_log_of_sqlite_shrinks_after_a_long_reader() throws IOException {
        Store store = open(TABLE);
        StoreHooks.View view = store.hooks.view();
        store.run("INSERT INTO t VALUES (zeroblob(20000000))");
        store.save();
        view.close();
        for (int i = 0; i < 2; i++) {
            store.run("INSERT INTO t VALUES (1)");
            store.save();
        }
        assertThat(Files.size(store.directory.resolve("state.db-wal"))).isLessThanOrEqualTo(16 << 20);
    }

    @Test
    void a_cancelled_statement_costs_its_query() throws IOException {
        Store store = open(TABLE);
        assertThatThrownBy(() -> store.query(db -> {
                    Statement statement = db.createStatement();
                    ResultSet row = statement.executeQuery(
                            "WITH n(i) AS (SELECT 1 UNION ALL SELECT 2 FROM n) SELECT i FROM n WHERE i = 1");
                    statement.cancel();
                    return row.next() ? Boolean.toString(row.next()) : "";
                }))
                .hasMessageContaining("interrupted");
        assertThat(store.ask("SELECT count(*) FROM t")).isEqualTo("0");
    }

    private Path fileWith(String sql) throws SQLException {
        Path file = root.resolve("my notes#1.db");
        try (Link link = Link.to(file)) {
            link.run(sql);
        }
        return file;
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            CREATE TABLE t (b) -> it lacks [table t]
            CREATE TABLE t (a UNIQUE) -> other definitions
            CREATE TABLE t (a PRIMARY KEY, b REFERENCES t); INSERT INTO t VALUES (1, 2) -> FOREIGN KEY
            CREATE TABLE keel_host (a) -> reserved
            PRAGMA encoding = 'UTF-16'; CREATE TABLE t (a) -> not in UTF-8
            """)
    void an_unfit_file_is_not_imported(String sql, String reason) throws Exception {
        Path file = fileWith(sql);
        assertThatThrownBy(() -> SqliteFiles.toBackup(file, root.resolve("backup"), 1, TABLE))
                .hasMessageContaining(reason);
        assertThat(root).isDirectoryNotContaining(other -> !other.equals(file));
    }

    @Test
    void a_cluster_begins_from_a_file_and_its_backup_becomes_a_file() throws Exception {
        Path file = fileWith("PRAGMA page_size = 1024; PRAGMA journal_mode = WAL; " + TABLE
                + "; INSERT INTO t VALUES ('old'); ANALYZE");
        byte[] before = Files.readAllBytes(file);
        String address = Ports.reserveAddress();
        Restore restore = Restore.of(
                List.of(SqliteFiles.toBackup(file, root.resolve("first"), RaftNode.GROUP, TABLE)
                        .file()),
                Map.of(1L, address));
        restore.into(root.resolve("node"), restore.newCluster(), 1);
        Path backup = root.resolve("second");
        try (RaftNode<Scripted> node = RaftNode.builder(1, root.resolve("node"), address, List.of(address))
                .startOnDisk(at -> new Scripted(at, TABLE))) {
            RaftGroup<Scripted> group = node.group().withTimeout(Duration.ofMinutes(2));
            group.propose("INSERT INTO t VALUES (CURRENT_DATE > '2020')".getBytes(UTF_8))
                    .join();
            group.backup(backup).join();
        }
        assertThatThrownBy(() -> SqliteFiles.toDatabase(backup, file)).hasMessageContaining("exists");
        assertThat(file).hasBinaryContent(before);
        SqliteFiles.toDatabase(backup, root.resolve("copy.db"));
        try (Link copy = Link.to(root.resolve("copy.db"))) {
            assertThat(copy.texts("SELECT a FROM t UNION ALL SELECT name FROM sqlite_schema"))
                    .containsExactly("old", "1", "t", "sqlite_stat1", "sqlite_stat4");
        }
        if (root.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            for (Path closed : List.of(backup, root.resolve("node/stores/1"), root.resolve("copy.db"))) {
                assertThat(Files.getPosixFilePermissions(closed))
                        .allMatch(allowed -> allowed.name().startsWith("OWNER"));
            }
        }
    }
}

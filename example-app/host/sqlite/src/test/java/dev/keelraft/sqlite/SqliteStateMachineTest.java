package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.SnapshotWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqliteStateMachineTest {
    private static final String NOTES = "CREATE TABLE notes (text TEXT UNIQUE)";
    private static final String ALL = "SELECT text FROM notes";
    private static final Map<Integer, byte[]> ROWS = Map.of(0, new byte[] {1});

    @TempDir
    Path directory;

    @Test
    void a_database_of_the_user_is_refused_and_keeps_each_byte() throws IOException, SQLException {
        Path file = directory.resolve("state.db");
        try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + file)) {
            db.createStatement().executeUpdate(NOTES);
        }
        byte[] before = Files.readAllBytes(file);

        assertThatThrownBy(() -> new Scripted(directory, NOTES)).hasMessageContaining(file + " was not made by");
        assertThat(file).hasBinaryContent(before);
    }

    @Test
    void a_command_that_fails_changes_nothing_and_earlier_commands_stay() throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            assertThat(notes.run("INSERT INTO notes VALUES ('a')")).isEqualTo("ok");
            assertThat(notes.run("INSERT INTO notes VALUES ('b'); INSERT INTO notes VALUES ('a')"))
                    .startsWith("error: ")
                    .contains("UNIQUE");
            notes.commit(ROWS);
            assertThat(notes.select(ALL)).containsExactly("a");
        }
    }

    @Test
    void a_snapshot_checkpoints_what_it_has_held_back_and_leaves_that_to_no_commit() throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            notes.commit(ROWS);
            SnapshotWriter writer = notes.snapshot();
            notes.run("INSERT INTO notes VALUES (zeroblob(1000000))");
            notes.commit(ROWS);
            notes.run("INSERT INTO notes VALUES ('in the open transaction')");
            writer.writeTo(OutputStream.nullOutputStream());
            assertThat(Files.size(directory.resolve("state.db"))).isLessThan(1_000_000);

            writer.release();

            boolean hasCheckpointed = Files.size(directory.resolve("state.db")) > 1_000_000;
            notes.commit(ROWS);
            assertThat(hasCheckpointed)
                    .as("unless SQLite has the bug in checkpoints")
                    .isEqualTo(!notes.select("SELECT sqlite_version()").contains("3.45.3"));
            assertThat(notes.select(ALL)).hasSize(2);
        }
    }

    @Test
    void a_close_drops_what_is_not_committed_in_a_directory_with_any_name() throws IOException {
        Path odd = directory.resolve("a b#c%20ü");
        try (Scripted notes = new Scripted(odd, NOTES)) {
            notes.run("INSERT INTO notes VALUES ('a')");
            notes.commit(ROWS);
            notes.run("INSERT INTO notes VALUES ('b')");
        }
        try (Scripted notes = new Scripted(odd, NOTES)) {
            assertThat(notes.hostRows()).containsOnlyKeys(0);
            assertThat(notes.select(ALL)).containsExactly("a");
            assertThat(odd.resolve("state.db")).exists();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "COMMIT",
                "/* x */ rollback",
                "INSERT OR ROLLBACK INTO notes VALUES ('a')",
                "INSERT INTO notes VALUES ('b'); END",
                "PRAGMA recursive_triggers = 1",
                "DELETE FROM keel_host",
                "ANALYZE",
                "INSERT INTO notes (rowid) VALUES (9223372036854775807); INSERT INTO notes VALUES ('x')",
                "CREATE TEMP TABLE t (a)",
                "INSERT INTO notes VALUES (random())",
                "INSERT INTO notes VALUES (CURRENT_TIMESTAMP)"
            })
    void sql_that_would_end_the_transaction_or_differ_costs_only_its_command(String sql) throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            notes.commit(ROWS);
            assertThat(notes.run("INSERT INTO notes VALUES ('a'), ('; COMMIT random()')"))
                    .isEqualTo("ok");
            assertThat(notes.run(sql)).startsWith("error: ");
            assertThat(notes.select(ALL)).hasSize(2);
        }
        try (Scripted notes = new Scripted(directory, NOTES)) {
            assertThat(notes.select(ALL))
                    .as("rows without a commit of the host")
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failure_of_the_store_stops_the_member_even_if_the_command_catches_it(boolean inBatch) throws Exception {
        try (Scripted notes = new Scripted(directory, NOTES) {
            @Override
            protected byte[] apply(Connection db, long index, byte[] command) {
                try {
                    Statement batch = db.createStatement();
                    batch.addBatch(new String(command, UTF_8));
                    return inBatch ? new byte[batch.executeBatch().length] : super.apply(db, index, command);
                } catch (SQLException e) {
                    return "caught".getBytes(UTF_8);
                }
            }
        }) {
            notes.commit(ROWS);
            behindItsBack(notes, "PRAGMA max_page_count = 20");
            assertThatThrownBy(() -> notes.run("INSERT INTO notes VALUES (zeroblob(1000000))"))
                    .hasMessageContaining("SQLITE_FULL");
            assertThatThrownBy(() -> notes.commit(ROWS)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_transaction_that_sqlite_has_rolled_back_is_not_committed() throws Exception {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            notes.commit(ROWS);
            notes.run("INSERT INTO notes VALUES ('a')");
            behindItsBack(notes, "ROLLBACK");
            assertThatThrownBy(() -> notes.commit(ROWS)).hasMessageContaining("rolled the transaction back");
        }
    }

    private static void behindItsBack(SqliteStateMachine machine, String sql) throws Exception {
        ((Database) field(machine, SqliteStateMachine.class, "database")).link().run(sql);
    }

    private static Object field(Object owner, Class<?> type, String name) throws ReflectiveOperationException {
        var field = type.getDeclaredField(name);
        field.setAccessible(true);
        return requireNonNull(field.get(owner));
    }

    @Test
    void a_query_cannot_write_and_its_connection_ends_with_it() throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            notes.commit(ROWS);
            assertThatThrownBy(() -> notes.query(db -> db.createStatement().executeUpdate("DROP TABLE notes")))
                    .hasMessageContaining("readonly");
            assertThatThrownBy(() -> notes.query(db -> db).createStatement())
                    .hasMessageContaining("only during its command or query");
            assertThat(notes.run("INSERT INTO notes VALUES ('a')")).isEqualTo("ok");
        }
    }

    @Test
    void a_mistake_in_the_use_of_jdbc_is_no_failure_of_the_store() throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            assertThatThrownBy(() -> notes.query(db -> db.createStatement().executeQuery("DELETE FROM notes")))
                    .isInstanceOf(IllegalStateException.class);
            assertThat(notes.run("INSERT INTO notes VALUES ('a')")).isEqualTo("ok");
        }
    }

    @Test
    void the_last_rowid_does_not_depend_on_commits_or_earlier_commands() throws IOException {
        try (Scripted notes = new Scripted(directory, NOTES)) {
            notes.commit(Map.of(7, new byte[1]));
            notes.run("INSERT INTO notes VALUES ('a' || last_insert_rowid())");
            notes.run("INSERT INTO notes VALUES ('b' || last_insert_rowid())");
            assertThat(notes.select(ALL)).containsExactly("a0", "b0");
        }
    }

    @Test
    void a_mistake_in_any_version_of_the_schema_shows_at_the_start() {
        assertThatThrownBy(() -> new Scripted(directory, NOTES, "ALTER TABLE nodes ADD COLUMN a"))
                .hasMessageContaining("version 2")
                .hasMessageContaining("no such table: nodes");
        assertThatThrownBy(() -> new Scripted(directory, "CREATE TABLE a (b UNIQUE ON CONFLICT ROLLBACK)"))
                .hasMessageContaining("ROLLBACK is not allowed");
    }

    @Test
    void a_snapshot_has_all_kinds_of_tables_and_values_as_they_were_at_its_moment() throws IOException {
        String schema = """
                CREATE TABLE "any thing" (value, twice AS (value || value));
                CREATE TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT, text TEXT REFERENCES keyed);
                CREATE TABLE keyed (text TEXT PRIMARY KEY) WITHOUT ROWID;
                CREATE VIRTUAL TABLE words USING fts5(text);
                CREATE TABLE docs_content (text);
                CREATE VIRTUAL TABLE docs USING fts5(text, content='docs_content');
                CREATE INDEX by_text ON counted (text);
                CREATE VIEW seen AS SELECT * FROM keyed;
                CREATE TRIGGER count AFTER INSERT ON keyed BEGIN INSERT INTO counted (text) VALUES (new.text); END""";
        List<String> queries = List.of(
                "SELECT rowid || typeof(value) || hex(value) || hex(twice) FROM \"any thing\"",
                "SELECT id || text FROM counted",
                "SELECT text FROM seen",
                "SELECT text FROM words('quick')");
        String later = "INSERT INTO keyed VALUES ('c'); INSERT INTO words VALUES ('quick too')";
        try (Scripted original = new Scripted(directory.resolve("a"), schema);
                Scripted restored = new Scripted(directory.resolve("b"), schema)) {
            assertThat(original.run("""
                    INSERT INTO "any thing" VALUES (0), (NULL), (1 << 62), (0.1), (''), (x''), (x'00ff'), (CAST(x'ff0041' AS TEXT)), ('ü');
                    DELETE FROM "any thing" WHERE value = 0;
                    INSERT INTO keyed VALUES ('a'), ('b'); DELETE FROM counted WHERE text = 'b';
                    INSERT INTO words VALUES ('the quick fox')""")).isEqualTo("ok");
            original.commit(ROWS);
            SnapshotWriter writer = original.snapshot();
            original.run(later);
            original.commit(ROWS);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            writer.writeTo(bytes);
            writer.release();

            restored.restore(new ByteArrayInputStream(bytes.toByteArray()));

            assertThat(restored.hostRows()).isEmpty();
            assertThat(restored.run(later)).isEqualTo("ok");
            queries.forEach(
                    query -> assertThat(restored.select(query)).isNotEmpty().isEqualTo(original.select(query)));
        }
    }
}

package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each {@link Rule}, and what an entry does before that rule begins. */
class RulesTest extends Stores {
    private static final String SCHEMA = """
            CREATE TABLE roles (id INTEGER PRIMARY KEY AUTOINCREMENT);
            CREATE TABLE users (role REFERENCES roles ON DELETE RESTRICT);
            CREATE TABLE guests (role REFERENCES roles);
            CREATE TABLE rights (role REFERENCES roles ON DELETE CASCADE);
            CREATE TABLE late (role REFERENCES roles DEFERRABLE INITIALLY DEFERRED);
            CREATE VIEW usual AS SELECT mode(role) FROM users;
            CREATE VIRTUAL TABLE words USING fts5(a);
            CREATE VIEW options AS SELECT 1;
            CREATE TRIGGER o INSTEAD OF DELETE ON options BEGIN INSERT INTO words (words, rank) VALUES ('rank', 'bm25(9)'); END""";

    private interface Trial {
        String run(Store store) throws IOException;
    }

    private Store filled(int format, String migration) throws IOException {
        Store store = open(SCHEMA, migration);
        store.hooks.useFormat(5);
        store.run(db -> db.createStatement().executeUpdate("""
                INSERT INTO roles VALUES (1), (2); INSERT INTO users VALUES (1); INSERT INTO guests VALUES (2);
                INSERT INTO rights VALUES (1), (2); INSERT INTO words VALUES ('word')"""));
        store.save();
        store.hooks.useFormat(format);
        return store;
    }

    private void check(String migration, Trial trial, String before, String after) throws IOException {
        assertThat(trial.run(filled(5, migration))).as("in format 5").contains(before);
        assertThat(trial.run(filled(6, migration))).as("in format 6").contains(after);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            SELECT 40 + lower_quartile(id) FROM roles -> 41 -> lower_quartile is not allowed
            SELECT 'found', * FROM usual -> found|1 -> mode is not allowed
            SELECT reverse('ab'), variance(id), strfilter('a1', '1') FROM roles -> ba|0.5|1 -> ba|0.5|1
            SELECT date(zeroblob(33554433)) -> null -> in parts with substr
            SELECT rightstr('abc', -1) -> needs more memory -> use substr
            SELECT strfilter('abc', lower('BC')) -> bc -> use replace
            CREATE INDEX i ON users (keel_searched(role)) -> changed -> reserved
            PRAGMA defer_foreign_keys = ON DELETE FROM users -> changed -> syntax error
            PRAGMA defer_foreign_keys = -1 -> changed -> write ON or OFF
            """)
    void a_command_changes_its_result_only_with_the_format(String sql, String before, String after) throws IOException {
        check("", store -> store.run(sql), before, after);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            SELECT 'found', * FROM usual -> found|1
            SELECT rightstr('abc', id), strfilter('a12', id), padl(1, id) FROM roles -> c|1|1,bc|2| 1
            SELECT 'is', mode(column1) FROM (VALUES (1), (2.5), (2.5)) -> is|2.5
            SELECT rightstr('abc', -id) FROM roles -> negative length -1
            SELECT padc('a', id << 32) FROM roles -> a result of over
            SELECT strfilter('aaa', x'61808080') -> invalid UTF-8
            """)
    void format_7_refuses_only_the_harmful_calls_of_a_function(String sql, String result) throws IOException {
        Store store = filled(6, "");
        assertThat(store.run(sql)).contains("is not allowed").doesNotContain(result);
        store.hooks.useFormat(7);
        assertThat(store.run(sql)).contains(result);
    }

    @Test
    void a_read_has_the_safe_functions_at_once_and_the_query_of_a_wrapper_with_the_format() throws IOException {
        Store store = filled(6, "");
        String sql = "SELECT * FROM usual";
        try (StoreHooks.View view = store.hooks.view()) {
            assertThat(view.run(() -> store.ask(sql), Link.NEVER)).isEqualTo("1");
        }
        store.save();
        assertThatThrownBy(() -> store.ask(sql)).hasMessageContaining("mode is not allowed");
        store.hooks.useFormat(7);
        assertThat(store.ask(sql)).isEqualTo("1");
        assertThat(store.ask("SELECT typeof(random())")).isEqualTo("integer");
        assertThatThrownBy(() -> store.ask("SELECT fts3_tokenizer('simple')")).hasMessageContaining("is not allowed");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            BEGIN WORK; DELETE FROM rights; COMMIT WORK; ANALYZE nothing_here; PRAGMA journal_mode = DELETE -> migrated
            BEGIN TRANSACTION DELETE FROM rights; COMMIT -> syntax error
            PRAGMA journal_mode = 'wal; DELETE FROM rights -> unrecognized token
            CREATE VIRTUAL TABLE f USING fts4(a); INSERT INTO f VALUES (1); SELECT optimize(f) FROM f LIMIT 1 -> migrated
            CREATE VIRTUAL TABLE f USING fts4(a); CREATE TABLE t AS SELECT optimize(f) FROM f -> optimize is not allowed
            DELETE FROM roles; DELETE FROM users; DELETE FROM guests; DELETE FROM rights -> migrated
            DELETE FROM roles WHERE id = 2; DELETE FROM guests -> migrated
            DELETE FROM rights; REPLACE INTO roles VALUES (1) -> migrated
            UPDATE roles SET id = 7 WHERE id = 1; UPDATE users SET role = 7; UPDATE rights SET role = 7 -> migrated
            PRAGMA foreign_keys = ON; UPDATE users SET role = 7; COMMIT; INSERT INTO roles VALUES (7) -> migrated
            PRAGMA foreign_keys = ON; UPDATE users SET role = 7; DROP TABLE roles; CREATE TABLE roles (id PRIMARY KEY); INSERT INTO roles VALUES (1), (2), (7) -> migrated
            REPLACE INTO roles VALUES (1) -> detach rows of rights
            DELETE FROM roles WHERE id = 2; UPDATE guests SET role = 1; UPDATE rights SET role = 1 -> detach rows of rights
            DELETE FROM roles; DELETE FROM guests; INSERT INTO roles VALUES (1) -> detach rows of rights
            """)
    void format_7_runs_a_migration_as_format_5_does_unless_that_does_harm(String sql, String result)
            throws IOException {
        Store old = filled(5, sql);
        assertThat(old.raise(2)).isEmpty();
        Store store = filled(6, sql);
        long before = store.digest();
        assertThat(store.raise(2)).isPresent();

        store.hooks.useFormat(7);

        assertThat(store.raise(2).orElse("migrated")).contains(result);
        assertThat(store.digest()).isEqualTo(result.equals("migrated") ? old.digest() : before);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            BEGIN TRANSACTION DELETE FROM rights; COMMIT -> migrated -> syntax error
            PRAGMA main.synchronous = OFF DELETE FROM rights -> migrated -> syntax error
            ANALYZE nothing_here -> migrated -> no such table
            VACUUM INTO 'copy.db' -> migrated -> Take a backup
            PRAGMA wal_autocheckpoint = 1; PRAGMA journal_size_limit(1); ANALYZE roles; VACUUM -> migrated -> migrated
            REPLACE INTO roles VALUES (1) -> migrated -> FOREIGN KEY
            INSERT INTO roles VALUES (5); REPLACE INTO roles VALUES (1) -> migrated -> FOREIGN KEY
            DELETE FROM roles WHERE id = 2; INSERT INTO roles VALUES (2) -> migrated -> defer_foreign_keys = ON
            PRAGMA defer_foreign_keys = ON; REPLACE INTO roles VALUES (1) -> migrated -> migrated
            PRAGMA defer_foreign_keys = ON; DELETE FROM late; BEGIN; REPLACE INTO roles VALUES (1) -> migrated -> FOREIGN KEY
            SAVEPOINT s; PRAGMA defer_foreign_keys = ON; RELEASE s; REPLACE INTO roles VALUES (1) -> migrated -> FOREIGN KEY
            BEGIN; PRAGMA defer_foreign_keys = ON; COMMIT; REPLACE INTO roles VALUES (1) -> migrated -> FOREIGN KEY
            INSERT INTO users SELECT 7 FROM roles; DELETE FROM rights -> FOREIGN KEY -> refers to no row
            INSERT INTO users VALUES (7); DELETE FROM rights; INSERT INTO roles VALUES (7) -> migrated -> migrated
            INSERT INTO late VALUES (7); INSERT INTO users VALUES (7); INSERT INTO roles VALUES (7) -> migrated -> migrated
            BEGIN; INSERT INTO late VALUES (7); COMMIT; INSERT INTO roles VALUES (7) -> migrated -> migrated
            PRAGMA foreign_keys = ON; INSERT INTO late VALUES (7); COMMIT; INSERT INTO roles VALUES (7) -> migrated -> FOREIGN KEY
            UPDATE users SET role = 7; REPLACE INTO guests (rowid, role) VALUES (1, 7); INSERT INTO roles VALUES (7) -> migrated -> migrated
            PRAGMA foreign_keys = ON; UPDATE users SET role = 7; INSERT INTO roles VALUES (7) -> migrated -> FOREIGN KEY
            UPDATE users SET role = 7; UPDATE guests SET role = 1 -> FOREIGN KEY -> refers to no row
            DROP TABLE late; UPDATE roles SET id = 7 WHERE id = 1; UPDATE users SET role = 7; UPDATE rights SET role = 7 -> migrated -> migrated
            DROP TABLE late; DROP TABLE rights; DROP TABLE users; DELETE FROM roles; DELETE FROM guests -> migrated -> migrated
            DROP TABLE late; DROP TABLE rights; DELETE FROM guests; DELETE FROM roles; DELETE FROM users -> migrated -> FOREIGN KEY
            DROP TABLE late; DROP TABLE users; DELETE FROM roles WHERE id = 2; INSERT INTO roles VALUES (2) -> migrated -> FOREIGN KEY
            UPDATE rights SET role = randomblob(4) -> fill it with commands -> fill it with commands
            """)
    void a_migration_changes_its_result_only_with_the_format(String sql, String before, String after)
            throws IOException {
        check(sql, store -> store.raise(2).orElse("migrated"), before, after);
    }

    @Test
    void the_advice_for_a_rebuilt_table_with_a_view_works() throws IOException {
        String rebuild = "CREATE TABLE n (role); DROP TABLE users; ALTER TABLE n RENAME TO users";
        String advice = "PRAGMA legacy_alter_table = ON";
        assertThatThrownBy(() -> open(SCHEMA, rebuild)).hasMessageContaining(advice);
        assertThat(filled(6, advice + "; " + rebuild).raise(2)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CREATE TABLE t (a)", "DROP VIEW usual; nonsense", "ALTER TABLE words RENAME TO w"})
    void a_rollback_ends_no_cursor_because_of_an_earlier_command(String earlier) throws IOException {
        Trial walk = store -> {
            store.run(db -> db.createStatement().executeUpdate(earlier));
            return store.run(db -> {
                List<Integer> seen = new ArrayList<>();
                for (ResultSet row = db.createStatement().executeQuery("SELECT id FROM roles"); row.next(); ) {
                    seen.add(row.getInt(1));
                    db.rollback(db.setSavepoint());
                }
                return seen;
            });
        };
        check("", walk, "SQLITE_ABORT", "[1, 2]");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            DELETE FROM options; nonsense -> SELECT rank FROM words('word')
            QUERY PLAN PRAGMA case_sensitive_like = ON -> SELECT 'a' LIKE 'A'
            INSERT INTO words (words, rank) VALUES ('rank', 'bm25(9)'); nonsense -> SELECT rank FROM words('word')
            """)
    void a_refused_command_leaves_nothing_in_the_connection(String refused, String probe) throws IOException {
        Trial trial = store -> {
            String first = store.run(probe);
            assertThat(store.run(db -> db.createStatement().executeUpdate(refused)))
                    .contains("syntax error");
            return store.run(probe).equals(first) ? "same" : "other";
        };
        check("", trial, "other", "same");
    }

    @Test
    void temporary_counters_end_with_their_version_and_those_of_earlier_rules_with_the_format() throws IOException {
        String temporary = "CREATE TEMP TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT)";
        String counters = "SELECT seq FROM sqlite_sequence";
        Store old = filled(5, temporary);
        assertThat(old.raise(2)).isEmpty();
        assertThat(old.run(counters)).contains("temporary table");
        old.save();
        old.hooks.useFormat(6);
        assertThat(old.run(counters)).isEqualTo("2");

        Store store = open(SCHEMA, temporary, "INSERT INTO sqlite_sequence VALUES ('roles', 9);" + temporary);
        assertThat(store.raise(3)).isEmpty();
        assertThat(store.run(counters)).isEqualTo("9");
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6})
    void a_search_index_leaves_no_work_to_the_commit(int firstFormat) throws IOException {
        Store store = filled(firstFormat, "");
        store.run("CREATE VIRTUAL TABLE f USING fts4(a)");
        store.run("INSERT INTO f (f) VALUES (?) <- automerge=2");
        store.save();
        store.hooks.useFormat(6);
        for (int i = 0; i < 2; i++) {
            store.run("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 9000) INSERT INTO f SELECT i FROM n");
        }
        store.run("INSERT INTO f (f) VALUES ('optimize')");
        store.run("ALTER TABLE f RENAME TO g");
        store.run(db -> db.createStatement()
                .executeUpdate("CREATE VIRTUAL TABLE h USING fts4(a); INSERT INTO h VALUES (1); nonsense"));
        store.save();
        assertThat(store.ask("SELECT count(*) FROM g")).isEqualTo("18000");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE VIEW v AS SELECT rightstr('abc', id) FROM roles",
                "CREATE VIEW c AS SELECT 1 AS rowid, mode(1) AS a; CREATE VIRTUAL TABLE v USING fts5(a, content=c)"
            })
    void a_definition_from_earlier_rules_hides_no_call(String definition) throws IOException {
        Store store = filled(5, definition);
        assertThat(store.raise(2)).isEmpty();
        assertThat(store.run("SELECT * FROM v")).doesNotContain("error");
        store.save();
        store.hooks.useFormat(6);
        assertThat(store.run("SELECT * FROM v")).contains("is not allowed");
    }

    @Test
    void a_message_that_quotes_a_large_value_is_refused_like_that_value() throws IOException {
        assertThat(filled(6, "")
                        .run("SELECT json_extract('{}', printf('%40000000s', ''))")
                        .length())
                .isLessThan(200);
    }

    @Test
    void an_instruction_for_a_search_index_leaves_the_counters_of_its_statement() throws IOException {
        Store store = open("""
                CREATE TABLE t (a); CREATE VIRTUAL TABLE f USING fts4(a);
                CREATE TRIGGER o AFTER INSERT ON t BEGIN INSERT INTO f (f) VALUES ('optimize'); END""");
        String insert = "INSERT INTO t (rowid) VALUES (6), (7)";
        String counters = "SELECT '', changes(), last_insert_rowid()";
        String result = store.run(db -> Store.rows(db, insert) + Store.rows(db, counters));

        assertThat(result).isEqualTo("changed 2|2|7");
    }

    @Test
    void a_search_index_is_connected_before_its_first_use() throws IOException {
        assertThat(open("CREATE TABLE d (a); CREATE VIRTUAL TABLE f USING fts4(content=d)")
                        .run(db -> db.createStatement().executeUpdate("DROP TABLE d; DROP TABLE f")))
                .isEqualTo("0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"BEGIN nonsense", "BEGIN DROP TABLE late"})
    void a_group_installs_snapshots_although_its_present_rules_refuse_its_first_version(String begin)
            throws IOException {
        List<String> schema = List.of(SCHEMA + "; " + begin + "; INSERT INTO roles VALUES (7)");
        try (Store old = new Store(root.resolve("old"), 5, schema);
                Store added = new Store(root.resolve("added"), 6, schema)) {
            added.restore(new ByteArrayInputStream(old.bytes()));
            assertThat(added.run("SELECT * FROM roles")).isEqualTo("7");
            assertThat(added.run("SELECT * FROM usual")).contains("is not allowed");
        }
    }

    @ParameterizedTest
    @CsvSource({"5, 0", "6, 1"})
    void the_first_version_of_a_new_group_rebuilds_a_table_without_a_cascade(int format, String rows)
            throws IOException {
        Store store = beforeGate("""
                CREATE TABLE p (id PRIMARY KEY); CREATE TABLE c (p REFERENCES p ON DELETE CASCADE);
                INSERT INTO p VALUES (1); INSERT INTO c VALUES (1);
                CREATE TABLE n (id PRIMARY KEY); INSERT INTO n SELECT * FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p""");
        store.hooks.useFormat(format);
        assertThat(store.raise(1)).isEmpty();
        assertThat(store.ask("SELECT count(*) FROM c")).isEqualTo(rows);
    }

    @Test
    void a_batch_has_no_generated_key() throws IOException {
        SqliteStateMachine.Query<Boolean> batch = db -> {
            PreparedStatement insert = db.prepareStatement("INSERT INTO roles VALUES (?)");
            for (int id = 3; id < 5; id++) {
                insert.setInt(1, id);
                insert.addBatch();
            }
            insert.executeBatch();
            return insert.getGeneratedKeys().next();
        };
        check("", store -> store.run(batch), "true", "false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"zeroblob(?)", "printf('%*s', ?, '')"})
    void a_command_reads_no_value_over_the_limit(String value) throws IOException {
        for (int bytes : List.of(Cells.MAX_READ_BYTES, Cells.MAX_READ_BYTES + 1)) {
            SqliteStateMachine.Query<String> read = db -> {
                PreparedStatement select = db.prepareStatement("SELECT " + value + " AS v");
                select.setInt(1, bytes);
                return select.executeQuery().getObject("v").getClass().getSimpleName();
            };
            String type = value.startsWith("zero") ? "byte[]" : "String";
            check("", store -> store.run(read), type, bytes > Cells.MAX_READ_BYTES ? "in parts with substr" : type);
        }
    }

    @Test
    void a_measured_text_is_read_as_the_driver_reads_it() throws IOException {
        SqliteStateMachine.Query<String> read = db -> {
            ResultSet row =
                    db.createStatement().executeQuery("SELECT NULL, '', char(228, 0, 128512), x'ff41', x'', 0.1");
            List<Object> seen = new ArrayList<>();
            for (int column = 1; column <= 6; column++) {
                seen.add(row.getString(column) + row.wasNull() + row.getObject(column));
            }
            assertThatThrownBy(() -> row.getString(7)).hasMessageContaining("out of bounds");
            return seen.toString();
        };
        Store store = open(SCHEMA);

        assertThat(store.run(read)).isEqualTo(store.query(read));
    }

    @Test
    void short_statements_count_for_the_limit() throws IOException {
        SqliteStateMachine.Query<String> loop = db -> {
            Statement statement = db.createStatement();
            for (int i = 0; i < 12_000; i++) {
                statement.execute("WITH n(i) AS (SELECT 1 UNION ALL SELECT i FROM n LIMIT 45) SELECT sum(i) FROM n");
            }
            return "done";
        };
        check("", store -> store.run(loop), "done", "too long");
    }

    @Test
    void the_files_of_a_sort_count_for_the_limit() throws IOException {
        Store store = open(new Budget.Limits(Long.MAX_VALUE / 8, Long.MAX_VALUE / 8, 1 << 20), false, SCHEMA);
        assumeTrue(TemporaryFiles.writtenByThread() > 0, "the system does not show temporary files");
        assertThat(store.run("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000000)"
                                + " SELECT 1 FROM n WHERE i > 0 ORDER BY printf('%200d', -i)")
                        .contains("written too much"))
                .isTrue();
    }

    @Test
    void a_snapshot_leaves_out_the_free_pages() throws IOException {
        Trial trial = store -> {
            store.run(
                    "CREATE TABLE t AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 100) SELECT i, printf('%90000d', i) FROM n");
            store.run("DELETE FROM t WHERE i % 30 <> 0");
            byte[] snapshot = store.bytes();
            Store restored = open(SCHEMA);
            restored.restore(new ByteArrayInputStream(snapshot));
            assertThat(restored.digest()).isEqualTo(store.digest());
            assertThat(restored.run("INSERT INTO t SELECT * FROM t")).isEqualTo("changed 3");
            assertThat(restored.ask("PRAGMA integrity_check")).isEqualTo("ok");
            return snapshot.length / 1_000_000 + " MB";
        };
        check("", trial, "9 MB", "0 MB");
    }
}

package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.Calendar;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandsTest extends Stores {
    private static final String TABLE = "CREATE TABLE t (a UNIQUE)";
    private static final String ENDLESS = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            SELECT CURRENT_DATE, CURRENT_TIME, "datetime"() -> 2031-02-03|12:13:14|2031-02-03 12:13:14
            SELECT time('subsec'), strftime('%Y'), time(x'6e6f77'), time('now', 'utc') -> 12:13:14.156|2031|12:13:14|12:13:14
            SELECT time(?, '+1 hour'), time('now' || char(0, 65)), time(''), strftime() <- Now -> 13:13:14|12:13:14|null|null
            SELECT time('12:00', 'utc') -> the modifier 'utc' would differ
            SELECT time('now', ?) <- LocalTime -> the modifier 'LocalTime' would differ
            SELECT * FROM chance -> random would differ
            SELECT * FROM size -> pragma_page_count would differ
            SELECT * FROM sqlite_schema -> the column rootpage of sqlite_schema would differ
            CREATE TABLE u AS SELECT * FROM [keel_host] -> keel_host is not allowed
            CREATE TRIGGER g AFTER INSERT ON 'keel_host' BEGIN SELECT 1; END -> keel_host is not allowed
            CREATE VIRTUAL TABLE v USING dbstat -> dbstat would differ
            CREATE TABLE temp.u (a) -> a temporary table is not allowed
            INSERT INTO days (day) VALUES (?) <- now -> non-deterministic use of date()
            INSERT INTO days (day) VALUES (trim(' now')) -> non-deterministic use of date()
            INSERT INTO days (day) VALUES (length(?)) <- now -> changed 1
            SELECT padl(7, 3), replicate('ab', 2), rightstr(NULL, 1) -> 7|abab|null
            SELECT rightstr('abc', -2000000000) -> negative length
            SELECT replicate('ab', 2147483648) -> use printf
            SELECT fts5_source_id() -> would differ
            INSERT INTO days VALUES ('n' || 'ow', 1) -> non-deterministic use of date()
            INSERT INTO days (day) VALUES ('2020-01-01') RETURNING made -> 2031-02-03
            INSERT INTO children VALUES (7) -> FOREIGN KEY constraint failed
            INSERT INTO children VALUES (NULL) -> changed 1
            """)
    void sql_gets_the_time_of_its_entry_and_nothing_of_its_member(String sql, String expected) throws IOException {
        Store store = open("""
                CREATE VIEW chance AS SELECT random(); CREATE VIEW size AS SELECT * FROM pragma_page_count;
                CREATE TABLE days (day UNIQUE, made DEFAULT (date('now'))); CREATE INDEX by_day ON days (date(day));
                CREATE TABLE children (day REFERENCES days (day) DEFERRABLE INITIALLY DEFERRED)""");
        assertThat(store.run(sql)).contains(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t SELECT max(i) FROM n",
                "SELECT max(i) FROM n",
                "SELECT i FROM n",
                "SELECT max(date(i)) FROM n"
            })
    void runaway_sql_costs_its_command_even_if_that_catches_the_failure(String sql) throws IOException {
        Store store = open(TABLE);
        store.run("INSERT INTO t VALUES (CURRENT_DATE)");
        store.useTime(Optional.of(Instant.EPOCH));
        assertThat(store.run(db -> {
                    Store.rows(db, "INSERT INTO t VALUES ('half')");
                    assertThatThrownBy(() -> Store.rows(db, ENDLESS + sql)).isInstanceOf(SQLException.class);
                    return "caught";
                }))
                .contains("has run for too long");
        store.run("INSERT INTO t VALUES ('later')");
        store.save();
        assertThat(store.ask("SELECT a FROM t")).isEqualTo("2031-02-03,later");
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 700_000})
    void runaway_sql_leaves_earlier_commands_as_they_were_without_their_code(int bytes) throws IOException {
        Store store = open("CREATE TABLE t (a UNIQUE); CREATE TABLE kept (a REFERENCES t (a))");
        AtomicInteger calls = new AtomicInteger();
        assertThat(store.run(db -> {
                    PreparedStatement insert = db.prepareStatement("INSERT INTO t VALUES (?)");
                    byte[] reused = {1};
                    for (Object value : List.of(calls.incrementAndGet(), 0.1f, "é", new Timestamp(5), reused)) {
                        insert.setObject(1, value);
                        insert.addBatch();
                    }
                    insert.executeBatch();
                    reused[0] = 2;
                    insert.setBinaryStream(1, new ByteArrayInputStream(new byte[bytes]), bytes);
                    insert.executeUpdate();
                    assertThatThrownBy(() -> insert.execute("DELETE FROM t")).isInstanceOf(SQLException.class);
                    db.setAutoCommit(false);
                    db.createStatement().executeUpdate("DELETE FROM t; DROP TABLE kept");
                    db.rollback();
                    return "ok";
                }))
                .isEqualTo("ok");
        assertThat(store.run("INSERT INTO t VALUES (?), (1) <- " + "x".repeat(bytes)))
                .contains("UNIQUE");
        assertThat(store.run(db -> {
                    db.createStatement().executeQuery("SELECT * FROM t");
                    PreparedStatement broken = db.prepareStatement("INSERT INTO t VALUES (json(?))");
                    for (String value : List.of("{", "[]")) {
                        assertThatThrownBy(() -> Store.rows(broken, " <- " + value))
                                .isInstanceOf(SQLException.class);
                    }
                    for (String sql : List.of(
                            "DROP TABLE kept",
                            "INSERT OR FAIL INTO t VALUES (7), (1)",
                            "INSERT INTO kept VALUES (-1) RETURNING a")) {
                        assertThatThrownBy(() -> Store.rows(db, sql)).isInstanceOf(SQLException.class);
                    }
                    // The driver executes this one, and then misses the rows.
                    assertThatThrownBy(() -> db.createStatement().executeQuery("INSERT INTO t VALUES (8)"))
                            .isInstanceOf(SQLException.class);
                    db.prepareStatement("INSERT INTO t VALUES (9), (10) RETURNING a")
                            .execute();
                    Store.rows(db, "INSERT INTO t VALUES (20 + changes())");
                    PreparedStatement once = db.prepareStatement("SELECT 1");
                    once.closeOnCompletion();
                    once.executeQuery();
                    assertThatThrownBy(once::executeQuery).isInstanceOf(SQLException.class);
                    return "ok";
                }))
                .isEqualTo("ok");

        for (int i = 0; i < 2; i++) {
            assertThat(store.run(ENDLESS + "INSERT INTO t SELECT max(i) FROM n"))
                    .contains("too long");
        }
        store.save();

        assertThat(calls).hasValue(1);
        assertThat(store.ask("SELECT iif(length(a) = " + bytes
                        + ", 'stream', iif(typeof(a) = 'real', printf('%.9f', a), quote(a))) FROM t ORDER BY rowid"))
                .isEqualTo("1,0.100000001,'é',5,X'01',stream,7,8,9,10,21");
        assertThat(store.ask("SELECT count(*) FROM kept")).isEqualTo("0");
        assertThat(store.directory).isDirectoryNotContaining("glob:**.tmp");
    }

    @Test
    void a_cursor_ends_with_its_command_whatever_its_statement_has_done_since() throws IOException {
        Store store = open(TABLE);
        assertThat(store.run(db -> {
                    PreparedStatement insert = db.prepareStatement("INSERT INTO t VALUES (1), (2) RETURNING a");
                    insert.executeQuery().next();
                    return insert.executeBatch().length;
                }))
                .isEqualTo("0");
        assertThat(store.run("DROP TABLE t")).doesNotContain("error");
    }

    @Test
    void slow_steps_and_large_writes_have_limits_too() throws IOException {
        long endless = Long.MAX_VALUE / 8;
        assertThat(open(new Budget.Limits(endless, 1, endless), false, TABLE).run(ENDLESS + "SELECT max(i) FROM n"))
                .contains("too long");
        assertThat(open(new Budget.Limits(endless, endless, 1 << 20), false, "CREATE TABLE t (a)")
                        .run(ENDLESS + "INSERT INTO t SELECT zeroblob(1000) FROM n"))
                .contains("written too much");
    }

    @Test
    void the_limit_is_the_same_whatever_a_cached_statement_has_counted_before() throws IOException {
        Budget.Limits limits = new Budget.Limits(3L * Link.STEPS_PER_CHECK + 1_000, Long.MAX_VALUE / 8, 1L << 30);
        Store warm = open(limits, false, TABLE);
        Store cold = open(limits, false, TABLE);
        String sql = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ?) SELECT min(i) FROM n <- ";
        Set<String> results = new HashSet<>();
        for (int rows = 1_000; rows < 2_500; rows += 7) {
            String result = cold.run("/* " + rows + " */" + sql + rows);
            assertThat(warm.run(sql + rows)).isEqualTo(result);
            results.add(result);
        }
        assertThat(results).hasSize(2).contains("1");
    }

    @Test
    void the_end_of_an_autoincrement_is_no_full_disk() throws IOException {
        Store store = open("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a UNIQUE)");
        store.run("INSERT INTO t VALUES (1, 1)");
        assertThat(store.run("INSERT OR IGNORE INTO t VALUES (" + Long.MAX_VALUE + ", 1), (NULL, 2)"))
                .contains("AUTOINCREMENT has reached");
        assertThat(store.run("INSERT INTO t (a) VALUES (3) RETURNING id")).isEqualTo("2");
    }

    @Test
    void an_inconsistent_search_index_costs_its_command() throws IOException {
        Store store =
                open(TABLE + "; INSERT INTO t VALUES ('old'); CREATE VIRTUAL TABLE words USING fts5(a, content=t)");
        assertThat(store.run("DELETE FROM words")).contains("SQLITE_CORRUPT_VTAB");
        assertThat(store.run("DELETE FROM t")).isEqualTo("changed 1");
    }

    @Test
    void any_exception_is_a_refusal_without_identity_hashes() throws IOException {
        assertThat(open(TABLE)
                        .run(db -> undeclared(new IOException("[B@1b6d3586, java.lang.Object@4f, a.Lee@cafe.org"))))
                .isEqualTo("error: [B, java.lang.Object, a.Lee@cafe.org");
    }

    @SuppressWarnings("unchecked")
    private static <E extends Exception> String undeclared(Exception thrown) throws E {
        throw (E) thrown;
    }

    @Test
    void a_transaction_of_the_user_is_a_part_of_its_command() throws IOException {
        Store store = open(TABLE);
        SqliteStateMachine.Query<String> wrapped = db -> {
            Store.rows(db, "INSERT INTO t VALUES (1)");
            db.setAutoCommit(false);
            Store.rows(db, "INSERT INTO t VALUES (2)");
            db.rollback();
            Store.rows(db, "INSERT INTO t VALUES (3)");
            Savepoint point = db.setSavepoint();
            Store.rows(db, "INSERT INTO t VALUES (4)");
            db.rollback(point);
            db.commit();
            db.rollback();
            db.setAutoCommit(true);
            return store.ask("SELECT a FROM t");
        };
        assertThat(store.run(db -> wrapped.run(db) + Store.rows(db, "nonsense")))
                .contains("syntax error");
        assertThat(store.run(db -> {
                    db.setAutoCommit(false);
                    return Store.rows(db, "INSERT INTO t VALUES (5)");
                }))
                .contains("has not committed");
        assertThat(store.run(wrapped)).isEqualTo("1,3");
    }

    @Test
    void a_cached_statement_behaves_like_a_new_one() throws IOException {
        Store store = open(TABLE);
        for (int round = 0; round < 4; round++) {
            boolean limitsRows = round == 2;
            assertThat(store.run(db -> {
                        PreparedStatement select = db.prepareStatement("SELECT ? AS named UNION ALL SELECT 2");
                        String seen = select.getMetaData().getColumnName(1) + " " + Store.rows(select, "");
                        if (limitsRows) {
                            select.setMaxRows(1);
                        }
                        select.setInt(1, 7);
                        select.execute();
                        select.close();
                        assertThatThrownBy(select::execute).hasMessageContaining("closed");
                        return seen + " " + List.of(db, select).indexOf(select);
                    }))
                    .isEqualTo("named null,2 1");
        }
    }

    @Test
    void each_statement_keeps_its_generated_key_and_no_cursor_outlives_its_command() throws IOException {
        Store store = open(TABLE);
        assertThat(store.run(db -> {
                    PreparedStatement first =
                            db.prepareStatement("INSERT INTO t VALUES ('a')", Statement.RETURN_GENERATED_KEYS);
                    first.executeUpdate();
                    Statement second = db.createStatement();
                    second.executeUpdate("INSERT INTO t VALUES ('b')");
                    db.prepareStatement("SELECT * FROM t").execute();
                    db.getMetaData().getTables(null, null, "%", null);
                    return first.getGeneratedKeys().getLong(1) + " "
                            + second.getGeneratedKeys().getLong(1);
                }))
                .isEqualTo("1 2");
        store.save();
        assertThat(store.run("DROP TABLE t")).isEqualTo("changed 0");
    }

    @Test
    void a_prepared_statement_is_judged_again_after_a_change_of_the_schema() throws IOException {
        assertThat(open(TABLE).run(db -> {
                    PreparedStatement insert = db.prepareStatement("INSERT INTO t VALUES (1)");
                    Store.rows(db, "CREATE TRIGGER g AFTER INSERT ON t BEGIN DELETE FROM keel_host; END");
                    return insert.executeUpdate();
                }))
                .contains("keel_host is not allowed");
    }

    @Test
    void no_time_is_read_in_the_zone_of_the_member() throws IOException {
        Store store = open(TABLE);
        Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"));
        assertThat(store.run(db -> row(db, "2459000.5").getTimestamp(1, utc))).contains("different zones");
        assertThat(store.run(db -> row(db, "1000").getObject(1, LocalDateTime.class)))
                .contains("different zones");
        assertThat(store.run(db -> row(db, "'1970-01-01 00:00:01.000'")
                        .getTimestamp(1, utc)
                        .toInstant()))
                .isEqualTo("1970-01-01T00:00:01Z");
    }

    @ParameterizedTest
    @CsvSource({
        "America/Denver, 2024-03-10 02:30:00.250, java.time.LocalDateTime, 2024-03-10T02:30:00.250",
        "America/Denver, 2024-03-10T02:30, java.time.LocalDateTime, 2024-03-10T02:30",
        "America/Denver, 2024-03-10 02:30:00, java.time.LocalTime, 02:30",
        "Pacific/Apia, 2011-12-30 12:00:00, java.time.LocalDate, 2011-12-30"
    })
    void a_local_time_that_the_zone_of_the_member_has_skipped_stays(
            String zone, String text, Class<?> type, String expected) throws IOException {
        TimeZone before = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone(zone));
        try {
            assertThat(open(TABLE).run(db -> row(db, "'" + text + "'").getObject(1, type)))
                    .isEqualTo(expected);
        } finally {
            TimeZone.setDefault(before);
        }
    }

    private static ResultSet row(Connection db, String value) throws SQLException {
        return db.createStatement().executeQuery("SELECT " + value);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET id = id + 1",
                "INSERT INTO t (a) VALUES (1)",
                "INSERT INTO t SELECT * FROM t WHERE 1 ON CONFLICT DO UPDATE SET id = id + 1",
                "DELETE FROM t",
                "INSERT INTO words (rowid) SELECT id + 1 FROM t"
            })
    void no_statement_assigns_the_highest_rowid(String sql) throws IOException {
        Store store = open(
                "CREATE TABLE t (id INTEGER PRIMARY KEY, a); INSERT INTO t VALUES (9223372036854775806, 0); CREATE VIRTUAL TABLE words USING fts5(a);"
                        + " CREATE TRIGGER g AFTER DELETE ON t BEGIN INSERT INTO t VALUES (old.id + 1, 0); END");
        store.run("UPDATE t SET a = 1");
        assertThat(store.run(sql)).contains("must be below");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            SELECT f FROM f -> the hidden column f would differ
            SELECT abs(f), a FROM f('*reads') -> the hidden column f would differ
            SELECT highlight(f, 0, '<', '>'), snippet(f, 0, '', '', '', 1) FROM f('x') ORDER BY bm25(f), rank -> <x>|x
            SELECT count(a) FROM f WHERE f MATCH 'x' OR f MATCH 'y' OR rowid = 7 -> 1
            SELECT count(g.a) FROM f LEFT JOIN f g ON g.f = f.a WHERE f.f IN ('x', 'y') -> 1
            UPDATE f SET a = 'y' WHERE f = 'x' -> changed 1
            UPDATE f SET a = b FROM (SELECT 'y' AS b) -> changed 1
            DELETE FROM f WHERE f MATCH 'x' -> changed 1
            """)
    void a_search_works_and_shows_no_number_of_a_cursor(String sql, String expected) throws IOException {
        assertThat(open("CREATE VIRTUAL TABLE f USING fts5(a); INSERT INTO f VALUES ('x')")
                        .run(sql))
                .contains(expected);
    }
}

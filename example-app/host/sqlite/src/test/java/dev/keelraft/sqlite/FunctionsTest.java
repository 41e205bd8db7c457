package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The functions of which only harmful calls are refused. */
class FunctionsTest extends Stores {
    private static final String TABLE = "CREATE TABLE t (a)";

    private static String upTo(int last) {
        return "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " + last + ") ";
    }

    private static void checkSameAsDriver(Store store, String sql) throws SQLException {
        try (Link plain = Link.inMemory()) {
            assertThat(store.run(sql)).as(sql).isEqualTo(Store.rows(plain.connection, sql));
        }
    }

    @Test
    void text_functions_give_the_results_of_the_driver() throws Exception {
        Store store = open(TABLE);
        for (String name : TextFunction.NAMES) {
            // For no repetitions, the driver returns uninitialized memory.
            String last = name.equals("replicate") ? "1 + ifnull(b.column1, 0)" : "b.column1";
            checkSameAsDriver(store, "SELECT quote(" + name + "(a.column1, " + last + ")) FROM " + """
                    (VALUES (NULL), (''), ('a'), ('a3é€😀'), (123), (0.5), (x'4142'), (x''), (char(0, 98))) a,
                    (VALUES (NULL), (0), (1), (2), ('3'), (4.9), (8), (''), ('😀éa')) b""");
        }
        assertThat(store.run("SELECT quote(replicate('a', 0))")).isEqualTo("''");
    }

    @Test
    void statistics_give_the_results_of_the_driver() throws Exception {
        Store store = open(TABLE);
        String select = "SELECT mode(v), lower_quartile(v), median(v), upper_quartile(v) FROM (SELECT i, ";
        for (String value : List.of(
                "i * i % 7 - 3", "i * i % 11 / 2.0", "'' || (i % 5)", "i % 3 || '.0'", "nullif(i % 3, 1)", "NULL")) {
            // SQLite's own median takes no texts.
            String calls = value.contains("'") ? select.replace("median", "count") : select;
            checkSameAsDriver(store, upTo(200) + calls + value + " AS v FROM n) GROUP BY floor(sqrt(2 * i))");
        }
        checkSameAsDriver(
                store,
                upTo(6 * Frequencies.MAX_ON_HEAP) + select
                        + "iif(i % 701, i * i % 5003, 7) AS v FROM n) GROUP BY i % 2");
        checkSameAsDriver(store, select + "i AS v FROM (SELECT 1 AS i) WHERE 0)");
    }

    @Test
    void a_quartile_of_many_rising_numbers_is_exact_in_commands_and_queries() throws IOException {
        Store store = open(TABLE);
        String sql = upTo(70_001) + "SELECT lower_quartile(5000000000 + i) FROM n";

        assertThat(store.ask(sql)).isEqualTo(store.run(sql)).isEqualTo("5000017501");
    }

    @Test
    void a_statistic_that_fails_halfway_leaves_no_rows() throws SQLException {
        try (Link link = Link.inMemory()) {
            Builtins.replace(link);
            assertThatThrownBy(() -> link.run(upTo(3_000) + "SELECT mode(iif(i < 3000, i, json('{' || i))) FROM n"))
                    .hasMessageContaining("malformed JSON");

            assertThat(link.plain().number("SELECT count(*) FROM keel_counts")).isZero();
        }
    }

    /* The driver keeps each clone reachable until the statement returns. */
    @Test
    void a_statistic_needs_no_new_object_for_the_next_group_of_rows() throws Exception {
        try (Link link = Link.inMemory()) {
            Statistic registered = new Statistic(link, "mode");
            Statistic finished = (Statistic) registered.clone();
            Object running = registered.clone();
            finished.xFinal();

            assertThat(registered.clone()).isSameAs(finished);
            assertThat(registered.clone()).isNotIn(registered, finished, running);
        }
    }

    @Test
    void nested_statistics_count_apart() throws Exception {
        checkSameAsDriver(open(TABLE), upTo(40) + """
                SELECT upper_quartile(i), upper_quartile((SELECT upper_quartile(m.i * 2) FROM n m WHERE m.i < n.i - 9))
                FROM n GROUP BY i / 7""");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", quoteCharacter = '~', textBlock = """
            INSERT INTO f VALUES (@) -> true
            INSERT INTO f VALUES (@), (iif(changes(), 'b', @)) -> true
            INSERT INTO f SELECT @ FROM f ORDER BY a -> true
            INSERT INTO f SELECT a FROM localized -> true
            UPDATE f SET a = @ -> true
            UPDATE f SET a = @ FROM t -> true
            UPDATE f SET a = @ WHERE rowid = 1 -> true
            SELECT a FROM f WHERE rowid > 0 AND f MATCH @ -> true
            SELECT a FROM f(@) ORDER BY rank -> true
            INSERT INTO t VALUES ('by a trigger') -> true
            INSERT INTO external (external) VALUES ('rebuild') -> true
            SELECT @ -> false
            SELECT * FROM localized -> false
            SELECT @ FROM f(@) -> false
            INSERT INTO t VALUES (@) -> false
            INSERT INTO f VALUES (hex(@)) -> false
            CREATE TABLE u AS SELECT @ -> false
            DELETE FROM t -> false
            """)
    void only_a_search_index_gets_a_value_with_a_locale(String sql, boolean isAllowed) throws Exception {
        try (Link plain = Link.inMemory()) {
            assumeTrue(
                    plain.texts("SELECT name FROM pragma_function_list").contains("fts5_locale"),
                    "the driver is too old");
        }
        String call = "fts5_locale('en', 'word')";
        Store store = open(TABLE + """
                ; CREATE VIRTUAL TABLE f USING fts5(a, locale=1);
                CREATE VIEW localized AS SELECT rowid, @ AS a FROM t;
                CREATE VIRTUAL TABLE external USING fts5(a, locale=1, content=localized);
                CREATE TRIGGER i AFTER INSERT ON t BEGIN INSERT INTO f VALUES (@); END;
                CREATE TRIGGER d AFTER DELETE ON t BEGIN UPDATE t SET a = @; INSERT INTO f VALUES (1); END;
                INSERT INTO t VALUES (1)""".replace("@", call));

        assertThat(store.run(sql.replace("@", call)))
                .matches(isAllowed ? "changed \\d|word" : ".*fts5_locale is not allowed.*");
        store.hooks.useFormat(6);
        assertThat(store.run(sql.replace("@", call))).doesNotStartWith("error");
    }
}

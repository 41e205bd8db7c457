package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MigrationTest extends Stores {
    private static final String SHOP = """
            CREATE TABLE customers (id INTEGER PRIMARY KEY, name);
            CREATE TABLE orders (customer REFERENCES customers ON DELETE CASCADE)""";

    private Store shop(String... later) throws IOException {
        Store store = open(Stream.concat(Stream.of(SHOP), Stream.of(later)).toArray(String[]::new));
        store.run("INSERT INTO customers VALUES (1, 'Ada'), (2, 'Ada')");
        store.run("INSERT INTO orders VALUES (1), (2)");
        return store;
    }

    @Test
    void a_rebuilt_table_keeps_the_rows_that_refer_to_it_and_keys_are_on_afterwards() throws IOException {
        Store store = shop("""
                CREATE TEMP TABLE kept AS SELECT * FROM customers; DROP TABLE customers;
                CREATE TABLE customers (id INTEGER PRIMARY KEY, name NOT NULL); INSERT INTO customers SELECT * FROM kept""");
        assertThat(store.raise(2)).isEmpty();
        assertThat(store.run("SELECT * FROM kept")).contains("no such table");
        store.run("DELETE FROM customers WHERE id = 1");
        assertThat(store.ask("SELECT * FROM orders")).isEqualTo("2");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", textBlock = """
            DELETE FROM customers WHERE id = 1 -> 2
            INSERT INTO orders VALUES (3); INSERT INTO customers VALUES (3, 3) -> 1,2,3
            DELETE FROM customers; INSERT INTO orders VALUES (3); INSERT INTO customers (id) VALUES (1), (2), (3) -> 3
            CREATE TABLE x (a); DELETE FROM customers WHERE id = 1; DROP TABLE x -> 2
            DELETE FROM orders; INSERT INTO orders VALUES (changes()) -> 2
            ALTER TABLE customers ADD COLUMN age CHECK (age > 0) -> 1,2
            """)
    void a_migration_that_drops_no_parent_cascades_and_may_fill_tables_in_any_order(String sql, String orders)
            throws IOException {
        Store store = shop(sql);
        assertThat(store.raise(2)).isEmpty();
        assertThat(store.ask("SELECT * FROM orders")).isEqualTo(orders);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = " -> ", textBlock = """
            CREATE UNIQUE INDEX names ON customers (name) -> UNIQUE constraint failed
            DROP TABLE customers -> the row 1 of orders refers to no row of customers
            UPDATE customers SET name = random() -> random would differ
            WITH n(i) AS (SELECT id FROM customers UNION ALL SELECT i FROM n) INSERT INTO orders SELECT max(i) FROM n -> too long
            """)
    void a_rise_that_fails_on_the_data_changes_nothing(String sql, String reason) throws IOException {
        Store store = shop("BEGIN; ALTER TABLE customers ADD COLUMN mail; COMMIT", sql);
        long before = store.digest();
        assertThat(store.raise(3).orElseThrow()).contains("version 3", reason);
        assertThat(store.digest()).isEqualTo(before);
        assertThat(store.run("INSERT INTO orders VALUES (9)")).contains("FOREIGN KEY");
        assertThat(store.raise(2)).isEmpty();
    }

    @Test
    void the_advice_for_a_version_that_renames_the_old_table_first_works() throws IOException {
        String rebuild = """
                ALTER TABLE customers RENAME TO old; CREATE TABLE customers (id INTEGER PRIMARY KEY, name NOT NULL);
                INSERT INTO customers SELECT * FROM old; DROP TABLE old""";
        String advice = "PRAGMA legacy_alter_table = ON";
        assertThat(shop(rebuild).raise(2).orElseThrow()).contains(advice).doesNotContain("defer_foreign_keys");

        Store store = shop(advice + "; " + rebuild);
        assertThat(store.raise(2)).isEmpty();
        store.run("DELETE FROM customers WHERE id = 1");
        assertThat(store.ask("SELECT * FROM orders")).isEqualTo("2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            CASCADE     | DELETE FROM pin          | migrated
            SET NULL    | DELETE FROM pin          | migrated
            SET DEFAULT | DELETE FROM pin          | migrated
            CASCADE     | INSERT INTO p VALUES (1) | detach rows of c
            SET NULL    | INSERT INTO p VALUES (1) | detach rows of c
            SET DEFAULT | INSERT INTO p VALUES (1) | detach rows of c
            CASCADE     | SELECT 1                 | of pin refers to no row
            """)
    void a_version_among_others_may_correct_a_key_later_unless_an_action_loses_rows(
            String action, String later, String outcome) throws IOException {
        Store store = open(
                """
                CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE pin (p REFERENCES p);
                CREATE TABLE grandchild (c REFERENCES c ON DELETE CASCADE);
                CREATE TABLE c (id INTEGER PRIMARY KEY, p DEFAULT 2 REFERENCES p ON DELETE\s""" + action + ")",
                "INSERT INTO grandchild SELECT id FROM c",
                "DELETE FROM p WHERE id = 1; " + later,
                "CREATE TABLE t (a)");
        store.run("INSERT INTO p VALUES (1), (2)");
        store.run("INSERT INTO pin VALUES (1)");
        store.run("INSERT INTO c VALUES (1, 1)");

        assertThat(store.raise(4).orElse("migrated")).contains(outcome);
        assertThat(store.version()).isEqualTo(outcome.equals("migrated") ? 4 : 2);
    }

    @Test
    void an_invalid_key_of_another_table_does_not_change_how_a_violation_replays() throws IOException {
        Store store = open(
                "CREATE TABLE a (x REFERENCES p (name)); CREATE TABLE p (id INTEGER PRIMARY KEY, name);"
                        + " CREATE TABLE c (p REFERENCES p)",
                "INSERT INTO c VALUES (NULL)",
                "INSERT INTO c VALUES (1)");
        store.hooks.useFormat(5);

        String failure = store.raise(3).orElseThrow();

        assertThat(store.version()).isEqualTo(1);
        assertThat(failure).contains("FOREIGN KEY constraint failed");
    }

    @Test
    void code_with_other_sql_neither_opens_a_store_nor_takes_its_snapshot_or_plan() throws IOException {
        String edited = SHOP.replace("name", "name UNIQUE");
        Store store = shop("DELETE FROM orders");
        byte[] snapshot = store.bytes();
        byte[] plan = store.hooks.plan(2);
        store.close();
        assertThatThrownBy(() -> new Store(store.directory, edited))
                .hasMessageContaining("version 1 of the schema differs");
        assertThatThrownBy(() -> open(edited).restore(new ByteArrayInputStream(snapshot)))
                .hasMessageContaining("differs");
        assertThatThrownBy(() -> shop("SELECT 1").follow(2, plan))
                .hasMessageContaining("version 2 of the schema differs");
        new Store(store.directory, "\uFEFF-- formatted\r\n" + SHOP.replace(" (", "\r\n(") + ";").close();
    }

    @Test
    void the_rules_from_before_format_5_hold_until_the_gate() throws IOException {
        Store store = beforeGate(SHOP);
        assertThat(store.run("SELECT CURRENT_DATE"))
                .isEqualTo("error: CURRENT_DATE would differ between the members: put the value into the command");
        assertThat(store.run("CREATE TABLE temp.orders (a)")).startsWith("changed");
        assertThat(store.bytes()).startsWith(Dump.FORMAT);
        assertThat(store.run("DROP TABLE customers")).startsWith("changed");
        assertThat(store.raise(1)).isEmpty();
        store.useTime(Optional.empty());
        assertThat(store.run("SELECT CURRENT_DATE, count(customer) FROM orders"))
                .isEqualTo("2031-02-03|0");
        assertThat(store.bytes()).startsWith(Pages.FORMAT);
    }

    @Test
    void after_the_gate_a_member_with_a_snapshot_of_rows_equals_the_others() throws IOException {
        String schema = """
                CREATE TABLE z (a UNIQUE); CREATE INDEX i ON z (a); CREATE VIEW v AS SELECT 1; CREATE VIRTUAL TABLE w USING fts5(a);
                CREATE TABLE gone (id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE TABLE a (a PRIMARY KEY) WITHOUT ROWID; DROP TABLE gone;
                INSERT INTO w VALUES ('word'); INSERT INTO z VALUES (1), (0.1), (''), (x''), (NULL), (CAST(x'ff0041' AS TEXT))""";
        Store original = beforeGate(schema);
        Store restored = beforeGate(schema);
        restored.restore(new ByteArrayInputStream(original.bytes()));
        String names = "SELECT rowid, name FROM sqlite_schema";
        assertThat(restored.run(names)).isNotEqualTo(original.run(names));
        assertThat(original.raise(1)).isEqualTo(restored.raise(1)).isEmpty();
        assertThat(restored.run(names)).isEqualTo(original.run(names));
        assertThat(restored.digest()).isEqualTo(original.digest());
        assertThat(restored.ask("SELECT * FROM pragma_integrity_check, w('word')"))
                .isEqualTo("ok|word");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CURRENT_DATE", "(date())"})
    void the_rows_of_version_1_get_the_time_of_the_gate(String today) throws IOException {
        Store store = beforeGate("CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, a DEFAULT " + today
                + "); INSERT INTO t DEFAULT VALUES");
        assertThat(store.raise(1)).isEmpty();
        assertThat(store.ask("SELECT * FROM t")).isEqualTo("1|2031-02-03");
    }

    @Test
    void the_gate_drops_no_acknowledged_row() throws IOException {
        Store old = beforeGate("CREATE TABLE t AS SELECT date() AS a");
        old.run("UPDATE t SET a = 'kept'");
        assertThat(old.raise(1)).isEmpty();
        assertThat(old.ask("SELECT * FROM t")).isEqualTo("kept");
        assertThat(beforeGate("CREATE TABLE t AS SELECT CURRENT_DATE").run("DELETE FROM t"))
                .contains("waits for the time");
    }

    @Test
    void the_highest_rowid_of_an_old_schema_leads_to_no_random_one() throws IOException {
        Store store =
                beforeGate("CREATE TABLE t (id INTEGER PRIMARY KEY); INSERT INTO t VALUES (" + Long.MAX_VALUE + ")");
        assertThat(store.raise(1)).isEmpty();
        assertThat(store.run("INSERT INTO t VALUES (NULL)")).contains("would draw random rowids");
        store.run("UPDATE t SET id = 1");
        assertThat(store.run("INSERT INTO t VALUES (NULL) RETURNING id")).isEqualTo("2");
    }

    @Test
    void versions_do_in_one_rise_what_they_do_one_by_one() throws IOException {
        String replace = "CREATE TEMP TABLE w (a); REPLACE INTO customers (id) SELECT min(customer) FROM orders";
        Store store = shop(
                "INSERT INTO customers VALUES (3, 3), (4, 4); INSERT INTO orders VALUES (3), (4)",
                replace,
                replace,
                "PRAGMA foreign_keys = OFF; " + replace,
                replace);
        assertThat(store.raise(6)).isEmpty();
        assertThat(store.ask("SELECT * FROM orders")).isEqualTo("4");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            OFF; ON; DELETE FROM t WHERE i = 2; INSERT INTO t VALUES (NULL, 0) | an action of a foreign key | 1,2
            REPLACE INTO t SELECT * FROM t; REBUILD | an action of a foreign key | 1,2
            CREATE TEMP TABLE k AS SELECT * FROM c; REBUILD; INSERT INTO c SELECT * FROM k | still has its old rows | 1,2
            OFF; REBUILD; ON; UPDATE t SET a = 1; INSERT INTO t VALUES (3, 0); INSERT INTO c VALUES (3) | migrated | 1,2,3
            OFF; REBUILD; REPLACE INTO t SELECT * FROM t | migrated | 1,2
            DELETE FROM c WHERE p = 2; DELETE FROM t WHERE i = 2; REBUILD | migrated | 1
            REBUILD; DELETE FROM c; INSERT INTO c SELECT i FROM t | migrated | 1,2
            CREATE TEMP VIEW c AS SELECT 1 FROM t WHERE json(char(123 + a)); DROP TABLE t | FOREIGN KEY | 1,2
            """)
    void a_version_that_counts_on_a_cascade_while_keys_are_off_is_refused(String steps, String outcome, String rows)
            throws IOException {
        String sql = steps.replaceAll("(OFF|ON);", "PRAGMA foreign_keys = $0")
                .replace(
                        "REBUILD",
                        "CREATE TABLE n (i INTEGER PRIMARY KEY, a); INSERT INTO n SELECT * FROM t; DROP TABLE t; ALTER TABLE n RENAME TO t");
        Store store = open(
                "CREATE TABLE t (i INTEGER PRIMARY KEY, a); CREATE TABLE c (p REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE)",
                sql);
        store.run("INSERT INTO t VALUES (1, 0), (2, 0)");
        store.run("INSERT INTO c VALUES (1), (2)");

        assertThat(store.raise(2).orElse("migrated")).contains(outcome);
        assertThat(store.ask("SELECT p FROM c")).isEqualTo(rows);
    }
}

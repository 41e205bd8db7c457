package dev.keelraft.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.StringJoiner;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.sqlite.Function;

/**
 * Three members that execute the same entries, and plain SQLite as their judge. The members have different time zones.
 * Each commits, restarts and restores snapshots at points of its own, the first one most rarely.
 */
final class Replicas implements AutoCloseable {
    /** The reasons for which keel-sqlite may refuse what plain SQLite does. */
    private static final Pattern REASON = Pattern.compile(
            "is not allowed: |would differ between|must be below|has run for too long|AUTOINCREMENT has reached");

    private static final List<String> ZONES = List.of("UTC", "Asia/Tokyo", "America/Lima");
    private static final List<String> SCHEMA = List.of("CREATE TABLE first (a)");
    private static final Path MEMORY = Path.of("/dev/shm");

    private final Path root = Files.isWritable(MEMORY)
            ? Files.createTempDirectory(MEMORY, "keel-sql-")
            : Files.createTempDirectory("keel-sql-");
    private final TimeZone zone = TimeZone.getDefault();
    private final List<Store> members = new ArrayList<>();
    private final Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:");
    private Instant time = Store.NOON;
    private int directories;

    /** How many entries had which outcome. */
    final Map<String, Integer> outcomes = new TreeMap<>();

    Replicas() throws IOException, SQLException {
        for (int i = 0; i < ZONES.size(); i++) {
            members.add(open(root.resolve("d" + directories++), 1));
            assertThat(members.get(i).raise(1)).isEmpty();
        }
        Function.create(plain, "entry_time", new Function() {
            @Override
            protected void xFunc() throws SQLException {
                result(time.toString());
            }
        });
        inPlain(SCHEMA.get(0) + "; CREATE TABLE scratch (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE scratch;"
                + " CREATE TEMP TABLE zero (id INTEGER PRIMARY KEY)");
    }

    private static Store open(Path directory, int version) throws IOException {
        return new Store(directory, Store.SMALL, true, version, SCHEMA);
    }

    private void inPlain(String sql) throws SQLException {
        try (Statement statement = plain.createStatement()) {
            statement.executeUpdate(forPlain(sql));
        }
    }

    private static String forPlain(String sql) {
        // The judge never restarts, so it keeps the counters of temporary tables.
        return sql.replace("UPDATE sqlite_sequence", "UPDATE main.sqlite_sequence")
                .replace("CURRENT_TIMESTAMP", "(datetime('now'))")
                .replace("unixepoch()", "unixepoch('now')")
                .replace("'now'", "entry_time()");
    }

    /** Lets the members differ in what is no part of their state, and another clock propose the next entry. */
    void disturb(Random dice) throws IOException {
        time = Store.NOON.plusMillis(dice.nextInt());
        int version = members.get(0).version();
        for (int i = 0; i < members.size(); i++) {
            Store member = members.get(i);
            switch (dice.nextInt(i == 0 ? 128 : 32)) {
                case 0 -> {
                    member.save();
                    member.close();
                    members.set(i, open(member.directory, version));
                }
                case 1 -> {
                    member.close();
                    members.set(i, open(root.resolve("d" + directories++), version));
                    members.get(i)
                            .restore(new ByteArrayInputStream(
                                    members.get(i == 1 ? 2 : 1).bytes()));
                }
                case 2, 3, 4, 5, 6, 7, 8 -> member.save();
                case 9, 32, 33, 34, 35 -> member.run(Replicas::loseTransaction);
                default -> {}
            }
        }
    }

    /** Has the effect of a runaway write, without its time. */
    private static String loseTransaction(Connection db) throws SQLException {
        ((Guarded) Proxy.getInvocationHandler(db)).session.link.run("ROLLBACK");
        throw new SQLException("interrupted");
    }

    /** Runs any SQL as a query, and leaves its cursors open. */
    void read(String sql) throws IOException {
        Store member = members.get(2);
        member.save();
        AtomicInteger checks = new AtomicInteger();
        try (StoreHooks.View view = member.hooks.view()) {
            var _ = view.run(
                    () -> member.query(db ->
                            db.getMetaData().getTables(null, null, "%", null).next()
                                    && db.createStatement().execute(sql)),
                    () -> checks.incrementAndGet() > 20);
        } catch (IllegalStateException e) {
            assertThat(e).hasCauseInstanceOf(SQLException.class);
        }
    }

    private interface Entry {
        String apply(Store member) throws IOException;
    }

    private String onAll(Entry entry) throws IOException {
        List<String> results = new ArrayList<>();
        for (int i = 0; i < members.size(); i++) {
            TimeZone.setDefault(TimeZone.getTimeZone(ZONES.get(i)));
            members.get(i).useTime(Optional.of(time));
            results.add(entry.apply(members.get(i)));
        }
        assertThat(results).as("the results of the members").containsOnly(results.get(0));
        return results.get(0);
    }

    /** Runs some statements as one command, which may catch their failures. */
    void command(List<String> statements, boolean catches, boolean mayBeRefused) throws IOException, SQLException {
        String result = onAll(member -> member.run(db -> execute(db, statements, catches)));
        if (mayBeRefused && REASON.matcher(result).find()) {
            outcomes.merge("refused", 1, Integer::sum);
            return;
        }
        String expected;
        inPlain(
                "PRAGMA writable_schema = RESET; PRAGMA foreign_keys = ON; REPLACE INTO zero VALUES (0); DELETE FROM zero WHERE 0; BEGIN");
        try {
            expected =
                    execute(plain, statements.stream().map(Replicas::forPlain).toList(), catches);
            inPlain("COMMIT");
        } catch (SQLException e) {
            expected = "error: " + e.getMessage();
            inPlain("ROLLBACK");
        }
        assertThat(withoutPlace(result)).as("%s", statements).isEqualTo(withoutPlace(expected));
        outcomes.merge(result.startsWith("error: ") ? "failed" : "executed", 1, Integer::sum);
    }

    /* keel-sqlite cannot tell in which of these places a function is. */
    private static String withoutPlace(String result) {
        return result.replaceAll("(non-deterministic use of \\w+\\(\\)) in [^)]*", "$1");
    }

    private String execute(Connection db, List<String> statements, boolean catches) throws SQLException {
        StringJoiner results = new StringJoiner("; ");
        for (String sql : statements) {
            try (PreparedStatement statement = db.prepareStatement(sql.split(" <- ", -1)[0])) {
                results.add(
                        sql.endsWith("AS stamp")
                                ? "" + statement.executeQuery().getTimestamp(1).getTime()
                                : sql.endsWith("AS walked")
                                        ? walk(db, statement.executeQuery())
                                        : Store.rows(statement, sql));
            } catch (SQLException e) {
                if (!catches || REASON.matcher("" + e.getMessage()).find()) {
                    throw e;
                }
                results.add(e.getMessage());
            }
        }
        return results.toString();
    }

    /** Rolls back to a savepoint at each row of an open cursor. */
    private static String walk(Connection db, ResultSet row) throws SQLException {
        int rows = 0;
        try (Statement statement = db.createStatement()) {
            for (; row.next(); rows++) {
                statement.executeUpdate("SAVEPOINT w; ROLLBACK TO w; RELEASE w");
            }
        }
        return rows + " rows";
    }

    /** Migrates with SQL that the code of no member has. Plain SQLite follows its documented procedure. */
    void migrate(String sql) throws IOException, SQLException {
        String script = "PRAGMA foreign_keys = " + sql.startsWith("/* keys */") + "; BEGIN; " + sql;
        byte[] plan = new Plan(members.get(0).hooks.fingerprint(1), List.of(script + "; COMMIT")).encode();
        String failure =
                onAll(member -> member.follow(member.version() + 1, plan).orElse(""));
        outcomes.merge(failure.isEmpty() ? "migrated" : "not migrated", 1, Integer::sum);
        if (REASON.matcher(failure).find()) {
            return;
        }
        // A version may also violate a key until its end.
        boolean succeeds = migratePlain(sql, script)
                || (failure.isEmpty()
                        && migratePlain(sql, script.replaceFirst("BEGIN;", "$0 PRAGMA defer_foreign_keys = ON;")));
        assertThat(failure.isEmpty()).as("%s gives %s", sql, failure).isEqualTo(succeeds);
    }

    private boolean migratePlain(String sql, String script) throws SQLException {
        boolean succeeds;
        try {
            inPlain("PRAGMA writable_schema = RESET; REPLACE INTO zero VALUES (0); DELETE FROM zero WHERE 0; "
                    + script);
            // With keys on, the commit decides: SQLite itself can have let an earlier command violate a key.
            succeeds = sql.startsWith("/* keys */")
                    || execute(plain, List.of("PRAGMA foreign_key_check"), false)
                            .isEmpty();
            inPlain(succeeds ? "COMMIT" : "ROLLBACK");
        } catch (SQLException e) {
            succeeds = false;
            inPlain("ROLLBACK");
        }
        return succeeds;
    }

    /** Compares the digests, and all rows with those of plain SQLite. */
    void compare() throws IOException, SQLException {
        onAll(member -> member.digest() + member.run("SELECT name FROM sqlite_schema"));
        String names = "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'virtual')"
                + " AND name NOT GLOB 'keel_*' AND name <> 'sqlite_schema' ORDER BY name";
        String tables = execute(plain, List.of(names), false);
        assertThat(onAll(member -> member.ask(names))).isEqualTo(tables);
        for (String table : tables.split(",", -1)) {
            List<String> all = List.of("SELECT * FROM main." + Sql.quoted(table));
            assertThat(onAll(member -> member.query(db -> execute(db, all, true))))
                    .as(table)
                    .isEqualTo(execute(plain, all, true));
        }
    }

    @Override
    public void close() throws IOException, SQLException {
        TimeZone.setDefault(zone);
        plain.close();
        for (Store member : members) {
            member.close();
        }
        StoreDirectories.delete(root);
    }
}

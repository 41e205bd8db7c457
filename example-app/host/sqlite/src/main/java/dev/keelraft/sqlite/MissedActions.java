package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.sqlite.core.Codes;

/**
 * Watches a version that runs with foreign keys off. Where its text has not asked for that, it may count on an action
 * such as ON DELETE CASCADE. This class refuses the statements that would then leave other rows than their author expects.
 */
final class MissedActions {
    private static final String CHILDREN = """
            SELECT t.name FROM sqlite_schema t, pragma_foreign_key_list(t.name, 'main') k
            WHERE t.type = 'table' AND k.[table] = ? COLLATE NOCASE""";

    private static final String DESCENDANTS = """
            WITH below(name) AS (SELECT ?1 UNION SELECT lower(t.name)
                FROM below, sqlite_schema t, pragma_foreign_key_list(t.name, 'main') k
                WHERE t.type = 'table' AND lower(k.[table]) = below.name AND k.on_delete = 'CASCADE')
            SELECT name FROM below WHERE name <> ?1""";

    private static final String ADVICE =
            ". Move the statement to another version, or begin with PRAGMA foreign_keys = OFF if that is meant";

    private final Link link;

    /** The tables whose rows a DROP TABLE would have deleted. */
    private final Set<String> spared = new TreeSet<>();

    private boolean hasAsked;

    /** Whether the schema of {@link Link#plain} is the present one. */
    private boolean isCopied;

    MissedActions(Link link) {
        this.link = link;
    }

    /** Notes each statement before it runs. */
    void before(Sql sql) throws SQLException {
        isCopied &= sql.changesRows();
        if (sql.sets("foreign_keys")) {
            hasAsked = !sql.switchesOn();
        }
        Optional<String> dropped = sql.droppedTable();
        for (String table : List.copyOf(spared)) {
            if (!hasRows(table)) {
                spared.remove(table);
            }
        }
        if (dropped.isPresent() && !hasAsked) {
            for (String table : link.texts(DESCENDANTS, dropped.get())) {
                if (hasRows(table)) {
                    spared.add(table);
                }
            }
        }
    }

    /** Checks a statement that has changed rows. */
    void check(Sql sql, Program program) throws SQLException {
        if (hasAsked) {
            return;
        }
        boolean hasChildren = false;
        for (String table : program.writtenTables) {
            for (String child : link.texts(CHILDREN, table)) {
                // After other statements, a child may have got a new parent with the same key.
                hasChildren |= sql.verb().equals("DELETE") ? hasOrphans(child) : hasRows(child);
            }
            if (program.has(Program.Effect.GENERATES_KEY) && spared.contains(table.toLowerCase(Locale.ROOT))) {
                throw new SQLException("adding rows to " + table + " is not allowed: DROP TABLE has not cascaded, so it"
                        + " still has its old rows" + ADVICE);
            }
        }
        if (!hasChildren) {
            return;
        }
        Link scratch = link.plain();
        copySchemaTo(scratch);
        if (subprograms(sql, scratch, true) > subprograms(sql, scratch, false)) {
            throw new SQLException(
                    "an action of a foreign key is not allowed: the keys are off for this whole version" + ADVICE);
        }
    }

    private boolean hasOrphans(String table) throws SQLException {
        return !link.texts("SELECT 1 FROM pragma_foreign_key_check(?, 'main') LIMIT 1", table)
                .isEmpty();
    }

    private boolean hasRows(String table) throws SQLException {
        return !link.texts("SELECT 1 FROM sqlite_schema WHERE name = ? COLLATE NOCASE", table)
                        .isEmpty()
                && !link.texts("SELECT 1 FROM main." + Sql.quoted(table) + " LIMIT 1")
                        .isEmpty();
    }

    /* This connection cannot switch its keys on during the transaction. */
    private void copySchemaTo(Link scratch) throws SQLException {
        if (isCopied) {
            return;
        }
        scratch.run(
                "PRAGMA foreign_keys = OFF;" + Migration.dropsOf("temp", scratch) + Migration.dropsOf("main", scratch));
        for (String definition : link.texts("SELECT sql FROM sqlite_schema WHERE sql NOTNULL UNION ALL"
                + " SELECT 'CREATE TEMP' || substr(sql, 7) FROM sqlite_temp_schema WHERE type <> 'index'")) {
            try {
                scratch.run(definition);
            } catch (SQLException e) {
                // SQLite creates its own tables, and the shadows of virtual ones.
                requireFaultOfSql(e);
            }
        }
        isCopied = true;
    }

    /** Returns how many triggers and actions a statement calls; 0 if it cannot run with this setting. */
    private static long subprograms(Sql sql, Link scratch, boolean withKeys) throws SQLException {
        scratch.run("PRAGMA foreign_keys = " + withKeys);
        try {
            return scratch.rows("EXPLAIN " + sql.text()).stream()
                    .filter(row -> row.get(1).equals("Program"))
                    .count();
        } catch (SQLException e) {
            requireFaultOfSql(e);
            return 0;
        }
    }

    private static void requireFaultOfSql(SQLException failure) throws SQLException {
        if (failure.getErrorCode() != Codes.SQLITE_ERROR) {
            throw failure;
        }
    }
}

package dev.keelraft.sqlite;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.sqlite.core.Codes;

/**
 * Runs the SQL of some versions in one transaction, as tools write it: with BEGIN and COMMIT, pragmas and temporary
 * tables. Foreign keys are off if the SQL drops a table or asks for that, and are then checked at the end, as in
 * <a href="https://sqlite.org/lang_altertable.html#otheralter">SQLite's way to rebuild a table</a>.
 */
final class Migration {
    /** These change no row, or do what the migration does anyway. */
    private static final Set<String> SKIPPED = Set.of("BEGIN", "COMMIT", "END", "VACUUM", "ANALYZE");

    private static final Set<String> SKIPPED_PRAGMAS = Set.of(
            "foreign_keys",
            "foreign_key_check",
            "defer_foreign_keys",
            "journal_mode",
            "synchronous",
            "busy_timeout",
            "cache_size",
            "mmap_size",
            "temp_store",
            "page_size",
            "auto_vacuum",
            "optimize",
            "wal_checkpoint",
            "integrity_check",
            "quick_check");

    private static final Set<String> EXECUTED_PRAGMAS = Set.of("user_version", "application_id", "legacy_alter_table");

    private static final int MAX_QUOTED_CHARS = 120;

    private final Writer writer;
    private final Link link;
    private final int firstVersion;
    private final List<String> texts;

    /** Names what runs, for the message of a failure. */
    private String position = "";

    private Migration(Writer writer, int firstVersion, List<String> texts) {
        this.writer = writer;
        this.link = writer.link;
        this.firstVersion = firstVersion;
        this.texts = texts;
    }

    /**
     * Drops the open transaction, and migrates in a new one. Returns why that has failed; the transaction is then
     * empty. Otherwise, foreign keys may be off until it ends.
     *
     * @throws SQLException if the store has failed
     */
    static Optional<String> run(Writer writer, int firstVersion, List<String> texts) throws SQLException {
        Migration migration = new Migration(writer, firstVersion, texts);
        writer.setMigrating(true);
        boolean enforcesKeys = texts.stream().noneMatch(Migration::needsKeysOff);
        Optional<Exception> failure = migration.attempt(enforcesKeys);
        // SQLite has foreign keys off by default, so scripts fill their tables in any order.
        if (enforcesKeys
                && failure.isPresent()
                && String.valueOf(failure.get().getMessage())
                        .matches("(?is).*(foreign key|references|no such table).*")) {
            failure = migration.attempt(false);
        }
        writer.setMigrating(false);
        if (failure.isPresent()) {
            writer.begin(true);
        } else {
            migration.dropTemporaries();
        }
        return failure.map(cause -> migration.position + ": " + cause.getMessage());
    }

    private static boolean needsKeysOff(String text) {
        for (Sql sql : Sql.all(text)) {
            if ((sql.at(0).is("DROP") && sql.at(1).is("TABLE"))
                    || (sql.at(0).is("PRAGMA")
                            && sql.pragma().equals("foreign_keys")
                            && sql.tokens().stream()
                                    .anyMatch(token -> token.name().matches("off|false|no|0")))) {
                return true;
            }
        }
        return false;
    }

    private Optional<Exception> attempt(boolean enforcesKeys) throws SQLException {
        Optional<Exception> failure = writer.refusalOf(runAll(enforcesKeys), () -> runAll(enforcesKeys));
        if (failure.isPresent()) {
            return failure;
        }
        position = "version " + (firstVersion + texts.size() - 1) + " of the schema fails at its end";
        return enforcesKeys ? writer.violatedKey() : checkKeys(link);
    }

    /** Returns the session of the statement that has failed, or one without a failure. */
    private CommandSession runAll(boolean enforcesKeys) throws SQLException {
        writer.begin(enforcesKeys);
        writer.clearCounters(false);
        Budget.Limits limits = limits();
        for (int i = 0; i < texts.size(); i++) {
            try {
                for (Sql sql : Sql.all(texts.get(i))) {
                    CommandSession session = writer.newSession(limits, true);
                    session.run(db -> execute(sql, db));
                    if (session.ambiguousFailure().isPresent()
                            || session.refusal().isPresent()) {
                        String start =
                                sql.text().substring(0, Math.min(sql.text().length(), MAX_QUOTED_CHARS));
                        position = "version " + (firstVersion + i) + " of the schema fails at \""
                                + start.replaceAll("\\s+", " ") + "\"";
                        return session;
                    }
                }
            } finally {
                link.run("PRAGMA legacy_alter_table = OFF");
            }
        }
        CommandSession none = writer.newSession(limits, true);
        none.end();
        return none;
    }

    private Budget.Limits limits() throws SQLException {
        long rows = 0;
        for (Catalog.Table table : new Catalog(link).tables()) {
            if (table.kind() == Catalog.Kind.USER || table.kind() == Catalog.Kind.SHADOW_ROWS) {
                rows += Long.parseLong(link.texts("SELECT count(*) FROM " + Sql.quoted(table.name()))
                        .get(0));
            }
        }
        return writer.limits.forData(rows, link.number("PRAGMA page_count") * link.number("PRAGMA page_size"));
    }

    private byte[] execute(Sql sql, Connection db) throws SQLException {
        String pragma = sql.at(0).is("PRAGMA") ? sql.pragma() : "";
        if (EXECUTED_PRAGMAS.contains(pragma)) {
            try {
                link.run(sql.text());
            } catch (SQLException e) {
                writer.session().orElseThrow().failed(e);
                throw e;
            }
        } else if (!SKIPPED.contains(sql.verb()) && !SKIPPED_PRAGMAS.contains(pragma)) {
            db.createStatement().executeUpdate(sql.text());
            if (sql.at(0).is("ROLLBACK")) {
                writer.forgetSchema();
            }
        }
        return new byte[0];
    }

    /** Returns the first violation of a foreign key in a database. */
    static Optional<Exception> checkKeys(Link link) throws SQLException {
        for (Catalog.Table table : new Catalog(link).tables()) {
            try (PreparedStatement check = link.connection.prepareStatement(
                    "PRAGMA main.foreign_key_check(" + Sql.quoted(table.name()) + ")")) {
                ResultSet row = check.executeQuery();
                if (row.next()) {
                    return Optional.of(new SQLException("FOREIGN KEY constraint failed: the row " + row.getString(2)
                            + " of " + table.name() + " refers to no row of " + row.getString(3)));
                }
            } catch (SQLException e) {
                if (e.getErrorCode() != Codes.SQLITE_ERROR) {
                    throw e;
                }
                return Optional.of(e);
            }
        }
        return Optional.empty();
    }

    private void dropTemporaries() throws SQLException {
        link.run(dropsOf("temp", link));
    }

    /** Returns the SQL that drops all objects of the user in a database. Virtual tables come before their shadows. */
    static String dropsOf(String database, Link link) throws SQLException {
        return link
                .rows("SELECT type, name FROM " + database + ".sqlite_master WHERE type <> 'index'"
                        + " AND name NOT GLOB 'keel_*' AND name NOT GLOB 'sqlite_*' ORDER BY rootpage > 0, rowid DESC")
                .stream()
                .map(row -> "DROP " + row.get(0) + " IF EXISTS " + database + "." + Sql.quoted(row.get(1)) + ";\n")
                .collect(Collectors.joining());
    }
}

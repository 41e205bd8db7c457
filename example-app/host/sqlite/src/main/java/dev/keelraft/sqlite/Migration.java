package dev.keelraft.sqlite;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.core.Codes;

/**
 * Runs the SQL of some versions in one transaction, as tools write it: with BEGIN and COMMIT, pragmas and temporary
 * tables. Foreign keys are on: see {@link DeferredKeys}. They are off for a version that asks for that, cannot run with
 * them, or drops a table that has references, as in
 * <a href="https://sqlite.org/lang_altertable.html#otheralter">SQLite's way to rebuild a table</a>.
 *
 * <p>SQLite switches foreign keys only between transactions. So a run ends early, before a version whose rows need the
 * other setting. It also ends before and after a version that needs {@link Rule#LATE_KEYS}.
 */
final class Migration {
    /** These change no row, or do what the migration does anyway. */
    private static final Set<String> SKIPPED = Set.of("BEGIN", "COMMIT", "END", "VACUUM", "ANALYZE");

    private static final Set<String> SKIPPED_PRAGMAS = Set.of("""
            foreign_keys foreign_key_check defer_foreign_keys integrity_check quick_check cell_size_check encoding
            journal_mode journal_size_limit wal_checkpoint wal_autocheckpoint synchronous fullfsync checkpoint_fullfsync
            busy_timeout locking_mode cache_size default_cache_size cache_spill mmap_size temp_store threads page_size
            soft_heap_limit shrink_memory auto_vacuum incremental_vacuum optimize analysis_limit""".split("\\s+"));

    /** SQLite cannot drop this table, which would hide the real counters from the next version. */
    private static final String DROP_TEMPORARY_COUNTERS =
            "PRAGMA writable_schema = ON; DELETE FROM temp.sqlite_master WHERE name = 'sqlite_sequence'";

    private static final Set<String> EXECUTED_PRAGMAS = Set.of("user_version", "application_id", "legacy_alter_table");

    private static final String END_OF_VERSION = "COMMIT TRANSACTION keel_version";
    private static final int MAX_QUOTED_CHARS = 120;

    /**
     * How a run has ended.
     *
     * @param versions how many have run; 0 after a failure
     */
    record Result(int versions, Optional<String> failure) {
        static Result failed(String reason) {
            return new Result(0, Optional.of(reason));
        }
    }

    /** How a run treats foreign keys. */
    private enum Keys {
        /** See {@link DeferredKeys}. */
        IMMEDIATE,
        /** They act, and are checked at the end. */
        DEFERRED,
        /** They are checked at the end: see {@link MissedActions}. */
        OFF,
        /** As in SQLite by default. Such a run is only for comparison. */
        IGNORED
    }

    private final Writer writer;
    private final Link link;
    private final int firstVersion;
    private final List<String> texts;

    /** The position of the text that runs, and the start of its statement. */
    private int current;

    private String statement = "";

    private boolean needsKeysOff;

    private Migration(Writer writer, int firstVersion, List<String> texts) {
        this.writer = writer;
        this.link = writer.link;
        this.firstVersion = firstVersion;
        this.texts = texts;
    }

    /**
     * Drops the open transaction, and migrates in a new one, which is empty after a failure. Otherwise, the caller must
     * commit, and switch foreign keys on again.
     *
     * @throws SQLException if the store has failed
     */
    static Result run(Writer writer, int firstVersion, List<String> texts) throws SQLException {
        writer.setMigrating(true);
        Result result = new Migration(writer, firstVersion, texts)
                .run(texts.size(), writer.follows(Rule.IMMEDIATE_KEYS) ? Keys.IMMEDIATE : Keys.DEFERRED);
        writer.setMigrating(false);
        // A trial that has exceeded a limit can have changed the way of the later ones.
        if (result.failure.isEmpty() && writer.follows(Rule.AGREED_LIMITS)) {
            result = writer.ownLimits.exceeded().map(Result::failed).orElse(result);
        }
        if (result.failure.isPresent()) {
            writer.begin(true);
        }
        return result;
    }

    private Result run(int versions, Keys keys) throws SQLException {
        int count = versions;
        Optional<Exception> failure = attempt(count, keys);
        if (keys == Keys.IMMEDIATE
                && writer.follows(Rule.LATE_KEYS)
                && failure.filter(Migration::violatesKey).isPresent()) {
            return current > 0 ? run(current, keys) : runDeferred();
        }
        if (failure.isPresent() && (needsKeysOff || isOnlyWithKeys(failure.get()))) {
            boolean endsBefore = texts.subList(0, current).stream().anyMatch(Migration::writesRows);
            count = endsBefore
                    ? current
                    : IntStream.range(current + 1, count)
                            .filter(i -> writesRows(texts.get(i)))
                            .findFirst()
                            .orElse(count);
            failure = attempt(count, endsBefore ? keys : Keys.OFF);
        }
        return resultOf(count, failure);
    }

    /** Runs the first version alone, after one of its statements has violated a key. */
    private Result runDeferred() throws SQLException {
        String violating = statement;
        // A version that fails without keys counts on their actions.
        References expected = attempt(1, Keys.IGNORED).isEmpty() ? new References(link) : null;
        Result result = run(1, Keys.DEFERRED);
        if (result.failure.isPresent() || expected == null) {
            return result;
        }
        statement = violating;
        return resultOf(
                1,
                expected.lostIn(new References(link))
                        .map(table -> new SQLException(
                                "FOREIGN KEY constraint failed, and an action would delete or detach rows of " + table
                                        + " that have a parent at the end")));
    }

    private static boolean violatesKey(Exception failure) {
        return String.valueOf(failure.getMessage()).contains("FOREIGN KEY constraint failed");
    }

    private Result resultOf(int count, Optional<Exception> failure) {
        return new Result(
                failure.isEmpty() ? count : 0,
                failure.map(cause -> "version " + (firstVersion + current) + " of the schema fails at " + statement
                        + ": " + Advice.addTo(String.valueOf(cause.getMessage()))));
    }

    /* SQLite has foreign keys off by default, and some scripts depend on that. */
    private static boolean isOnlyWithKeys(Exception failure) {
        return Stream.of("foreign key mismatch", "REFERENCES column", "no such table: main.")
                .anyMatch(String.valueOf(failure.getMessage())::contains);
    }

    private static boolean writesRows(String text) {
        for (Sql sql : Sql.all(text)) {
            if (sql.changesRows()) {
                return true;
            }
        }
        return false;
    }

    /* With foreign keys, DROP TABLE first deletes all rows, and that cascades. */
    private boolean needsKeysOff(Sql sql) throws SQLException {
        if (sql.droppedTable().isPresent()) {
            String dropped = sql.droppedTable().orElseThrow();
            return link
                    .texts(
                            "SELECT k.[table] FROM sqlite_schema t, pragma_foreign_key_list(t.name, 'main') k WHERE t.type = 'table'")
                    .stream()
                    .anyMatch(parent -> parent.toLowerCase(Locale.ROOT).equals(dropped));
        }
        return sql.sets("foreign_keys") && !sql.switchesOn();
    }

    private Optional<Exception> attempt(int count, Keys keys) throws SQLException {
        Optional<Exception> failure = writer.refusalOf(runAll(count, keys), () -> runAll(count, keys));
        if (failure.isPresent()) {
            return failure;
        }
        current = count - 1;
        statement = "its end";
        return switch (keys) {
            case IMMEDIATE, DEFERRED -> {
                Optional<Exception> violation = writer.violatedKey();
                // Only the full check can name the row. Its other errors would start a run with keys off.
                yield violation.isEmpty()
                        ? violation
                        : checkKeys(link).filter(Migration::violatesKey).or(() -> violation);
            }
            case OFF -> checkKeys(link);
            case IGNORED -> Optional.empty();
        };
    }

    /** Returns the session of the statement that has failed, or one without a failure. */
    private CommandSession runAll(int count, Keys mode) throws SQLException {
        boolean enforcesKeys = mode == Keys.IMMEDIATE || mode == Keys.DEFERRED;
        writer.begin(enforcesKeys);
        needsKeysOff = false;
        boolean defersAll = mode != Keys.IMMEDIATE;
        link.run("PRAGMA defer_foreign_keys = " + defersAll);
        Budget.Limits limits = limits();
        for (current = 0; current < count; current++) {
            writer.clearCounters(false);
            DeferredKeys keys = defersAll ? null : new DeferredKeys(writer);
            MissedActions missed = mode == Keys.OFF ? new MissedActions(link) : null;
            try {
                for (Sql sql : Sql.all(texts.get(current))) {
                    needsKeysOff = enforcesKeys && needsKeysOff(sql);

                    CommandSession session = writer.newSession(limits, true);
                    session.run(db -> execute(sql, db, missed, keys));
                    if (hasFailed(session)) {
                        statement = '"'
                                + sql.text()
                                        .substring(0, Math.min(sql.text().length(), MAX_QUOTED_CHARS))
                                        .replaceAll("\\s+", " ")
                                + '"';
                        return session;
                    }
                }
            } finally {
                link.run("PRAGMA legacy_alter_table = OFF");
            }
            CommandSession end = writer.newSession(Budget.Limits.NONE, true);
            end.run(db -> execute(Sql.first(END_OF_VERSION), db, null, keys));
            if (hasFailed(end)) {
                statement = "its end";
                return end;
            }
            // Temporary tables can refer to each other.
            link.run("PRAGMA defer_foreign_keys = ON;" + dropsOf("temp", link) + "PRAGMA defer_foreign_keys = "
                    + defersAll);
            if (writer.follows(Rule.FRESH_CONNECTION)) {
                link.run(DROP_TEMPORARY_COUNTERS);
            }
            writer.reloadSchema();
        }
        CommandSession none = writer.newSession(limits, true);
        none.end();
        return none;
    }

    private static boolean hasFailed(CommandSession session) throws SQLException {
        return session.ambiguousFailure().isPresent() || session.refusal().isPresent();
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

    private byte[] execute(Sql sql, Connection db, @Nullable MissedActions missed, @Nullable DeferredKeys keys)
            throws SQLException {
        if (needsKeysOff) {
            throw new SQLException("the statement needs foreign keys off");
        }
        String pragma = sql.at(0).is("PRAGMA") ? sql.pragma() : "";
        boolean isSkipped = SKIPPED.contains(sql.verb()) || SKIPPED_PRAGMAS.contains(pragma);
        try {
            if (isSkipped && writer.follows(Rule.PARSED_STATEMENTS)) {
                sql.parse(link, writer.format);
            }
            if (keys != null && sql.text().equals(END_OF_VERSION)) {
                keys.check();
            } else if (keys != null) {
                keys.before(sql);
            }
            if (missed != null) {
                missed.before(sql);
            }
            if (EXECUTED_PRAGMAS.contains(pragma)) {
                link.run(sql.text());
            } else if (!isSkipped) {
                long rows = db.createStatement().executeLargeUpdate(sql.text());
                if (sql.at(0).is("ROLLBACK")) {
                    writer.forgetSchema();
                } else if (missed != null && sql.changesRows() && rows > 0) {
                    missed.check(sql, writer.statements.of(sql.text()).program);
                }
            }
        } catch (SQLException e) {
            writer.session().orElseThrow().failed(e);
            throw e;
        }
        return new byte[0];
    }

    /** Returns the first violation of a foreign key in a database. */
    static Optional<Exception> checkKeys(Link link) throws SQLException {
        Catalog catalog = new Catalog(link);
        for (Catalog.Table table : catalog.tables()) {
            try (PreparedStatement check = link.connection.prepareStatement(
                    "PRAGMA main.foreign_key_check(" + Sql.quoted(table.name()) + ")")) {
                ResultSet row = check.executeQuery();
                if (row.next()) {
                    return Optional.of(new SQLException("FOREIGN KEY constraint failed: the row " + row.getString(2)
                            + " of " + table.name() + " refers to no row of " + row.getString(3)
                            + (catalog.named(row.getString(3)).isEmpty() ? ", which does not exist" : "")));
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

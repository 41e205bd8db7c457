package dev.keelraft.sqlite;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.SQLiteCommitListener;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteLimits;
import org.sqlite.SQLiteUpdateListener;
import org.sqlite.core.Codes;
import org.sqlite.core.DB;

/** The connection that runs commands and migrations after the gate, with the {@link Rule}s of one format. */
final class Writer {
    /** The limit for a text, a blob or a row. */
    private static final int MAX_VALUE_BYTES = 256 << 20;

    /*
     * SQLite counts the violations of deferred keys, but the driver does not show that count. A new parent row looks
     * for its children only if the count is above zero, and that search calls keel_searched.
     */
    private static final String KEY_PROBE = """
            CREATE TEMP TABLE keel_parent (id PRIMARY KEY) WITHOUT ROWID;
            CREATE TEMP TABLE keel_child (
                id, parent AS (keel_searched(id)) REFERENCES keel_parent DEFERRABLE INITIALLY DEFERRED);
            INSERT INTO keel_child VALUES (0)""";

    /* A write to this table cannot fail, and leaves last_insert_rowid() alone. */
    private static final String TEMPORARIES = KEY_PROBE
            + "; CREATE TEMP TABLE keel_changes (id NOT NULL ON CONFLICT IGNORE PRIMARY KEY ON CONFLICT REPLACE) WITHOUT ROWID";

    /** Runs a command or a migration again, and returns its last session. */
    interface Rerun {
        CommandSession run() throws SQLException;
    }

    final Link link;
    final Statements statements;
    final LocalFunctions functions;
    final Budget.Limits limits;
    final OwnLimits ownLimits;
    final int format;

    private final LongSupplier logBytes;
    private @Nullable Judge judge;
    private @Nullable CommandSession session;
    private boolean isMigrating;
    private boolean isInTransaction;
    private boolean hasSearched;

    private final SQLiteUpdateListener rows = (type, schema, table, rowid) -> {
        if (type != SQLiteUpdateListener.Type.DELETE && session != null) {
            session.wrote(table, rowid);
        }
    };

    /** Takes a connection without a transaction, and begins one. */
    Writer(Link link, int format, Budget.Limits limits, OwnLimits ownLimits, LongSupplier logBytes)
            throws SQLException {
        this.format = format;
        this.link = link;
        this.limits = limits;
        this.ownLimits = ownLimits;
        this.logBytes = logBytes;
        this.statements = new Statements(link, this::judge);
        this.functions = new LocalFunctions(link, follows(Rule.BOUNDED_VALUES), this::spendCall);
        if (follows(Rule.SAFE_FUNCTIONS)) {
            Builtins.replace(link);
        }
        link.stopQueryingKeys();

        link.connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, MAX_VALUE_BYTES);
        listen();
        link.run(TEMPORARIES);
        if (follows(Rule.FRESH_CONNECTION)) {
            stopMergesAtCommits(false);
        }
        begin(true);
    }

    boolean follows(Rule rule) {
        return rule.holdsIn(format);
    }

    private void spendCall() {
        if (session != null) {
            session.budget().spend(Budget.STEPS_PER_CALL);
        }
    }

    /** Sets whether the session is notified of each written row, which costs about as much as writing it. */
    void watchRows(boolean watches) {
        if (watches) {
            link.connection.addUpdateListener(rows);
        } else {
            link.connection.removeUpdateListener(rows);
        }
    }

    private void listen() throws SQLException {
        link.connection.addCommitListener(new SQLiteCommitListener() {
            @Override
            public void onCommit() {}

            @Override
            public void onRollback() {
                isInTransaction = false;
            }
        });
        Function searched = new Function() {
            @Override
            protected void xFunc() {
                hasSearched = true;
            }
        };
        Function.create(link.connection, "keel_searched", searched, 1, Function.FLAG_DETERMINISTIC);
    }

    /* A member with the statement in its cache does not judge it, so that work must leave no trace. */
    private Program judge(Sql sql) throws SQLException {
        BooleanSupplier counting = link.stopWhen(Link.NEVER);
        long changes = changes();
        try {
            judge = judge == null ? new Judge(link, isMigrating, format) : judge;
            return judge.of(sql);
        } finally {
            restoreChanges(changes);
            link.stopWhen(counting);
        }
    }

    long changes() throws SQLException {
        return link.connection.getDatabase().changes();
    }

    /* Even the EXPLAIN of a write sets changes() to 0. */
    void restoreChanges(long changes) throws SQLException {
        if (changes() != changes) {
            PreparedStatement insert = link.kept(
                    "WITH n(id) AS (SELECT 0 UNION ALL SELECT 0 FROM n LIMIT ?) INSERT INTO keel_changes SELECT id FROM n");
            insert.setLong(1, changes);
            insert.executeUpdate();
            link.closeKeysOf(insert);
        }
    }

    void forgetSchema() throws SQLException {
        judge = null;
        statements.clear();
    }

    /**
     * Makes SQLite load the schema from the open transaction, as a restart would. SQLite then also forgets that the
     * transaction has changed the schema, which would make each later rollback to a savepoint end all cursors.
     */
    void reloadSchema() throws SQLException {
        forgetSchema();
        if (follows(Rule.FRESH_CONNECTION)) {
            // table_list connects all virtual tables, which would otherwise happen at their first use.
            link.run("PRAGMA writable_schema = RESET; SELECT 1 FROM sqlite_schema LIMIT 1; PRAGMA table_list");
        }
    }

    /** Makes the search indexes write the changes that they keep in memory. */
    void flushVirtualTables() throws SQLException {
        link.step("SAVEPOINT keel_flush");
        link.step("RELEASE keel_flush");
    }

    /**
     * Switches automerge of FTS3 and FTS4 off. It works during a commit, and fails that if its table is gone by then.
     *
     * @param evenIfOff after an instruction, an index would otherwise look the option up during the commit
     */
    void stopMergesAtCommits(boolean evenIfOff) throws SQLException {
        long changes = changes();
        long rowid = link.number("SELECT last_insert_rowid()");
        for (Catalog.Table table : new Catalog(link).tables()) {
            if (table.isShadow()
                    && table.name().endsWith("_stat")
                    && (evenIfOff
                            || !link.texts("SELECT 1 FROM main." + Sql.quoted(table.name()) + " WHERE id = 2 AND value")
                                    .isEmpty())) {
                String name = Sql.quoted(table.owner());
                link.run("INSERT INTO main." + name + " (" + name + ") VALUES ('automerge=0')");
            }
        }
        // The command must still see the counters of its own statement.
        if (evenIfOff && link.number("SELECT last_insert_rowid()") != rowid) {
            link.run("REPLACE INTO keel_rowid VALUES (" + rowid + "); DELETE FROM keel_rowid WHERE rowid <> 0");
        }
        restoreChanges(changes);
    }

    void setMigrating(boolean migrates) throws SQLException {
        isMigrating = migrates;
        forgetSchema();
    }

    CommandSession newSession(Budget.Limits allowed, boolean isExact) {
        session =
                new CommandSession(this, new Budget(allowed, ownLimits, isExact, follows(Rule.WHOLE_BUDGET), logBytes));
        return session;
    }

    /** Returns the session whose code is running. */
    Optional<CommandSession> session() {
        return Optional.ofNullable(session).filter(last -> !last.hasEnded());
    }

    /** Makes {@code changes()} and {@code last_insert_rowid()} 0, whatever this member has executed and committed. */
    void clearCounters(boolean isLastRowidClear) throws SQLException {
        if (!isLastRowidClear) {
            link.step("REPLACE INTO keel_rowid VALUES (0)");
        }
        link.step("DELETE FROM keel_rowid WHERE 0");
    }

    /** Returns the error that a commit would now get for a deferred foreign key. */
    Optional<Exception> violatedKey() throws SQLException {
        hasSearched = false;
        link.step("INSERT INTO keel_parent VALUES (0)");
        boolean isViolated = hasSearched;
        link.step("DELETE FROM keel_parent");
        return isViolated
                ? Optional.of(DB.newSQLException(
                        SQLiteErrorCode.SQLITE_CONSTRAINT_FOREIGNKEY.code, "FOREIGN KEY constraint failed"))
                : Optional.empty();
    }

    /** Returns false if SQLite has rolled the transaction back, as it does when a write is interrupted. */
    boolean isInTransaction() {
        return isInTransaction;
    }

    /** Drops the open transaction, and begins another. SQLite can switch foreign keys only in between. */
    void begin(boolean enforcesKeys) throws SQLException {
        rollBack();
        link.run("PRAGMA foreign_keys = " + enforcesKeys + "; BEGIN IMMEDIATE");
        isInTransaction = true;
    }

    private void rollBack() throws SQLException {
        if (isInTransaction) {
            link.run("ROLLBACK");
            isInTransaction = false;
        }
        reloadSchema();
    }

    /**
     * Returns why a session is refused. After an {@linkplain CommandSession#ambiguousFailure ambiguous failure}, the work
     * runs again without writing to any file: if it fails alike, the SQL is the cause. That ends the transaction.
     */
    Optional<Exception> refusalOf(CommandSession ended, Rerun again) throws SQLException {
        if (ended.ambiguousFailure().isEmpty()) {
            return ended.refusal();
        }
        useFiles(false);
        int code = ended.ambiguousFailure().orElseThrow().getErrorCode();
        boolean failsAlike = again.run()
                .ambiguousFailure()
                .filter(failure -> failure.getErrorCode() == code)
                .isPresent();
        useFiles(true);
        String reason = code == Codes.SQLITE_NOMEM
                ? "the SQL needs more memory than SQLite can get"
                : "an AUTOINCREMENT has reached " + Long.MAX_VALUE + ": lower it in sqlite_sequence";
        if (failsAlike && code == Codes.SQLITE_NOMEM) {
            ownLimits.exceed(reason);
        }
        return failsAlike ? Optional.of(new SQLException(reason)) : ended.refusal();
    }

    /* A change of temp_store drops the temporary tables. */
    private void useFiles(boolean uses) throws SQLException {
        rollBack();
        link.run("PRAGMA cache_spill = " + uses + "; PRAGMA temp_store = " + (uses ? "DEFAULT; " : "MEMORY; ")
                + TEMPORARIES);
    }
}

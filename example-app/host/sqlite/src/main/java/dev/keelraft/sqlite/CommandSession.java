package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Program.Effect;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.core.Codes;

/** One run of a command, or of a statement in a migration. It decides whose fault a failure is. */
final class CommandSession extends Session {
    /** The primary result codes that depend only on the SQL and the data. */
    private static final Set<SQLiteErrorCode> SAME_EVERYWHERE = Set.of(
            SQLiteErrorCode.SQLITE_ERROR,
            SQLiteErrorCode.SQLITE_ABORT,
            SQLiteErrorCode.SQLITE_LOCKED,
            SQLiteErrorCode.SQLITE_TOOBIG,
            SQLiteErrorCode.SQLITE_CONSTRAINT,
            SQLiteErrorCode.SQLITE_MISMATCH,
            SQLiteErrorCode.SQLITE_MISUSE,
            SQLiteErrorCode.SQLITE_RANGE,
            SQLiteErrorCode.SQLITE_AUTH,
            SQLiteErrorCode.SQLITE_ROW,
            SQLiteErrorCode.SQLITE_DONE);

    /** SQL alone can cause these, for example with a full-text index that lacks some rows. */
    private static final Set<SQLiteErrorCode> INCONSISTENT = Set.of(
            SQLiteErrorCode.SQLITE_CORRUPT_VTAB,
            SQLiteErrorCode.SQLITE_CORRUPT_INDEX,
            SQLiteErrorCode.SQLITE_CORRUPT_SEQUENCE);

    private final Writer writer;
    private final Budget budget;

    /** What all statements so far can have done. */
    private final Program all = new Program();

    private @Nullable Journal journal;
    private @Nullable GuardedStatement lastInsert;
    private @Nullable StoredDates storedDates;

    /** Why the command is refused, even if it catches the exception. */
    private @Nullable SQLException verdict;

    /** A failure of SQLite that other members need not have. */
    private @Nullable SQLException storeFailure;

    private @Nullable Exception thrown;

    CommandSession(Writer writer, Budget budget) {
        super(writer.link, writer.statements);
        this.writer = writer;
        this.budget = budget;
    }

    /** Makes this session note its SQL. */
    void useJournal(Journal next) {
        journal = next;
    }

    /** Runs the user's code. Its result counts only if there is no {@link #refusal}. */
    byte @Nullable [] run(SqliteStateMachine.Query<byte[]> work) throws SQLException {
        byte[] result = null;
        link.checkEvery(budget.unit());
        link.stopWhen(budget::check);
        try {
            result = work.run(connection());
        } catch (Exception e) {
            thrown = e;
        } finally {
            end();
        }
        try {
            check();
            if (thrown == null && hasUncommitted) {
                throw new SQLException("the command has switched auto-commit off, and has not committed its changes");
            }
            if (thrown == null && all.has(Effect.WRITES_VIRTUAL_TABLE)) {
                // A full-text index keeps its changes in memory until then, and writing them can fail.
                writer.flushVirtualTables();
            }
        } catch (SQLException e) {
            failed(e);
            thrown = e;
        }
        return result;
    }

    /**
     * Returns why the command must be taken back, if it must.
     *
     * @throws SQLException if the store has failed
     */
    Optional<Exception> refusal() throws SQLException {
        if (storeFailure != null) {
            throw storeFailure;
        }
        return Optional.ofNullable(thrown);
    }

    /**
     * Returns a failure that can be one of the member or of the SQL. SQLite reports the end of an AUTOINCREMENT as a full
     * disk, and a value over 2 GiB as a lack of memory.
     */
    Optional<SQLException> ambiguousFailure() {
        return Optional.ofNullable(storeFailure)
                .filter(failure -> failure.getErrorCode() == Codes.SQLITE_NOMEM
                        || (failure.getErrorCode() == Codes.SQLITE_FULL && all.has(Effect.USES_AUTOINCREMENT)));
    }

    boolean has(Effect effect) {
        return all.has(effect);
    }

    Budget budget() {
        return budget;
    }

    /** Notes an inserted or updated row. After the highest rowid, SQLite would draw random ones. */
    void wrote(String table, long rowid) {
        if (rowid == Long.MAX_VALUE) {
            verdict = new SQLException("an INTEGER PRIMARY KEY must be below " + Long.MAX_VALUE);
        } else if (storedDates != null) {
            storedDates.wrote(table, rowid);
        }
    }

    @Override
    void check() throws SQLException {
        if (storeFailure != null) {
            throw new SQLException("SQLite has failed: " + storeFailure.getMessage(), storeFailure);
        }
        if (budget.isUsedUp()) {
            throw budget.refusal();
        }
        if (verdict != null) {
            throw verdict;
        }
    }

    @Override
    void failed(SQLException failure) {
        if (storeFailure == null
                && (Cells.isOutOfMemory(failure) || (link.hasFailedFunction && writer.follows(Rule.BOUNDED_VALUES)))) {
            storeFailure = failure;
        }
        // The driver's own errors have no code.
        if (storeFailure != null
                || verdict != null
                || budget.isUsedUp()
                || !(failure instanceof SQLiteException coded)) {
            return;
        }
        if (!isSameEverywhere(coded)) {
            storeFailure = failure;
        } else if (!writer.isInTransaction()) {
            verdict = failure;
        }
    }

    static boolean isSameEverywhere(SQLiteException failure) {
        return SAME_EVERYWHERE.contains(SQLiteErrorCode.getErrorCode(failure.getErrorCode() & 0xff))
                || INCONSISTENT.contains(failure.getResultCode())
                || (failure.getResultCode() == SQLiteErrorCode.SQLITE_BUSY
                        && String.valueOf(failure.getMessage()).contains("SQL statements in progress"));
    }

    @Override
    void starts(GuardedStatement statement) throws SQLException {
        Program program = statement.program();
        all.effects.addAll(program.effects);
        budget.starts();
        link.checkEvery(budget.unit());

        if (lastInsert != null
                && (lastInsert == statement
                        || program.has(Effect.SETS_LAST_ROWID)
                        || program.has(Effect.GENERATES_KEY))) {
            lastInsert.key = lastInsert == statement || lastInsert.isClosed() ? Optional.empty() : keyOf(lastInsert);
            lastInsert = null;
        }
        dropKey(statement);
        if (program.has(Effect.DEFERS_ALL_KEYS)) {
            link.run("PRAGMA defer_foreign_keys = ON");
        }
        storedDates = StoredDates.areAmbiguousIn(program) ? new StoredDates(link, writer.functions, program) : null;
        writer.functions.runs(program);
        if (program.has(Effect.CHANGES_ROWS) || program.has(Effect.CHANGES_SCHEMA)) {
            writer.watchRows(storedDates != null || program.has(Effect.ASSIGNS_ROWID));
        }
    }

    @Override
    @Nullable
    Object execute(Statement real, String method, String sql, Execution execution) throws SQLException {
        if (journal == null) {
            return execution.run();
        }
        budget.spend(journal.calls(real, method, sql, writer.changes()) / Budget.BYTES_PER_STEP);
        if (!(real instanceof Prepared) && writer.follows(Rule.WHOLE_BUDGET)) {
            budget.spend(Budget.FINE_UNIT);
        }
        Exception failure = null;
        try {
            return execution.run();
        } catch (SQLException | RuntimeException e) {
            failure = e;
            throw e;
        } finally {
            journal.ended(failure);
        }
    }

    @Override
    void runForSavepoint(String sql) throws SQLException {
        super.runForSavepoint(sql);
        if (journal != null) {
            budget.spend(journal.savepoint(sql) / Budget.BYTES_PER_STEP);
        }
    }

    @Override
    void continues(GuardedStatement statement) {
        budget.spend(Budget.STEPS_PER_CALL);
        writer.functions.runs(statement.program());
    }

    @Override
    void finished(GuardedStatement statement, boolean hasSucceeded) throws SQLException {
        Program program = statement.program();

        hasUncommitted |= isInTransaction
                && hasSucceeded
                && (program.has(Effect.CHANGES_ROWS) || program.has(Effect.CHANGES_SCHEMA));
        if (storedDates != null && verdict == null && writer.isInTransaction()) {
            verdict = storedDates.check().orElse(null);
        }
        if (writer.follows(Rule.FRESH_CONNECTION) && writer.isInTransaction()) {
            if (program.has(Effect.INSTRUCTS_SEARCH)) {
                writer.stopMergesAtCommits(true);
            } else if (program.has(Effect.CREATES_VIRTUAL_TABLE)) {
                // Until it has seen a savepoint, SQLite does not notify a new table of a rollback.
                writer.flushVirtualTables();
            }
        }
        lastInsert = hasSucceeded && program.has(Effect.GENERATES_KEY) ? statement : lastInsert;
        if (program.has(Effect.CHANGES_SCHEMA)) {
            writer.forgetSchema();
        } else if (program.has(Effect.ROLLS_BACK)) {
            rolledBack();
        }
    }

    @Override
    Optional<Long> keyOf(GuardedStatement statement) throws SQLException {
        if (statement != lastInsert) {
            return statement.key;
        }
        BooleanSupplier counting = link.stopWhen(Link.NEVER);
        try {
            return Optional.of(link.number("SELECT last_insert_rowid()"));
        } finally {
            link.stopWhen(counting);
        }
    }

    @Override
    void dropKey(GuardedStatement statement) {
        if (writer.follows(Rule.OWN_KEYS)) {
            statement.key = Optional.empty();
            lastInsert = lastInsert == statement ? null : lastInsert;
        }
    }

    @Override
    void reads(ResultSet row, int column) throws SQLException {
        checkSize(writer.follows(Rule.BOUNDED_VALUES) ? Cells.size(row, column) : 0);
    }

    @Override
    void checkMessage() throws SQLException {
        checkSize(writer.follows(Rule.BOUNDED_VALUES) ? Cells.messageSize(link.connection.getDatabase()) : 0);
    }

    private void checkSize(int bytes) throws SQLException {
        if (bytes > Cells.MAX_READ_BYTES) {
            verdict = Cells.refusal(bytes);
            throw verdict;
        }
    }

    @Override
    void rolledBack() throws SQLException {
        if (all.has(Effect.CHANGES_SCHEMA)) {
            writer.forgetSchema();
        }
    }

    @Override
    boolean isReplicated() {
        return true;
    }
}

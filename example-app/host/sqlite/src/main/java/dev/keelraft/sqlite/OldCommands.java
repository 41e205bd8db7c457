package dev.keelraft.sqlite;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands and migrations with the rules from before format 5, for the entries before the gate. Do not mend this class,
 * {@link OldGuard} or {@link OldRules}: a replay must give the results of the first run.
 */
/*
 * Each command has a savepoint. If SQLite has rolled the transaction back, that savepoint is gone, and its release
 * fails. While a transaction has changes, keel_open has a row that violates a deferred foreign key. So SQLite refuses
 * each commit but ours.
 */
final class OldCommands {
    private final Link link;
    private @Nullable OldGuard guard;
    private boolean isWriting;
    private boolean hasUsedLastRowid;

    /** Takes a connection without a transaction, and begins one. */
    OldCommands(Link link) throws SQLException {
        this.link = link;
        link.connection.addUpdateListener((type, schema, table, rowid) -> hasUsedLastRowid |= rowid == Long.MAX_VALUE);
        link.run("BEGIN IMMEDIATE");
    }

    void migrate(String sql) throws SQLException {
        begin();
        link.run(sql);
    }

    byte[] execute(SqliteStateMachine.Query<byte[]> command, Function<Exception, byte[]> refusal) throws SQLException {
        begin();
        // The row makes last_insert_rowid() and changes() the same on all members.
        link.run("SAVEPOINT keel_command; REPLACE INTO keel_rowid VALUES (0)");
        hasUsedLastRowid = false;
        byte[] answer;
        try {
            answer = withoutLastRowid(command);
        } catch (OldGuard.StoreFailure e) {
            throw e;
        } catch (SQLException | RuntimeException e) {
            link.run("ROLLBACK TO keel_command");
            answer = refusal.apply(e);
        }
        link.run("RELEASE keel_command");
        return answer;
    }

    private byte[] withoutLastRowid(SqliteStateMachine.Query<byte[]> command) throws SQLException {
        try {
            byte[] answer = guarded(command);
            if (!hasUsedLastRowid) {
                return answer;
            }
        } catch (SQLException | RuntimeException e) {
            if (!hasUsedLastRowid) {
                throw e;
            }
        }
        throw new SQLException("an INTEGER PRIMARY KEY must be below " + Long.MAX_VALUE);
    }

    private byte[] guarded(SqliteStateMachine.Query<byte[]> command) throws SQLException {
        OldGuard own = new OldGuard(link.connection);
        guard = own;
        byte[] result;
        try {
            result = command.run(own.connection());
        } catch (SQLException | RuntimeException e) {
            own.end();
            throw e;
        } finally {
            guard = null;
        }
        own.end();
        return result;
    }

    /** Returns the connection of the command that is running. */
    Optional<Connection> connection() {
        return Optional.ofNullable(guard).map(OldGuard::connection);
    }

    private void begin() throws SQLException {
        if (!isWriting) {
            link.step("INSERT INTO keel_open VALUES (-1)");
            isWriting = true;
        }
    }

    /** Allows the commit, and returns false if SQLite has rolled the transaction back. */
    boolean finish() throws SQLException {
        boolean wasWriting = isWriting;
        isWriting = false;
        return !wasWriting
                || link.kept("DELETE FROM keel_open WHERE number = -1").executeUpdate() == 1;
    }
}

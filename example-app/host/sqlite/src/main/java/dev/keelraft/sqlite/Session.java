package dev.keelraft.sqlite;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One command or query, as its JDBC objects see it. Each call of the user passes through here, so the session sees each
 * failure of SQLite, even if the user's code catches it. At its end, it closes all that the user has left open.
 */
abstract class Session {
    /** Something that holds a cursor or a statement. */
    interface Resource {
        void close() throws SQLException;
    }

    /** A call of the driver that executes a statement. */
    interface Execution {
        @Nullable
        Object run() throws SQLException;
    }

    final Link link;
    final Statements statements;

    private final Set<Resource> open = new LinkedHashSet<>();
    private @Nullable Connection connection;
    private volatile boolean hasEnded;

    /** Whether the user has switched auto-commit off, and has then written without a commit or a rollback. */
    boolean isInTransaction;

    boolean hasUncommitted;

    Session(Link link, Statements statements) {
        this.link = link;
        this.statements = statements;
    }

    final Connection connection() {
        connection = connection == null ? new GuardedConnection(this).as(Connection.class) : connection;
        return connection;
    }

    final void opened(Resource resource) {
        open.add(resource);
    }

    final void closed(Resource resource) {
        open.remove(resource);
    }

    final boolean hasEnded() {
        return hasEnded;
    }

    final void end() throws SQLException {
        hasEnded = true;
        link.stopWhen(Link.NEVER);
        for (Resource resource : open.toArray(new Resource[0])) {
            try {
                resource.close();
            } catch (SQLException e) {
                // The driver repeats the last failure of the statement.
                failed(e);
            }
        }
        statements.endSession();
    }

    /** Throws if the session takes no more calls. */
    abstract void check() throws SQLException;

    /** Notes what a call has thrown. */
    void failed(SQLException thrown) {}

    /** Comes before each execution of a statement. */
    abstract void starts(GuardedStatement statement) throws SQLException;

    /** Executes a statement, with this method of the driver. */
    @Nullable
    Object execute(Statement real, String method, String sql, Execution execution) throws SQLException {
        return execution.run();
    }

    /** Runs the SQL for a transaction or a savepoint of JDBC. */
    void runForSavepoint(String sql) throws SQLException {
        link.run(sql);
    }

    /** Comes before a statement computes its next row. */
    abstract void continues(GuardedStatement statement);

    /** Comes after each execution of a statement. */
    void finished(GuardedStatement statement, boolean hasSucceeded) throws SQLException {}

    /** Returns the key that a statement has generated, if it has. */
    Optional<Long> keyOf(GuardedStatement statement) throws SQLException {
        return Optional.empty();
    }

    /** Notes that a statement has no generated key. */
    void dropKey(GuardedStatement statement) {}

    /** Comes before the driver copies a value into the heap. */
    void reads(ResultSet row, int column) throws SQLException {}

    /** Comes after a failure of the driver. SQLite's message can quote a value, and may not have fitted into the heap. */
    void checkMessage() throws SQLException {}

    /** Notes a rollback to a savepoint. */
    void rolledBack() throws SQLException {}

    /** Returns whether all members must get the same results. */
    abstract boolean isReplicated();
}

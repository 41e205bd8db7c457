package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.VersionedStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * A state machine whose state is an SQLite database. A subclass supplies the SQL for each version of its schema, and
 * executes commands and queries against a JDBC {@link Connection}. This class handles transactions, syncs, snapshots
 * and migrations. Start the subclass with {@link dev.keelraft.host.RaftHost#groupOnDisk}.
 *
 * <pre>{@code
 * class Notes extends SqliteStateMachine {
 *     Notes(Path directory) throws IOException {
 *         super(directory, "CREATE TABLE notes (text TEXT UNIQUE)");
 *     }
 *
 *     protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
 *         PreparedStatement insert = db.prepareStatement("INSERT INTO notes VALUES (?)");
 *         insert.setString(1, new String(command, UTF_8));
 *         insert.executeUpdate();
 *         return "ok".getBytes(UTF_8);
 *     }
 * }
 * }</pre>
 *
 * <p><b>A command that throws is rolled back</b>, and its result comes from {@link #refusal}. But if SQLite itself has
 * failed, as on a full disk, the group stops on this member, even if the command has caught the exception. The next
 * start executes the command again.
 *
 * <p>The connection is valid only during the call, and its statements are closed afterwards. It rejects SQL that would
 * end the transaction or is not deterministic: {@code COMMIT}, {@code ROLLBACK} other than to a savepoint,
 * {@code PRAGMA}, {@code ATTACH}, {@code ANALYZE}, temporary tables, deferred constraints, {@code random()} and
 * {@code CURRENT_TIMESTAMP}. It cannot detect a use of the time value {@code 'now'}, so avoid that value, and put the
 * time into the command. Foreign keys are enforced. Names that begin with {@code keel_} are reserved.
 *
 * @since 0.4.0
 */
public abstract class SqliteStateMachine implements DiskStateMachine, VersionedStateMachine {
    /**
     * A read-only query of the database.
     *
     * @param <T> the type of the result
     */
    @FunctionalInterface
    public interface Query<T> {
        /** Runs the query. The result must not depend on the connection, which is valid only during this call. */
        T run(Connection db) throws SQLException;
    }

    private final List<String> schema;
    private final Database database;
    private int version = 1;

    /**
     * Opens the database in a directory, or creates it.
     *
     * @param directory the directory that was passed to {@link DiskStateMachine.Opener#open}
     * @param schema the SQL that creates version 1, and then for each later version the SQL that migrates to it. Never
     *     change a migration that has already run; append a new one
     * @throws IllegalArgumentException if the SQL fails on an empty database
     */
    protected SqliteStateMachine(Path directory, String... schema) throws IOException {
        this.schema = List.of(schema);
        Database.check(this.schema);
        this.database = new Database(directory);
    }

    /**
     * Executes a command, and returns its result. This method must be deterministic: see
     * {@link dev.keelraft.host.StateMachine#apply}.
     *
     * @param db a connection to the database, which has the schema of the current {@link #version}
     */
    protected abstract byte[] apply(Connection db, long index, byte[] command) throws SQLException;

    /**
     * Returns the result for a command that has thrown an exception. The default implementation returns
     * {@code "error: "} followed by the exception's message, or by its class name if it has no message that is the same
     * on all members.
     */
    protected byte[] refusal(Exception failure) {
        // The JVM leaves out the messages of these once their code is compiled.
        boolean isOfJvm = failure instanceof NullPointerException
                || failure instanceof ArrayIndexOutOfBoundsException
                || failure instanceof ArithmeticException
                || failure instanceof ClassCastException
                || failure instanceof ArrayStoreException;
        return ("error: "
                        + (isOfJvm || failure.getMessage() == null
                                ? failure.getClass().getName()
                                : failure.getMessage()))
                .getBytes(UTF_8);
    }

    /**
     * Returns the current version of the schema. The version increases only when all members run the new code, so check
     * it before you use a new column.
     */
    public final int version() {
        return version;
    }

    /**
     * Runs a read-only query. Call this method within a read of the group:
     * {@code group.read(state -> state.query(...))}.
     *
     * @throws IllegalStateException if the query throws an {@link SQLException}
     */
    public final <T> T query(Query<T> query) {
        try {
            return database.query(query);
        } catch (SQLException e) {
            throw new IllegalStateException("the query has failed: " + e.getMessage(), e);
        }
    }

    @Override
    public final byte[] apply(long index, byte[] command) {
        return database.execute(db -> apply(db, index, command), this::refusal);
    }

    @Override
    public final int highestVersion() {
        return schema.size();
    }

    /* A new database gets its schema here. All others have it: from their files, a snapshot, or migrateTo. */
    @Override
    public final void useVersion(int next) {
        version = next;
        if (database.isNew()) {
            schema.subList(0, next).forEach(database::migrate);
        }
    }

    @Override
    public final void migrateTo(int next) {
        database.migrate(schema.get(next - 1));
    }

    @Override
    public final Map<Integer, byte[]> hostRows() throws IOException {
        return database.hostRows();
    }

    @Override
    public final void commit(Map<Integer, byte[]> hostRows) throws IOException {
        database.commit(hostRows);
    }

    /** Does nothing, because each commit syncs. */
    @Override
    public final void sync() {}

    @Override
    public final SnapshotWriter snapshot() {
        return database.snapshot();
    }

    @Override
    public final void restore(InputStream in) throws IOException {
        database.restore(in);
    }

    @Override
    public final void close() throws IOException {
        database.close();
    }
}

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
 * A state machine whose state is an SQLite database. A subclass names the versions of its schema, and executes commands
 * and queries against a {@link Connection}. This class does the rest: transactions, syncs, snapshots and migrations.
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
 * <p><b>A command that throws changes nothing</b>, and gets the answer of {@link #refusal}. But if SQLite itself has
 * failed, as on a full disk, the group stops on this member, even if the command has caught the exception. The next
 * start executes the command again.
 *
 * <p>The connection is valid only during the call, and its statements are closed afterwards. It refuses what would end
 * the transaction or differ between members: {@code COMMIT}, {@code ROLLBACK} other than to a savepoint, {@code PRAGMA},
 * {@code ATTACH}, {@code ANALYZE}, temporary tables, deferred constraints, {@code random()} and {@code CURRENT_TIMESTAMP}. It cannot see
 * the time {@code 'now'}: put the time into the command. Foreign keys are enforced. Names that begin with {@code keel_}
 * are reserved.
 *
 * @since 0.4.0
 */
public abstract class SqliteStateMachine implements DiskStateMachine, VersionedStateMachine {
    /**
     * Reads the database.
     *
     * @param <T> the result
     */
    @FunctionalInterface
    public interface Query<T> {
        /** Returns a result that needs the connection no longer. */
        T run(Connection db) throws SQLException;
    }

    private final List<String> schema;
    private final Database database;
    private int version = 1;

    /**
     * Opens the database in a directory, or creates it.
     *
     * @param directory what {@link DiskStateMachine.Opener#open} has got
     * @param schema the SQL that creates version 1, and then for each later version the SQL that migrates to it. Never
     *     change an element that has run; append one
     * @throws IllegalArgumentException if the SQL fails on an empty database
     */
    protected SqliteStateMachine(Path directory, String... schema) throws IOException {
        this.schema = List.of(schema);
        Database.check(this.schema);
        this.database = new Database(directory);
    }

    /**
     * Executes a command, and returns its answer. All members must do the same: see
     * {@link dev.keelraft.host.StateMachine#apply}.
     *
     * @param db has the schema of the present {@link #version}
     */
    protected abstract byte[] apply(Connection db, long index, byte[] command) throws SQLException;

    /** Returns the answer to a command that has thrown an exception: by default "error: " and the message. */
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

    /** Returns the version of the schema. It rises when all members have the new code, so check it before you use a new column. */
    public final int version() {
        return version;
    }

    /**
     * Runs a query, which cannot write. Call this within a read of the group: {@code group.read(state -> state.query(...))}.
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

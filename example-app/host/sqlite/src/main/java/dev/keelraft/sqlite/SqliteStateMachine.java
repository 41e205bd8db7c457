package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.internal.state.StoreHooks;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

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
 * <p>The connection is valid only during the call, and its statements are closed afterwards. Each member runs the
 * same SQL with foreign keys on. {@code CURRENT_TIMESTAMP} and {@code 'now'} give the time of the entry. Known causes of
 * different results are refused, such as randomness and the local time zone, and a digest finds other differences. SQL
 * that would end the transaction is refused too. Names that begin with {@code keel_} are reserved. A member with another
 * version of SQLite or another time zone than the majority executes nothing.
 *
 * <p><b>Keep all state in the database, and none in fields.</b> Reads run on other threads, concurrently with commands.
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

    /** What {@link Object#toString} appends to the name of a class or an array. */
    private static final Pattern IDENTITY_HASH =
            Pattern.compile("@(?<=(?:\\[[BCDFIJSZ]|;|[.$][A-Z0-9][\\w$/]{0,99})@)[0-9a-f]{1,8}(?![\\w-]|\\.\\w)");

    static {
        StoreHooks.register(SqliteStateMachine.class, machine -> machine.hooks);
    }

    private final Schema schema;
    private final Database database;
    private final Hooks hooks;

    /**
     * Opens the database in a directory, or creates it.
     *
     * @param directory the directory that was passed to {@link DiskStateMachine.Opener#open}
     * @param schema the SQL that creates version 1, and then for each later version the SQL that migrates to it. Never
     *     change a migration that has already run; append a new one
     * @throws IllegalArgumentException if the SQL fails on an empty database
     * @throws IllegalStateException if the SQL differs from what has run on this database
     */
    protected SqliteStateMachine(Path directory, String... schema) throws IOException {
        this(directory, Budget.Limits.COMMAND, Schema.of(List.of(schema)));
    }

    SqliteStateMachine(Path directory, Budget.Limits limits, Schema schema) throws IOException {
        this.schema = schema;
        this.database = new Database(directory, schema, limits);
        this.hooks = new Hooks(schema, database);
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
     * on all members. It leaves out identity hashes, as in {@code [B@1b6d3586}.
     */
    protected byte[] refusal(Exception failure) {
        // The JVM leaves out the messages of these once their code is compiled.
        boolean isOfJvm = failure instanceof NullPointerException
                || failure instanceof ArrayIndexOutOfBoundsException
                || failure instanceof ArithmeticException
                || failure instanceof ClassCastException
                || failure instanceof ArrayStoreException;
        String message =
                isOfJvm || failure.getMessage() == null ? failure.getClass().getName() : failure.getMessage();
        return ("error: "
                        + (database.hasOldRules()
                                ? message
                                : IDENTITY_HASH.matcher(message).replaceAll("")))
                .getBytes(UTF_8);
    }

    /**
     * Returns the current version of the schema. The version increases only when all members run the new code, so check
     * it before you use a new column.
     */
    public final int version() {
        return hooks.version();
    }

    /**
     * Runs a read-only query. Call this method within a read of the group:
     * {@code group.read(state -> state.query(...))}. All queries of one read see the same commit, and fail at the
     * timeout of the read.
     *
     * @throws IllegalStateException if the query throws an {@link SQLException}
     */
    public final <T> T query(Query<T> query) {
        try {
            return hooks.query(query);
        } catch (SQLException e) {
            throw new IllegalStateException("the query has failed: " + e.getMessage(), e);
        }
    }

    @Override
    public final byte[] apply(long index, byte[] command) {
        return database.execute(db -> apply(db, index, command.clone()), this::refusal);
    }

    /** Sets the time that SQL sees, for a test without a host. A host sets the time of each entry. */
    public final void useTime(Optional<Instant> time) {
        database.useTime(time);
    }

    @Override
    public final int highestVersion() {
        return schema.size();
    }

    /* A new database gets its schema here. All others have it: from their files, a snapshot, or migrateTo. */
    @Override
    public final void useVersion(int next) {
        hooks.useVersion(next);
    }

    @Override
    public final void migrateTo(int next) {
        database.migrateTo(next);
    }

    @Override
    public final Map<Integer, byte[]> hostRows() throws IOException {
        return database.hostRows();
    }

    @Override
    public final void commit(Map<Integer, byte[]> hostRows) throws IOException {
        database.commit(hostRows);
        hooks.committed();
    }

    @Override
    public final void sync() {
        try {
            database.file().sync();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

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

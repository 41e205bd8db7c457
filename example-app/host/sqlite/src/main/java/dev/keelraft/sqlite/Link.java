package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNullElse;

import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.core.Codes;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.DB;

/**
 * A connection to SQLite, with short forms for the statements of keel-sqlite itself. Transactions begin and end with
 * SQL, and the driver adds none. For one thread at a time.
 */
final class Link implements AutoCloseable {
    /** After so many steps of a statement, SQLite asks whether it must stop. */
    static final int STEPS_PER_CHECK = 10_000;

    static final BooleanSupplier NEVER = () -> false;

    final SQLiteConnection connection;

    /** Whether the JVM has failed in a function. The driver reports that like a mistake in the SQL. */
    boolean hasFailedFunction;

    private final Map<String, PreparedStatement> kept = new HashMap<>();
    private BooleanSupplier mustStop = NEVER;
    private int stepsPerCheck;
    private boolean queriesKeys = true;
    private @Nullable Link plain;

    private Link(String name) throws SQLException {
        connection = new SQLiteConfig().createConnection("jdbc:sqlite:" + name).unwrap(SQLiteConnection.class);
        connection.getConnectionConfig().setAutoCommit(false);
        checkEvery(STEPS_PER_CHECK);
    }

    /** Sets after how many steps of a statement SQLite asks whether it must stop. */
    void checkEvery(int steps) throws SQLException {
        if (steps == stepsPerCheck) {
            return;
        }
        stepsPerCheck = steps;
        ProgressHandler.setHandler(connection, steps, new ProgressHandler() {
            @Override
            protected int progress() {
                return mustStop.getAsBoolean() ? 1 : 0;
            }
        });
    }

    /* As a URI, because the driver would take a question mark in a path for the beginning of options. */
    static Link to(Path file) throws SQLException {
        return new Link(file.toUri().toString());
    }

    static Link readOnly(Path file) throws SQLException {
        return new Link(file.toUri() + "?mode=ro");
    }

    static Link inMemory() throws SQLException {
        return new Link(":memory:");
    }

    /** Returns a connection in memory that still has the functions of SQLite, and closes with this one. */
    Link plain() throws SQLException {
        plain = plain == null ? inMemory() : plain;
        return plain;
    }

    /** Tells the driver not to query the generated key after each INSERT, if it has that setting. */
    void stopQueryingKeys() {
        try {
            connection.getConnectionConfig().setGetGeneratedKeys(false);
            queriesKeys = false;
        } catch (NoSuchMethodError oldDriver) {
            queriesKeys = true;
        }
    }

    /** Closes the cursor of that query, which would make a later DROP TABLE fail. */
    void closeKeysOf(Statement insert) throws SQLException {
        if (queriesKeys) {
            insert.getGeneratedKeys().close();
        }
    }

    /** Sets what interrupts statements from now on, and returns what has done so before. */
    BooleanSupplier stopWhen(BooleanSupplier condition) {
        BooleanSupplier before = mustStop;
        mustStop = condition;
        return before;
    }

    /** Runs any number of statements. */
    void run(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(sql);
        }
    }

    /** Returns a statement that stays prepared, so the number of such texts must be bounded. */
    PreparedStatement kept(String sql) throws SQLException {
        PreparedStatement statement = kept.get(sql);
        if (statement == null || isFinalized(statement)) {
            statement = connection.prepareStatement(sql);
            kept.put(sql, statement);
        }
        return statement;
    }

    /** Returns whether the driver has ended a statement, as it does after most errors. */
    static boolean isFinalized(PreparedStatement statement) {
        return ((CoreStatement) statement).pointer.isClosed();
    }

    /** Runs a {@link #kept} statement without parameters and rows, in one native call. */
    void step(String sql) throws SQLException {
        ((CoreStatement) kept(sql)).pointer.safeRunConsume((db, pointer) -> {
            int code = db.step(pointer);
            if (code != Codes.SQLITE_DONE) {
                db.reset(pointer);
                db.throwex(code);
            }
        });
    }

    /** Returns the first value of a {@link #kept} query. */
    long number(String sql) throws SQLException {
        try (ResultSet row = kept(sql).executeQuery()) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    /** Returns all rows of a query as texts. NULL becomes an empty text. */
    List<List<String>> rows(String sql, String... parameters) throws SQLException {
        List<List<String>> rows = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                query.setString(i + 1, parameters[i]);
            }
            for (ResultSet row = query.executeQuery(); row.next(); ) {
                List<String> values = new ArrayList<>();
                for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
                    values.add(requireNonNullElse(row.getString(column), ""));
                }
                rows.add(values);
            }
        }
        return rows;
    }

    /** Returns the first column of a query. */
    List<String> texts(String sql, String... parameters) throws SQLException {
        return rows(sql, parameters).stream().map(row -> row.get(0)).toList();
    }

    /** Writes the database, as the open transaction sees it, into a new file. */
    void copyTo(Path file) throws SQLException {
        int code = connection.getDatabase().backup("main", file.toAbsolutePath().toString(), null);
        if (code != Codes.SQLITE_OK) {
            throw DB.newSQLException(code, "cannot write " + file);
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
        if (plain != null) {
            plain.close();
        }
    }
}

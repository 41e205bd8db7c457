package dev.keelraft.sqlite;

import dev.keelraft.host.SnapshotWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;

/** The file of a {@link SqliteStateMachine}, and its one open transaction. For one thread at a time. */
/*
 * Each command has a savepoint. If SQLite has rolled the transaction back, that savepoint is gone, and its release
 * fails.
 *
 * While a transaction is open, keel_open has a row that violates a deferred foreign key. So SQLite refuses each commit
 * but ours, and the data never gets into the file without the rows of the host.
 */
final class Database {
    private static final Logger LOG = System.getLogger(Database.class.getName());

    private static final String FILE = "state.db";

    private static final String TABLES = """
            CREATE TABLE IF NOT EXISTS keel_host (number INTEGER PRIMARY KEY, row BLOB);
            CREATE TABLE IF NOT EXISTS keel_rowid (number INTEGER PRIMARY KEY);
            CREATE TABLE IF NOT EXISTS keel_open (
                number INTEGER PRIMARY KEY REFERENCES keel_host DEFERRABLE INITIALLY DEFERRED) WITHOUT ROWID""";

    private final Path file;
    private Connection connection;

    /** The present command or query; null between them. */
    private @Nullable Guard guard;

    private boolean isNew;
    private boolean isWriting;
    private boolean isQueryOnly;
    private boolean hasUsedLastRowid;

    /** Whether a failure may have cost the open transaction. */
    private boolean hasFailed;

    Database(Path directory) throws IOException {
        file = directory.resolve(FILE);
        refuseForeignDatabase();
        warnOfOtherFiles(directory);
        connection = open(true);
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(TABLES);
            connection.commit();
            try (ResultSet any = statement.executeQuery("SELECT 1 FROM keel_host LIMIT 1")) {
                isNew = !any.next();
            }
        } catch (SQLException e) {
            close();
            throw failure("open", e);
        }
    }

    /* This connection has no options, because setting the journal mode would change the file. */
    private void refuseForeignDatabase() throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        try (Connection plain = new SQLiteConfig().createConnection("jdbc:sqlite:" + file.toUri());
                Statement statement = plain.createStatement();
                ResultSet isForeign = statement.executeQuery("SELECT min(name <> 'keel_host') FROM sqlite_master")) {
            if (isForeign.next() && isForeign.getBoolean(1)) {
                throw new IOException("the database " + file + " was not made by keel-sqlite, and was not changed."
                        + " Move it away. To import its rows, propose them as commands");
            }
        } catch (SQLException e) {
            throw failure("open", e);
        }
    }

    private static void warnOfOtherFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            files.filter(path -> !String.valueOf(path.getFileName()).matches(FILE + "(-wal|-shm|-journal)?|keel-.*"))
                    .forEach(path -> LOG.log(
                            Level.WARNING,
                            "move " + path + " away: the host deletes that directory when it replaces the store"));
        }
    }

    private Connection open(boolean enforcesKeys) throws IOException {
        SQLiteConfig config = new SQLiteConfig();
        config.setJournalMode(SQLiteConfig.JournalMode.WAL);
        config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
        // On macOS, only this reaches the disk.
        config.enableFullSync(true);
        config.enforceForeignKeys(enforcesKeys);
        try {
            // As a URI, because the driver would take a question mark in a path for the beginning of options.
            Connection opened = config.createConnection("jdbc:sqlite:" + file.toUri());
            opened.setAutoCommit(false);
            if (enforcesKeys) {
                opened.unwrap(SQLiteConnection.class)
                        .addUpdateListener((type, schema, table, rowid) -> hasUsedLastRowid |= rowid == Long.MAX_VALUE);
            }
            return opened;
        } catch (SQLException e) {
            throw failure("open", e);
        }
    }

    /**
     * Runs all versions of a schema in memory, so that a mistake shows at the start, and not when the version rises.
     */
    static void check(List<String> schema) {
        if (schema.isEmpty()) {
            throw new IllegalArgumentException("the schema needs the SQL of version 1");
        }
        int version = 0;
        try (Connection memory = new SQLiteConfig().createConnection("jdbc:sqlite::memory:");
                Statement statement = memory.createStatement()) {
            for (String sql : schema) {
                version++;
                Rules.check(sql, true);
                Rules.checkDrops(sql, statement);
                statement.executeUpdate(sql);
            }
        } catch (SQLException e) {
            throw new IllegalArgumentException(
                    "invalid SQL for version " + version + " of the schema: " + e.getMessage(), e);
        }
    }

    /** Returns whether the database has no schema of the user yet. */
    boolean isNew() {
        return isNew;
    }

    void migrate(String sql) {
        isNew = false;
        try {
            begin();
            hasFailed = true;
            run(sql);
            hasFailed = false;
        } catch (SQLException e) {
            throw new UncheckedIOException(failure("migrate", e));
        }
    }

    /** Runs a command. If it throws, takes its changes back, and returns a refusal. */
    byte[] execute(SqliteStateMachine.Query<byte[]> command, Function<Exception, byte[]> refusal) {
        try {
            begin();
            hasFailed = true;
            // The row makes last_insert_rowid() and changes() the same on all members.
            run("SAVEPOINT keel_command; REPLACE INTO keel_rowid VALUES (0)");
            hasUsedLastRowid = false;
            byte[] answer;
            try {
                answer = withoutLastRowid(command);
            } catch (Guard.StoreFailure e) {
                throw e;
            } catch (SQLException | RuntimeException e) {
                run("ROLLBACK TO keel_command");
                answer = refusal.apply(e);
            }
            run("RELEASE keel_command");
            hasFailed = false;
            return answer;
        } catch (SQLException e) {
            throw new UncheckedIOException(failure("execute a command", e));
        }
    }

    /* After the highest rowid, SQLite draws random ones, or reports a full disk. */
    private byte[] withoutLastRowid(SqliteStateMachine.Query<byte[]> command) throws SQLException {
        try {
            byte[] answer = guarded(command, true);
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

    <T> T query(SqliteStateMachine.Query<T> query) throws SQLException {
        if (guard != null) {
            // A command uses the code of a query, and must see its own changes.
            return query.run(guard.connection());
        }
        setQueryOnly(true);
        try {
            return guarded(query, false);
        } catch (Guard.StoreFailure e) {
            // SQLite may have ended the transaction, and would then commit each statement by itself.
            hasFailed = true;
            throw e;
        }
    }

    private <T> T guarded(SqliteStateMachine.Query<T> work, boolean isCommand) throws SQLException {
        Guard own = new Guard(connection, isCommand);
        guard = own;
        T result;
        try {
            result = work.run(own.connection());
        } catch (SQLException | RuntimeException e) {
            own.end();
            throw e;
        } finally {
            guard = null;
        }
        own.end();
        return result;
    }

    private void begin() throws SQLException {
        if (hasFailed) {
            throw new SQLException("an earlier failure may have rolled the transaction back");
        }
        setQueryOnly(false);
        if (!isWriting) {
            run("INSERT INTO keel_open VALUES (-1)");
            isWriting = true;
        }
    }

    private void setQueryOnly(boolean only) throws SQLException {
        if (only != isQueryOnly) {
            run("PRAGMA query_only = " + only);
            isQueryOnly = only;
        }
    }

    private int run(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate(sql);
        }
    }

    Map<Integer, byte[]> hostRows() throws IOException {
        Map<Integer, byte[]> rows = new TreeMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT number, row FROM keel_host")) {
            while (row.next()) {
                rows.put(row.getInt(1), Objects.requireNonNullElse(row.getBytes(2), new byte[0]));
            }
        } catch (SQLException e) {
            throw failure("read", e);
        }
        return rows;
    }

    void commit(Map<Integer, byte[]> hostRows) throws IOException {
        try (PreparedStatement put = connection.prepareStatement("INSERT OR REPLACE INTO keel_host VALUES (?, ?)")) {
            begin();
            hasFailed = true;
            if (run("DELETE FROM keel_open WHERE number = -1") != 1) {
                throw new SQLException("SQLite has rolled the transaction back");
            }
            for (Map.Entry<Integer, byte[]> row : hostRows.entrySet()) {
                put.setInt(1, row.getKey());
                put.setBytes(2, row.getValue());
                put.executeUpdate();
            }
            connection.commit();
            isWriting = false;
            hasFailed = false;
        } catch (SQLException e) {
            throw failure("commit", e);
        }
    }

    /* A second connection keeps the view of its first read, while commands continue. */
    SnapshotWriter snapshot() {
        try {
            return new Dump(open(false));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /*
     * The rows arrive in any order, so foreign keys are off. Virtual tables notice their data only on a new connection.
     */
    void restore(InputStream in) throws IOException {
        close();
        try (Connection filling = open(false)) {
            Dump.read(in, filling);
            filling.commit();
        } catch (SQLException e) {
            throw failure("restore a snapshot", e);
        }
        connection = open(true);
        isNew = false;
        isWriting = false;
        isQueryOnly = false;
    }

    /** Closes the file, which rolls the open transaction back. */
    void close() throws IOException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw failure("close", e);
        }
    }

    private IOException failure(String what, SQLException cause) {
        return new IOException("SQLite cannot " + what + " in " + file + ": " + cause.getMessage(), cause);
    }
}

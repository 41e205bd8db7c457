package dev.keelraft.sqlite;

import dev.keelraft.host.SnapshotWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The files of a store, with the one connection that writes to them. That connection always has a transaction, so other
 * programs can read the database, and find it locked for writes. For one thread at a time, except where noted.
 */
final class StoreFile implements AutoCloseable {
    static final String NAME = "state.db";

    static final String TABLES = """
            CREATE TABLE IF NOT EXISTS keel_host (number INTEGER PRIMARY KEY, row BLOB);
            CREATE TABLE IF NOT EXISTS keel_rowid (number INTEGER PRIMARY KEY);
            CREATE TABLE IF NOT EXISTS keel_open (
                number INTEGER PRIMARY KEY REFERENCES keel_host DEFERRABLE INITIALLY DEFERRED) WITHOUT ROWID""";

    private static final Logger LOG = System.getLogger(StoreFile.class.getName());

    /** SQLite's write-ahead log has about 4 MB, unless readers keep it from starting over. */
    private static final long LARGE_LOG_BYTES = 16 << 20;

    /** After the log has grown by so many times that size, the queries that hold it fail. */
    private static final int MAX_FAILED_TRUNCATIONS = 64;

    private static final int TRUNCATION_WAIT_MILLIS = 20;
    private static final int CHECKPOINT_ROUNDS = 5;

    /** Earlier versions can corrupt the file if a second connection checkpoints: sqlite.org/wal.html#walresetbug */
    private static final int[] SAFE_CHECKPOINTS = {3, 51, 3};

    final Path path;
    final Readers readers;
    final String sqliteVersion;

    /** Open for as long as the connections: closing any descriptor of a file drops all POSIX locks of the process. */
    private final RandomAccessFile pages;

    /** Open from the start, because Linux reports a failed write only to such descriptors. No interrupt closes it. */
    private final AsynchronousFileChannel log;

    private final AtomicInteger snapshots = new AtomicInteger();
    private Link link;
    private long dataVersion;
    private long truncationBytes = LARGE_LOG_BYTES;
    private int failedTruncations;

    /** Opens or creates the files. The caller must begin a transaction. */
    StoreFile(Path directory) throws IOException, SQLException {
        path = directory.resolve(NAME);
        readers = new Readers(path);
        link = Link.to(path);
        try {
            if (link.number("SELECT min(name <> 'keel_host') FROM sqlite_master") == 1) {
                throw new IOException("the database " + path + " was not made by keel-sqlite, and was not changed."
                        + " Move it away. To begin a cluster with it, use SqliteFiles.toBackup");
            }
            tidy(directory);
            configure();
            link.run("BEGIN IMMEDIATE; " + TABLES + "; COMMIT");
            sqliteVersion = link.connection.libversion();
            log = AsynchronousFileChannel.open(directory.resolve(NAME + "-wal"), StandardOpenOption.WRITE);
            pages = new RandomAccessFile(path.toFile(), "r");
        } catch (IOException | SQLException e) {
            link.close();
            throw e;
        }
    }

    private static void tidy(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                String name = String.valueOf(file.getFileName());
                if (name.matches(Pages.COPY + "\\d+\\.tmp(-wal|-shm|-journal)?")) {
                    Files.delete(file);
                } else if (!name.matches(NAME + "(-wal|-shm|-journal)?|keel-.*")) {
                    LOG.log(
                            Level.WARNING,
                            "move " + file + " away: the host deletes that directory when it replaces the store");
                }
            }
        }
    }

    /* On macOS, only fullfsync reaches the disk. */
    private void configure() throws SQLException {
        link.run(
                "PRAGMA fullfsync = ON; PRAGMA journal_mode = WAL; PRAGMA foreign_keys = ON; PRAGMA cache_size = -8192;"
                        + " PRAGMA journal_size_limit = " + LARGE_LOG_BYTES);
        dataVersion = link.number("PRAGMA data_version");
    }

    Link link() {
        return link;
    }

    /** Replaces the connection by one without a transaction, and without what earlier commands have left in it. */
    void reconnect() throws SQLException {
        // The last connection would delete the log when it closes.
        try (Link old = link) {
            old.run("ROLLBACK");
            long before = dataVersion;
            link = Link.to(path);
            configure();
            checkUnchanged(old, before);
        }
    }

    /** Commits, and begins the next transaction. */
    void commit() throws SQLException {
        link.step("COMMIT");
        limitLog();
        begin();
    }

    private void begin() throws SQLException {
        link.step("BEGIN IMMEDIATE");
        checkUnchanged(link, dataVersion);
    }

    private static void checkUnchanged(Link link, long dataVersion) throws SQLException {
        if (link.number("PRAGMA data_version") != dataVersion) {
            throw new SQLException("another program has written to the database: replace this member");
        }
    }

    /* The log starts over only at a moment without readers, which a steady load of queries never has. */
    private void limitLog() throws SQLException {
        long bytes = logBytes();
        if (bytes <= LARGE_LOG_BYTES) {
            truncationBytes = LARGE_LOG_BYTES;
            failedTruncations = 0;
        } else if (bytes > truncationBytes && snapshots.get() == 0) {
            int usual = link.connection.getBusyTimeout();
            link.connection.setBusyTimeout(TRUNCATION_WAIT_MILLIS);
            boolean isBusy = link.number("PRAGMA wal_checkpoint(TRUNCATE)") != 0;
            link.connection.setBusyTimeout(usual);
            truncationBytes = logBytes() + LARGE_LOG_BYTES;
            if (isBusy && ++failedTruncations >= MAX_FAILED_TRUNCATIONS) {
                readers.interrupt();
                truncationBytes = bytes + LARGE_LOG_BYTES / MAX_FAILED_TRUNCATIONS;
            }
        }
    }

    /** Returns 0 if the size is unknown. SQLite then meets the same failure. */
    long logBytes() {
        try {
            return log.size();
        } catch (IOException e) {
            return 0;
        }
    }

    /** Makes all commits durable. SQLite syncs the database itself before it reuses the log. Any thread. */
    void sync() throws IOException {
        log.force(true);
    }

    /** Moves the log into the database, and returns whether all of it is there. The transaction must be empty. */
    boolean checkpoint() throws SQLException {
        link.step("COMMIT");
        try {
            List<String> frames = link.rows("PRAGMA wal_checkpoint(PASSIVE)").get(0);
            return frames.get(0).equals("0") && frames.get(1).equals(frames.get(2));
        } catch (SQLException e) {
            // As on a full disk. The log still has all commits.
            return false;
        } finally {
            begin();
        }
    }

    RandomAccessFile pages() {
        return pages;
    }

    /** Writes a snapshot from a connection that sees one commit. */
    interface Format {
        void write(Link reader, OutputStream out) throws IOException, SQLException;
    }

    /** Returns a writer of the last commit. */
    SnapshotWriter snapshot(Format format) throws SQLException {
        Readers.Reader reader = readers.open();
        snapshots.incrementAndGet();
        return new SnapshotWriter() {
            /* Only then is the release sure to be on a background thread. */
            private boolean hasRun;

            @Override
            public void writeTo(OutputStream out) throws IOException {
                hasRun = true;
                try {
                    format.write(reader.link, out);
                } catch (SQLException e) {
                    throw new IOException("SQLite cannot write a snapshot: " + e.getMessage(), e);
                }
            }

            @Override
            public void release() {
                try (reader) {
                    if (hasRun && hasSafeCheckpoints(sqliteVersion)) {
                        catchUp(reader.link);
                    }
                } catch (SQLException e) {
                    throw new IllegalStateException("SQLite cannot end a snapshot: " + e.getMessage(), e);
                } finally {
                    snapshots.decrementAndGet();
                }
            }
        };
    }

    static boolean hasSafeCheckpoints(String version) {
        return Arrays.compare(
                        Stream.of(version.split("\\.", -1))
                                .mapToInt(Integer::parseInt)
                                .toArray(),
                        SAFE_CHECKPOINTS)
                >= 0;
    }

    /*
     * SQLite cannot checkpoint its log past an open read transaction. After a long snapshot, the next commit would do
     * all of that on the loop thread, and the leader could miss its heartbeats. A checkpoint syncs the database only if
     * no commit arrives during it, so this method makes several, each shorter than the last.
     */
    private static void catchUp(Link reader) throws SQLException {
        reader.run("COMMIT;" + "PRAGMA wal_checkpoint(PASSIVE);".repeat(CHECKPOINT_ROUNDS) + "BEGIN");
    }

    /** Closes the files, which rolls the open transaction back. */
    @Override
    public void close() throws IOException, SQLException {
        readers.close();
        try (pages) {
            log.close();
            link.close();
        }
    }

    /** Deletes a database that no connection has open. */
    static void delete(Path database) throws IOException {
        for (String suffix : List.of("-wal", "-shm", "-journal", "")) {
            Files.deleteIfExists(database.resolveSibling(database.getFileName() + suffix));
        }
    }
}

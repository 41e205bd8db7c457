package dev.keelraft.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import bank.Bank;
import dev.keelraft.host.AdminPort;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.ClientPort;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.TcpOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * A bank that also takes SQL as commands and queries. Its log is so short that a new member needs a snapshot. It may
 * only use what the last release has too.
 */
final class SqlPod extends Bank {
    /** How a command with SQL begins. Each of its lines is a statement. */
    static final String SQL = "sql ";

    /** Each member replaces this in SQL by its own address, so that a test can make the members differ. */
    static final String OWN_ADDRESS = "{address}";

    static final String HOLDS_BACK = "holdsBack";

    /** Exceeds SQLite's cache and the free part of its log, so the INSERT itself needs disk space. */
    static final String LARGE_WRITE = """
            INSERT INTO blobs (data) SELECT zeroblob(4000000) FROM (VALUES (1), (2), (3), (4), (5), (6), (7));
            DELETE FROM blobs;
            """;

    private static final String TABLES = """
            ;
            CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT, text TEXT);
            CREATE INDEX notes_by_text ON notes (text);
            CREATE VIRTUAL TABLE search USING fts5 (text);
            CREATE TRIGGER noted AFTER INSERT ON notes BEGIN INSERT INTO search VALUES (new.text); END;
            CREATE TABLE blobs (id INTEGER PRIMARY KEY AUTOINCREMENT, data BLOB);
            CREATE TABLE migrations (version INTEGER, step TEXT, time TEXT);
            CREATE TABLE registers (id INTEGER PRIMARY KEY, value INTEGER, previous INTEGER);
            INSERT INTO registers VALUES (0, 0, 0), (1, 0, 0)""";

    private final String address;

    private SqlPod(Path store, String address) throws IOException {
        super(
                store,
                IntStream.rangeClosed(1, Integer.getInteger("image"))
                        .mapToObj(SqlPod::schemaOf)
                        .toArray(String[]::new));
        this.address = address;
    }

    /* A later migration succeeds when it runs twice, and its rows show that. */
    private static String schemaOf(int version) {
        String step = "INSERT INTO migrations (version, time, step) VALUES (" + version + ", CURRENT_TIMESTAMP, ";
        return switch (version) {
            case 1 -> ACCOUNTS + TABLES;
            case 2 -> COUNTS;
            default -> step + "'begin');" + LARGE_WRITE + step + "'end')";
        };
    }

    public static void main(String[] arguments) throws IOException {
        Release.printSources();
        RaftNode.Builder builder = RaftNode.builder(
                        StatefulSet.CLUSTER, Path.of(arguments[0]), arguments[1], List.of(arguments[2]))
                .options(HostOptions.builder()
                        .raiseVersionOnRequest(true)
                        .holdBackNewFormats(Boolean.getBoolean(HOLDS_BACK))
                        .compareStatesEvery(Duration.ofMillis(500))
                        .snapshotLogBytes(2_000)
                        .build());
        if (Integer.getInteger("image") == 0) {
            runWithoutSql(builder, arguments[4]);
            return;
        }
        RaftNode<SqlPod> node = builder.startOnDisk(store -> new SqlPod(store, arguments[1]));
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        ClientPort.open(node.host(), arguments[3], TcpOptions.defaults())
                .serve(node.group(), (pod, query) -> pod.query(db -> rowsOf(new String(query, UTF_8), db)));
        AdminPort.open(node.host(), arguments[4]);
        node.ended().join();
    }

    /** Runs an image without a schema. A cluster that has begun with it is older than its stores. */
    private static void runWithoutSql(RaftNode.Builder builder, String adminAddress) throws IOException {
        RaftNode<Diary> node = builder.start(Diary::new);
        AdminPort.open(node.host(), adminAddress);
        node.ended().join();
    }

    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        String text = new String(command, UTF_8);
        return text.startsWith(SQL) ? applySql(text.substring(SQL.length()), db) : super.apply(db, index, command);
    }

    private byte[] applySql(String sql, Connection db) throws SQLException {
        return rowsOf(sql.replace(OWN_ADDRESS, address), db);
    }

    private static byte[] rowsOf(String sql, Connection db) throws SQLException {
        StringJoiner values = new StringJoiner(" ");
        for (String line : sql.lines().toList()) {
            try (PreparedStatement statement = db.prepareStatement(line)) {
                if (statement.execute()) {
                    for (ResultSet row = statement.getResultSet(); row.next(); ) {
                        for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
                            values.add(row.getString(column));
                        }
                    }
                }
            }
        }
        return values.toString().getBytes(UTF_8);
    }
}

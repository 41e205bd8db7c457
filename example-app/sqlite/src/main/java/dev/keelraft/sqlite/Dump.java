package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.SnapshotWriter;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A snapshot of the user's schema and rows. It is streamed, so the state need not fit into the heap. */
/*
 * Format 1: the number of the format as a byte, and then parts, each with a tag.
 *
 *   SQL      a text: a statement to run
 *   TABLE    a text: the name; u32 count, and the names of so many columns. The table is emptied
 *   ROW      a value for each column: its type, and nothing, an i64, an f64, or bytes
 *   END
 *
 * Texts and bytes have a u32 length. Tables and indexes come first, because a later index would be sorted in temporary
 * files. Views and triggers follow the rows, so that no trigger runs. Rows keep their rowids, which decide the order of
 * a query without ORDER BY, and the next rowid.
 */
final class Dump implements SnapshotWriter {
    private static final byte FORMAT = 1;
    private static final byte END = 0;
    private static final byte SQL = 1;
    private static final byte TABLE = 2;
    private static final byte ROW = 3;

    private static final byte NULL = 0;
    private static final byte INTEGER = 1;
    private static final byte REAL = 2;
    private static final byte TEXT = 3;
    private static final byte BLOB = 4;

    /** A restore commits after so many bytes, or the write-ahead log would grow as large as the state. */
    private static final long COMMIT_BYTES = 16 << 20;

    private static final int CHECKPOINT_ROUNDS = 5;

    private static final String OF_USER = "lower(substr(name, 1, 5)) <> 'keel_'";
    private static final String IS_INTERNAL = "substr(name, 1, 7) = 'sqlite_'";

    private final Connection connection;
    private final List<String> tables;

    /** Whether the writer has run. Only then is the release sure to be on a background thread. */
    private boolean hasRun;

    /** Takes a new connection, and fixes its view. */
    Dump(Connection connection) throws IOException {
        this.connection = connection;
        try {
            // A virtual table creates its shadow tables itself.
            tables = texts(
                    "SELECT sql FROM sqlite_schema WHERE type = 'table' AND NOT " + IS_INTERNAL + " AND " + OF_USER
                            + " AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid");
        } catch (SQLException e) {
            release();
            throw new IOException("SQLite cannot begin a snapshot: " + e.getMessage(), e);
        }
    }

    private List<String> texts(String sql, String... parameters) throws SQLException {
        List<String> texts = new ArrayList<>();
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                query.setString(i + 1, parameters[i]);
            }
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    texts.add(row.getString(1));
                }
            }
        }
        return texts;
    }

    @Override
    public void writeTo(OutputStream stream) throws IOException {
        hasRun = true;
        DataOutputStream out = new DataOutputStream(stream);
        out.writeByte(FORMAT);
        try {
            writeSql(tables, out);
            // SQLite knows a shadow table only by its name, so the user may have created it.
            writeSql(
                    texts(
                            "SELECT 'CREATE TABLE IF NOT EXISTS' || substr(sql, 13) FROM sqlite_schema WHERE name IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid"),
                    out);
            writeSql(
                    texts("SELECT sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL ORDER BY rowid"),
                    out);
            // The counters of AUTOINCREMENT are last, because the other rows change them.
            for (String table : texts(
                    "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'shadow') AND "
                            + OF_USER + " AND (NOT " + IS_INTERNAL + " OR name = 'sqlite_sequence') ORDER BY "
                            + IS_INTERNAL + ", name")) {
                writeRows(table, out);
            }
            writeSql(texts("SELECT sql FROM sqlite_schema WHERE type IN ('view', 'trigger') ORDER BY rowid"), out);
        } catch (SQLException e) {
            throw new IOException("SQLite cannot write a snapshot: " + e.getMessage(), e);
        }
        out.writeByte(END);
    }

    private static void writeSql(List<String> statements, DataOutputStream out) throws IOException {
        for (String sql : statements) {
            out.writeByte(SQL);
            write(sql.getBytes(UTF_8), out);
        }
    }

    private List<String> columnsOf(String table) throws SQLException {
        List<String> columns = texts("SELECT name FROM pragma_table_xinfo(?) WHERE hidden = 0 ORDER BY cid", table);
        if (!texts("SELECT name FROM pragma_table_list WHERE name = ? AND NOT wr", table)
                .isEmpty()) {
            List<String> taken = texts("SELECT lower(name) FROM pragma_table_xinfo(?)", table);
            Stream.of("rowid", "_rowid_", "oid")
                    .filter(name -> !taken.contains(name))
                    .findFirst()
                    .ifPresent(columns::add);
        }
        return columns;
    }

    private void writeRows(String table, DataOutputStream out) throws IOException, SQLException {
        List<String> columns = columnsOf(table);
        out.writeByte(TABLE);
        write(table.getBytes(UTF_8), out);
        out.writeInt(columns.size());
        for (String column : columns) {
            write(column.getBytes(UTF_8), out);
        }
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT " + listOf(columns) + " FROM " + quoted(table) + " NOT INDEXED")) {
            while (row.next()) {
                out.writeByte(ROW);
                for (int column = 1; column <= columns.size(); column++) {
                    writeValue(row, column, out);
                }
            }
        }
    }

    /* A text travels as bytes, which need not be valid UTF-8. */
    private static void writeValue(ResultSet row, int column, DataOutputStream out) throws IOException, SQLException {
        Object value = row.getObject(column);
        if (value == null) {
            out.writeByte(NULL);
        } else if (value instanceof Double real) {
            out.writeByte(REAL);
            out.writeDouble(real);
        } else if (value instanceof Number integer) {
            out.writeByte(INTEGER);
            out.writeLong(integer.longValue());
        } else {
            out.writeByte(value instanceof byte[] ? BLOB : TEXT);
            write(
                    value instanceof byte[] blob ? blob : Objects.requireNonNullElse(row.getBytes(column), new byte[0]),
                    out);
        }
    }

    private static void write(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    private static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    private static String listOf(List<String> columns) {
        return columns.stream().map(Dump::quoted).collect(Collectors.joining(", "));
    }

    @Override
    public void release() {
        try (connection) {
            if (hasRun) {
                checkpoint();
            }
        } catch (SQLException e) {
            throw new IllegalStateException("SQLite cannot end a snapshot: " + e.getMessage(), e);
        }
    }

    /*
     * SQLite cannot checkpoint its write-ahead log past an open read transaction. After a long snapshot, the next
     * commit would do all of that on the loop thread, and the leader could miss its heartbeats. A checkpoint syncs the
     * database only if no commit arrives during it, so this method makes several, each shorter than the last. Commits
     * skip their own checkpoints meanwhile.
     */
    private void checkpoint() throws SQLException {
        connection.setAutoCommit(true);
        for (int round = 0; round < CHECKPOINT_ROUNDS; round++) {
            texts("PRAGMA wal_checkpoint(PASSIVE)");
        }
    }

    /** Fills a database without tables of the user. */
    static void read(InputStream stream, Connection into) throws IOException, SQLException {
        DataInputStream in = new DataInputStream(stream);
        byte format = in.readByte();
        if (format != FORMAT) {
            throw new IOException(
                    "the snapshot is not from keel-sqlite, or from a newer release: it has the format " + format);
        }
        try (Statement statement = into.createStatement()) {
            for (byte tag = in.readByte(); tag != END; ) {
                if (tag == SQL) {
                    statement.executeUpdate(text(in));
                    tag = in.readByte();
                } else if (tag == TABLE) {
                    tag = readRows(in, into);
                } else {
                    throw new IOException("invalid part of a snapshot: " + tag);
                }
            }
        }
    }

    /** Returns the tag that follows the rows. */
    private static byte readRows(DataInputStream in, Connection into) throws IOException, SQLException {
        String table = quoted(text(in));
        List<String> columns = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            columns.add(text(in));
        }
        byte tag = in.readByte();
        // The counters of a table that was dropped since have no place, and no rows.
        if (tag != ROW && table.equals(quoted("sqlite_sequence"))) {
            return tag;
        }
        String values = String.join(", ", Collections.nCopies(columns.size(), "coalesce(?, CAST(? AS TEXT))"));
        try (Statement clear = into.createStatement();
                PreparedStatement insert = into.prepareStatement(
                        "INSERT INTO " + table + " (" + listOf(columns) + ") VALUES (" + values + ")")) {
            clear.executeUpdate("DELETE FROM " + table);
            for (long bytes = 0; tag == ROW; tag = in.readByte()) {
                insert.clearParameters();
                for (int column = 0; column < columns.size(); column++) {
                    bytes += Long.BYTES + readValue(in, insert, 2 * column + 1);
                }
                insert.executeUpdate();
                if (bytes > COMMIT_BYTES) {
                    into.commit();
                    bytes = 0;
                }
            }
        }
        return tag;
    }

    /** Sets one of the two parameters of a column, and returns the length of its bytes. */
    private static int readValue(DataInputStream in, PreparedStatement insert, int parameter)
            throws IOException, SQLException {
        byte type = in.readByte();
        byte[] bytes = type == TEXT || type == BLOB ? bytes(in) : new byte[0];
        switch (type) {
            case NULL -> {}
            case INTEGER -> insert.setLong(parameter, in.readLong());
            case REAL -> insert.setDouble(parameter, in.readDouble());
            case BLOB -> insert.setBytes(parameter, bytes);
            case TEXT -> insert.setBytes(parameter + 1, bytes);
            default -> throw new IOException("invalid type of a value in a snapshot: " + type);
        }
        return bytes.length;
    }

    private static String text(DataInputStream in) throws IOException {
        return new String(bytes(in), UTF_8);
    }

    private static byte[] bytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new EOFException("the snapshot is incomplete");
        }
        return bytes;
    }
}

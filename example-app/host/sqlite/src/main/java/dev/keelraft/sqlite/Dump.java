package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/** The snapshot of a group before its gate: the schema and the rows. It is streamed, so the state need not fit into the heap. */
/*
 * Format 1: the number of the format as a byte, and then parts, each with a tag.
 *
 *   SQL      a text: a statement to run
 *   TABLE    a text: the name; u32 count, and the names of so many columns. The table is emptied
 *   ROW      a value for each column: see Values
 *   END
 *
 * Tables and indexes come first, because a later index would be sorted in temporary
 * files. Views and triggers follow the rows, so that no trigger runs. Rows keep their rowids, which decide the order of
 * a query without ORDER BY, and the next rowid.
 */
final class Dump {
    static final byte FORMAT = 1;
    private static final byte END = 0;
    private static final byte SQL = 1;
    private static final byte TABLE = 2;
    private static final byte ROW = 3;

    /** A restore commits after so many bytes, or the write-ahead log would grow as large as the state. */
    private static final long COMMIT_BYTES = 16 << 20;

    private static final String OF_USER = "lower(substr(name, 1, 5)) <> 'keel_'";
    private static final String IS_INTERNAL = "substr(name, 1, 7) = 'sqlite_'";

    private final Link link;

    private Dump(Link link) {
        this.link = link;
    }

    static void write(Link reader, OutputStream out) throws IOException, SQLException {
        new Dump(reader).writeTo(new DataOutputStream(out));
    }

    private void writeTo(DataOutputStream out) throws IOException, SQLException {
        out.writeByte(FORMAT);
        // A virtual table creates its shadow tables itself.
        writeSql(
                link.texts(
                        "SELECT sql FROM sqlite_schema WHERE type = 'table' AND NOT " + IS_INTERNAL + " AND " + OF_USER
                                + " AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid"),
                out);
        // SQLite knows a shadow table only by its name, so the user may have created it.
        writeSql(
                link.texts(
                        "SELECT 'CREATE TABLE IF NOT EXISTS' || substr(sql, 13) FROM sqlite_schema WHERE name IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY rowid"),
                out);
        writeSql(
                link.texts("SELECT sql FROM sqlite_schema WHERE type = 'index' AND sql IS NOT NULL ORDER BY rowid"),
                out);
        // The counters of AUTOINCREMENT are last, because the other rows change them.
        for (String table : link.texts(
                "SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'shadow') AND "
                        + OF_USER + " AND (NOT " + IS_INTERNAL + " OR name = 'sqlite_sequence') ORDER BY "
                        + IS_INTERNAL + ", name")) {
            writeRows(table, out);
        }
        writeSql(link.texts("SELECT sql FROM sqlite_schema WHERE type IN ('view', 'trigger') ORDER BY rowid"), out);

        out.writeByte(END);
    }

    private static void writeSql(List<String> statements, DataOutputStream out) throws IOException {
        for (String sql : statements) {
            out.writeByte(SQL);
            Values.write(sql.getBytes(UTF_8), out);
        }
    }

    private List<String> columnsOf(String table) throws SQLException {
        List<String> columns = new ArrayList<>(
                link.texts("SELECT name FROM pragma_table_xinfo(?) WHERE hidden = 0 ORDER BY cid", table));
        Catalog.rowidOf(table, link).ifPresent(columns::add);
        return columns;
    }

    private void writeRows(String table, DataOutputStream out) throws IOException, SQLException {
        List<String> columns = columnsOf(table);
        out.writeByte(TABLE);
        Values.write(table.getBytes(UTF_8), out);
        out.writeInt(columns.size());
        for (String column : columns) {
            Values.write(column.getBytes(UTF_8), out);
        }
        try (Statement statement = link.connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT " + listOf(columns) + " FROM " + Sql.quoted(table) + " NOT INDEXED")) {
            while (row.next()) {
                out.writeByte(ROW);
                for (int column = 1; column <= columns.size(); column++) {
                    Values.write(row, column, out);
                }
            }
        }
    }

    private static String listOf(List<String> columns) {
        return columns.stream().map(Sql::quoted).collect(Collectors.joining(", "));
    }

    /** Fills a database without tables of the user, after the number of the format. Foreign keys must be off. */
    static void read(DataInputStream in, Connection into) throws IOException, SQLException {
        try (Statement statement = into.createStatement()) {
            for (byte tag = in.readByte(); tag != END; ) {
                if (tag == SQL) {
                    statement.executeUpdate(Values.text(in));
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
        String table = Sql.quoted(Values.text(in));
        List<String> columns = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            columns.add(Values.text(in));
        }
        byte tag = in.readByte();
        // The counters of a table that was dropped since have no place, and no rows.
        if (tag != ROW && table.equals(Sql.quoted("sqlite_sequence"))) {
            return tag;
        }
        String values = String.join(", ", Collections.nCopies(columns.size(), Values.PARAMETER));
        try (Statement clear = into.createStatement();
                PreparedStatement insert = into.prepareStatement(
                        "INSERT INTO " + table + " (" + listOf(columns) + ") VALUES (" + values + ")")) {
            clear.executeUpdate("DELETE FROM " + table);
            for (long bytes = 0; tag == ROW; tag = in.readByte()) {
                insert.clearParameters();
                for (int column = 0; column < columns.size(); column++) {
                    bytes += Long.BYTES + Values.read(in, insert, column);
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
}

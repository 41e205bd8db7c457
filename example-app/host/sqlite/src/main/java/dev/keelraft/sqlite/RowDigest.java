package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.host.internal.state.StoreHooks;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.sqlite.core.Codes;

/**
 * Hashes the schema, and a part of the rows. Equal states have different pages, so only values count.
 *
 * <p>The parts go through the tables by name, and through each table from its highest key down. So rows that are
 * appended meanwhile cannot keep the parts from reaching the next table.
 */
/* The position of a part: the name of a table, and the values of the last key that was hashed. */
final class RowDigest {
    /** How much a part covers. It takes about half a second of one processor. */
    static final long PART_BYTES = 64 << 20;

    /** Fetching a value costs about as much as hashing so many bytes. */
    private static final int BYTES_PER_VALUE = 64;

    /** The position goes into an entry, so a part does not end at a longer key. */
    private static final int MAX_POSITION_BYTES = 4 << 10;

    private static final byte[] NO_POSITION = {};

    private record Key(String column, String collation, boolean isDescending) {
        String collated() {
            return column + collation;
        }
    }

    /** A value that stays in SQLite's memory, and its offset among the other bytes of its row. */
    private record Large(int column, int offset) {}

    private final Link link;
    private final Hash hash = new Hash();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream values = new DataOutputStream(bytes);
    private long left;
    private byte[] next = NO_POSITION;

    private RowDigest(Link link, long partBytes) {
        this.link = link;
        this.left = partBytes;
    }

    static StoreHooks.Digest of(Link link, byte[] from, long partBytes) throws IOException, SQLException {
        RowDigest digest = new RowDigest(link, partBytes);
        Catalog catalog = new Catalog(link);
        catalog.definitions(link).values().forEach(sql -> sql.addTo(digest.hash));
        DataInputStream position = new DataInputStream(new ByteArrayInputStream(from));
        String first = from.length == 0 ? "" : Values.text(position);
        List<Catalog.Table> tables = catalog.tables().stream()
                .filter(table -> table.kind() == Catalog.Kind.USER || table.kind() == Catalog.Kind.SHADOW_ROWS)
                .filter(table -> table.name().compareTo(first) >= 0)
                .sorted(Comparator.comparing(Catalog.Table::name))
                .toList();
        for (int i = 0; i < tables.size() && digest.next.length == 0; i++) {
            digest.addTable(tables.get(i), tables.get(i).name().equals(first) ? position.readAllBytes() : NO_POSITION);
        }
        return new StoreHooks.Digest(digest.hash.finish(), digest.next);
    }

    private void addTable(Catalog.Table table, byte[] after) throws IOException, SQLException {
        List<Key> keys = keysOf(table.name());
        String select = selectOf(table, keys);
        String order = keys.isEmpty()
                ? ""
                : keys.stream()
                        .map(key -> key.collated() + (key.isDescending ? "" : " DESC"))
                        .collect(Collectors.joining(", ", " ORDER BY ", ""));
        // A migration may have given the table another key.
        if (after.length == 0 || ByteBuffer.wrap(after).getInt() != keys.size()) {
            try (PreparedStatement all = link.connection.prepareStatement(select + order)) {
                addRows(table, all, keys.size());
            }
            return;
        }
        // The rest after (a, b) is first "a = ? AND b < ?", and then "a < ?". Each of these is one range of the tree.
        for (int count = keys.size(); count > 0 && next.length == 0; count--) {
            StringJoiner where = new StringJoiner(" AND ", " WHERE ", "");
            for (int i = 0; i < count; i++) {
                where.add(keys.get(i).collated()
                        + (i < count - 1 ? " = " : keys.get(i).isDescending ? " > " : " < ")
                        + Values.PARAMETER);
            }
            try (PreparedStatement range = link.connection.prepareStatement(select + where + order)) {
                DataInputStream in = new DataInputStream(new ByteArrayInputStream(after, Integer.BYTES, after.length));
                for (int i = 0; i < count; i++) {
                    Values.read(in, range, i);
                }
                addRows(table, range, keys.size());
            }
        }
    }

    private List<Key> keysOf(String table) throws SQLException {
        Optional<String> rowid = Catalog.rowidOf(table, link);
        if (rowid.isPresent()) {
            return List.of(new Key("t." + rowid.get(), "", false));
        }
        return link.rows("SELECT name, coll, desc FROM pragma_index_xinfo(?) WHERE key ORDER BY seqno", table).stream()
                .map(key -> new Key(
                        "t." + Sql.quoted(key.get(0)),
                        " COLLATE " + Sql.quoted(key.get(1)),
                        key.get(2).equals("1")))
                .toList();
    }

    /* An R*Tree has its coordinates inside of its nodes. A virtual generated column is not stored, and may fail. */
    private String selectOf(Catalog.Table table, List<Key> keys) throws SQLException {
        StringJoiner select = new StringJoiner(", ", "SELECT ", " FROM " + Sql.quoted(table.name()) + " t NOT INDEXED");
        keys.forEach(key -> select.add(key.column));
        if (table.isShadow() && table.name().endsWith("_rowid")) {
            String id = link.texts("SELECT name FROM pragma_table_info(?) WHERE cid = 0", table.owner())
                    .get(0);
            return select.add("v.*") + " CROSS JOIN " + Sql.quoted(table.owner()) + " v ON v." + Sql.quoted(id)
                    + " = t.rowid";
        }
        link.texts("SELECT name FROM pragma_table_xinfo(?) WHERE hidden <> 2 ORDER BY cid", table.name())
                .forEach(column -> select.add("t." + Sql.quoted(column)));
        return select.toString();
    }

    private void addRows(Catalog.Table table, PreparedStatement select, int keys) throws IOException, SQLException {
        ResultSet row = select.executeQuery();
        int columns = row.getMetaData().getColumnCount();
        byte[] name = table.name().getBytes(UTF_8);
        while (next.length == 0 && row.next()) {
            bytes.reset();
            Values.write(name, values);
            values.writeInt(keys);
            List<Large> large = new ArrayList<>();
            long largeBytes = 0;
            long positionBytes = 0;
            for (int column = 1; column <= columns; column++) {
                int omitted = encode(row, column);
                if (omitted > 0) {
                    large.add(new Large(column, bytes.size()));
                    largeBytes += omitted;
                }
                positionBytes = column == keys ? bytes.size() + largeBytes : positionBytes;
            }
            byte[] encoded = bytes.toByteArray();
            hash.add(encoded.length + largeBytes);
            int done = 0;
            for (Large value : large) {
                done += hash.addPart(ByteBuffer.wrap(encoded, done, value.offset - done));
                Cells.read(row, value.column, hash::addPart);
            }
            hash.addPart(ByteBuffer.wrap(encoded, done, encoded.length - done));
            left -= largeBytes + encoded.length + (long) columns * BYTES_PER_VALUE;
            if (left <= 0 && positionBytes <= MAX_POSITION_BYTES) {
                next = Arrays.copyOf(encoded, (int) positionBytes);
            }
        }
    }

    /** Appends a value to the bytes of its row. Returns how many bytes it has left out, because the value is large. */
    private int encode(ResultSet row, int column) throws IOException, SQLException {
        int type = Cells.type(row, column);
        if (type != Codes.SQLITE_TEXT && type != Codes.SQLITE_BLOB) {
            Values.write(row, column, values);
            return 0;
        }
        int length = Cells.read(row, column, ByteBuffer::remaining);
        Values.writeHead(type == Codes.SQLITE_TEXT, length, values);
        if (length > MAX_POSITION_BYTES) {
            return length;
        }
        values.write(length == 0 ? new byte[0] : row.getBytes(column));
        return 0;
    }
}

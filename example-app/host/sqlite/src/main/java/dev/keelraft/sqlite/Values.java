package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The bytes of a value: its type, and nothing, an i64, an f64, or bytes. Texts and bytes have a u32 length. */
final class Values {
    /** Stands in SQL for a value that {@link #read} sets. */
    static final String PARAMETER = "coalesce(?, CAST(? AS TEXT))";

    private static final byte NULL = 0;
    private static final byte INTEGER = 1;
    private static final byte REAL = 2;
    private static final byte TEXT = 3;
    private static final byte BLOB = 4;

    private Values() {}

    /* A text travels as bytes, which need not be valid UTF-8. */
    static void write(ResultSet row, int column, DataOutputStream out) throws IOException, SQLException {
        Object value = row.getObject(column);
        if (value instanceof String) {
            out.writeByte(TEXT);
            write(Objects.requireNonNullElse(row.getBytes(column), new byte[0]), out);
        } else {
            writeObject(value, out);
        }
    }

    /** Writes all that comes before the bytes of a text or blob. */
    static void writeHead(boolean isText, int length, DataOutputStream out) throws IOException {
        out.writeByte(isText ? TEXT : BLOB);
        out.writeInt(length);
    }

    static void writeObject(@Nullable Object value, DataOutputStream out) throws IOException {
        if (value == null) {
            out.writeByte(NULL);
        } else if (value instanceof Double || value instanceof Float) {
            out.writeByte(REAL);
            out.writeDouble(((Number) value).doubleValue());
        } else if (value instanceof Number integer) {
            out.writeByte(INTEGER);
            out.writeLong(integer.longValue());
        } else {
            out.writeByte(value instanceof byte[] ? BLOB : TEXT);
            write(value instanceof byte[] blob ? blob : value.toString().getBytes(UTF_8), out);
        }
    }

    static void write(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Sets the {@link #PARAMETER} at a position from 0, and returns the length of its bytes. */
    static int read(DataInputStream in, PreparedStatement statement, int position) throws IOException, SQLException {
        int parameter = 2 * position + 1;
        byte type = in.readByte();
        byte[] bytes = type == TEXT || type == BLOB ? bytes(in) : new byte[0];
        switch (type) {
            case NULL -> {}
            case INTEGER -> statement.setLong(parameter, in.readLong());
            case REAL -> statement.setDouble(parameter, in.readDouble());
            case BLOB -> statement.setBytes(parameter, bytes);
            case TEXT -> statement.setBytes(parameter + 1, bytes);
            default -> throw new IOException("invalid type of a value in a snapshot: " + type);
        }
        return bytes.length;
    }

    static @Nullable Object readObject(DataInputStream in) throws IOException {
        return switch (in.readByte()) {
            case INTEGER -> in.readLong();
            case REAL -> in.readDouble();
            case TEXT -> text(in);
            case BLOB -> bytes(in);
            default -> null;
        };
    }

    static String text(DataInputStream in) throws IOException {
        return new String(bytes(in), UTF_8);
    }

    static byte[] bytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new EOFException("the snapshot is incomplete");
        }
        return bytes;
    }
}

package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.core.Codes;
import org.sqlite.core.CoreResultSet;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.DB;
import org.sqlite.core.NativeDB;

/** Looks at the texts and blobs of a result in SQLite's own memory, because one of them can be larger than the heap. */
final class Cells {
    /** The limit for a value that a command reads. The end of the heap would be another limit on each member. */
    static final int MAX_READ_BYTES = 32 << 20;

    /** The driver hides these methods. Without them, each value must fit into the heap. */
    private static final @Nullable Method IN_PLACE = hidden("column_text_utf8");

    private static final @Nullable Method ARGUMENT_IN_PLACE = hidden("value_text_utf8");

    private static final @Nullable Method MESSAGE_IN_PLACE = hidden("errmsg_utf8");

    private static final @Nullable Method MARK_COLUMN = hidden("markCol");

    private Cells() {}

    private static @Nullable Method hidden(String name) {
        return Stream.of(NativeDB.class, CoreResultSet.class)
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> method.getName().equals(name) && method.trySetAccessible())
                .findAny()
                .orElse(null);
    }

    static SQLException refusal(int bytes) {
        return new Delegate.Refusal("reading a value of " + bytes + " bytes is not allowed: the limit in a command is "
                + MAX_READ_BYTES + ". Read it in parts with substr, or in a query");
    }

    /** Throws if a text that a function has got is over the limit. */
    static void checkArgument(DB db, org.sqlite.Function function, int position) throws SQLException {
        ByteBuffer text = inPlace(ARGUMENT_IN_PLACE, db, function, position);
        int bytes = text != null
                ? text.remaining()
                : requireNonNullElse(db.value_blob(function, position), new byte[0]).length;
        if (bytes > MAX_READ_BYTES) {
            throw refusal(bytes);
        }
    }

    /** Returns the bytes of the last error message; 0 if the driver hides them. */
    static int messageSize(DB db) throws SQLException {
        ByteBuffer message = inPlace(MESSAGE_IN_PLACE, db);
        return message == null ? 0 : message.remaining();
    }

    private static @Nullable ByteBuffer inPlace(@Nullable Method method, DB db, Object... arguments)
            throws SQLException {
        try {
            return method == null ? null : (ByteBuffer) method.invoke(db, arguments);
        } catch (ReflectiveOperationException e) {
            throw DB.newSQLException(Codes.SQLITE_NOMEM, "cannot read a value: " + e.getCause());
        }
    }

    /** Returns the type of a value, as one of the {@link Codes}. */
    static int type(ResultSet row, int column) throws SQLException {
        return ((CoreStatement) row.getStatement())
                .pointer.safeRunInt((db, pointer) -> db.column_type(pointer, column - 1));
    }

    /** Passes the bytes of a value to a function, which must not keep them. A blob then has the type of a text. */
    static <T> T read(ResultSet row, int column, Function<ByteBuffer, T> reader) throws SQLException {
        return ((CoreStatement) row.getStatement()).pointer.safeRun((db, pointer) -> {
            ByteBuffer bytes = inPlace(IN_PLACE, db, pointer, column - 1);
            return reader.apply(bytes != null ? bytes : ByteBuffer.wrap(copy(row, column)));
        });
    }

    /**
     * Does what {@code getString} does, because to measure a text first would cost as much again. Returns null for NULL,
     * for a value over the limit, and if the driver must report a mistake.
     */
    static @Nullable String text(ResultSet row, int column) throws SQLException {
        if (MARK_COLUMN == null) {
            return null;
        }
        try {
            // wasNull needs this.
            MARK_COLUMN.invoke(row, column);
        } catch (ReflectiveOperationException invalidColumn) {
            return null;
        }
        ByteBuffer text = ((CoreStatement) row.getStatement())
                .pointer.safeRun((db, pointer) -> inPlace(IN_PLACE, db, pointer, column - 1));
        if (text == null || text.remaining() > MAX_READ_BYTES) {
            return null;
        }
        byte[] bytes = new byte[text.remaining()];
        text.get(bytes);
        return new String(bytes, UTF_8);
    }

    /** Returns the bytes of a text or blob, and otherwise 0. A value within the limit keeps its type. */
    static int size(ResultSet row, int column) throws SQLException {
        int type = type(row, column);
        if (type != Codes.SQLITE_BLOB) {
            return type == Codes.SQLITE_TEXT ? read(row, column, ByteBuffer::remaining) : 0;
        }
        try {
            return copy(row, column).length;
        } catch (OutOfMemoryError e) {
            int size = read(row, column, ByteBuffer::remaining);
            if (size <= MAX_READ_BYTES) {
                throw e;
            }
            return size;
        }
    }

    private static byte[] copy(ResultSet row, int column) throws SQLException {
        try {
            return requireNonNullElse(row.getBytes(column), new byte[0]);
        } catch (SQLException e) {
            if (isOutOfMemory(e)) {
                throw new OutOfMemoryError("the value in column " + column + " does not fit into the heap");
            }
            throw e;
        }
    }

    /** Returns whether the driver's native code has lacked memory. It reports that like a mistake of its caller. */
    static boolean isOutOfMemory(SQLException failure) {
        return "Out of memory".equals(failure.getMessage());
    }
}

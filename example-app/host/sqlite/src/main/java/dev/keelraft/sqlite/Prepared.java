package dev.keelraft.sqlite;

import java.lang.reflect.Field;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.sqlite.core.CoreResultSet;
import org.sqlite.core.DB;
import org.sqlite.jdbc4.JDBC4PreparedStatement;

/** The driver's prepared statement, which shows its parameters after the driver has converted dates and streams. */
final class Prepared extends JDBC4PreparedStatement {
    /* The driver tells a statement whose parameters are cleared from one that has never had any. */
    Prepared(Link link, String sql) throws SQLException {
        super(link.connection, sql);
        if (paramCount > 0) {
            setObject(1, null);
        }
    }

    boolean hasColumns() {
        return columnCount > 0;
    }

    /** The driver forgets the columns when a result closes. It keeps their names up to 3.54, and from 3.55 on their number. */
    void describeColumns() throws SQLException {
        String[] names = pointer.safeRun(DB::column_names);
        try {
            for (Field field : CoreResultSet.class.getFields()) {
                switch (field.getName()) {
                    case "colsMeta" -> field.set(rs, names);
                    case "columnCount" -> field.set(rs, names.length);
                    default -> {}
                }
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot set a public field of sqlite-jdbc", e);
        }
    }

    /** Returns how many rows of parameters the batch has. The present parameters are one more row. */
    int batchRows() {
        return batchQueryCount;
    }

    /** Returns null, a number, a text, or bytes. Both positions begin at 0. */
    @Nullable
    Object parameter(int row, int column) {
        return batch[row * paramCount + column];
    }
}

package dev.keelraft.sqlite;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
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

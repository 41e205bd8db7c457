package dev.keelraft.sqlite;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Counts how often each number occurs. Many different numbers move from the heap to a table of {@link Link#plain}. */
final class Frequencies {
    static final int MAX_ON_HEAP = 1_024;

    /** As in SQLite, 1 equals 1.0, and integers that round to the same double differ. */
    private static final Comparator<Number> ORDER =
            Comparator.comparingDouble(Number::doubleValue).thenComparingLong(Number::longValue);

    private final Link link;
    private final Map<Number, Long> counts = new TreeMap<>(ORDER);

    /** Marks the rows of this object in the table; 0 while it has none. */
    private long owner;

    Frequencies(Link link) {
        this.link = link;
    }

    void add(Number value) throws SQLException {
        counts.merge(value, 1L, Long::sum);
        if (counts.size() == MAX_ON_HEAP) {
            moveToTable();
        }
    }

    private void moveToTable() throws SQLException {
        Link scratch = link.plain();
        if (owner == 0) {
            scratch.run(
                    "CREATE TABLE IF NOT EXISTS keel_counts (owner, value, n, PRIMARY KEY (owner, value)) WITHOUT ROWID");
            owner = scratch.number("SELECT max(owner) FROM keel_counts") + 1;
        }
        PreparedStatement add =
                scratch.kept("INSERT INTO keel_counts VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET n = n + ?3");
        for (Map.Entry<Number, Long> count : counts.entrySet()) {
            add.setLong(1, owner);
            add.setObject(2, count.getKey());
            add.setLong(3, count.getValue());
            add.addBatch();
        }
        scratch.step("SAVEPOINT keel_counts");
        add.executeBatch();
        scratch.step("RELEASE keel_counts");
        counts.clear();
    }

    /** Passes each number with its count in rising order, and deletes the rows. This must be the last call. */
    void drain(BiConsumer<Number, Long> receiver) throws SQLException {
        if (owner == 0) {
            counts.forEach(receiver);
            return;
        }
        if (!counts.isEmpty()) {
            moveToTable();
        }
        PreparedStatement select = link.plain().kept("SELECT value, n FROM keel_counts WHERE owner = ? ORDER BY value");
        select.setLong(1, owner);
        try (ResultSet row = select.executeQuery()) {
            while (row.next()) {
                receiver.accept((Number) row.getObject(1), row.getLong(2));
            }
        }
        link.plain().run("DELETE FROM keel_counts WHERE owner = " + owner);
    }
}

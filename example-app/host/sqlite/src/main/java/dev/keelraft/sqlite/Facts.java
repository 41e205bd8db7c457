package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The table {@code keel_facts}. A database that has it follows the present rules, and any other those from before format 5.
 * Row 0 has the time of the gate, once that has passed. Each other row has the fingerprint of a version that has run.
 */
final class Facts {
    private Facts() {}

    static boolean areIn(Link link) throws SQLException {
        return !link.texts("SELECT 1 FROM sqlite_schema WHERE name = 'keel_facts'")
                .isEmpty();
    }

    static void record(Schema schema, int version, Link link) throws SQLException {
        link.run("CREATE TABLE IF NOT EXISTS keel_facts (number INTEGER PRIMARY KEY, value INTEGER)");
        for (int each = 1; each <= Math.min(version, schema.size()); each++) {
            put(each, schema.fingerprint(each), link);
        }
    }

    /** Throws an {@link IllegalStateException} if a schema has other SQL than what has run. */
    static void check(Schema schema, Link link) throws SQLException {
        for (List<String> row : link.rows("SELECT number, value FROM keel_facts WHERE number > 0 ORDER BY number")) {
            schema.checkRan(Integer.parseInt(row.get(0)), Long.parseLong(row.get(1)));
        }
    }

    static long lastVersion(Link link) throws SQLException {
        return link.number("SELECT max(number) FROM keel_facts");
    }

    static void recordGate(Instant time, Link link) throws SQLException {
        put(0, time.toEpochMilli(), link);
    }

    static Optional<Instant> gateOf(Link link) throws SQLException {
        return link.texts("SELECT value FROM keel_facts WHERE number = 0").stream()
                .findAny()
                .map(millis -> Instant.ofEpochMilli(Long.parseLong(millis)));
    }

    private static void put(int number, long value, Link link) throws SQLException {
        link.run("REPLACE INTO keel_facts VALUES (" + number + ", " + value + ")");
    }
}

package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.sqlite.core.Codes;

/**
 * Counts the rows that have a parent, for each foreign key with an action. If a version leaves fewer of them with
 * deferred keys than with keys off, an action has deleted or detached rows that the version still has a parent for.
 */
final class References {
    /* A row that SET DEFAULT has detached must not count. */
    private static final String KEYS = """
            SELECT t.name, k.id, k.[table], group_concat(printf('quote("%w") NOT IN (''NULL'', %Q)', c.name,
                iif('SET DEFAULT' IN (k.on_delete, k.on_update), ifnull(c.dflt_value, ''), '')), ' AND ')
            FROM sqlite_schema t, pragma_foreign_key_list(t.name, 'main') k, pragma_table_xinfo(t.name, 'main') c
            WHERE t.type = 'table' AND c.name = k.[from]
                AND NOT (k.on_delete IN ('NO ACTION', 'RESTRICT') AND k.on_update IN ('NO ACTION', 'RESTRICT'))
            GROUP BY 1, 2 ORDER BY 1, 2""";

    private record Key(String child, String id, String parent) {}

    private record Count(long parents, long children, long orphans) {}

    private final Map<Key, Count> counts = new LinkedHashMap<>();

    References(Link link) throws SQLException {
        for (List<String> row : link.rows(KEYS)) {
            Key key = new Key(row.get(0), row.get(1), row.get(2));
            try {
                long orphans = count(link, "pragma_foreign_key_check(?, 'main') WHERE fkid = " + key.id, key.child);
                long referring = count(link, "main." + Sql.quoted(key.child) + " WHERE " + row.get(3));
                counts.put(key, new Count(count(link, "main." + Sql.quoted(key.parent)), referring - orphans, orphans));
            } catch (SQLException e) {
                // A key with an invalid parent cannot act.
                if (e.getErrorCode() != Codes.SQLITE_ERROR) {
                    throw e;
                }
            }
        }
    }

    private static long count(Link link, String from, String... parameters) throws SQLException {
        return Long.parseLong(
                link.texts("SELECT count(*) FROM " + from, parameters).get(0));
    }

    /** Returns a table that has lost references in a run with keys. This object is of the run with keys off. */
    Optional<String> lostIn(References withKeys) {
        boolean needsActions = counts.values().stream().anyMatch(count -> count.orphans > 0);
        for (Map.Entry<Key, Count> entry : counts.entrySet()) {
            Count off = entry.getValue();
            Count on = withKeys.counts.getOrDefault(entry.getKey(), off);
            // With keys off, the children of an orphan still have their parent.
            if (on.children < off.children && !(needsActions && on.parents < off.parents)) {
                return Optional.of(entry.getKey().child);
            }
        }
        return Optional.empty();
    }
}

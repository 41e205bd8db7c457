package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The tables of a database, and whose they are. It is valid until the schema changes. */
final class Catalog {
    enum Kind {
        USER,
        VIRTUAL,
        /** A table of keel-sqlite. */
        OWN,
        /** A table in which a virtual table keeps its rows. */
        SHADOW_ROWS,
        /** A table with the index of a virtual table. Its bytes depend on when the member has committed. */
        SHADOW_INDEX
    }

    /**
     * A table.
     *
     * @param root its first page, by which programs name it
     * @param owner for a shadow table, its virtual table; otherwise empty
     */
    record Table(String name, int root, Kind kind, String owner) {
        boolean isShadow() {
            return !owner.isEmpty();
        }
    }

    private static final Set<String> OWN = Set.of("keel_host", "keel_rowid", "keel_open", "keel_facts");

    private final SortedMap<String, Table> byName = new TreeMap<>();
    private final Map<Integer, Table> byRoot = new HashMap<>();

    /* PRAGMA table_list knows shadow tables too, but only by their names, and by what the connection has seen. */
    Catalog(Link link) throws SQLException {
        Map<String, Sql> virtual = new TreeMap<>();
        for (List<String> row : link.rows(
                "SELECT name, rootpage, iif(rootpage, '', sql) FROM main.sqlite_schema WHERE type = 'table'")) {
            String name = row.get(0);
            int root = Integer.parseInt(row.get(1));
            byName.put(
                    keyOf(name),
                    new Table(name, root, root == 0 ? Kind.VIRTUAL : OWN.contains(name) ? Kind.OWN : Kind.USER, ""));
            if (root == 0) {
                virtual.put(name, Sql.first(row.get(2)));
            }
        }
        virtual.forEach(this::markShadows);
        byName.values().forEach(table -> byRoot.put(table.root, table));
    }

    /* SQLite ignores the case of ASCII letters only. */
    private static String keyOf(String name) {
        char[] letters = name.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            letters[i] = letters[i] < 0x80 ? Character.toLowerCase(letters[i]) : letters[i];
        }
        return new String(letters);
    }

    /* The stored text is always CREATE VIRTUAL TABLE name USING module. */
    private void markShadows(String owner, Sql sql) {
        String module = sql.at(5).name();
        if (module.startsWith("rtree")) {
            mark(owner, Kind.SHADOW_ROWS, List.of("rowid"));
            mark(owner, Kind.SHADOW_INDEX, List.of("node", "parent"));
        } else if (module.matches("fts[345]")) {
            mark(
                    owner,
                    Kind.SHADOW_ROWS,
                    sql.find("content", "=") < 0 ? List.of("docsize", "content") : List.of("docsize"));
            mark(
                    owner,
                    Kind.SHADOW_INDEX,
                    module.equals("fts5") ? List.of("data", "idx", "config") : List.of("segments", "segdir", "stat"));
        }
    }

    private void mark(String owner, Kind kind, List<String> suffixes) {
        for (String suffix : suffixes) {
            byName.computeIfPresent(
                    keyOf(owner + "_" + suffix), (key, table) -> new Table(table.name, table.root, kind, owner));
        }
    }

    /** Returns all tables, in the order of their names. */
    List<Table> tables() {
        return List.copyOf(byName.values());
    }

    /** Returns the SQL of the user's tables, indexes, views and triggers, by type and name. */
    SortedMap<String, Sql> definitions(Link link) throws SQLException {
        SortedMap<String, Sql> definitions = new TreeMap<>();
        for (List<String> row : link.rows("SELECT type, name, sql FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'")) {
            if (named(row.get(1))
                    .filter(table -> table.isShadow() || table.kind == Kind.OWN)
                    .isEmpty()) {
                definitions.put(row.get(0) + " " + keyOf(row.get(1)), Sql.first(row.get(2)));
            }
        }
        return definitions;
    }

    Optional<Table> named(String name) {
        return Optional.ofNullable(byName.get(keyOf(name)));
    }

    Optional<Table> at(int root) {
        return Optional.ofNullable(byRoot.get(root));
    }

    /** Returns how SQL can name the rowid of a table; empty if it has none, or if columns have all three names. */
    static Optional<String> rowidOf(String table, Link link) throws SQLException {
        if (!link.texts("SELECT 1 FROM pragma_index_info(?)", table).isEmpty()) {
            return Optional.empty();
        }
        List<String> taken = link.texts("SELECT lower(name) FROM pragma_table_xinfo(?)", table);
        return Stream.of("rowid", "_rowid_", "oid")
                .filter(name -> !taken.contains(name))
                .findFirst();
    }
}

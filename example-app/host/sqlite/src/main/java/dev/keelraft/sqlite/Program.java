package dev.keelraft.sqlite;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/** What a statement can do, with its triggers. The {@link Judge} fills it. */
final class Program {
    enum Effect {
        CHANGES_SCHEMA,
        /** It is an INSERT, UPDATE or DELETE. */
        CHANGES_ROWS,
        /** It is an INSERT, for which JDBC has a generated key. */
        GENERATES_KEY,
        SETS_LAST_ROWID,
        /** It can delete or replace a row, or change a key that other rows refer to. */
        DELETES_ROWS,
        /** It can change what a connection loads once: the schema, its statistics, or the options of a search index. */
        NEEDS_RELOAD,
        /** It can give a row a rowid, which an ordinary UPDATE cannot. */
        ASSIGNS_ROWID,

        DEFERS_KEYS,
        /** It is PRAGMA defer_foreign_keys, which the session executes in its place. */
        DEFERS_ALL_KEYS,
        USES_AUTOINCREMENT,
        CREATES_VIRTUAL_TABLE,
        WRITES_VIRTUAL_TABLE,
        /** It can give a table of FTS3 or FTS4 an instruction, such as 'merge', in place of a row. */
        INSTRUCTS_SEARCH,
        ROLLS_BACK
    }

    final Set<Effect> effects = EnumSet.noneOf(Effect.class);

    /** The functions for dates that it calls for an index, a CHECK or a generated column. */
    final Set<String> pureCalls = new HashSet<>();

    /** Those that it calls elsewhere. */
    final Set<String> otherCalls = new HashSet<>();

    final Set<String> writtenTables = new TreeSet<>();

    boolean has(Effect effect) {
        return effects.contains(effect);
    }

    void add(Effect effect, boolean isSo) {
        if (isSo) {
            effects.add(effect);
        }
    }
}

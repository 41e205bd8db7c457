package dev.keelraft.sqlite;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;

/** What a statement can do, with its triggers. The {@link Judge} fills it. */
final class Program {
    enum Effect {
        CHANGES_SCHEMA,
        /** It is an INSERT, UPDATE or DELETE. */
        CHANGES_ROWS,
        /** It is an INSERT, for which JDBC has a generated key. */
        GENERATES_KEY,
        SETS_LAST_ROWID,

        DEFERS_KEYS,
        USES_AUTOINCREMENT,
        WRITES_VIRTUAL_TABLE,
        ROLLS_BACK
    }

    final Set<Effect> effects = EnumSet.noneOf(Effect.class);

    /** The functions that it calls for an index, a CHECK or a generated column, as "name(number of arguments)". */
    final Set<String> pureCalls = new HashSet<>();

    /** The functions that it calls elsewhere. */
    final Set<String> otherCalls = new HashSet<>();

    boolean has(Effect effect) {
        return effects.contains(effect);
    }

    void add(Effect effect, boolean isSo) {
        if (isSo) {
            effects.add(effect);
        }
    }
}

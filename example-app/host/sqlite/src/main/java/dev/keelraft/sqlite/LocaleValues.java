package dev.keelraft.sqlite;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Follows the results of {@code fts5_locale} through the <a href="https://sqlite.org/opcode.html">program</a> of a
 * statement. Each result begins with random bytes of its connection. Only a search index removes those bytes, so each
 * result must reach one.
 */
final class LocaleValues {
    /** A result that no index has got so far. */
    private static final class Value {
        final BitSet registers = new BitSet();

        /** Whether the statement has put it into a table of its own, as it does for UPDATE and ORDER BY. */
        boolean isBuffered;

        boolean isIn(int first, int count) {
            return !registers.get(first, first + count).isEmpty();
        }
    }

    private final List<Value> pending = new ArrayList<>();
    private final BitSet storedCursors = new BitSet();

    /** The last constant. Before a search, that is the number of its arguments. */
    private int lastInteger;

    /** Reads the next row of EXPLAIN. */
    void read(String opcode, ResultSet step) throws SQLException {
        if (opcode.equals("Init")) {
            end();
        } else if (opcode.equals("OpenWrite")) {
            storedCursors.set(step.getInt("p1"));
        } else if (opcode.equals("Function") && step.getString("p4").startsWith("fts5_locale(")) {
            Value value = new Value();
            value.registers.set(step.getInt("p3"));
            pending.add(value);
        } else if (!pending.isEmpty()) {
            follow(
                    opcode,
                    step.getInt("p1"),
                    step.getInt("p2"),
                    step.getInt("p3"),
                    String.valueOf(step.getString("p4")));
        }
    }

    private void follow(String opcode, int p1, int p2, int p3, String p4) {
        switch (opcode) {
            case "Integer" -> lastInteger = p1;
            case "Copy", "SCopy", "Move" -> {
                for (int i = 0; i < (opcode.equals("Move") ? p3 : p3 + 1); i++) {
                    pass(p1 + i, 1, p2 + i);
                }
            }
            case "MakeRecord" -> pass(p1, p2, p3);
            case "Function" -> pass(p2, p4.matches("(fts5_insttoken|nullif)\\(.*") ? 1 : 0, p3);
            case "Insert", "IdxInsert", "SorterInsert" ->
                pending.forEach(value -> value.isBuffered |= value.isIn(p2, 1) && !storedCursors.get(p1));
            case "VUpdate" -> pending.removeIf(value -> value.isBuffered || value.isIn(p3, p2));
            case "VFilter" -> pending.removeIf(value -> value.isBuffered || value.isIn(p3 + 2, lastInteger));
            default -> {}
        }
    }

    private void pass(int first, int count, int target) {
        pending.stream().filter(value -> value.isIn(first, count)).forEach(value -> value.registers.set(target));
    }

    /** Checks the end of a program. Each trigger has its own. */
    void end() throws SQLException {
        if (!pending.isEmpty()) {
            throw new SQLException("fts5_locale is not allowed here: its bytes differ between the members."
                    + " Pass its result directly to a table of FTS5, or to MATCH");
        }
        storedCursors.clear();
    }
}

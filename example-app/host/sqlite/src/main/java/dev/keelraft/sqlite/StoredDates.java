package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.sqlite.SQLiteException;

/**
 * Keeps {@code 'now'} out of indexes, CHECK constraints and generated columns, as SQLite's own functions do. The driver
 * does not tell a function where it is called. So if one statement calls it both there and elsewhere, this class
 * afterwards evaluates those places again, for the rows that the statement has written.
 */
final class StoredDates {
    /** For more rows, the whole table is read. So is a table without rowids. */
    private static final int MAX_ROWS = 10_000;

    private final Link link;
    private final LocalFunctions functions;
    private final Program program;
    private final long callsBefore;
    private final Map<String, Set<Long>> written = new HashMap<>();

    /** Comes before the statement. */
    StoredDates(Link link, LocalFunctions functions, Program program) {
        this.link = link;
        this.functions = functions;
        this.program = program;
        this.callsBefore = functions.callsWithNow();
    }

    static boolean areAmbiguousIn(Program program) {
        return !program.pureCalls.isEmpty() && !Collections.disjoint(program.pureCalls, program.otherCalls);
    }

    static Delegate.Refusal refusal(String function) {
        return new Delegate.Refusal(
                "non-deterministic use of " + function + "() in an index, a CHECK constraint or a generated column");
    }

    void wrote(String table, long rowid) {
        Set<Long> rows = written.computeIfAbsent(table, any -> new TreeSet<>());
        if (rows.size() < MAX_ROWS) {
            rows.add(rowid);
        }
    }

    /** Comes after the statement. Returns why its command must be refused. */
    Optional<SQLException> check() throws SQLException {
        long calls = functions.callsWithNow();
        for (String table : calls == callsBefore ? Set.<String>of() : program.writtenTables) {
            for (Sql call : callsOf(table)) {
                evaluate("SELECT count(" + call.text() + ") FROM main." + Sql.quoted(table) + " NOT INDEXED"
                        + rowsOf(table));
                if (functions.callsWithNow() != calls) {
                    return Optional.of(refusal(call.at(0).name()));
                }
            }
        }
        return Optional.empty();
    }

    /* Without the condition around it, a call can fail for other reasons. */
    private void evaluate(String sql) throws SQLException {
        try {
            link.run(sql);
        } catch (SQLiteException e) {
            if (!CommandSession.isSameEverywhere(e)) {
                throw e;
            }
        }
    }

    private String rowsOf(String table) throws SQLException {
        Set<Long> rows = written.getOrDefault(table, Set.of());
        return Catalog.rowidOf(table, link)
                .filter(any -> rows.size() < MAX_ROWS)
                .map(rowid -> rows.stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(",", " WHERE " + rowid + " IN (", ")")))
                .orElse("");
    }

    /** Returns the calls of functions for dates in a table and its indexes, except in defaults. */
    private List<Sql> callsOf(String table) throws SQLException {
        List<Sql> calls = new ArrayList<>();
        for (String text : link.texts(
                "SELECT sql FROM sqlite_schema WHERE tbl_name = ? AND type IN ('table', 'index') AND sql NOTNULL",
                table)) {
            Sql sql = Sql.first(text);
            for (int i = 0; i < sql.tokens().size(); i++) {
                if (sql.at(i).is("DEFAULT") && sql.at(i + 1).is("(")) {
                    i = sql.closing(i + 1);
                } else if (LocalFunctions.OF_DATES.contains(sql.at(i).name())
                        && sql.at(i + 1).is("(")) {
                    calls.add(sql.part(i, sql.closing(i + 1)));
                }
            }
        }
        return calls;
    }
}

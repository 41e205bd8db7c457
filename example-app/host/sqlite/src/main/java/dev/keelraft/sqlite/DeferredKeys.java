package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Program.Effect;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Decides when a version that runs with foreign keys on defers them. That also switches RESTRICT off, and lets a DELETE
 * cascade that another key forbids. So unless the text asks for it, keys are deferred only for a statement that can run no
 * such action. Its result is then that of plain SQLite, whose keys are off until a text switches them on.
 */
final class DeferredKeys {
    private final Writer writer;
    private boolean hasSwitchedOn;
    private boolean hasAsked;
    private boolean hasBegun;
    private boolean hasWritten;
    private boolean areDeferred;

    /** Whether SQLite has forgotten a violation, as it does when it stops deferring. */
    private boolean needsFullCheck;

    DeferredKeys(Writer writer) {
        this.writer = writer;
    }

    /** Notes each statement before it runs. */
    void before(Sql sql) throws SQLException {
        if (sql.sets("foreign_keys")) {
            hasSwitchedOn = true;
        } else if (sql.sets("defer_foreign_keys")) {
            hasAsked = sql.switchesOn();
            hasWritten = false;
        } else if (sql.at(0).is("COMMIT") || sql.at(0).is("END")) {
            hasAsked = false;
            hasBegun = false;
            if (hasSwitchedOn) {
                check();
            }
        } else if (sql.at(0).is("BEGIN") || (sql.at(0).is("RELEASE") && !hasBegun)) {
            // Plain SQLite would have committed the statements that the pragma has covered so far.
            hasAsked &= sql.at(0).is("BEGIN") && !hasWritten;
            hasBegun = sql.at(0).is("BEGIN");
        } else if (sql.changesRows()) {
            hasWritten = true;
            defer(hasAsked || canWait(sql));
        }
    }

    private boolean canWait(Sql sql) throws SQLException {
        Program program = writer.statements.of(sql.text()).program;
        // Older versions of SQLite have a second count for the keys that the schema defers.
        if (program.has(Effect.DEFERS_KEYS)) {
            return false;
        }
        // Dumps fill their tables in any order.
        boolean onlyInserts = program.has(Effect.GENERATES_KEY) && !program.has(Effect.DELETES_ROWS);
        return onlyInserts || (!hasSwitchedOn && !hasAction(sql));
    }

    /* An action is a further program without the name of a trigger. SQLite omits RESTRICT while it defers. */
    private boolean hasAction(Sql sql) throws SQLException {
        defer(false);
        long changes = writer.changes();
        boolean hasAction = writer.link.rows("EXPLAIN " + sql.text()).stream()
                .skip(1)
                .anyMatch(step -> step.get(1).equals("Init")
                        && !String.valueOf(step.get(5)).startsWith("-- TRIGGER"));
        writer.restoreChanges(changes);
        return hasAction;
    }

    private void defer(boolean defers) throws SQLException {
        if (defers != areDeferred) {
            needsFullCheck |= areDeferred && isViolated();
            areDeferred = defers;
            writer.link.run("PRAGMA defer_foreign_keys = " + defers);
        }
    }

    private boolean isViolated() throws SQLException {
        long changes = writer.changes();
        boolean isViolated = writer.violatedKey().isPresent();
        writer.restoreChanges(changes);
        return isViolated;
    }

    /** Does what a commit would do: stops deferring, and throws if a key is violated. */
    void check() throws SQLException {
        defer(false);
        Optional<Exception> violation =
                needsFullCheck || isViolated() ? Migration.checkKeys(writer.link) : Optional.empty();
        needsFullCheck = false;
        if (violation.isPresent()) {
            throw new SQLException(violation.get().getMessage());
        }
    }
}

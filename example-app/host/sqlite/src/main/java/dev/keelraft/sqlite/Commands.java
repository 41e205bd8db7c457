package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Program.Effect;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the commands of one transaction, each in a savepoint. */
final class Commands {
    /** The user's code for one command. It runs twice only if it comes close to a limit. */
    record Command(Optional<Instant> time, SqliteStateMachine.Query<byte[]> work) {}

    private final Writer writer;
    private final Journal journal;
    private boolean isLastRowidClear;
    private boolean defersAllKeys;
    private boolean needsReload;
    private byte @Nullable [] result;

    Commands(Writer writer, Journal journal) {
        this.journal = journal;
        this.writer = writer;
    }

    /**
     * Runs a command. If it fails, takes its changes back, and returns a refusal.
     *
     * @throws SQLException if the store has failed
     */
    byte[] execute(Command command, Function<Exception, byte[]> refuse) throws SQLException {
        CommandSession session = runAndNote(command, false);
        if (session.budget().isUncertain()) {
            takeBack(session);
            writer.reloadSchema();
            session = runAndNote(command, true);
        }
        Optional<Exception> refusal = writer.refusalOf(session, () -> {
            repeatUncommitted();
            return run(command, writer.newSession(writer.limits, false));
        });
        if (refusal.isEmpty() && session.has(Effect.DEFERS_KEYS)) {
            refusal = writer.violatedKey();
        }
        if (refusal.isPresent()) {
            takeBack(session);
            return refuse.apply(refusal.get());
        }
        writer.link.step("RELEASE keel_command");
        journal.keep();
        return result == null ? new byte[0] : result;
    }

    private CommandSession runAndNote(Command command, boolean isExact) throws SQLException {
        journal.begin(command.time);
        CommandSession session = writer.newSession(writer.limits, isExact);
        session.useJournal(journal);
        return run(command, session);
    }

    private CommandSession run(Command command, CommandSession session) throws SQLException {
        if (needsReload) {
            writer.reloadSchema();
        }
        if (defersAllKeys) {
            writer.link.run("PRAGMA defer_foreign_keys = OFF");
        }
        writer.clearCounters(isLastRowidClear);
        writer.link.step("SAVEPOINT keel_command");
        writer.functions.useTime(command.time);

        result = session.run(command.work);
        isLastRowidClear = !session.has(Effect.SETS_LAST_ROWID);
        defersAllKeys = session.has(Effect.DEFERS_ALL_KEYS);
        needsReload = session.has(Effect.NEEDS_RELOAD);
        return session;
    }

    private void takeBack(CommandSession session) throws SQLException {
        if (writer.isInTransaction()) {
            writer.link.step("ROLLBACK TO keel_command");
            writer.link.step("RELEASE keel_command");
            session.rolledBack();
        } else {
            repeatUncommitted();
        }
    }

    private void repeatUncommitted() throws SQLException {
        writer.begin(true);
        isLastRowidClear = false;
        journal.replay(writer, command -> {
            Optional<Exception> refusal =
                    run(command, writer.newSession(Budget.Limits.NONE, true)).refusal();
            if (refusal.isPresent()) {
                throw new SQLException("the SQL of an earlier command cannot be repeated", refusal.get());
            }
            writer.link.step("RELEASE keel_command");
        });
    }

    /** Notes the end of the transaction. */
    void ended() throws SQLException {
        journal.clear();
        isLastRowidClear = false;
    }
}

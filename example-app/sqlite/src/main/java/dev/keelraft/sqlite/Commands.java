package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Program.Effect;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of one transaction, each in a savepoint. SQLite ends a runaway write by rolling back the whole
 * transaction, so this class keeps the earlier commands, and then runs them again.
 */
final class Commands {
    /** The user's code for one command, which can run more than once. */
    record Command(Optional<Instant> time, SqliteStateMachine.Query<byte[]> work) {}

    private final Writer writer;
    private final List<Command> uncommitted = new ArrayList<>();
    private boolean isLastRowidClear;
    private boolean defersAllKeys;
    private byte @Nullable [] result;

    Commands(Writer writer) {
        this.writer = writer;
    }

    /**
     * Runs a command. If it fails, takes its changes back, and returns a refusal.
     *
     * @throws SQLException if the store has failed
     */
    byte[] execute(Command command, Function<Exception, byte[]> refuse) throws SQLException {
        CommandSession session = run(command, writer.limits, false);
        if (session.budget().isUncertain()) {
            takeBack(session);
            writer.forgetSchema();
            session = run(command, writer.limits, true);
        }
        Optional<Exception> refusal = writer.refusalOf(session, () -> {
            repeatUncommitted();
            return run(command, writer.limits, false);
        });
        if (refusal.isEmpty() && session.has(Effect.DEFERS_KEYS)) {
            refusal = writer.violatedKey();
        }
        if (refusal.isPresent()) {
            takeBack(session);
            return refuse.apply(refusal.get());
        }
        writer.link.step("RELEASE keel_command");
        uncommitted.add(command);
        return result == null ? new byte[0] : result;
    }

    private CommandSession run(Command command, Budget.Limits limits, boolean isExact) throws SQLException {
        if (defersAllKeys) {
            writer.link.run("PRAGMA defer_foreign_keys = OFF");
        }
        writer.clearCounters(isLastRowidClear);
        writer.link.step("SAVEPOINT keel_command");
        writer.functions.useTime(command.time);
        CommandSession session = writer.newSession(limits, isExact);
        result = session.run(command.work);
        isLastRowidClear = !session.has(Effect.SETS_LAST_ROWID);
        defersAllKeys = session.has(Effect.DEFERS_ALL_KEYS);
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
        for (Command command : uncommitted) {
            Optional<Exception> refusal = run(command, Budget.Limits.NONE, true).refusal();
            if (refusal.isPresent()) {
                throw new SQLException(
                        "a command has failed at its second run, so it depends on more than the database",
                        refusal.get());
            }
            writer.link.step("RELEASE keel_command");
        }
    }

    void committed() {
        uncommitted.clear();
        isLastRowidClear = false;
    }
}

package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteException;
import org.sqlite.core.Codes;
import org.sqlite.core.DB;

/**
 * The SQL that the commands of the open transaction have executed. SQLite ends a runaway write by rolling back the whole
 * transaction. The journal then brings the earlier commands back without the user's code, which may have other effects.
 */
/* A command is its time, its calls, and END. No other process reads these bytes. */
final class Journal {
    /** Runs a command of the journal. */
    interface Runner {
        void run(Commands.Command command) throws SQLException;
    }

    private static final byte END = 0;
    private static final byte SAVEPOINT = 1;
    private static final byte PLAIN = 2;
    private static final byte PREPARED = 3;

    private static final List<String> METHODS = List.of(
            "executeUpdate", "executeQuery", "execute", "executeLargeUpdate", "executeBatch", "executeLargeBatch");

    private final Spool spool;
    private final DataOutputStream out;

    private int commands;
    private long endOfCommands;
    private long startOfCall;

    /** Whether the driver has executed nothing if it fails the present call with an error of its own. */
    private boolean checksFirst;

    Journal(Path beside) {
        spool = new Spool(beside);
        out = new DataOutputStream(spool);
    }

    /** Begins a command, in place of one that was not {@linkplain #keep kept}. */
    void begin(Optional<Instant> time) throws SQLException {
        spool.truncate(endOfCommands);
        try {
            Instant instant = time.orElse(Instant.EPOCH);
            out.writeBoolean(time.isPresent());
            out.writeLong(instant.getEpochSecond());
            out.writeInt(instant.getNano());
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Notes what {@link Session#runForSavepoint} has run, and returns the bytes of that note. */
    long savepoint(String sql) throws SQLException {
        beginCall(SAVEPOINT, sql);
        return spool.size() - startOfCall;
    }

    /** Notes a call of the driver before it runs, and returns the bytes of that note. {@link #ended} must follow. */
    long calls(Statement statement, String method, String sql, long changes) throws SQLException {
        checksFirst = statement instanceof Prepared && !method.endsWith("Batch");
        beginCall(statement instanceof Prepared ? PREPARED : PLAIN, sql);
        try {
            // It depends on when the command has closed its cursors.
            out.writeLong(changes);
            out.writeByte(METHODS.indexOf(method));
            if (statement instanceof Prepared prepared) {
                int columns = prepared.getParameterCount();
                out.writeInt(prepared.batchRows());
                for (int row = 0; row <= prepared.batchRows(); row++) {
                    for (int column = 0; column < columns; column++) {
                        Values.writeObject(prepared.parameter(row, column), out);
                    }
                }
            }
        } catch (IOException e) {
            throw failure(e);
        }
        return spool.size() - startOfCall;
    }

    private void beginCall(byte kind, String sql) throws SQLException {
        startOfCall = spool.size();
        try {
            out.writeByte(kind);
            Values.write(sql.getBytes(UTF_8), out);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Notes the end of a call. A failed one stays, because a batch or OR FAIL keeps its first rows. */
    void ended(@Nullable Exception thrown) throws SQLException {
        // An open cursor has prevented the statement, and a replay has none.
        boolean wasBlocked = thrown instanceof SQLException coded
                && (coded.getErrorCode() == Codes.SQLITE_LOCKED || coded.getErrorCode() == Codes.SQLITE_BUSY);
        if (wasBlocked || (thrown != null && checksFirst && !(thrown instanceof SQLiteException))) {
            spool.truncate(startOfCall);
        } else {
            write(thrown == null ? 1 : 0);
        }
    }

    /** Ends a command that has succeeded. */
    void keep() throws SQLException {
        write(END);
        endOfCommands = spool.size();
        commands++;
    }

    private void write(int value) throws SQLException {
        try {
            spool.write(value);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Runs all kept commands again. */
    void replay(Writer writer, Runner runner) throws SQLException {
        spool.truncate(endOfCommands);
        try (DataInputStream in = new DataInputStream(spool.read())) {
            for (int i = 0; i < commands; i++) {
                boolean hasTime = in.readBoolean();
                Instant time = Instant.ofEpochSecond(in.readLong(), in.readInt());
                runner.run(new Commands.Command(hasTime ? Optional.of(time) : Optional.empty(), db -> {
                    replayCalls(in, writer);
                    return new byte[0];
                }));
            }
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private static void replayCalls(DataInputStream in, Writer writer) throws SQLException {
        Session session = writer.session().orElseThrow();
        try {
            for (byte kind = in.readByte(); kind != END; kind = in.readByte()) {
                String sql = Values.text(in);
                if (kind == SAVEPOINT) {
                    session.runForSavepoint(sql);
                    session.rolledBack();
                    continue;
                }
                writer.restoreChanges(in.readLong());
                if (replayCall(kind, sql, in, session.connection()) != in.readBoolean()) {
                    throw new SQLException("a statement ends otherwise than at its first run: " + sql);
                }
            }
        } catch (IOException | ReflectiveOperationException e) {
            throw failure(e);
        }
    }

    /** Returns whether the call succeeds. A statement with RETURNING writes all rows in its first step. */
    private static boolean replayCall(byte kind, String sql, DataInputStream in, Connection db)
            throws IOException, SQLException, ReflectiveOperationException {
        String method = METHODS.get(in.readByte());
        try (Statement statement = kind == PLAIN ? db.createStatement() : db.prepareStatement(sql)) {
            if (statement instanceof PreparedStatement prepared) {
                for (int batchRows = in.readInt(); batchRows > 0; batchRows--) {
                    readParameters(in, prepared);
                    prepared.addBatch();
                }
                readParameters(in, prepared);
                PreparedStatement.class.getMethod(method).invoke(prepared);
            } else {
                Statement.class.getMethod(method, String.class).invoke(statement, sql);
            }
            return true;
        } catch (InvocationTargetException e) {
            return false;
        }
    }

    private static void readParameters(DataInputStream in, PreparedStatement statement)
            throws IOException, SQLException {
        int columns = statement.getParameterMetaData().getParameterCount();
        for (int column = 1; column <= columns; column++) {
            statement.setObject(column, Values.readObject(in));
        }
    }

    /** Forgets all commands, when their transaction has ended. */
    void clear() throws SQLException {
        commands = 0;
        endOfCommands = 0;
        try {
            spool.clear();
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /* With this code, the failure stops the member even if the command catches it. */
    private static SQLException failure(Exception cause) {
        return DB.newSQLException(Codes.SQLITE_IOERR, "the journal of the transaction has failed: " + cause);
    }
}

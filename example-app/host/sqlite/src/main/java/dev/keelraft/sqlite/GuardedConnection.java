package dev.keelraft.sqlite;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.sql.Savepoint;
import org.jspecify.annotations.Nullable;

/**
 * The connection that the user gets. It looks like one from a pool, with auto-commit. A transaction on it is a savepoint
 * inside the command, so the wrappers of jOOQ, JDBI and Spring work.
 */
final class GuardedConnection extends Guarded {
    private static final String TRANSACTION = "keel_transaction";

    /* The driver would number savepoints for as long as the connection lasts, which differs between members. */
    private record Point(int id, String name) implements Savepoint {
        @Override
        public int getSavepointId() {
            return id;
        }

        @Override
        public String getSavepointName() {
            return name;
        }
    }

    private int savepoints;

    GuardedConnection(Session session) {
        super(session, session.link.connection, null);
    }

    @Override
    @Nullable
    Object call(Method method, Object[] arguments) throws SQLException {
        switch (method.getName()) {
            case "prepareStatement" -> {
                return GuardedStatement.prepared(session, (String) arguments[0]).proxy();
            }
            case "createStatement" -> {
                return GuardedStatement.plain(session).proxy();
            }
            case "getAutoCommit" -> {
                return !session.isInTransaction;
            }
            case "setSavepoint" -> {
                Point point = new Point(
                        ++savepoints, arguments.length > 0 ? (String) arguments[0] : "savepoint " + savepoints);
                session.runForSavepoint("SAVEPOINT " + nameOf(point));
                return point;
            }
            case "releaseSavepoint" -> session.runForSavepoint("RELEASE " + nameOf(arguments[0]));
            case "setAutoCommit" -> switchTo(!(boolean) arguments[0]);
            case "commit" -> {
                boolean was = session.isInTransaction;
                switchTo(false);
                switchTo(was);
            }
            case "rollback" -> rollBack(arguments);
            case "close", "abort", "setReadOnly", "setTransactionIsolation", "setTypeMap" -> {}
            default -> {
                return forward(method, arguments, null);
            }
        }
        return null;
    }

    private void switchTo(boolean inTransaction) throws SQLException {
        if (inTransaction != session.isInTransaction) {
            session.runForSavepoint((inTransaction ? "SAVEPOINT " : "RELEASE ") + TRANSACTION);
            session.isInTransaction = inTransaction;
            session.hasUncommitted = false;
        }
    }

    private void rollBack(Object[] arguments) throws SQLException {
        if (arguments.length == 0 && !session.isInTransaction) {
            throw new SQLException(
                    "rollback needs setAutoCommit(false) first. To roll a whole command back, throw an exception");
        }
        session.runForSavepoint("ROLLBACK TO " + (arguments.length == 0 ? TRANSACTION : nameOf(arguments[0])));
        session.rolledBack();
        session.hasUncommitted &= arguments.length > 0;
    }

    private static String nameOf(Object savepoint) throws SQLException {
        String name = ((Savepoint) savepoint).getSavepointName();
        Judge.checkReserved(name);
        return Sql.quoted(name);
    }
}

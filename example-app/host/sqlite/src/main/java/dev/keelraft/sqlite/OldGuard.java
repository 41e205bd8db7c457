package dev.keelraft.sqlite;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stands between one of the {@link OldCommands} and the connection.
 * It applies the {@link OldRules}, closes the statements, and sees
 * each failure of SQLite, even if the user's code catches it.
 */
final class OldGuard {
    /** A failure of SQLite that other members need not have. It may have rolled the whole transaction back. */
    static final class StoreFailure extends SQLException {
        private static final long serialVersionUID = 1;

        StoreFailure(SQLException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /**
     * The result codes that depend only on the SQL and the data: none (the driver's), ERROR, LOCKED (by an open result
     * of this connection), TOOBIG, CONSTRAINT, MISMATCH, RANGE, DONE.
     */
    private static final Set<Integer> SAME_EVERYWHERE = Set.of(0, 1, 6, 18, 19, 20, 25, 101);

    /** The driver reports the failure of a batch without its code. */
    private static final Pattern BATCH_OF_STORE =
            Pattern.compile("batch entry \\d+: \\[SQLITE_(?!ERROR|LOCKED|TOOBIG|CONSTRAINT|MISMATCH|RANGE)");

    private static final int BUSY = 5;

    private static final Set<String> REFUSED =
            Set.of("commit", "abort", "setAutoCommit", "setReadOnly", "setTransactionIsolation", "unwrap");
    private static final Set<String> WITH_SQL =
            Set.of("prepareStatement", "execute", "executeQuery", "executeUpdate", "executeLargeUpdate", "addBatch");

    private final Connection connection;

    private final List<Statement> statements = new ArrayList<>();
    private @Nullable StoreFailure failure;
    private boolean hasEnded;

    OldGuard(Connection real) {

        this.connection = wrap(Connection.class, real);
    }

    Connection connection() {
        return connection;
    }

    private <T> T wrap(Class<T> type, Object real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> call(real, method, arguments)));
    }

    private @Nullable Object call(Object real, Method method, Object @Nullable [] arguments) throws Throwable {
        String name = method.getName();
        if (method.getDeclaringClass() == Object.class) {
            return method.invoke(real, arguments);
        }
        if (name.equals("close") && (real instanceof Connection || hasEnded)) {
            return null;
        }
        if (failure != null && !name.equals("close")) {
            throw new SQLException("SQLite has failed", failure);
        }
        if (hasEnded) {
            throw new SQLException("the connection is valid only during its command or query");
        }
        if (REFUSED.contains(name) || (name.equals("rollback") && arguments == null)) {
            throw new SQLException(
                    name
                            + " is not allowed: keel-sqlite manages the transaction. To roll a command back, throw an exception");
        }
        if (arguments != null && arguments[0] instanceof String sql && WITH_SQL.contains(name)) {
            OldRules.check(sql);
        }
        try {
            return guarded(method.invoke(real, arguments), method.getReturnType());
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof SQLException thrown && isOfStore(thrown)) {
                failure = new StoreFailure(thrown);
            }
            throw Objects.requireNonNullElse(e.getCause(), e);
        }
    }

    private boolean isOfStore(SQLException thrown) {
        if (thrown.getCause() instanceof SQLException cause) {
            return isOfStore(cause);
        }
        int code = thrown.getErrorCode() & 0xff;
        String text = String.valueOf(thrown.getMessage());

        return code == BUSY
                ? !text.contains("SQL statements in progress")
                : !SAME_EVERYWHERE.contains(code)
                        || BATCH_OF_STORE.matcher(text).lookingAt();
    }

    private @Nullable Object guarded(@Nullable Object result, Class<?> type) {
        if (result == null || !type.isInterface()) {
            return result;
        }
        if (result instanceof Statement statement) {
            statements.add(statement);
        }
        if (result instanceof Connection) {
            return connection;
        }
        return result instanceof Statement || result instanceof ResultSet || result instanceof DatabaseMetaData
                ? wrap(type, result)
                : result;
    }

    /** Closes the statements. An open one would keep its savepoint from being released. */
    void end() throws StoreFailure {
        hasEnded = true;
        for (Statement statement : statements) {
            try {
                statement.close();
            } catch (SQLException e) {
                // The driver repeats the last failure of the statement.
                failure = failure == null && isOfStore(e) ? new StoreFailure(e) : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}

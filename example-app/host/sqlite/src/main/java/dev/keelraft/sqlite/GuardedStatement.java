package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Method;
import java.sql.BatchUpdateException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.sqlite.core.CoreResultSet;

/** A statement that the user gets. The driver's statement may come from a cache, and must behave like a new one. */
final class GuardedStatement extends Guarded implements Session.Resource {

    private final Statement real;

    /** Where a prepared statement comes from; null for a plain one. */
    private final Statements.@Nullable Judged source;

    private final List<String> batch = new ArrayList<>(0);
    private @Nullable Statement proxy;

    /** What runs, or has run last. */
    private @Nullable Program program;

    private boolean isClosed;
    private boolean isReusable = true;
    private boolean mayHaveRows;

    private long updateCount = -1;
    private int timeoutSeconds;
    private long deadlineNanos;
    private volatile boolean isCancelled;

    /** The generated key, once a later statement has needed {@code last_insert_rowid()} for itself. */
    Optional<Long> key = Optional.empty();

    private GuardedStatement(Session session, Statement real, Statements.@Nullable Judged source) {
        super(session, real, null);
        this.real = real;
        this.source = source;
        session.opened(this);
    }

    static GuardedStatement prepared(Session session, String text) throws SQLException {
        Statements.Judged judged = session.statements.of(text);
        return new GuardedStatement(session, judged.take(), judged);
    }

    static GuardedStatement plain(Session session) throws SQLException {
        return new GuardedStatement(session, session.link.connection.createStatement(), null);
    }

    Statement proxy() {
        proxy = proxy != null ? proxy : source == null ? as(Statement.class) : as(PreparedStatement.class);
        return proxy;
    }

    Program program() {
        return requireNonNull(program);
    }

    /** Returns whether the user's timeout or {@code cancel} ends this statement. Only queries heed that. */
    boolean isOver() {
        return isCancelled || (timeoutSeconds > 0 && System.nanoTime() - deadlineNanos > 0);
    }

    @Override
    boolean isClosed() {
        return isClosed;
    }

    /* Another thread may cancel, and must touch nothing else. */
    @Override
    public @Nullable Object invoke(Object self, Method method, Object @Nullable [] arguments) throws Throwable {
        if (method.getName().equals("cancel")) {
            isCancelled = true;
            return null;
        }
        return super.invoke(self, method, arguments);
    }

    @Override
    @Nullable
    Object call(Method method, Object[] arguments) throws SQLException {
        String name = method.getName();
        if (name.startsWith("set") && arguments.length > 1) {

            return forward(method, arguments, this);
        }
        // The driver refuses a text for a prepared statement, and any call after most errors.
        if (name.startsWith("execute")
                && real instanceof Prepared prepared
                && (arguments.length > 0 || Link.isFinalized(prepared))) {
            return forward(method, arguments, this);
        }
        if (name.startsWith("execute")) {
            Object result = source == null ? executeText(method, arguments) : execute(source, method, arguments);
            if (name.endsWith("Batch")) {
                // Libraries would give the key of the last row to the first one.
                session.dropKey(this);
            }
            return result;
        }
        switch (name) {
            case "close" -> close();
            case "setQueryTimeout" -> timeoutSeconds = (int) arguments[0];
            case "addBatch", "clearBatch" -> changeBatch(method, arguments);
            default -> {
                return get(method, arguments);
            }
        }
        return null;
    }

    private @Nullable Object get(Method method, Object[] arguments) throws SQLException {
        return switch (method.getName()) {
            case "getQueryTimeout" -> timeoutSeconds;
            case "getUpdateCount" -> (int) updateCount;
            case "getLargeUpdateCount" -> updateCount;
            case "getGeneratedKeys" -> generatedKeys();
            case "getResultSet" -> mayHaveRows ? forward(method, arguments, this) : null;
            case "getMoreResults" -> {
                updateCount = -1;
                yield forward(method, arguments, this);
            }
            case "getMetaData" -> {
                ((Prepared) real).describeColumns();
                yield forward(method, arguments, this);
            }
            default -> {
                isReusable &=
                        !method.getName().startsWith("set") && !method.getName().equals("closeOnCompletion");
                yield forward(method, arguments, this);
            }
        };
    }

    private ResultSet generatedKeys() throws SQLException {
        Optional<Long> generated = session.keyOf(this);
        PreparedStatement select =
                session.connection().prepareStatement("SELECT ?1 AS \"last_insert_rowid()\" WHERE ?1 NOTNULL");
        select.setObject(1, generated.orElse(null));
        return select.executeQuery();
    }

    private void changeBatch(Method method, Object[] arguments) throws SQLException {
        if (source != null) {
            isReusable = false;
            forward(method, arguments, this);
        } else if (arguments.length > 0) {
            batch.add((String) arguments[0]);
        } else {
            batch.clear();
        }
    }

    /* Each statement of a text is judged against the schema that the earlier ones have left. */
    private @Nullable Object executeText(Method method, Object[] arguments) throws SQLException {
        if (arguments.length == 0) {
            long[] counts = executeBatch();
            return method.getReturnType() == long[].class
                    ? counts
                    : LongStream.of(counts).mapToInt(count -> (int) count).toArray();
        }
        String text = (String) arguments[0];
        if (!method.getName().endsWith("Update")) {
            Statements.Judged judged = session.statements.of(text);
            arguments[0] = judged.executable();
            return execute(judged, method, arguments);
        }
        long count = 0;
        for (Sql sql : Sql.all(text)) {
            session.check();
            count += (long) requireNonNull(run(
                    session.statements.of(sql.text()),
                    "executeLargeUpdate",
                    () -> real.executeLargeUpdate(sql.text())));
        }
        updateCount = count;
        return method.getReturnType() == long.class ? (Object) count : (Object) (int) count;
    }

    /* The driver would report a failure without its code. */
    private long[] executeBatch() throws SQLException {
        List<String> texts = List.copyOf(batch);
        batch.clear();
        long[] counts = new long[texts.size()];
        for (int i = 0; i < counts.length; i++) {
            try (PreparedStatement one = session.connection().prepareStatement(texts.get(i))) {
                counts[i] = one.executeLargeUpdate();
            } catch (SQLException e) {
                throw new BatchUpdateException(
                        "batch entry " + i + ": " + e.getMessage(), null, e.getErrorCode(), counts, e);
            }
        }
        return counts;
    }

    private @Nullable Object execute(Statements.Judged judged, Method method, Object[] arguments) throws SQLException {
        Object result = run(judged, method.getName(), () -> forward(method, arguments, this));
        if (result instanceof Number count) {
            updateCount = count.longValue();
        } else if (Objects.equals(result, false)) {
            updateCount = real.getLargeUpdateCount();
        } else {
            mayHaveRows = result instanceof Boolean || result instanceof ResultSet;
        }
        return result;
    }

    private @Nullable Object run(Statements.Judged judged, String method, Session.Execution execution)
            throws SQLException {
        program = (judged.isValid() ? judged : session.statements.of(judged.text)).program;
        updateCount = -1;
        deadlineNanos = timeoutSeconds > 0 ? System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds) : 0;
        session.starts(this);
        boolean hasSucceeded = false;
        try {
            Object result = session.execute(real, method, judged.text, execution);
            hasSucceeded = true;
            if (program().has(Program.Effect.CHANGES_ROWS)) {
                session.link.closeKeysOf(real);
            }
            return result;
        } finally {
            session.finished(this, hasSucceeded);
        }
    }

    @Override
    public void close() throws SQLException {
        isClosed = true;
        session.closed(this);
        if (source != null && isReusable && real instanceof Prepared prepared && !Link.isFinalized(prepared)) {
            if (prepared.hasColumns()) {
                // The driver resets the statement only if the user has asked for its result.
                ((CoreResultSet) prepared.getMetaData()).open = true;
                ((CoreResultSet) prepared.getMetaData()).close();
            }
            prepared.clearParameters();
            if (source.keeps(prepared)) {
                return;
            }
        }
        real.close();
    }
}

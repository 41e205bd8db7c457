package dev.keelraft.sqlite;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.DatabaseMetaData;
import java.sql.ParameterMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.Temporal;
import java.util.Calendar;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.Locale;
import java.util.Set;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;
import org.sqlite.core.Codes;

/** Stands between the user and an object of the driver. This class is for results and metadata. */
class Guarded implements InvocationHandler {
    private static final Object[] NO_ARGUMENTS = {};

    /** The driver has one object for a result and its metadata, and one for a statement and its parameters. */
    private static final Set<Class<?>> WRAPPED =
            Set.of(ResultSet.class, ResultSetMetaData.class, ParameterMetaData.class, DatabaseMetaData.class);

    final Session session;

    private final Object real;

    /** The statement that this object comes from, if any. */
    private final @Nullable GuardedStatement origin;

    Guarded(Session session, Object real, @Nullable GuardedStatement origin) {
        this.session = session;
        this.real = real;
        this.origin = origin;
    }

    final <T> T as(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(Guarded.class.getClassLoader(), new Class<?>[] {type}, this));
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] given) throws Throwable {
        Object[] arguments = given == null ? NO_ARGUMENTS : given;
        String name = method.getName();
        if (method.getDeclaringClass() == Object.class) {
            return switch (name) {
                case "equals" -> proxy == arguments[0];
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "keel-sqlite " + proxy.getClass().getInterfaces()[0].getSimpleName();
            };
        }
        if (session.hasEnded() || isClosed()) {
            return switch (name) {
                case "close" -> null;
                case "isClosed" -> true;
                default ->
                    throw new SQLException(
                            session.hasEnded()
                                    ? "the connection is valid only during its command or query"
                                    : "the statement is closed");
            };
        }
        if (!name.equals("close")) {
            session.check();
        }
        try {
            return switch (name) {
                case "isWrapperFor" -> ((Class<?>) arguments[0]).isInstance(proxy);
                case "unwrap" -> unwrap(proxy, (Class<?>) arguments[0]);
                case "getConnection" -> session.connection();
                default -> call(method, arguments);
            };
        } catch (SQLException e) {
            session.failed(e);
            session.check();
            throw e;
        }
    }

    private static Object unwrap(Object proxy, Class<?> type) throws SQLException {
        if (!type.isInstance(proxy)) {
            throw new SQLException("unwrap is not allowed: keel-sqlite must see each statement");
        }
        return proxy;
    }

    /* The driver's object may serve another statement by now. */
    boolean isClosed() {
        return origin != null && origin.isClosed();
    }

    @Nullable
    Object call(Method method, Object[] arguments) throws SQLException {
        if (method.getName().equals("getStatement")) {
            return origin == null ? null : origin.proxy();
        }
        if (real instanceof DatabaseMetaData && method.getName().equals("getURL")) {
            return "jdbc:sqlite:";
        }
        if (method.getName().equals("next") && origin != null) {
            session.continues(origin);
        }
        if (session.isReplicated() && copiesValue(method) && real instanceof ResultSet row && !row.isClosed()) {
            int column = arguments[0] instanceof Integer number ? number : row.findColumn((String) arguments[0]);
            boolean wantsText = method.getName().equals("getString")
                    || (method.getName().equals("getObject")
                            && arguments.length == 1
                            && Cells.type(row, column) == Codes.SQLITE_TEXT);
            String text = wantsText ? Cells.text(row, column) : null;
            if (text != null) {
                return text;
            }
            session.reads(row, column);
        }
        Object result = forward(method, arguments, origin);
        if (session.isReplicated() && (result instanceof Date || result instanceof Temporal)) {
            checkZone((ResultSet) real, arguments, result);
            return result instanceof Temporal local ? withoutZone((ResultSet) real, arguments[0], local) : result;
        }
        if (real instanceof DatabaseMetaData && result instanceof ResultSet) {
            session.opened(((ResultSet) ((Guarded) Proxy.getInvocationHandler(result)).real)::close);
        }
        return result;
    }

    private static boolean copiesValue(Method method) {
        return !method.getReturnType().isPrimitive()
                && method.getDeclaringClass() == ResultSet.class
                && method.getParameterCount() > 0;
    }

    /* The driver uses the zone of the JVM, except from milliseconds to a Date, and from a text to a local time. */
    private static void checkZone(ResultSet row, Object[] arguments, Object result) throws SQLException {
        Object column = arguments[0];
        Object value = column instanceof String label ? row.getObject(label) : row.getObject((int) column);
        boolean isSame = value instanceof String
                ? result instanceof Temporal || arguments[arguments.length - 1] instanceof Calendar
                : result instanceof Date && (value instanceof Long || value instanceof Integer);
        if (!isSame) {
            throw new SQLException("the time in column " + column + " would differ between members in different zones:"
                    + " use getString or getLong, or pass a Calendar for a text");
        }
    }

    /* The driver parses a local time in the zone of the JVM, which moves one that the clocks have skipped there. */
    private static Temporal withoutZone(ResultSet row, Object column, Temporal parsed) {
        Calendar utc = new GregorianCalendar(TimeZone.getTimeZone("UTC"), Locale.ROOT);
        try {
            utc.setTime(
                    column instanceof String label
                            ? row.getTimestamp(label, utc)
                            : row.getTimestamp((int) column, utc));
        } catch (SQLException otherFormat) {
            // The driver has parsed it as ISO 8601, without a zone.
            return parsed;
        }
        LocalDate date = LocalDate.of(utc.get(Calendar.YEAR), utc.get(Calendar.MONTH) + 1, utc.get(Calendar.DATE));
        LocalTime time = LocalTime.ofInstant(utc.toInstant(), ZoneOffset.UTC);
        return parsed instanceof LocalDate ? date : parsed instanceof LocalTime ? time.withNano(0) : date.atTime(time);
    }

    /** Calls the driver. */
    final @Nullable Object forward(Method method, Object[] arguments, @Nullable GuardedStatement statement)
            throws SQLException {
        try {
            Object result = method.invoke(real, arguments);
            Class<?> type = method.getReturnType();
            return result != null && type.isInterface() && WRAPPED.contains(type)
                    ? new Guarded(session, result, statement).as(type)
                    : result;
        } catch (ReflectiveOperationException e) {
            session.checkMessage();
            if (e.getCause() instanceof SQLException thrown) {
                throw thrown;
            } else if (e.getCause() instanceof Error thrown) {
                throw thrown;
            }
            throw e.getCause() instanceof RuntimeException thrown ? thrown : new IllegalStateException(e);
        }
    }
}

package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNullElse;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/** Replaces a function of SQLite: checks or changes the arguments, and calls the original on another connection. */
final class Delegate extends Function {

    /** Looks at the arguments: nulls, longs, doubles and texts. */
    interface Filter {
        void apply(List<@Nullable Object> arguments) throws Refusal;
    }

    /** Fails the statement that has called a function. */
    static final class Refusal extends SQLException {
        private static final long serialVersionUID = 1;

        Refusal(String reason) {
            super(reason);
        }

        /* The driver makes this the message of the statement. */
        @Override
        @SuppressWarnings("OverrideThrowableToString")
        public String toString() {
            return String.valueOf(getMessage());
        }
    }

    private final Link link;
    private final String name;
    private final boolean isBounded;
    private final Filter filter;

    private Delegate(Link link, String name, boolean isBounded, Filter filter) {
        this.isBounded = isBounded;
        this.link = link;
        this.name = name;
        this.filter = filter;
    }

    /** Replaces a function with so many arguments; -1 stands for any number. */
    static void create(Link link, String name, int count, int flags, boolean isBounded, Filter filter)
            throws SQLException {
        create(link.connection, name, new Delegate(link, name, isBounded, filter), count, flags);
    }

    @Override
    protected void xFunc() throws SQLException {
        try {
            call();
        } catch (VirtualMachineError e) {
            link.hasFailedFunction = true;
            throw e;
        }
    }

    private void call() throws SQLException {
        List<@Nullable Object> arguments = new ArrayList<>();
        for (int i = 0; i < args(); i++) {
            arguments.add(argument(i));
        }
        filter.apply(arguments);
        PreparedStatement select = link.plain()
                .kept("SELECT " + name + "(" + String.join(",", Collections.nCopies(arguments.size(), "?")) + ")");
        for (int i = 0; i < arguments.size(); i++) {
            select.setObject(i + 1, arguments.get(i));
        }
        try (ResultSet row = select.executeQuery()) {
            Object value = row.next() ? row.getObject(1) : null;
            if (value instanceof Double real) {
                result(real);
            } else if (value instanceof Number integer) {
                result(integer.longValue());
            } else if (value instanceof String text) {
                result(text);
            }
        }
    }

    private @Nullable Object argument(int position) throws SQLException {
        return switch (value_type(position)) {
            case Codes.SQLITE_NULL -> null;
            case Codes.SQLITE_INTEGER -> value_long(position);
            case Codes.SQLITE_FLOAT -> value_double(position);
            default -> {
                if (isBounded) {
                    Cells.checkArgument(link.connection.getDatabase(), this, position);
                }
                yield requireNonNullElse(value_text(position), "");
            }
        };
    }
}

package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNullElse;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * Replaces the functions of SQLite whose results would differ between members. Those for dates get the time of the
 * entry, and the others fail. That holds wherever they are called: in defaults, triggers and views too.
 */
final class LocalFunctions implements AutoCloseable {
    private static final List<String> OF_DATES =
            List.of("date", "time", "datetime", "julianday", "unixepoch", "strftime");

    /** With the number of their arguments. */
    private static final List<String> REFUSED = List.of(
            "random/0",
            "randomblob/1",
            "total_changes/0",
            "sqlite_version/0",
            "sqlite_source_id/0",
            "fts5_source_id/0",
            "sqlite_compileoption_get/1",
            "sqlite_compileoption_used/1",
            "fts3_tokenizer/1",
            "fts3_tokenizer/2");

    /** A program shows the number of arguments only for a function that is declared with it. */
    private static final int MAX_DECLARED_ARGUMENTS = 3;

    private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private final Runnable called;

    /** A connection that still has SQLite's own functions; null until one is needed. */
    private @Nullable Link original;

    private Optional<Instant> time = Optional.empty();
    private boolean hasUsedTime;
    private Program program = new Program();
    private boolean isNowInData;

    /** The action runs at each call that costs far more than a step of SQLite. */
    LocalFunctions(Link link, Runnable called) throws SQLException {
        this.called = called;
        for (String name : OF_DATES) {
            for (int count = -1; count <= MAX_DECLARED_ARGUMENTS; count++) {
                Function.create(link.connection, name, new OfDate(name, count), count, Function.FLAG_DETERMINISTIC);
            }
        }
        Function.create(link.connection, "timediff", new OfDate("timediff", 2), 2, Function.FLAG_DETERMINISTIC);
        Function.create(link.connection, "current_date", new Current(0, 10), 0, 0);
        Function.create(link.connection, "current_time", new Current(11, 19), 0, 0);
        Function.create(link.connection, "current_timestamp", new Current(0, 19), 0, 0);
        for (String refused : REFUSED) {
            String[] parts = refused.split("/", -1);
            Function.create(link.connection, parts[0], new Refused(parts[0]), Integer.parseInt(parts[1]), 0);
        }
    }

    void useTime(Optional<Instant> next) {
        time = next;
    }

    boolean hasUsedTime() {
        return hasUsedTime;
    }

    /** Notes the statement that runs next, and whether one of its parameters {@linkplain #meansNow means now}. */
    void runs(Program next, boolean hasNowParameter) {
        program = next;
        isNowInData = hasNowParameter;
    }

    /** Returns whether SQLite reads the clock for a time value. */
    static boolean meansNow(@Nullable Object value) {
        return is("now", value) || is("subsec", value) || is("subsecond", value);
    }

    /* For SQLite, a text ends at its first zero. */
    private static boolean is(String word, @Nullable Object value) {
        return value instanceof String text
                && text.regionMatches(true, 0, word, 0, word.length())
                && (text.length() == word.length() || text.charAt(word.length()) == 0);
    }

    private String now() throws Refusal {
        hasUsedTime = true;
        return FORMAT.format(time.orElseThrow(() -> new Refusal("the entry has no time: all members need release 0.5.0,"
                + " without holdBackNewFormats. Without a host, call useTime")));
    }

    @Override
    public void close() throws SQLException {
        if (original != null) {
            original.close();
        }
    }

    private static final class Refusal extends SQLException {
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

    private static final class Refused extends Function {
        private final String name;

        Refused(String name) {
            this.name = name;
        }

        @Override
        protected void xFunc() throws SQLException {
            throw new Refusal(name + " would differ between the members: put the value into the command");
        }
    }

    private final class Current extends Function {
        private final int from;
        private final int to;

        Current(int from, int to) {
            this.from = from;
            this.to = to;
        }

        @Override
        protected void xFunc() throws SQLException {
            called.run();
            result(now().substring(from, to));
        }
    }

    /** Puts the time into the arguments, and calls <a href="https://sqlite.org/lang_datefunc.html">SQLite's function</a>. */
    private final class OfDate extends Function {
        private final String name;
        private final String call;

        OfDate(String name, int count) {
            this.name = name;
            this.call = name + "(" + count + ")";
        }

        @Override
        protected void xFunc() throws SQLException {
            called.run();
            List<@Nullable Object> arguments = new ArrayList<>();
            for (int i = 0; i < args(); i++) {
                arguments.add(argument(i));
            }
            if (name.equals("timediff")) {
                replaceNow(arguments, 0);
                replaceNow(arguments, 1);
            } else {
                replaceClock(arguments, name.equals("strftime") ? 1 : 0);
            }
            evaluate(arguments);
        }

        private @Nullable Object argument(int position) throws SQLException {
            return switch (value_type(position)) {
                case Codes.SQLITE_NULL -> null;
                case Codes.SQLITE_INTEGER -> value_long(position);
                case Codes.SQLITE_FLOAT -> value_double(position);
                default -> requireNonNullElse(value_text(position), "");
            };
        }

        private void replaceClock(List<@Nullable Object> arguments, int value) throws Refusal {
            if (arguments.size() < value) {
                return;
            }
            if (arguments.size() == value) {
                arguments.add("now");
            }
            boolean isNow = meansNow(arguments.get(value));
            for (int i = value + 1; i < arguments.size(); i++) {
                // The present time is in UTC already.
                if (is("localtime", arguments.get(i)) || (is("utc", arguments.get(i)) && !(isNow && i == value + 1))) {
                    throw new Refusal("the modifier '" + arguments.get(i) + "' would differ between the members:"
                            + " store UTC, and convert it in a query");
                }
            }
            if (isNow && !is("now", arguments.get(value))) {
                arguments.add("subsec");
            }
            replaceNow(arguments, value);
        }

        /* SQLite refuses the clock where a result is stored. The driver does not say where a call comes from. */
        private void replaceNow(List<@Nullable Object> arguments, int position) throws Refusal {
            if (!meansNow(arguments.get(position))) {
                return;
            }
            if (program.pureCalls.contains(call) && (isNowInData || !program.otherCalls.contains(call))) {
                throw new Refusal("non-deterministic use of " + name
                        + "() in an index, a CHECK constraint or a generated column");
            }
            arguments.set(position, now());
        }

        private void evaluate(List<@Nullable Object> arguments) throws SQLException {
            original = original == null ? Link.inMemory() : original;
            PreparedStatement select = original.kept(
                    "SELECT " + name + "(" + String.join(",", Collections.nCopies(arguments.size(), "?")) + ")");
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
    }
}

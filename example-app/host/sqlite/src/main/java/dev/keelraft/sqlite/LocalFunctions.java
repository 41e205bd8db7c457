package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Delegate.Refusal;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/**
 * Replaces the functions of SQLite whose results would differ between members. Those for
 * <a href="https://sqlite.org/lang_datefunc.html">dates</a> get the time of the entry, and the others fail. That holds
 * wherever they are called: in defaults, triggers and views too.
 */
final class LocalFunctions {
    static final List<String> OF_DATES =
            List.of("date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff");

    /** With the number of their arguments. */
    private static final List<String> REFUSED = List.of(
            "random/0",
            "randomblob/1",
            "total_changes/0",
            "sqlite_version/0",
            "sqlite_source_id/0",
            "sqlite_compileoption_get/1",
            "sqlite_compileoption_used/1");

    private static final DateTimeFormatter FORMAT = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private Optional<Instant> time = Optional.empty();
    private String formatted = "";
    private boolean hasUsedTime;
    private Program program = new Program();
    private long callsWithNow;

    /** The action runs at each call that costs far more than a step of SQLite. */
    LocalFunctions(Link link, boolean boundsValues, Runnable called) throws SQLException {
        for (String name : OF_DATES) {
            Delegate.create(
                    link,
                    name,
                    name.equals("timediff") ? 2 : -1,
                    Function.FLAG_DETERMINISTIC,
                    boundsValues,
                    arguments -> {
                        called.run();
                        replaceClock(name, arguments);
                    });
        }
        // With the flag, SQLite would allow these in an index, and other connections could not read the schema.
        Function.create(link.connection, "current_date", new Current(0, 10), 0, 0);
        Function.create(link.connection, "current_time", new Current(11, 19), 0, 0);
        Function.create(link.connection, "current_timestamp", new Current(0, 19), 0, 0);
        for (String refused : REFUSED) {
            String[] parts = refused.split("/", -1);
            Delegate.create(link, parts[0], Integer.parseInt(parts[1]), 0, boundsValues, arguments -> {
                throw new Refusal(parts[0] + " would differ between the members: put the value into the command");
            });
        }
    }

    void useTime(Optional<Instant> next) {
        formatted = next.equals(time) ? formatted : "";
        time = next;
    }

    boolean hasUsedTime() {
        return hasUsedTime;
    }

    /** Returns how often a function for dates has got the time. */
    long callsWithNow() {
        return callsWithNow;
    }

    /** Notes the statement that runs next. */
    void runs(Program next) {
        program = next;
    }

    private void replaceClock(String name, List<@Nullable Object> arguments) throws Refusal {
        if (name.equals("timediff")) {
            replaceNow(name, arguments, 0);
            replaceNow(name, arguments, 1);
            return;
        }
        int value = name.equals("strftime") ? 1 : 0;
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
        replaceNow(name, arguments, value);
    }

    private void replaceNow(String name, List<@Nullable Object> arguments, int position) throws Refusal {
        if (meansNow(arguments.get(position))) {
            if (program.pureCalls.contains(name) && !program.otherCalls.contains(name)) {
                throw StoredDates.refusal(name);
            }
            callsWithNow++;
            arguments.set(position, now());
        }
    }

    private static boolean meansNow(@Nullable Object value) {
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
        if (formatted.isEmpty()) {
            formatted = FORMAT.format(
                    time.orElseThrow(() -> new Refusal("the entry has no time before format 5: run all members"
                            + " without holdBackNewFormats. Without a host, call useTime")));
        }
        return formatted;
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
            result(now().substring(from, to));
        }
    }
}

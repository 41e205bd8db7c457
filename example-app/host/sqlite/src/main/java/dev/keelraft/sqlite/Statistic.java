package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * Replaces the driver's mode, median or a quartile, whose native code recurses once for each rising value. The driver
 * clones this object for each group of rows.
 */
final class Statistic extends Function.Aggregate {
    /** The position of a quantile in this list is its number of quarters. */
    static final List<String> NAMES = List.of("mode", "lower_quartile", "median", "upper_quartile");

    private static final Pattern INTEGER = Pattern.compile("\\s*+[+-]?\\d{1,18}\\s*+");

    private final Link link;
    private final int quarters;

    /** The clones whose group of rows has ended. All clones share this queue. */
    private final Deque<Statistic> idle = new ArrayDeque<>();

    /** Null before the first value. */
    private @Nullable Frequencies values;

    /** Whether the first value was a REAL. Then the result is a REAL too. */
    private boolean isReal;

    private long total;
    private long passed;
    private long highestCount;

    Statistic(Link link, String name) {
        this.link = link;
        this.quarters = NAMES.indexOf(name);
    }

    /* The driver keeps each clone reachable until the statement returns, so new ones could fill the heap. */
    @Override
    public Object clone() throws CloneNotSupportedException {
        try {
            Statistic next = idle.isEmpty() ? (Statistic) super.clone() : idle.pop();
            next.values = null;
            next.total = 0;
            next.passed = 0;
            next.highestCount = 0;
            return next;
        } catch (VirtualMachineError e) {
            link.hasFailedFunction = true;
            throw e;
        }
    }

    @Override
    protected void xStep() throws SQLException {
        int type = value_type(0);
        if (type == Codes.SQLITE_NULL) {
            return;
        }
        try {
            Number value = argument(type);
            if (values == null) {
                values = new Frequencies(link);
                isReal = value instanceof Double;
            }
            values.add(value);
            total++;
        } catch (VirtualMachineError | SQLException e) {
            link.hasFailedFunction |= !(e instanceof Delegate.Refusal);
            throw e;
        }
    }

    private Number argument(int type) throws SQLException {
        if (type == Codes.SQLITE_INTEGER || (type == Codes.SQLITE_TEXT && spellsInteger())) {
            return value_long(0);
        }
        // The sum turns -0.0 into 0.0.
        return value_double(0) + 0.0;
    }

    private boolean spellsInteger() throws SQLException {
        Cells.checkArgument(link.connection.getDatabase(), this, 0);
        return INTEGER.matcher(requireNonNullElse(value_text(0), "")).matches();
    }

    /* SQLite also calls this when a statement fails. */
    @Override
    protected void xFinal() throws SQLException {
        try {
            if (values != null) {
                setResult(values);
            }
            idle.push(this);
        } catch (VirtualMachineError | SQLException e) {
            link.hasFailedFunction = true;
            throw e;
        }
    }

    private void setResult(Frequencies all) throws SQLException {
        List<Number> found = new ArrayList<>();
        all.drain((value, count) -> consider(value, count, found));
        if (found.size() == 2) {
            result((found.get(0).doubleValue() + found.get(1).doubleValue()) / 2);
        } else if (found.size() == 1) {
            Number value = found.get(0);
            if (isReal || value.doubleValue() != (double) value.longValue()) {
                result(value.doubleValue());
            } else {
                result(value.longValue());
            }
        }
    }

    /* A quantile can lie between two values. A tie has no mode. */
    private void consider(Number value, long count, List<Number> found) {
        if (quarters > 0) {
            if (4 * passed <= quarters * total && quarters * total <= 4 * (passed + count)) {
                found.add(value);
            }
            passed += count;
        } else if (count >= highestCount) {
            found.clear();
            if (count > highestCount) {
                found.add(value);
            }
            highestCount = count;
        }
    }
}

package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayList;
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

    /** Null before the first value, so that no clones share it. */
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
        if (values == null) {
            return;
        }
        List<Number> found = new ArrayList<>();
        try {
            values.drain((value, count) -> consider(value, count, found));
        } catch (VirtualMachineError | SQLException e) {
            link.hasFailedFunction = true;
            throw e;
        }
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

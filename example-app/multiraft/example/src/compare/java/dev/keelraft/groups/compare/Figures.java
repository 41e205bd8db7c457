package dev.keelraft.groups.compare;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Locale;

/** Summarizes and formats measured values. */
final class Figures {
    private Figures() {}

    /** Returns three digits, or the whole number if it has more. */
    static String of(double value) {
        if (!Double.isFinite(value)) {
            return "-";
        }
        return value >= 100
                ? String.format(Locale.ROOT, "%,.0f", value)
                : BigDecimal.valueOf(value)
                        .round(new MathContext(3))
                        .stripTrailingZeros()
                        .toPlainString();
    }

    static String median(List<Double> values) {
        return of(quantile(values, 0.5));
    }

    /** Returns the median, and for several values the quartiles too. */
    static String withQuartiles(List<Double> values) {
        return values.size() < 2
                ? median(values)
                : median(values) + " (" + of(quantile(values, 0.25)) + " to " + of(quantile(values, 0.75)) + ")";
    }

    /** Interpolates between the two nearest values. Returns NaN if there are none. */
    static double quantile(List<Double> values, double share) {
        if (values.isEmpty()) {
            return Double.NaN;
        }
        List<Double> sorted = values.stream().sorted().toList();
        double position = share * (sorted.size() - 1);
        double below = sorted.get((int) position);
        return below + (position % 1) * (sorted.get((int) Math.ceil(position)) - below);
    }
}

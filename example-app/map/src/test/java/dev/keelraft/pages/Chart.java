package dev.keelraft.pages;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Draws ratios as bars on a logarithmic scale, in SVG. */
final class Chart {
    /** How Keel compares with the peer. */
    enum Verdict {
        WIN("#4493f8", "Keel is better"),
        TIE("#afb8c1", "a tie: the quartiles include 1"),
        LOSS("#f0883e", "Keel is worse");

        private final String colour;
        private final String legend;

        Verdict(String colour, String legend) {
            this.colour = colour;
            this.legend = legend;
        }
    }

    /** A ratio, which is above 1 if Keel is better. A single measurement has no quartiles: all three values are equal. */
    record Bar(String name, String text, double median, double low, double high, boolean hasQuartiles) {
        private static final Pattern CELL = Pattern.compile("([\\d.]+)(?: \\(([\\d.]+) to ([\\d.]+)\\))?");

        /** How far from 1 a single measurement may be, and still be a tie. */
        private static final double SINGLE_TIE = 0.1;

        static Bar of(String name, String cell) {
            Matcher ratio = CELL.matcher(cell);
            if (!ratio.matches()) {
                throw new IllegalArgumentException(
                        "invalid ratio '" + cell + "' for " + name + ": expected 1.5, or 1.5 (1.2 to 1.7)");
            }
            boolean hasQuartiles = ratio.group(2) != null;
            double median = Double.parseDouble(ratio.group(1));
            double low = hasQuartiles ? Double.parseDouble(ratio.group(2)) : median;
            double high = hasQuartiles ? Double.parseDouble(ratio.group(3)) : median;
            return new Bar(name, ratio.group(1), median, low, high, hasQuartiles);
        }

        Bar as(String role) {
            return new Bar(role + ": " + name, text, median, low, high, hasQuartiles);
        }

        Verdict verdict() {
            double margin = hasQuartiles ? 0 : SINGLE_TIE;
            if (low > 1 + margin) {
                return Verdict.WIN;
            }
            return high < 1 - margin ? Verdict.LOSS : Verdict.TIE;
        }
    }

    private record Section(String title, String remark, List<Bar> bars) {}

    private static final int WIDTH = 840;
    private static final int ROW_HEIGHT = 17;
    private static final int LEFT_OF_SCALE = 350;
    private static final int RIGHT_OF_SCALE = 770;

    private final List<Section> sections = new ArrayList<>();
    private final StringBuilder shapes = new StringBuilder();
    private int y;

    /* The ends of the scale, as powers of two. */
    private int lowestPower = -1;
    private int highestPower = 3;

    void add(String title, String remark, List<Bar> bars) {
        sections.add(new Section(title, remark, bars));
        for (Bar bar : bars) {
            lowestPower = Math.min(lowestPower, (int) Math.floor(doublings(bar.low())));
            highestPower = Math.max(highestPower, (int) Math.ceil(doublings(bar.high())));
        }
    }

    String draw(String title, String footnote) {
        shapes.setLength(0);
        y = 22;
        text(8, " font-size='14' font-weight='bold'", title);
        legend();
        scale();
        for (Section section : sections) {
            y += ROW_HEIGHT + 6;
            text(
                    8,
                    "",
                    "<tspan font-weight='bold'>" + section.title() + "</tspan> <tspan fill='#57606a'>"
                            + section.remark() + "</tspan>");
            grid(section.bars().size());
            section.bars().forEach(this::bar);
        }
        scale();
        y += ROW_HEIGHT + 6;
        text(8, " fill='#57606a'", footnote);
        return "<svg xmlns='http://www.w3.org/2000/svg' width='" + WIDTH + "' height='" + (y + 12)
                + "' font-family='Helvetica, Arial, sans-serif' font-size='12'>\n"
                + "<rect width='100%' height='100%' fill='white'/>\n" + shapes + "</svg>\n";
    }

    private void legend() {
        y += ROW_HEIGHT + 6;
        int x = 8;
        for (Verdict verdict : Verdict.values()) {
            shape("<rect x='%d' y='%d' width='20' height='12' fill='%s'/>", x, y - 10, verdict.colour);
            text(x + 26, "", verdict.legend);
            x += 46 + 6 * verdict.legend.length();
        }
        shape("<path d='M%d %dh20' stroke='black'/>", x, y - 4);
        text(x + 26, "", "quartiles around the median");
    }

    private void scale() {
        y += ROW_HEIGHT + 4;
        for (int power = lowestPower; power <= highestPower; power++) {
            double ratio = Math.scalb(1.0, power);
            text(x(ratio), " text-anchor='middle'", (power < 0 ? String.valueOf(ratio) : 1 << power) + "×");
        }
    }

    private void grid(int rows) {
        for (int power = lowestPower; power <= highestPower; power++) {
            String colour = power == 0 ? "black" : "#d8dee4";
            shape("<path d='M%d %dv%d' stroke='%s'/>", x(Math.scalb(1.0, power)), y + 5, rows * ROW_HEIGHT, colour);
        }
    }

    private void bar(Bar bar) {
        y += ROW_HEIGHT;
        text(20, "", bar.name());
        long median = x(bar.median());
        shape(
                "<rect x='%d' y='%d' width='%d' height='12' fill='%s'/>",
                Math.min(median, x(1)), y - 10, Math.abs(median - x(1)), bar.verdict().colour);
        shape("<path d='M%d %dH%d' stroke='black'/>", x(bar.low()), y - 4, x(bar.high()));
        text(Math.max(x(bar.high()), x(1)) + 6, "", bar.text() + (bar.hasQuartiles() ? "×" : "×, measured once"));
    }

    private long x(double ratio) {
        double share = (doublings(ratio) - lowestPower) / (highestPower - lowestPower);
        return LEFT_OF_SCALE + Math.round(share * (RIGHT_OF_SCALE - LEFT_OF_SCALE));
    }

    private static double doublings(double ratio) {
        return StrictMath.log(ratio) / StrictMath.log(2);
    }

    private void text(long x, String attributes, String text) {
        shapes.append("<text x='" + x + "' y='" + y + "'" + attributes + ">" + text + "</text>\n");
    }

    private void shape(String format, Object... values) {
        shapes.append(String.format(Locale.ROOT, format, values)).append('\n');
    }
}

package dev.keelraft.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Draws the README's chart from the tables of the benchmark pages, and compares it with the committed file. */
class ReadmeChartTest {
    private static final String KERNEL = "kernel/docs/benchmarks.md";
    private static final Pattern RATIO = Pattern.compile("([\\d.]+) \\(([\\d.]+) to ([\\d.]+)\\)");
    private static final int ROW_HEIGHT = 20;
    private static final int X_OF_EQUAL_SPEED = 440;
    private static final int PIXELS_PER_DOUBLING = 80;

    private final StringBuilder shapes = new StringBuilder();
    private int y = ROW_HEIGHT;

    @Test
    void the_chart_has_each_ratio_for_default_options() throws IOException {
        String drawn = draw();
        Path copy = Files.writeString(Checkout.ROOT.resolve("example-app/map/target/comparison.svg"), drawn);
        Path chart = Checkout.ROOT.resolve("kernel/docs/comparison.svg");
        assertThat(Checkout.read(chart))
                .withFailMessage("the figures have changed: copy %s to %s, and update README.md", copy, chart)
                .isEqualTo(drawn);
    }

    private String draw() throws IOException {
        text(8, "", "Speed of Keel divided by that of the peer: medians and quartiles, on a logarithmic scale");
        heading("Kernel, compared with MicroRaft");
        String name = "";
        for (List<String> row : Checkout.tableOf(KERNEL, "Compared with MicroRaft")) {
            name = row.get(0).isEmpty() ? name : row.get(0);
            if (!name.contains("announceCommits(false)")) {
                bar(name + ", JDK " + row.get(1), row.get(4));
            }
        }
        heading("Kernel, compared with raft-rs");
        Checkout.tableOf(KERNEL, "Compared with raft-rs").forEach(row -> bar(row.get(0), row.get(1)));
        heading("Log under a steady load, compared with raft-engine");
        logBars("A steady load");
        heading("Fresh log, compared with raft-engine: entries for each sync");
        logBars("A fresh log");
        y += ROW_HEIGHT;
        text(X_OF_EQUAL_SPEED - 8, " text-anchor='end'", "Keel is slower");
        text(X_OF_EQUAL_SPEED + 8, "", "Keel is faster");
        return "<svg xmlns='http://www.w3.org/2000/svg' width='840' height='" + (y + 12)
                + "' font-family='sans-serif' font-size='12'>\n<rect width='100%' height='100%' fill='white'/>\n"
                + shapes + "</svg>\n";
    }

    /* The throughputs, and the opens that have quartiles. */
    private void logBars(String section) throws IOException {
        for (List<String> row : Checkout.tableOf("wal/docs/benchmarks.md", section)) {
            if (row.get(0).endsWith("/s") || row.get(0).startsWith("later opens")) {
                bar(row.get(0).replaceFirst(", [^,]*$", ""), row.get(3));
            }
        }
    }

    private void heading(String title) {
        y += ROW_HEIGHT + 10;
        text(8, " font-weight='bold'", title);
    }

    private void bar(String name, String cell) {
        Matcher ratio = RATIO.matcher(cell);
        assertThat(ratio.matches()).as("a ratio with quartiles: %s", cell).isTrue();
        long median = x(ratio.group(1));
        long low = x(ratio.group(2));
        long high = x(ratio.group(3));
        y += ROW_HEIGHT;
        text(20, "", name.replaceFirst("^\\w+: ", ""));
        shapes.append(String.format(
                Locale.ROOT,
                "<rect x='%d' y='%d' width='%d' height='14' fill='%s'/><path d='M%d %dH%dM%d %dv%d' stroke='black'/>",
                Math.min(median, X_OF_EQUAL_SPEED),
                y - 11,
                Math.abs(median - X_OF_EQUAL_SPEED),
                median < X_OF_EQUAL_SPEED ? "#f0883e" : "#58a6ff",
                low,
                y - 4,
                high,
                X_OF_EQUAL_SPEED,
                y - 14,
                ROW_HEIGHT));
        text(Math.max(high, X_OF_EQUAL_SPEED) + 6, "", ratio.group(1) + "×");
    }

    private static long x(String ratio) {
        double doublings = StrictMath.log(Double.parseDouble(ratio)) / StrictMath.log(2);
        return X_OF_EQUAL_SPEED + Math.round(PIXELS_PER_DOUBLING * doublings);
    }

    private void text(long x, String attributes, String text) {
        shapes.append("<text x='" + x + "' y='" + y + "'" + attributes + ">" + text + "</text>\n");
    }
}

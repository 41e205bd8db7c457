package dev.keelraft.host.compare;

import java.util.List;
import java.util.Locale;

/** Draws the rates of a {@link Report} as SVG: for each row one bar for each library, with a line between its quartiles. */
final class Chart {
    private static final int COLUMNS = 2;
    private static final int WIDTH = 430;
    private static final int LEFT = 105;
    private static final int LONGEST = 240;
    private static final int LINE = 18;

    private final Report report;
    private final StringBuilder svg = new StringBuilder();

    private Chart(Report report) {
        this.report = report;
    }

    static String of(Report report) {
        return new Chart(report).draw();
    }

    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    private String draw() {
        List<Row> rows = List.copyOf(report.rows());
        int height = LINE
                * (2
                        + rows.stream()
                                .mapToInt(row -> report.libraries(row).size())
                                .max()
                                .orElse(0));
        add(
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>",
                COLUMNS * WIDTH, (rows.size() + COLUMNS - 1) / COLUMNS * height);
        add("<rect width='100%%' height='100%%' fill='white'/>");
        for (int i = 0; i < rows.size(); i++) {
            add("<g transform='translate(%d %d)'>", i % COLUMNS * WIDTH, i / COLUMNS * height);
            draw(rows.get(i));
            add("</g>");
        }
        return svg + "</svg>\n";
    }

    /* The floor can be far away, and would leave the others no room. */
    private void draw(Row row) {
        double most = report.libraries(row).stream()
                .filter(library -> library != Library.FLOOR)
                .mapToDouble(library ->
                        report.spread(row, library, Cluster.Turn::rate).high())
                .max()
                .orElse(1);
        add("<text x='8' y='%d' font-weight='bold'>%s: throughput (ops/s)</text>", LINE, row);
        int y = LINE;
        for (Library library : report.libraries(row)) {
            Report.Spread rate = report.spread(row, library, Cluster.Turn::rate);
            y += LINE;
            add("<text x='%d' y='%d' text-anchor='end'>%s</text>", LEFT - 6, y, library.title);
            double end = library == Library.FLOOR ? -4 : LONGEST * rate.high() / most;
            if (library != Library.FLOOR) {
                add(
                        "<rect x='%d' y='%d' width='%.1f' height='13' fill='%s'/>",
                        LEFT, y - 11, LONGEST * rate.median() / most, library == Library.KEEL ? "#1f6feb" : "#adb5bd");
                add(
                        "<path d='M%.1f %.1fH%.1f' stroke='black'/>",
                        LEFT + LONGEST * rate.low() / most, y - 4.5, LEFT + end);
            }
            add("<text x='%.1f' y='%d'>%,.0f</text>", LEFT + end + 4, y, rate.median());
        }
    }
}

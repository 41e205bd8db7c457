package dev.keelraft.host.compare;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;

/** Draws the results of {@link Overload} as SVG: the answers on the left, and their 99th percentile on the right. */
final class OverloadChart {
    private static final int PANEL = 430;
    private static final int LEFT = 55;
    private static final int WIDTH = 340;
    private static final int BOTTOM = 220;
    private static final int HEIGHT = 180;

    private final Map<Library, List<Overload.Point>> lines;
    private final StringBuilder svg = new StringBuilder();

    private OverloadChart(Map<Library, List<Overload.Point>> lines) {
        this.lines = lines;
    }

    static String of(Map<Library, List<Overload.Point>> lines) {
        OverloadChart chart = new OverloadChart(lines);
        chart.add(
                "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='285' font-family='sans-serif' font-size='12'>",
                2 * PANEL);
        chart.add("<rect width='100%%' height='100%%' fill='white'/>");
        chart.panel(0, "Throughput / capacity", 1.25, Overload.Point::rate);
        chart.panel(PANEL, "p99 latency, in seconds", 5, point -> point.p99Millis() / 1000);
        int x = LEFT;
        for (Library library : lines.keySet()) {
            chart.add(
                    "<text x='%d' y='277' fill='%s' font-weight='bold'>%s</text>", x, colorOf(library), library.title);
            x += 60;
        }
        return chart.svg + "</svg>\n";
    }

    private static String colorOf(Library library) {
        return library == Library.KEEL ? "#1f6feb" : "#868e96";
    }

    private void add(String format, Object... values) {
        svg.append(String.format(Locale.ROOT, format, values)).append('\n');
    }

    /* The scale is logarithmic, from a half to ten. */
    private static double xOf(double times) {
        return LEFT + WIDTH * Math.log(2 * times) / Math.log(20);
    }

    private void panel(int left, String title, double most, ToDoubleFunction<Overload.Point> figure) {
        add("<g transform='translate(%d 0)'><text x='%d' y='20' font-weight='bold'>%s</text>", left, LEFT, title);
        for (int step = 0; step <= 5; step++) {
            int y = BOTTOM - HEIGHT * step / 5;
            add("<path d='M%d %dh%d' stroke='#e9ecef'/>", LEFT, y, WIDTH);
            add("<text x='%d' y='%d' text-anchor='end'>%.2f</text>", LEFT - 8, y + 4, most * step / 5);
        }
        for (Overload.Point point : lines.values().iterator().next()) {
            add("<text x='%.0f' y='%d' text-anchor='middle'>%s</text>", xOf(point.times()), BOTTOM + 18, point.times());
        }
        add("<text x='%d' y='%d' text-anchor='middle'>offered load / capacity</text>", LEFT + WIDTH / 2, BOTTOM + 36);
        lines.forEach((library, points) -> {
            StringJoiner path = new StringJoiner(" ");
            for (Overload.Point point : points) {
                double y = BOTTOM - HEIGHT * Math.min(1, figure.applyAsDouble(point) / most);
                // A load without answers has no percentile.
                if (!Double.isNaN(y)) {
                    path.add(String.format(Locale.ROOT, "%.1f,%.1f", xOf(point.times()), y));
                    add("<circle cx='%.1f' cy='%.1f' r='3' fill='%s'/>", xOf(point.times()), y, colorOf(library));
                }
            }
            add("<polyline points='%s' fill='none' stroke='%s' stroke-width='2'/>", path, colorOf(library));
        });
        add("</g>");
    }
}

package dev.keelraft.multiraft.internal.model;

import dev.keelraft.multiraft.Metric;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes metrics in Prometheus's text format 0.0.4, which keeps the lines of each family together. */
public final class PrometheusText {
    private static final Pattern OF_HISTOGRAM = Pattern.compile("_(bucket|sum|count)$");

    private PrometheusText() {}

    public static String of(List<Metric> metrics) {
        Map<String, StringBuilder> families = new LinkedHashMap<>();
        for (Metric metric : metrics) {
            String family = OF_HISTOGRAM.matcher(metric.name()).replaceFirst("");
            String type = !family.equals(metric.name()) ? "histogram" : family.endsWith("_total") ? "counter" : "gauge";
            families.computeIfAbsent(family, name -> headOf(name, type))
                    .append(metric)
                    .append('\n');
        }
        return String.join("", families.values());
    }

    private static StringBuilder headOf(String family, String type) {
        return new StringBuilder(
                "# HELP " + family + " See metrics.md of keel-multiraft.\n# TYPE " + family + " " + type + "\n");
    }
}

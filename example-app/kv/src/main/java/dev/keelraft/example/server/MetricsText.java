package dev.keelraft.example.server;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * One answer to {@code /metrics}, written by Prometheus's library, which adds the metrics of the process. Only this class uses the library,
 * so a server loads it with the first request, and not at its start.
 */
final class MetricsText {
    private static final PrometheusRegistry PROCESS = new PrometheusRegistry();

    static {
        ProcessMetrics.builder().register(PROCESS);
    }

    /** The value of a metric for one set of labels, which are names and values in turn. */
    record Row(double value, List<String> labels) {
        static Row of(double value, String... labels) {
            return new Row(value, List.of(labels));
        }
    }

    private final MetricSnapshots.Builder metrics = MetricSnapshots.builder();

    void gauge(String name, String help, long value) {
        gauge(name, help, Stream.of(Row.of((double) value)));
    }

    void gauge(String name, String help, Stream<Row> rows) {
        GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
        rows.forEach(row -> gauge.dataPoint(GaugeDataPointSnapshot.builder()
                .labels(Labels.of(row.labels.toArray(String[]::new)))
                .value(row.value)
                .build()));
        metrics.metricSnapshot(gauge.build());
    }

    /** Adds a counter, whose name gets the suffix {@code _total}. */
    void counter(String name, String help, long value) {
        metrics.metricSnapshot(CounterSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(
                        CounterDataPointSnapshot.builder().value((double) value).build())
                .build());
    }

    /**
     * Adds a histogram.
     *
     * @param bounds the upper bounds of the buckets, ascending up to infinity
     * @param counts of each bucket alone
     */
    void histogram(String name, String help, double[] bounds, long[] counts, double sum) {
        metrics.metricSnapshot(HistogramSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts))
                        .sum(sum)
                        .build())
                .build());
    }

    /** Returns the text. Only once. */
    String finish() {
        PROCESS.scrape().forEach(metrics::metricSnapshot);
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try {
            PrometheusTextFormatWriter.create().write(text, metrics.build());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString(StandardCharsets.UTF_8);
    }
}

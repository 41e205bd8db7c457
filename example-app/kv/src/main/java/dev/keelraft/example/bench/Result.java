package dev.keelraft.example.bench;

import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.HdrHistogram.Histogram;

/**
 * The result of a {@link Bench}.
 *
 * @param answered number of requests that succeeded within the window
 * @param micros latencies of the successful requests that were sent within the window, in microseconds
 * @param failures number of failed requests that were sent within the window, by status
 */
record Result(
        Bench.Load load, List<String> endpoints, long answered, Histogram micros, SortedMap<String, Long> failures) {

    /** Returns the successful requests per second. */
    double throughput() {
        return answered / (load.window().toNanos() / 1e9);
    }

    long failureCount() {
        return failures.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Prints the result for people. */
    void print(PrintWriter out) {
        line(out, "endpoints   %s", String.join(", ", endpoints));
        line(out, "clients     %,d, each with one request at a time (closed loop)", load.clients());
        if (load.request() == Bench.Request.PUT) {
            line(
                    out,
                    "puts        %,d bytes to one of %,d keys, seed %d",
                    load.valueBytes(),
                    load.keySpace(),
                    load.seed());
        } else {
            line(out, "gets        %s, one of %,d keys, seed %d", load.request(), load.keySpace(), load.seed());
        }
        line(
                out,
                "time        %d s, after %d s of warm-up",
                load.window().toSeconds(),
                load.warmUp().toSeconds());
        line(
                out,
                "throughput  %,.0f %s/s (%,d answered)",
                throughput(),
                load.request().plural(),
                answered);
        line(out, "latency     p50 %s   p99 %s   p99.9 %s   max %s", millis(50), millis(99), millis(99.9), millis(100));
        line(out, "errors      %,d", failureCount());
        failures.forEach((status, count) -> line(out, "            %,d x %s", count, status));
    }

    /** Prints the result for programs, as one line of JSON. Latencies are in milliseconds. */
    void printJson(PrintWriter out) {
        // Endpoints are checked URLs, without characters that JSON would have to escape.
        String names =
                endpoints.stream().map(endpoint -> "\"" + endpoint + "\"").collect(Collectors.joining(","));
        line(
                out,
                "{\"endpoints\":[%s],\"request\":\"%s\",\"clients\":%d,\"value_bytes\":%d,\"key_space\":%d,\"seed\":%d,"
                        + "\"seconds\":%d,"
                        + "\"%s\":%d,\"%s_per_second\":%.1f,\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"p99_9_ms\":%.3f,"
                        + "\"max_ms\":%.3f,\"errors\":%d}",
                names,
                load.request(),
                load.clients(),
                load.valueBytes(),
                load.keySpace(),
                load.seed(),
                load.window().toSeconds(),
                load.request().plural(),
                answered,
                load.request().plural(),
                throughput(),
                value(50),
                value(99),
                value(99.9),
                value(100),
                failureCount());
    }

    private double value(double percentile) {
        return micros.getTotalCount() == 0 ? 0 : micros.getValueAtPercentile(percentile) / 1e3;
    }

    private String millis(double percentile) {
        return micros.getTotalCount() == 0 ? "-" : String.format(Locale.ROOT, "%.2f ms", value(percentile));
    }

    private static void line(PrintWriter out, String format, Object... arguments) {
        out.printf(Locale.ROOT, format, arguments);
        out.println();
        out.flush();
    }
}

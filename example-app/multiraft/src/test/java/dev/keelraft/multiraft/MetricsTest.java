package dev.keelraft.multiraft;

import static dev.keelraft.multiraft.LocalCluster.INCREMENT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The metrics and the lines that need real threads, files or sockets. {@code MonitorTest} has the others. */
@Isolated
class MetricsTest {
    private static final Path MODULE = Checkout.ROOT.resolve("example-app/multiraft");

    private final Path directory;

    MetricsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static Readings read(MultiRaft raft) {
        return new Readings(raft.metrics());
    }

    @Test
    void a_metric_prints_itself_as_prometheus_reads_it() {
        assertThat(new Metric("a_total", Map.of(), 12_345_678_901.0)).hasToString("a_total 12345678901");
        assertThat(new Metric("b", Map.of("y", "\"\\\n", "x", "1"), 0.25))
                .hasToString("b{x=\"1\",y=\"\\\"\\\\\\n\"} 0.25");
    }

    @Test
    void promtool_accepts_the_text_and_each_family_has_one_type() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.start(2);
            cluster.start(3);
            Await.that(
                    "two peers",
                    () -> raft.metricsText().contains("keel_peer_stopped{peer=\"3\"}")
                            && raft.metricsText().contains("keel_peer_stopped{peer=\"2\"}"));
            String text = raft.metricsText();

            assertThat(text.lines().filter(line -> line.startsWith("# TYPE ")))
                    .doesNotHaveDuplicates()
                    .contains(
                            "# TYPE keel_sync_seconds histogram",
                            "# TYPE keel_copies_total counter",
                            "# TYPE keel_groups gauge");
            assertThat(text)
                    .containsPattern("(?m)^keel_peer_stopped.*\nkeel_peer_stopped")
                    .endsWith("\n");
            Promtool.check(Files.writeString(directory.resolve("metrics"), text), "check", "metrics");
        }
    }

    @Test
    void a_closed_process_exports_no_group_and_a_mistyped_id_no_peer() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            raft.meet(77, "nowhere:1");
            cluster.start(2);
            cluster.create(7);
            Await.that(
                    "a leader and a peer",
                    () -> raft.metricsText().contains("LEADING\"} 1")
                            && raft.metricsText().contains("peer=\"2\""));
            assertThat(raft.metricsText()).doesNotContain("peer=\"77\"");
            assertThat(raft.problem()).isEmpty();

            raft.close();

            assertThat(namesOf(raft))
                    .doesNotContain("keel_groups", "keel_members", "keel_peer_silent_seconds")
                    .contains("keel_elections_total");
            assertThat(raft.problem()).contains("the process is closed");
        }
    }

    @Test
    void each_request_counts_once_with_its_outcome() throws IOException {
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.patientBuilder(5));
            cluster.create(7);
            Readings before = read(raft);
            raft.write(7, INCREMENT).join().result();
            raft.forwardWrite(7, INCREMENT).join().result();
            raft.forwardRead(7, INCREMENT).join().result();
            raft.snapshot(7).join().result();
            raft.write(7, new byte[0]).join();
            raft.read(8, INCREMENT).join();
            raft.replace(1, 1).join();
            raft.close();
            raft.write(7, INCREMENT).join();

            assertThat(raft.metrics())
                    .filteredOn(metric -> metric.name()
                            .matches("keel_(requests|refusals)_total|keel_(write|read|admin)_seconds_count"))
                    .map(metric -> new Metric(
                            metric.name(),
                            metric.labels(),
                            metric.value() - before.of(metric.toString().replaceAll(" .*", ""))))
                    .filteredOn(change -> change.value() != 0)
                    .map(change -> change.toString().replace("\"", ""))
                    .containsExactlyInAnyOrder(
                            "keel_write_seconds_count 2",
                            "keel_read_seconds_count 1",
                            "keel_admin_seconds_count 1",
                            "keel_requests_total{operation=write,outcome=OK} 2",
                            "keel_requests_total{operation=write,outcome=INVALID} 1",
                            "keel_requests_total{operation=write,outcome=UNAVAILABLE} 1",
                            "keel_requests_total{operation=read,outcome=OK} 1",
                            "keel_requests_total{operation=read,outcome=NO_MEMBER} 1",
                            "keel_requests_total{operation=admin,outcome=OK} 1",
                            "keel_requests_total{operation=admin,outcome=INVALID} 1",
                            "keel_refusals_total{reason=CLOSING} 1");
            assertThat(read(raft).of("keel_ready")).isZero();
            assertThat(read(raft).of("keel_open_requests")).isZero();
        }
    }

    @Test
    @LongRun
    void a_blocked_loop_shows_while_it_lasts_and_so_do_the_refusals() throws IOException {
        CompletableFuture<Boolean> mayContinue = new CompletableFuture<>();
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).maxOpenRequests(2));
            cluster.create(7);
            Await.that(
                    "it is ready",
                    () -> read(raft).of("keel_ready") == 1 && read(raft).of("keel_open_requests") == 0);
            Await.that(
                    "a slow start no longer counts as a blocked loop",
                    () -> lines.with("its loop is blocked for").size()
                            == lines.with("its loop is no longer blocked").size());
            Readings before = read(raft);
            cluster.beforeCall = bytes -> mayContinue.join();
            List<CompletableFuture<Outcome>> writes;
            try {
                writes = Stream.generate(() -> raft.write(7, INCREMENT))
                        .limit(10)
                        .toList();

                Await.that(
                        "the line",
                        () -> !lines.with("LocalCluster$Counter.query").isEmpty());
                assertThat(lines.with("LocalCluster$Counter.query").get(0)).contains("its loop is blocked for");
                assertThat(read(raft).of("keel_loop_blocked_seconds")).isGreaterThanOrEqualTo(0.4);
                assertThat(read(raft).of("keel_ready")).isZero();
                assertThat(raft.problem()).get().asString().contains("blocks the thread of the groups");
                assertThat(read(raft).of("keel_open_requests")).isPositive();
                Await.that(
                        "the refusals",
                        () -> !lines.with("refuses requests for the reason OPEN_REQUESTS")
                                .isEmpty());
                assertThat(lines.with("refuses requests").get(0)).contains("the last for group 7: overloaded");
            } finally {
                mayContinue.complete(true);
            }
            long refused = writes.stream()
                    .filter(write -> write.join().toString().contains("too many"))
                    .count();

            assertThat(read(raft).of("keel_refusals_total{reason='OPEN_REQUESTS'}"))
                    .isPositive()
                    .isEqualTo((double) refused);
            Await.that(
                    "the ends",
                    () -> !lines.with("its loop is no longer blocked").isEmpty()
                            && !lines.with("no longer refuses requests for the reason OPEN_REQUESTS, after " + refused
                                            + " in all")
                                    .isEmpty());
            for (String name : List.of("keel_turn_seconds_sum", "keel_batch_seconds_sum")) {
                assertThat(read(raft).of(name) - before.of(name)).as(name).isGreaterThanOrEqualTo(0.4);
            }
        }
    }

    @Test
    void a_planned_restart_over_tcp_gives_no_warning_of_the_transport() throws IOException {
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft raft = cluster.start(1);
            MultiRaft.Builder second = cluster.builder(2);
            cluster.start(2, second);
            cluster.acquaint();
            int before = lines.with("reach").size();

            cluster.process(2).close();
            Await.that(
                    "it has tried",
                    () -> raft.metrics().stream()
                            .anyMatch(metric ->
                                    metric.name().equals("keel_peer_silent_seconds") && metric.value() > 0.5));
            cluster.start(2, second);
            Await.that(
                    "the return",
                    () -> !lines.with("process 2 has started again").isEmpty());

            assertThat(lines.with("process 1: process 2 has stopped as planned"))
                    .hasSize(1);
            assertThat(lines.with("process 2: closes as planned")).hasSize(1);
            assertThat(lines.with("reach")).hasSize(before);
        }
    }

    @Test
    void the_page_explains_each_metric_and_each_alert_and_the_alerts_use_only_those_metrics() throws IOException {
        String page = Files.readString(MODULE.resolve("docs/operations.md"));
        String rules = Files.readString(MODULE.resolve("tutorial/alerts.yml"));
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            MultiRaft raft = cluster.start(1);
            cluster.start(2);
            Await.that(
                    "all are measured",
                    () -> namesOf(raft).containsAll(List.of("keel_disk_free_bytes", "keel_peer_stopped")));

            Set<String> names = new HashSet<>(namesOf(raft));
            names.addAll(List.of("keel_certificate_remaining_seconds", "keel_certificate_ends_soon")); // See TlsTest.
            assertThat(found("`(keel_\\w+)", Files.readString(MODULE.resolve("docs/metrics.md"))))
                    .isEqualTo(names);
            assertThat(found("(keel_\\w+)", rules + page)).isSubsetOf(names);
            assertThat(found("alert: (\\w+)", rules))
                    .isEqualTo(found("(?m)^### (Keel\\w+)", page))
                    .isNotEmpty();
            assertThat(read(raft).of("keel_log_bytes")).isPositive().isLessThanOrEqualTo(64 << 20);
            assertThat(read(raft).of("keel_disk_free_bytes")).isPositive().isLessThanOrEqualTo((double)
                    Files.getFileStore(directory).getTotalSpace());
        }
    }

    private static Set<String> namesOf(MultiRaft raft) {
        return raft.metrics().stream().map(metric -> baseOf(metric.name())).collect(Collectors.toSet());
    }

    private static Set<String> found(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(each -> baseOf(each.group(1)))
                .collect(Collectors.toSet());
    }

    private static String baseOf(String name) {
        return name.replaceAll("_(bucket|sum|count)$", "");
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.etcd.DirectBackend;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MonitorServerTest {
    private final DirectBackend backend = new DirectBackend();
    private final Measurements measurements = new Measurements();
    private final MonitorServer server = new MonitorServer(Thread::new);
    private URI url = URI.create("http://127.0.0.1:1");

    @BeforeEach
    void start() throws IOException, ServerFailure {
        url = TestCluster.freeUrls(1).get(0);
        server.start(
                ListenAddresses.of("--listen-metrics-urls", List.of(url)),
                backend,
                measurements,
                Duration.ofSeconds(1));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(url.resolve(path)).build(), BodyHandlers.ofString());
    }

    @Test
    void a_healthy_member_says_so() throws Exception {
        assertThat(get("/health").statusCode()).isEqualTo(200);
        assertThat(get("/health").body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
        assertThat(get("/readyz").statusCode()).isEqualTo(200);
        assertThat(get("/livez").body()).isEqualTo("ok\n");
        assertThat(get("/healthy").statusCode()).isEqualTo(404);
        assertThat(get("/").body()).startsWith("<!DOCTYPE html>").contains("fetch('metrics'");
    }

    @Test
    void a_member_without_a_leader_is_alive_but_not_healthy() throws Exception {
        backend.loseLeader();
        assertThat(get("/health").statusCode()).isEqualTo(503);
        assertThat(get("/health").body()).isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}");
        assertThat(get("/health?serializable=true").statusCode()).isEqualTo(200);
        assertThat(get("/livez").statusCode()).isEqualTo(200);
    }

    @Test
    void the_metrics_are_those_of_the_member() throws Exception {
        measurements.synced(1, 900_000);
        measurements.synced(1, 1_000_001);
        measurements.synced(1, 3_000_000);
        measurements.synced(1, 60_000_000_000L);
        measurements.leaderChanged(0, 1, 0);
        measurements.leaderChanged(0, 2, 7);
        String text = get("/metrics").body();
        assertThat(text.lines())
                .contains(
                        "etcd_server_has_leader 1",
                        "keel_member_info{id=\"8e9e05c52164694d\",name=\"n1\",clients=\"http://127.0.0.1:2379\",learner=\"false\","
                                + "leads=\"true\",self=\"true\"} 1",
                        "etcd_server_is_leader 1",
                        "etcd_server_leader_changes_seen_total 1",
                        "etcd_debugging_mvcc_current_revision 1",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 1",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.002\"} 2",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.004\"} 3",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"8.192\"} 3",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 4");
        Pattern format = Pattern.compile("# (HELP|TYPE) [a-z_]+ .+|[a-z_]+(\\{[a-z]+=\".*\"})? [0-9.E]+");
        assertThat(text.lines()).allMatch(line -> format.matcher(line).matches());
    }
}

package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.etcd.DirectBackend;
import dev.keelraft.example.etcd.OtherMember;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
                Optional.empty(),
                new MonitorPages(backend, measurements, Duration.ofSeconds(1)));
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
    void a_probe_chooses_what_counts() throws Exception {
        backend.say(List.of(), true);

        assertThat(get("/health?serializable=true").body()).contains("ALARM NOSPACE");
        assertThat(get("/health?exclude=CORRUPT&exclude=NOSPACE").statusCode()).isEqualTo(200);
        assertThat(get("/readyz?verbose&exclude=data_corruption").body())
                .isEqualTo("[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n");
        assertThat(get("/readyz/non_learner").body()).isEqualTo("ok\n");
        assertThat(get("/livez/non_learner").statusCode()).isEqualTo(404);
    }

    @Test
    void silent_connections_and_uploads_keep_no_probe_out() throws Exception {
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 2 * MonitorServer.MAX_CONNECTIONS; i++) {
                sockets.add(new Socket(url.getHost(), url.getPort()));
                String head = i % 2 == 0 ? "GET /liv" : "POST /metrics HTTP/1.1\r\nContent-Length: 400000000\r\n\r\n";
                sockets.get(i).getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
            }

            assertThat(get("/livez").body()).isEqualTo("ok\n");
            OutputStream upload = sockets.get(sockets.size() - 1).getOutputStream();
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 400; i++) {
                            upload.write(new byte[1_000_000]);
                        }
                    })
                    .isInstanceOf(IOException.class);
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void the_metrics_are_those_of_the_member() throws Exception {
        measurements.synced(1, 900_000);
        measurements.synced(1, 1_000_001);
        measurements.synced(1, 3_000_000);
        measurements.synced(1, 60_000_000_000L);
        backend.say(List.of(new OtherMember(2, 41, false)), false);
        measurements.leaderChanged(0, 1, 0);
        measurements.leaderChanged(0, 2, 7);
        String text = get("/metrics").body();
        assertThat(text.lines())
                .contains(
                        "etcd_server_has_leader 1.0",
                        "keel_member_info{clients=\"http://127.0.0.1:2379\",id=\"8e9e05c52164694d\",leads=\"true\","
                                + "learner=\"false\",name=\"n1\",self=\"true\"} 1.0",
                        "etcd_server_is_leader 1.0",
                        "etcd_server_quota_backend_bytes 1.073741824E9",
                        "keel_member_lag_entries{member=\"2\"} 0.0",
                        "keel_member_lag_entries{member=\"8e9e05c52164694d\"} 40.0",
                        "etcd_server_leader_changes_seen_total 1.0",
                        "etcd_debugging_mvcc_current_revision 1.0",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 1",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.002\"} 2",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.004\"} 3",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"8.192\"} 3",
                        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 4");
        // The library would add or drop some suffixes by itself.
        assertThat(text.lines().map(line -> line.split("[ {]", -1)[0]))
                .contains(
                        "etcd_server_proposals_committed_total",
                        "etcd_server_proposals_applied_total",
                        "etcd_debugging_mvcc_keys_total",
                        "keel_snapshots_written_total",
                        "keel_snapshots_installed_total",
                        "etcd_disk_wal_fsync_duration_seconds_sum",
                        "etcd_disk_wal_fsync_duration_seconds_count",
                        "process_start_time_seconds",
                        "process_cpu_seconds_total");
        Pattern format = Pattern.compile("# (HELP|TYPE) [a-z_]+ .+|[a-z_]+(\\{[a-z]+=\".*\"})? [0-9.E]+");
        assertThat(text.lines()).allMatch(line -> format.matcher(line).matches());
    }
}

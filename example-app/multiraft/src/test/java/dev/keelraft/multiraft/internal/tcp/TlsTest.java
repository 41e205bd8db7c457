package dev.keelraft.multiraft.internal.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.multiraft.LocalCluster;
import dev.keelraft.multiraft.LogLines;
import dev.keelraft.multiraft.Metric;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS between processes, with certificates from the JDK's keytool. */
@LongRun
@Isolated
class TlsTest {
    private static final char[] PASSWORD = "secret".toCharArray();
    private static final Map<String, String> HOSTS = Map.of(
            "good", "ip:127.0.0.1",
            "renewed", "ip:127.0.0.1",
            "untrusted", "ip:127.0.0.1",
            "expired", "ip:127.0.0.1",
            "ending", "ip:127.0.0.1",
            "misnamed", "dns:other.example",
            "local", "dns:localhost");
    private static final Map<String, KeyStore> KEYS = new HashMap<>();

    private final Path directory;

    TlsTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void createCertificates(@TempDir Path folder) throws Exception {
        for (String name : HOSTS.keySet()) {
            Path file = folder.resolve(name);
            Process keytool = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "keytool")
                                    .toString(),
                            "-genkeypair",
                            "-keyalg",
                            "EC",
                            "-alias",
                            name,
                            "-dname",
                            "CN=" + (name.equals("untrusted") ? "good" : name),
                            "-keystore",
                            file.toString(),
                            "-storepass",
                            "secret",
                            "-validity",
                            "5",
                            "-startdate",
                            Map.of("expired", "-10d", "ending", "-4d-12H").getOrDefault(name, "-1d"),
                            "-ext",
                            "san=" + HOSTS.get(name))
                    .start();
            assertThat(keytool.waitFor()).isZero();
            KEYS.put(name, KeyStore.getInstance(file.toFile(), PASSWORD));
        }
    }

    private static SSLContext context(String name) throws Exception {
        return init(SSLContext.getInstance("TLS"), name, new HashSet<>());
    }

    /** Gives a context the key with this name. It adds the name of each certificate that it checks to a set. */
    private static SSLContext init(SSLContext context, String name, Set<String> checked) throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        for (String each : List.of("good", "renewed", "expired", "ending", "misnamed", "local")) {
            trusted.setCertificateEntry(
                    each, Objects.requireNonNull(KEYS.get(each)).getCertificate(each));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(KEYS.get(name), PASSWORD);
        TrustManager noting = new NotingTrust((X509TrustManager) trust.getTrustManagers()[0], checked);
        context.init(keys.getKeyManagers(), new TrustManager[] {noting}, null);
        return context;
    }

    private record NotingTrust(X509TrustManager trust, Set<String> checked) implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            trust.checkClientTrusted(chain, type);
            checked.add("client " + chain[0].getSubjectX500Principal());
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            trust.checkServerTrusted(chain, type);
            checked.add("server " + chain[0].getSubjectX500Principal());
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return trust.getAcceptedIssuers();
        }
    }

    private Member start(long id, String certificate, Map<Long, String> known) throws Exception {
        return start(id, certificate.equals("plain") ? Optional.empty() : Optional.of(context(certificate)), known);
    }

    private Member start(long id, Optional<SSLContext> tls, Map<Long, String> known) throws Exception {
        ServerSocket port = Transport.listen("127.0.0.1:0");
        Addresses addresses =
                new Addresses(directory.resolve("addresses " + id), id, "127.0.0.1:" + port.getLocalPort(), known);
        return new Member("cluster", addresses, port, tls, new SocketLimits(5000, 60_000, 0, 64, 64));
    }

    @Test
    void a_cluster_serves_with_one_option() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, true)) {
            cluster.start(1, cluster.builder(1).tls(context("good")));
            cluster.start(2, cluster.builder(2).tls(context("good")));
            cluster.create(1);

            assertThat(cluster.increment(1)).isEqualTo(cluster.read(2, 1));
        }
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.3, 1, client", "TLSv1.3, 2, server", "TLSv1.2, 1, client", "TLSv1.2, 2, server"})
    void the_connection_of_a_copy_shows_a_renewed_certificate(String protocol, int renewing, String role)
            throws Exception {
        Set<String> checked = ConcurrentHashMap.newKeySet();
        List<SSLContext> contexts = List.of(SSLContext.getInstance(protocol), SSLContext.getInstance(protocol));
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            List<MultiRaft> processes = new ArrayList<>();
            for (int id : List.of(1, 2)) {
                SSLContext context = init(contexts.get(id - 1), "good", checked);
                processes.add(cluster.start(
                        id, cluster.builder(id).snapshotAfter(1, 16 << 20).tls(context)));
            }
            cluster.compact(1);
            cluster.acquaint();

            init(contexts.get(renewing - 1), "renewed", checked);
            LocalCluster.insist(() -> processes.get(0).setVoters(1, List.of(1, 2)));

            assertThat(checked).contains(role + " CN=renewed");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void a_new_host_is_refused_until_any_process_has_met_it(int asked) throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            List<MultiRaft> processes = new ArrayList<>();
            for (int id : List.of(1, 2)) {
                processes.add(cluster.start(id, cluster.builder(id).tls(context("good"))));
            }
            cluster.create(1);
            cluster.acquaint();
            String address = Ports.reserveAddress().replace("127.0.0.1", "localhost");
            MultiRaft other =
                    cluster.start(3, cluster.builder(3).address(address).tls(context("local")));

            assertThat(other.forwardRead(1, new byte[0]).join().kind()).isEqualTo(Outcome.Kind.UNAVAILABLE);
            assertThat(processes.get(0).status().join().stores()).containsOnlyKeys(1, 2);

            processes.get(asked - 1).meet(3, address);
            cluster.acquaint();
            LocalCluster.insist(() -> other.forwardRead(1, new byte[0]));
        }
    }

    @Test
    void a_released_host_is_refused_until_a_repair() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft first = cluster.start(1, cluster.builder(1).tls(context("good")));
            cluster.start(3, cluster.builder(3).tls(context("good")));
            String address = Ports.reserveAddress().replace("127.0.0.1", "localhost");
            first.meet(2, address);
            MultiRaft.Builder released = cluster.builder(2).address(address).tls(context("local"));
            MultiRaft second = cluster.start(2, released);
            cluster.acquaint();
            LocalCluster.insist(() -> first.empty(2));
            second.close();
            Await.that("it has gone", () -> !first.status().join().stores().containsKey(2));

            String other = Ports.reserveAddress().replace("127.0.0.1", "localhost");
            try (LogLines lines = new LogLines()) {
                MultiRaft stranger =
                        cluster.start(5, cluster.builder(5).address(other).tls(context("local")));
                Await.that(
                        "a refusal",
                        () -> !lines.with("process 5 at " + other + " has a certificate for no host")
                                .isEmpty());
                assertThat(stranger.problem()).isPresent();
                stranger.close();
            }

            cluster.start(2, released);
            Await.that(
                    "it is back",
                    () -> first.repair(2).join().kind() == Outcome.Kind.OK
                            && first.status().join().stores().containsKey(2));
        }
    }

    @Test
    void the_only_founder_with_a_new_disk_founds_no_cluster_beside_a_host_that_it_refuses() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft first = cluster.start(1, cluster.builder(1).tls(context("good")));
            String address = Ports.reserveAddress().replace("127.0.0.1", "localhost");
            first.meet(2, address);
            cluster.start(2, cluster.builder(2).address(address).tls(context("local")));
            cluster.acquaint();
            first.close();
            Files.move(directory.resolve("process 1"), directory.resolve("lost"));

            MultiRaft wiped =
                    cluster.start(1, cluster.builder(1).tls(context("good")).electionTimeout(Duration.ofSeconds(3)));

            assertThat(wiped.problem()).get().asString().contains("a cluster with its founders runs", "call meet");
            wiped.meet(2, address);
            cluster.acquaint();
            assertThat(wiped.status().join().stores().get(1)).isGreaterThan(999);
        }
    }

    @Test
    void the_address_of_a_new_host_spreads_before_that_host_starts() throws Exception {
        try (Member first = start(1, "good", Map.of());
                Member second = start(2, "good", Map.of(1L, first.address))) {
            second.pingUntil(1, first.packets);
            String address = Ports.reserveAddress().replace("127.0.0.1", "localhost");

            first.transport.meet(3, address);

            Await.that(
                    "the other has it",
                    () -> address.equals(second.addresses.book().get(3L)));
        }
    }

    @Test
    void a_certificate_that_ends_soon_has_its_line_and_its_metric_until_it_is_renewed_without_any_connection()
            throws Exception {
        SSLContext context = context("ending");
        try (LogLines lines = new LogLines();
                LocalCluster cluster = new LocalCluster(directory, 1, true)) {
            MultiRaft raft = cluster.start(1, cluster.builder(1).tls(context));
            Await.that("it is reported", () -> raft.metrics().contains(endsSoon(1)));
            assertThat(raft.metrics())
                    .filteredOn(metric -> metric.name().equals("keel_certificate_remaining_seconds"))
                    .singleElement()
                    .satisfies(metric -> assertThat(metric.value() / 3600).isBetween(10.0, 14.0));

            init(context, "renewed", new HashSet<>());

            Await.that("the report ends", () -> raft.metrics().contains(endsSoon(0)));
            assertThat(lines.with("its certificate CN=ending is valid until")).hasSize(1);
        }
    }

    private static Metric endsSoon(int value) {
        return new Metric("keel_certificate_ends_soon", Map.of(), value);
    }

    @Test
    void a_context_that_is_not_initialized_costs_only_its_connections() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        try (Member receiver = start(1, "good", Map.of());
                Member sender = start(2, Optional.of(context), Map.of(1L, receiver.address))) {
            assertThat(sender.pingUntil(1, sender.warnings)).contains("cannot reach process 1", "not initialized");

            init(context, "good", new HashSet<>());

            assertThat(sender.pingUntil(1, receiver.packets)).isEqualTo("2:ping");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            plain     | good      | receiver | the receiver uses TLS, and the sender does not
            good      | plain     | receiver | the sender uses TLS, and the receiver does not
            keyless   | good      | receiver | certificate chain
            untrusted | good      | receiver | the TLS handshake has failed
            expired   | good      | receiver | CertificateExpiredException
            misnamed  | good      | sender   | has a certificate for no host of this cluster
            good      | untrusted | sender   | the TLS handshake has failed
            good      | expired   | sender   | CertificateExpiredException
            good      | misnamed  | sender   | 127.0.0.1 found
            """)
    void a_peer_is_refused_and_the_log_says_why(String ofSender, String ofReceiver, String side, String cause)
            throws Exception {
        try (Member receiver = start(1, ofReceiver, Map.of());
                Member sender = start(2, ofSender, Map.of(1L, receiver.address))) {
            BlockingQueue<String> log = (side.equals("sender") ? sender : receiver).warnings;
            Await.that("the log names " + cause, () -> {
                sender.send(1, "ping");
                return log.stream().anyMatch(line -> line.contains(cause));
            });

            assertThat(receiver.packets).isEmpty();
        }
    }

    @Test
    void a_link_whose_write_has_stalled_connects_again() throws Exception {
        try (ServerSocket port = Transport.listen("127.0.0.1:0");
                Member sender = start(2, "good", Map.of(1L, "127.0.0.1:" + port.getLocalPort()))) {
            Tls tls = new Tls(context("good"));
            port.setSoTimeout(1000 * Await.SECONDS);
            for (int i = 0; i < 28; i++) {
                sender.send(1, "x".repeat(1 << 20));
            }
            try (Connection stalled = new Connection(port.accept(), 1000 * Await.SECONDS)) {
                tls.accept(stalled);
                Greeting.read(stalled.in);
                Greeting.accept(1, new Book(Map.of(), Map.of()), stalled.out); // This connection is never read again.

                try (Connection next = new Connection(port.accept(), 1000 * Await.SECONDS)) {
                    tls.accept(next);
                    assertThat(Greeting.read(next.in).from()).isEqualTo(2);
                }
            }
        }
    }
}

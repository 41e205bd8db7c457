package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.keelraft.example.Identities;
import dev.keelraft.example.peer.PeerTransport;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Processes with the names, the token and the URLs of a cluster, and with another history. */
@LongRun
class OtherClustersTest {
    private static final Logger PEERS = (Logger) LoggerFactory.getLogger(PeerTransport.class);

    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            warnings.add(event.getFormattedMessage());
        }
    };
    private final Path directory;
    private final TestCluster cluster;

    OtherClustersTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        cluster = new TestCluster(directory, 3, 1 << 20);
    }

    @BeforeEach
    void start() throws ServerFailure {
        appender.start();
        PEERS.addAppender(appender);
        PEERS.setLevel(Level.WARN);
        run("own", 1, 2, 3);
    }

    @AfterEach
    void close() {
        cluster.close();
        PEERS.detachAppender(appender);
        PEERS.setLevel(null);
    }

    private Path data(int member) {
        return cluster.options(member).dataDirectory();
    }

    /** Starts members, and writes a key. */
    private void run(String key, int... members) throws ServerFailure {
        for (int member : members) {
            cluster.start(member);
        }
        for (int member : members) {
            Identities.await(data(member));
        }
        try (TestClient client = new TestClient(cluster.clientUrl(cluster.awaitLeader()))) {
            client.put(key, "");
        }
        cluster.awaitEqualStates();
    }

    private void moveAway(String name, int... members) throws IOException {
        for (int member : members) {
            Files.move(data(member), directory.resolve(name + member));
        }
    }

    private void awaitRefusal(String why) {
        Await.that(why, () -> warnings.stream().anyMatch(line -> line.startsWith("Refused") && line.contains(why)));
    }

    private void assertKeys(int member, String... keys) {
        cluster.awaitLeader();
        try (TestClient client = new TestClient(cluster.clientUrl(member))) {
            assertThat(client.prefix("").getKvsList())
                    .extracting(each -> each.getKey().toStringUtf8())
                    .containsExactlyInAnyOrder(keys);
        }
    }

    private void assertThirdIsRefused(String why) throws ServerFailure {
        KeelServer third = cluster.start(3);
        awaitRefusal(why);
        assertThat(third.status().leader()).isZero();
        assertThat(third.ended()).isNotDone();
        cluster.stop(3);
    }

    /* Two deployments with the same flags meet in the same way when an address is reused. */
    @Test
    void a_second_bootstrap_and_the_last_member_with_data_do_not_change_each_other() throws Exception {
        cluster.stopAll();
        moveAway("lost", 1, 2, 3);
        run("other", 1, 2, 3);
        cluster.stop(3);
        moveAway("other", 3);
        Files.move(directory.resolve("lost3"), data(3));

        assertThirdIsRefused("the clusters differ");

        assertKeys(1, "other");
        cluster.stopAll();
        moveAway("other", 1);
        Files.move(directory.resolve("lost1"), data(1));
        run("later", 1, 3);
        assertKeys(3, "own", "later");
    }

    private void restore(int... members) throws IOException, ServerFailure {
        for (int member : members) {
            RestoredMember.write(StoppedMember.read(directory.resolve("old1")), cluster.options(member));
        }
    }

    @Test
    void a_restored_cluster_refuses_the_original_and_another_restore_of_the_same_data() throws Exception {
        cluster.stopAll();
        moveAway("old", 1, 2);
        restore(1, 2);
        run("first", 1, 2);
        assertThirdIsRefused("cluster id differs");

        moveAway("old", 3);
        restore(3);
        run("first", 3);
        cluster.stopAll();
        moveAway("first", 1, 2);
        restore(1, 2);
        run("second", 1, 2);

        assertThirdIsRefused("the clusters differ");
        assertKeys(1, "own", "second");
    }

    @Test
    void a_copy_of_a_directory_does_not_replace_the_running_member() throws Exception {
        cluster.stop(3);
        Path copy = directory.resolve("copy");
        try (Stream<Path> files = Files.walk(data(3))) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(data(3).relativize(file)));
            }
        }
        run("later", 3);
        warnings.clear();

        try (KeelServer second =
                startThird(copy, TestCluster.freeUrls(1), cluster.options(3).initialCluster())) {
            awaitRefusal("two processes have that id");
            assertKeys(3, "own", "later");
            assertThat(second.status().leader()).isZero();
        }
    }

    @Test
    void an_empty_member_does_not_join_a_cluster_that_its_list_does_not_name() throws Exception {
        cluster.stop(3);
        List<URI> reused = cluster.options(3).listenPeerUrls();
        Map<String, List<URI>> list =
                Map.of("m1", TestCluster.freeUrls(1), "m2", TestCluster.freeUrls(1), "m3", reused);
        // The ids are equal, as if the same host names led to other machines.
        Cluster same = DataDirectory.first(cluster.options(3));
        Path empty = Files.createDirectory(directory.resolve("empty"));
        List<Cluster.ClusterMember> members = same.members().stream()
                .map(each -> new Cluster.ClusterMember(each.id(), each.name(), list.getOrDefault(each.name(), reused)))
                .toList();
        new ClusterFile(new Cluster(same.id(), same.token(), same.self(), members), false, Optional.empty())
                .create(empty);

        try (KeelServer other = startThird(empty, reused, list)) {
            awaitRefusal("is new");
            assertThat(other.status().term()).isZero();
            assertThat(other.ended()).isNotDone();
        }
    }

    private KeelServer startThird(Path data, List<URI> listen, Map<String, List<URI>> list) throws Exception {
        ServerOptions usual = cluster.options(3);
        List<URI> clients = TestCluster.freeUrls(1);
        return KeelServer.start(new ServerOptions(
                usual.name(),
                data,
                clients,
                clients,
                List.of(),
                listen,
                usual.initialAdvertisePeerUrls(),
                list,
                usual.initialClusterState(),
                usual.initialClusterToken(),
                usual.heartbeatInterval(),
                usual.electionTimeout(),
                usual.snapshotLogBytes(),
                0,
                usual.retention(),
                usual.watchProgressInterval(),
                TlsOptions.NONE));
    }
}

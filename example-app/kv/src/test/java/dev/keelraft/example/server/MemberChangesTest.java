package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.example.server.ServerOptions.ClusterState;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.options.GetOption;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests changes of members while the cluster runs, with etcd's Java client. */
@LongRun
class MemberChangesTest {
    @TempDir
    Path directory;

    private final List<URI> urls = new ArrayList<>();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final Map<Integer, KeelServer> servers = new LinkedHashMap<>();
    private Client client;

    @BeforeEach
    void startThree() throws Exception {
        urls.addAll(TestCluster.freeUrls(10));
        for (int member = 1; member <= 3; member++) {
            start(member, ClusterState.NEW, 1, 2, 3);
        }
        client = Client.builder()
                .endpoints(clientUrl(1), clientUrl(2), clientUrl(3))
                .build();
        open.add(client);
        put("a", "1");
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private URI peerUrl(int member) {
        return urls.get(2 * member - 2);
    }

    private URI clientUrl(int member) {
        return urls.get(2 * member - 1);
    }

    private KeelServer start(int member, ClusterState state, int... named) throws ServerFailure {
        Map<String, List<URI>> cluster = new LinkedHashMap<>();
        for (int each : named) {
            cluster.put("m" + each, List.of(peerUrl(each)));
        }
        KeelServer server = KeelServer.start(new ServerOptions(
                "m" + member,
                directory.resolve("m" + member),
                List.of(clientUrl(member)),
                List.of(clientUrl(member)),
                List.of(peerUrl(member)),
                List.of(peerUrl(member)),
                cluster,
                state,
                "test",
                Duration.ofMillis(50),
                Duration.ofMillis(500),
                ServerOptions.MIN_SNAPSHOT_LOG_BYTES));
        servers.put(member, server);
        open.add(server);
        return server;
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private void put(String key, String value) throws Exception {
        client.getKVClient().put(bytes(key), bytes(value)).get(Await.SECONDS, TimeUnit.SECONDS);
    }

    private long idOf(int member) {
        return server(member).status().memberId();
    }

    private KeelServer server(int member) {
        return Objects.requireNonNull(servers.get(member));
    }

    private void add(int member) throws Exception {
        client.getClusterClient().addMember(List.of(peerUrl(member))).get(Await.SECONDS, TimeUnit.SECONDS);
    }

    private List<Member> members() {
        try {
            return client.getClusterClient()
                    .listMember()
                    .get(Await.SECONDS, TimeUnit.SECONDS)
                    .getMembers();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private void awaitVoters(int count) {
        Await.that(count + " voters", () -> {
            List<Member> members = members();
            return members.size() == count && members.stream().noneMatch(Member::isLearner);
        });
    }

    private int leader() {
        return Await.value(
                "a leader",
                () -> servers.keySet().stream()
                        .filter(member -> idOf(member)
                                == servers.values().iterator().next().status().leader())
                        .findFirst());
    }

    @Test
    void a_lost_member_is_replaced_by_a_new_one_that_gets_all_data() throws Exception {
        for (int i = 0; i < 50; i++) {
            put("k" + i, "x".repeat(1000)); // the new member needs a snapshot
        }
        int lost = leader() % 3 + 1;
        long lostId = idOf(lost);
        Optional.ofNullable(servers.remove(lost)).orElseThrow().close();
        // A follower that has waited an election timeout for the leader's refusal could only say that its time is over.
        Client atLeader = Client.builder().endpoints(clientUrl(leader())).build();
        open.add(atLeader);
        assertThatThrownBy(() ->
                        atLeader.getClusterClient().removeMember(idOf(leader())).get(Await.SECONDS, TimeUnit.SECONDS))
                .as("the members left would be one of the two others and the lost member")
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("not enough started members");
        client.getClusterClient().removeMember(lostId).get(Await.SECONDS, TimeUnit.SECONDS);
        add(4);

        int alive = leader();
        KeelServer replacement = start(4, ClusterState.EXISTING, alive, 4);

        awaitVoters(3);
        put("b", "2");
        Await.that("the new member has everything", () -> replacement.state().keyCount() == 52);
        assertThat(members()).extracting(Member::getName).contains("m4");
        replacement.close();
        servers.put(4, start(4, ClusterState.EXISTING, alive, 4));
        put("c", "3");
        Await.that("it continues after a restart", () -> server(4).state().keyCount() == 53);
    }

    @Test
    void a_member_whose_disk_was_set_back_to_an_older_copy_stops() throws Exception {
        int member = leader() % 3 + 1;
        Path data = directory.resolve("m" + member);
        Path copy = directory.resolve("copy");
        server(member).close();
        copy(data, copy);
        KeelServer acknowledging = start(member, ClusterState.NEW, 1, 2, 3);
        for (int i = 0; i < 10; i++) {
            put("k" + i, "v");
        }
        Await.that("the member has all keys", () -> acknowledging.state().keyCount() == 11);
        acknowledging.close();
        Files.move(data, directory.resolve("newest"));
        copy(copy, data);

        Optional<ServerFailure> end =
                start(member, ClusterState.NEW, 1, 2, 3).ended().get(Await.SECONDS, TimeUnit.SECONDS);

        assertThat(end).hasValueSatisfying(failure -> {
            assertThat(failure.kind()).isEqualTo(ServerFailure.Kind.GROUP);
            assertThat(failure).hasMessageContaining("LOG_LOSS").hasMessageContaining("remove the member");
        });
    }

    @Test
    void a_member_that_has_lost_its_data_does_not_start_under_its_old_name() throws Exception {
        int member = leader() % 3 + 1;
        Await.that(
                "the name of the member",
                () -> members().stream().anyMatch(each -> each.getName().equals("m" + member)));
        server(member).close();
        Files.move(directory.resolve("m" + member), directory.resolve("lost"));
        for (ClusterState state : ClusterState.values()) {
            assertEndsAsLost(member, state, 1, 2, 3);
            assertThat(directory.resolve("m" + member).toFile().list()).containsExactly("known-groups");
        }

        servers.values().forEach(KeelServer::close);
        // Now no member can tell it again.
        assertEndsAsLost(member, ClusterState.NEW, 1, 2, 3);
    }

    @Test
    void the_only_founder_of_a_cluster_that_has_grown_refuses_writes_when_it_starts_without_its_data()
            throws Exception {
        servers.values().forEach(KeelServer::close);
        servers.clear();
        start(4, ClusterState.NEW, 4);
        client = Client.builder().endpoints(clientUrl(4)).build();
        open.add(client);
        put("b", "2");
        add(5);
        start(5, ClusterState.EXISTING, 4, 5);
        awaitVoters(2);
        server(4).close();
        Files.move(directory.resolve("m4"), directory.resolve("lost"));

        start(4, ClusterState.NEW, 4);

        Await.that(
                "a refused write",
                () -> String.valueOf(catchThrowable(() -> put("c", "3"))).contains("too many requests"));
        assertThatThrownBy(() -> client.getKVClient().get(bytes("b")).join()).hasMessageContaining("too many requests");
        GetOption local = GetOption.builder().withSerializable(true).build();
        assertThatThrownBy(() -> client.getKVClient().get(bytes("b"), local).join())
                .hasMessageContaining("too many requests");
        assertThatThrownBy(() -> client.getMaintenanceClient()
                        .snapshot(OutputStream.nullOutputStream())
                        .join())
                .hasMessageContaining("too many requests");
        assertThat(server(4).ended()).isNotDone();

        assertThat(server(5).ended()).isNotDone();
        assertThat(server(5).state().keyCount()).isOne();
    }

    /* The member may find it out during its start, or just after it. */
    private void assertEndsAsLost(int member, ClusterState state, int... named) {
        assertThatThrownBy(() -> {
                    try (KeelServer started = start(member, state, named)) {
                        throw started.ended()
                                .get(Await.SECONDS, TimeUnit.SECONDS)
                                .orElseThrow();
                    }
                })
                .as(state.toString())
                .isInstanceOf(ServerFailure.class)
                .hasMessageContaining("has already taken part in its cluster");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    @Test
    void a_member_that_was_away_while_all_others_were_replaced_finds_the_new_ones() throws Exception {
        int away = leader() % 3 + 1;
        Optional.ofNullable(servers.remove(away)).orElseThrow().close();
        List<Integer> founders = List.copyOf(servers.keySet());
        for (int added = 4; added <= 5; added++) {
            add(added);
            start(added, ClusterState.EXISTING, founders.get(0), added);
            awaitVoters(added);
        }
        try (Client other =
                Client.builder().endpoints(clientUrl(4), clientUrl(5)).build()) {
            client = other;
            for (int founder : founders) {
                KeelServer removed = server(founder);
                long id = idOf(founder);
                if (founder == founders.get(1)) {
                    // Without the absent member, the cluster would have no majority.
                    start(away, ClusterState.NEW, 1, 2, 3);
                    put("d", "4");
                    Await.that("the member is back", () -> server(away).state().keyCount() == 2);
                }
                client.getClusterClient().removeMember(id).get(Await.SECONDS, TimeUnit.SECONDS);
                assertThat(removed.ended().get(Await.SECONDS, TimeUnit.SECONDS))
                        .hasValueSatisfying(end -> assertThat(end).hasMessageContaining("was removed"));
            }
            awaitVoters(3);
            put("e", "5");
            Await.that("all have it", () -> server(away).state().keyCount() == 3);
        }
    }

    @Test
    void a_new_member_gets_its_vote_although_the_member_that_has_added_it_restarts() throws Exception {
        int adding = leader() % 3 + 1;
        try (Client other = Client.builder().endpoints(clientUrl(adding)).build()) {
            other.getClusterClient().addMember(List.of(peerUrl(4))).get(Await.SECONDS, TimeUnit.SECONDS);
        }
        server(adding).close();
        start(adding, ClusterState.NEW, 1, 2, 3);

        start(4, ClusterState.EXISTING, adding, 4);

        awaitVoters(4);
    }

    @Test
    void a_member_that_was_added_as_a_learner_gets_no_vote() throws Exception {
        client.getClusterClient().addMember(List.of(peerUrl(4)), true).get(Await.SECONDS, TimeUnit.SECONDS);
        KeelServer learner = start(4, ClusterState.EXISTING, 1, 4);
        Await.that("the learner has all keys", () -> learner.state().keyCount() == 1);

        add(5);
        start(5, ClusterState.EXISTING, 1, 5);

        // Each question may go to another member, which hears of the change a little later.
        Await.that("a fourth voter", () -> voters().contains(idOf(5)));
        assertThat(voters()).doesNotContain(idOf(4));
    }

    private List<Long> voters() {
        return members().stream()
                .filter(member -> !member.isLearner())
                .map(Member::getId)
                .toList();
    }

    @Test
    void a_member_that_was_not_added_is_told_to_be() {
        assertThatThrownBy(() -> start(4, ClusterState.EXISTING, 1, 4))
                .isInstanceOf(ServerFailure.class)
                .hasMessageContaining("etcdctl member add m4 --peer-urls=" + peerUrl(4));
    }
}

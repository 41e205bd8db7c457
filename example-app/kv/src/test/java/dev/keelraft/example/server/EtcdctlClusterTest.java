package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.etcd.Etcdctl;
import dev.keelraft.example.etcd.Etcdctl.Output;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests three processes with etcdctl, and kills some of them. If etcdctl is not installed (Debian has it as
 * {@code etcd-client}), the test is skipped and says so.
 *
 * <p>The tests share the cluster. Each has its own keys, and leaves all members running.
 */
@LongRun
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EtcdctlClusterTest {
    /** Each check starts a process. */
    private static final Duration POLL_PAUSE = Duration.ofMillis(200);

    private final List<ServerProcess> members = new ArrayList<>();
    private List<URI> clients = List.of();

    @BeforeAll
    void start(@TempDir Path directory) throws IOException, InterruptedException {
        Etcdctl.assumeInstalled();
        List<URI> urls = TestCluster.freeUrls(6);
        clients = urls.subList(3, 6);
        for (int member = 1; member <= 3; member++) {
            members.add(new ServerProcess(
                    directory, member, urls.subList(0, 3), clients, List.of("--snapshot-log-bytes=65536")));
        }
    }

    @BeforeEach
    void awaitAllMembers() {
        for (int member = 1; member <= 3; member++) {
            int number = member;
            Await.that("member " + member + " to serve", POLL_PAUSE, () -> isHealthy(number));
        }
    }

    @AfterAll
    void stop() throws InterruptedException {
        for (ServerProcess member : members) {
            member.kill();
        }
    }

    /** Runs etcdctl through one member or through all. */
    private Output etcdctl(String endpoints, String input, String... arguments)
            throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("--command-timeout=60s"));
        all.addAll(List.of(arguments));
        return Etcdctl.run(endpoints, input, all.toArray(new String[0]));
    }

    private String through(int member) {
        return clients.get(member - 1).toString();
    }

    private String all() {
        return clients.get(0) + "," + clients.get(1) + "," + clients.get(2);
    }

    private boolean isHealthy(int member) {
        assertThat(members.get(member - 1).isAlive())
                .as(() -> members.get(member - 1).log())
                .isTrue();
        try {
            return etcdctl(through(member), "", "endpoint", "health").exitCode() == 0;
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Etcdctl makes a lock of leases, transactions and watches. The command fails if another one runs at the same time. */
    @Test
    void a_lock_has_one_holder_at_a_time_and_is_free_when_its_holder_is_killed(@TempDir Path directory)
            throws Exception {
        Needs.shell();
        Process holder = new ProcessBuilder(
                        "etcdctl",
                        "--endpoints=" + through(1),
                        "lock",
                        "--ttl=3",
                        "l",
                        "--",
                        "sh",
                        "-c",
                        "echo held; exec cat")
                .start();
        assertThat(holder.getInputStream().read())
                .as("the first holder has the lock")
                .isEqualTo('h');
        holder.descendants().forEach(ProcessHandle::destroyForcibly);
        holder.destroyForcibly();

        String alone = "mkdir " + directory.resolve("held") + " && ls -R /usr/lib >/dev/null 2>&1; rmdir "
                + directory.resolve("held") + " && echo alone";
        List<CompletableFuture<Output>> others = new ArrayList<>();
        for (int member = 1; member <= 3; member++) {
            String endpoint = through(member);
            others.add(CompletableFuture.supplyAsync(() -> {
                try {
                    return Etcdctl.run(endpoint, "", "lock", "--ttl=5", "l", "--", "sh", "-c", alone);
                } catch (IOException | InterruptedException e) {
                    throw new AssertionError(e);
                }
            }));
        }
        for (CompletableFuture<Output> other : others) {
            assertThat(other.get(Await.SECONDS, TimeUnit.SECONDS).text()).isEqualTo("alone\n");
        }
    }

    private void assertPrints(int member, String expected, String... arguments)
            throws IOException, InterruptedException {
        assertThat(etcdctl(through(member), "", arguments))
                .as("member %d", member)
                .isEqualTo(new Output(0, expected));
    }

    /** Returns the member that reports itself as the leader. */
    private int leader() {
        return Await.value("a leader", POLL_PAUSE, () -> {
            for (int member = 1; member <= 3; member++) {
                try {
                    Output status = etcdctl(through(member), "", "endpoint", "status");
                    if (status.exitCode() == 0
                            && status.text().split(", ", -1)[4].equals("true")) {
                        return Optional.of(member);
                    }
                } catch (IOException | InterruptedException e) {
                    throw new AssertionError(e);
                }
            }
            return Optional.empty();
        });
    }

    @Test
    void every_command_works_through_each_member() throws IOException, InterruptedException {
        for (int member = 1; member <= 3; member++) {
            int other = member % 3 + 1;
            assertPrints(member, "OK\n", "put", "fruit/apple", "red " + member);
            assertPrints(other, "fruit/apple\nred " + member + "\n", "get", "fruit/apple");
            assertPrints(member, "OK\n", "put", "fruit/pear", "green");
            assertPrints(other, "fruit/apple\nred " + member + "\nfruit/pear\ngreen\n", "get", "--prefix", "fruit");
            assertThat(etcdctl(
                            through(member),
                            "mod(\"fruit/pear\") > \"0\"\n\nput fruit/plum blue\nget fruit/pear\n\n\n",
                            "txn"))
                    .isEqualTo(new Output(0, "SUCCESS\n\nOK\n\nfruit/pear\ngreen\n"));
            assertPrints(other, "3\n", "del", "--prefix", "fruit");
            assertPrints(member, "", "get", "--prefix", "fruit");

            Output list = etcdctl(through(member), "", "member", "list");
            assertThat(list.exitCode()).isZero();
            assertThat(list.text().lines()).hasSize(3);
            for (int i = 1; i <= 3; i++) {
                assertThat(list.text()).containsPattern(", started, m" + i + ", http://127.0.0.1:\\d+, " + through(i));
            }
            Output status = etcdctl(through(member), "", "endpoint", "status", "--cluster");
            assertThat(status.exitCode()).isZero();
            assertThat(status.text().lines())
                    .hasSize(3)
                    .filteredOn(line -> line.contains(", true, "))
                    .hasSize(1);
            assertThat(etcdctl(through(member), "", "endpoint", "health").text())
                    .contains("is healthy");
        }
    }

    @Test
    void the_commands_for_operators_work() throws IOException, InterruptedException {
        int old = leader();
        int next = old % 3 + 1;
        String target = etcdctl(through(next), "", "endpoint", "status").text().split(", ", -1)[1];
        assertThat(etcdctl(all(), "", "move-leader", target).text()).startsWith("Leadership transferred from");
        assertThat(leader()).isEqualTo(next);
        assertThat(etcdctl(all(), "", "move-leader", "123").text()).contains("etcdserver: bad leader transferee");

        assertPrints(1, "OK\n", "put", "a", "1");
        for (int member = 1; member <= 3; member++) {
            assertPrints(member, "a\n1\n", "get", "a");
        }
        assertThat(etcdctl(all(), "", "endpoint", "hashkv")
                        .text()
                        .lines()
                        .map(line -> line.split(", ", -1)[1])
                        .distinct())
                .as("all members have the same data")
                .hasSize(1);
        assertPrints(1, "compacted revision 2\n", "compaction", "2");
        assertThat(etcdctl(all(), "", "defrag").exitCode()).isZero();
    }

    /**
     * Writers use all members while the leader is killed. Every write that etcdctl has reported as OK must be there,
     * exactly once.
     */
    @Test
    void killing_the_leader_under_load_loses_no_acknowledged_write() throws Exception {
        AtomicBoolean enough = new AtomicBoolean();
        ExecutorService writers = Executors.newFixedThreadPool(3);
        List<Future<List<String>>> written = new ArrayList<>();
        for (int member = 1; member <= 3; member++) {
            int number = member;
            written.add(writers.submit(() -> writeUntil(number, enough)));
        }
        int killed = leader();
        Await.that("some writes", POLL_PAUSE, () -> count() > 30);
        members.get(killed - 1).kill();
        long atKill = count();
        Await.that("more writes without the old leader", POLL_PAUSE, () -> count() > atKill + 30);
        members.get(killed - 1).restart();
        Await.that("the old leader to serve again", POLL_PAUSE, () -> isHealthy(killed));
        enough.set(true);
        writers.shutdown();
        List<String> acknowledged = new ArrayList<>();
        for (Future<List<String>> each : written) {
            acknowledged.addAll(each.get());
        }
        assertThat(acknowledged).hasSizeGreaterThan(60);
        for (int member = 1; member <= 3; member++) {
            Output found = etcdctl(through(member), "", "get", "--prefix", "w/", "--keys-only");
            assertThat(found.text().lines().filter(line -> !line.isEmpty()))
                    .as("read through member %d", member)
                    .containsAll(acknowledged)
                    .doesNotHaveDuplicates();
        }
    }

    /**
     * Writes through one member, with all members as a reserve, as clients do. Returns the keys of the acknowledged
     * writes.
     */
    private List<String> writeUntil(int member, AtomicBoolean enough) throws IOException, InterruptedException {
        List<String> acknowledged = new ArrayList<>();
        for (int i = 0; !enough.get(); i++) {
            String key = "w/" + member + "/" + i;
            if (etcdctl(through(member), "", "put", key, "v".repeat(100)).equals(new Output(0, "OK\n"))) {
                acknowledged.add(key);
            }
        }
        return acknowledged;
    }

    private long count() {
        try {
            Output output = etcdctl(all(), "", "get", "--prefix", "w/", "--keys-only");
            return output.exitCode() == 0
                    ? output.text()
                            .lines()
                            .filter(line -> line.startsWith("w/"))
                            .count()
                    : 0;
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void killing_all_at_once_loses_no_acknowledged_write() throws Exception {
        for (int i = 0; i < 60; i++) {
            assertPrints(1 + i % 3, "OK\n", "put", String.format("k%02d", i), "v" + i + "x".repeat(3000));
        }
        for (ServerProcess member : members) {
            member.kill();
        }
        for (ServerProcess member : members) {
            member.restart();
        }
        for (int member = 1; member <= 3; member++) {
            int number = member;
            Await.that("member " + member + " to serve", POLL_PAUSE, () -> isHealthy(number));
            Output found = etcdctl(through(member), "", "get", "--prefix", "k", "-w", "fields");
            assertThat(found.text().lines().filter(line -> line.startsWith("\"Version\" : ")))
                    .hasSize(60)
                    .containsOnly("\"Version\" : 1");
        }
    }

    @Test
    void a_signal_ends_a_member_in_order() throws Exception {
        Needs.signals();
        int nextStart = members.get(0).starts() + 1;
        assertThat(members.get(0).stop())
                .as("a service manager sees no failure")
                .isZero();
        assertThat(members.get(0).log()).contains("m1 has stopped");
        members.get(0).restart();
        Await.that("it to serve again", POLL_PAUSE, () -> isHealthy(1));
        assertThat(members.get(0).log()).contains("start " + nextStart + ", 0 bytes of unfinished writes dropped");
    }
}

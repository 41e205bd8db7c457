package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.host.tcp.RaftClient;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.host.tcp.RemoteGroup;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import queue.QueueClient;
import queue.QueueServer;

/** The tutorial's server in real processes, without a shell, so also on Windows. One member loses its directory. */
@LongRun
class QueueServerTest {
    @TempDir
    Path directory;

    private List<Integer> ports = List.of();
    private final Map<Integer, Process> members = new TreeMap<>();

    @BeforeAll
    static void nameCluster() {
        System.setProperty("cluster", "77");
    }

    @AfterEach
    void kill() {
        members.values().forEach(Process::destroyForcibly);
        members.values().forEach(member -> member.onExit().join());
    }

    private String peer(int member) {
        return "127.0.0.1:" + ports.get(2 * member - 2);
    }

    private String forClients(int member) {
        return "127.0.0.1:" + ports.get(2 * member - 1);
    }

    private void run(int member, String data) throws IOException {
        run(member, data, Release.THIS_BUILD);
    }

    private void run(int member, String data, Release release) throws IOException {
        List<String> arguments = List.of(
                directory.resolve(data).toString(),
                peer(member),
                peer(1) + "," + peer(2) + "," + peer(3),
                forClients(member),
                "127.0.0.1:0");
        List<String> options = new ArrayList<>(release.jvmOptions());
        options.add("-Dcluster=77");
        members.put(
                member, JavaProcess.start(QueueServer.class, options, arguments, directory.resolve("log" + member)));
    }

    @Test
    void a_cluster_survives_kill_9_and_replaces_a_member_that_has_lost_its_directory() throws Exception {
        ports = Ports.reserve(6);
        for (int member = 1; member <= 3; member++) {
            run(member, "data" + member);
        }
        assertThat(QueueClient.ask(forClients(1) + "," + forClients(2), "put", "mail"))
                .isEqualTo("queued");
        assertThat(QueueClient.ask(forClients(3), "take", "worker")).isEqualTo("mail");

        requireNonNull(members.get(1)).destroyForcibly().onExit().join();
        assertThat(QueueClient.ask(forClients(2), "state", "mail")).isEqualTo("taken by worker");

        run(1, "empty");
        assertThat(QueueClient.ask(forClients(1), "done", "mail")).isEqualTo("done");
    }

    @ParameterizedTest
    @EnumSource
    void a_worker_waits_for_its_job_through_kill_9(Release release) throws Exception {
        ports = Ports.reserve(6);
        for (int member = 1; member <= 3; member++) {
            run(member, "data" + member, release);
        }
        String all = forClients(1) + "," + forClients(2) + "," + forClients(3);
        CompletableFuture<String> job = CompletableFuture.supplyAsync(
                () -> QueueClient.ask(all, "take", "worker"), task -> new Thread(task).start());
        try (RaftClient client = RaftClient.connect(77, List.of(all), TcpOptions.defaults())) {
            RemoteGroup jobs = client.group(RaftNode.GROUP);
            byte[] mail = "mail".getBytes(UTF_8);
            byte[] unknown = jobs.read(mail).join();
            CompletableFuture<byte[]> changed =
                    jobs.withTimeout(Duration.ofDays(1)).awaitChange(mail, unknown);
            assertThat(jobs.withTimeout(Duration.ofMillis(500))
                            .awaitChange(mail, unknown)
                            .join())
                    .isEqualTo(unknown);
            requireNonNull(members.get(1)).destroyForcibly().onExit().join();
            assertThat(changed).isNotDone();

            assertThat(QueueClient.ask(all, "put", "mail")).isEqualTo("queued");

            assertThat(changed).succeedsWithin(Await.PATIENCE).isNotEqualTo(unknown);
            assertThat(job).succeedsWithin(Await.PATIENCE).isEqualTo("mail");
        }
    }
}

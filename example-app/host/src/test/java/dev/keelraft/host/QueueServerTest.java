package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import queue.QueueServer;

/** The steps of the guide, {@code example-app/host/README.md}, with processes that are killed. */
@LongRun
class QueueServerTest {
    @TempDir
    Path directory;

    private List<Integer> ports = List.of();
    private final Map<Integer, Process> members = new TreeMap<>();

    @BeforeEach
    void start() throws IOException {
        ports = FreePorts.find(8);
        for (int member = 1; member <= 3; member++) {
            run(member, List.of(1, 2, 3));
        }
    }

    @AfterEach
    void kill() throws InterruptedException {
        for (Process member : members.values()) {
            member.destroyForcibly().waitFor();
        }
    }

    private String peer(int member) {
        return "127.0.0.1:" + ports.get(2 * member - 2);
    }

    private int clientPort(int member) {
        return ports.get(2 * member - 1);
    }

    private void run(int member, List<Integer> named, String... more) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Integer.toString(member),
                directory.resolve("data" + member).toString(),
                Integer.toString(clientPort(member)),
                named.stream().map(each -> each + "=" + peer(each)).collect(Collectors.joining(","))));
        command.addAll(List.of(more));
        members.put(
                member, JavaProcess.start(QueueServer.class, List.of(), command, directory.resolve("log" + member)));
    }

    /** Sends a line until a member answers it, as clients do. */
    private String ask(int member, String line) {
        return Await.value("an answer of member " + member + " to " + line, () -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), clientPort(member))) {
                socket.setSoTimeout(1_000 * Await.SECONDS);
                socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
                String answer = new BufferedReader(
                                new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                        .readLine();
                return answer == null || answer.startsWith("failed: ")
                        ? java.util.Optional.empty()
                        : java.util.Optional.of(answer);
            } catch (IOException e) {
                return java.util.Optional.empty();
            }
        });
    }

    private int leader(int asked) {
        return Await.value(
                "a leader",
                () -> Pattern.compile("leader=([1-9])")
                        .matcher(ask(asked, "status"))
                        .results()
                        .map(found -> Integer.valueOf(found.group(1)))
                        .findFirst());
    }

    @Test
    void a_cluster_survives_kill_9_and_replaces_a_lost_member() throws Exception {
        assertThat(ask(1, "put mail")).isIn("queued", "known");
        assertThat(ask(2, "take worker")).isEqualTo("mail");
        assertThat(ask(3, "state mail")).isEqualTo("taken by worker");

        int killed = leader(1);
        Objects.requireNonNull(members.get(killed)).destroyForcibly().waitFor(Await.SECONDS, TimeUnit.SECONDS);
        int other = killed % 3 + 1;
        assertThat(ask(other, "state mail")).isEqualTo("taken by worker");
        run(killed, List.of(1, 2, 3));
        assertThat(ask(killed, "done mail")).isEqualTo("done");

        int lost = leader(other) % 3 + 1;
        int alive = lost % 3 + 1;
        Objects.requireNonNull(members.remove(lost)).destroyForcibly().waitFor(Await.SECONDS, TimeUnit.SECONDS);
        assertThat(ask(alive, "remove " + lost)).doesNotContain("id=" + lost);
        run(4, List.of(alive, 4), "join");
        assertThat(ask(alive, "add 4 " + peer(4))).contains("GroupMember[id=4, address=" + peer(4) + ", isVoter=true]");
        assertThat(ask(4, "state mail")).isEqualTo("done");
    }
}

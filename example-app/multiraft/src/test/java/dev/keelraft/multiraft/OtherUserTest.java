package dev.keelraft.multiraft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import dev.keelraft.wal.OtherUsersProxy;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Without TLS and plaintext, a process talks only with its own user. The address of founder 1 is another user's proxy. */
@Isolated
class OtherUserTest {
    private static final String REFUSAL = "does not trust uid " + OtherUsersProxy.UID;

    private final int port = Ports.reserve();
    private final OtherUsersProxy proxy;
    private final LocalCluster cluster;
    private final LogLines log;

    OtherUserTest(@TempDir Path directory) throws IOException, InterruptedException {
        proxy = new OtherUsersProxy(directory, port);
        log = new LogLines();
        cluster = new LocalCluster(directory, 1, true);
        cluster.founders.put(1, proxy.address());
    }

    @AfterEach
    void stop() {
        try (proxy;
                log) {
            cluster.close();
        }
    }

    private MultiRaft.Builder founder() throws IOException {
        return cluster.builder(1).listen("127.0.0.1:" + port);
    }

    private void awaitRefusalOrMeeting() {
        Await.that(
                "a result",
                () -> log.with(REFUSAL).stream().anyMatch(line -> line.contains("cannot reach process 1"))
                        || cluster.status(1).stores().containsKey(2));
        assertThat(cluster.status(1).stores()).doesNotContainKey(2);
    }

    @Test
    void the_port_refuses_another_user_and_logs_that_once() throws IOException {
        cluster.start(1, founder());
        cluster.create(1);
        MultiRaft stranger = cluster.start(2, cluster.builder(2).plaintext());
        awaitRefusalOrMeeting();

        assertThat(stranger.forwardRead(1, new byte[0]).join().kind()).isEqualTo(Outcome.Kind.UNAVAILABLE);
        assertThat(log.with("refused a connection")).singleElement().asString().contains(REFUSAL, "TLS", "plaintext()");
    }

    @Test
    void a_process_sends_no_byte_to_the_program_of_another_user() throws IOException {
        cluster.start(1, founder().plaintext());
        cluster.create(1);
        cluster.start(2);
        awaitRefusalOrMeeting();

        assertThat(proxy.receivedBytes()).isZero();
    }

    @Test
    void processes_with_plaintext_talk_with_another_user() throws IOException {
        cluster.start(1, founder().plaintext());
        cluster.create(1);
        MultiRaft other = cluster.start(2, cluster.builder(2).plaintext());

        LocalCluster.insist(() -> other.forwardRead(1, new byte[0]));
        assertThat(proxy.receivedBytes()).isPositive();
    }
}

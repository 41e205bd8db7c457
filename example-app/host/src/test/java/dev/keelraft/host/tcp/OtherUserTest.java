package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import dev.keelraft.wal.OtherUsersProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** With the default options, members talk only with their own user. A proxy of another user stands between them here. */
@Isolated
class OtherUserTest {
    private static final long CLUSTER = 7;
    private static final TcpOptions OWN_USER = TcpTransportTest.options().build();
    private static final TcpOptions PLAINTEXT =
            TcpTransportTest.options().plaintext().build();
    private static final String[] REFUSAL = {"does not trust uid " + OtherUsersProxy.UID, "TLS", "plaintext()"};

    private final Path directory;

    OtherUserTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private static TcpTransport start(long member, TcpOptions options) throws IOException {
        TcpTransport transport = new TcpTransport(CLUSTER, member, "127.0.0.1:0", options);
        transport.start(new TestHost());
        return transport;
    }

    private RaftNode<Diary> founder(int port) throws IOException {
        String address = "127.0.0.1:" + port;
        return RaftNode.builder(CLUSTER, directory.resolve("founder"), address, List.of(address))
                .start(Diary::new);
    }

    @Test
    void the_port_refuses_another_user_and_logs_that_once() throws Exception {
        try (LogLines log = new LogLines(TcpTransport.class, Level.WARNING);
                TcpTransport member = start(1, OWN_USER);
                TcpTransport caller = start(2, PLAINTEXT);
                OtherUsersProxy proxy = new OtherUsersProxy(directory, member.port())) {
            for (int i = 0; i < 3; i++) {
                assertThat(caller.probe(1, proxy.address()).join()).isFalse();
            }
            Await.that("the refusals", () -> member.counters().refused() == 3 && log.count(REFUSAL) > 0);

            assertThat(log.count(REFUSAL)).isOne();
            assertThat(caller.probe(1, "127.0.0.1:" + member.port()).join()).isTrue();
        }
    }

    @Test
    void a_member_sends_no_byte_to_the_program_of_another_user() throws Exception {
        try (LogLines log = new LogLines(TcpTransport.class, Level.WARNING);
                TcpTransport member = start(1, OWN_USER);
                TcpTransport target = start(2, PLAINTEXT);
                OtherUsersProxy proxy = new OtherUsersProxy(directory, target.port())) {
            member.members(Map.of(2L, proxy.address()));
            Await.that("a result", () -> log.count(REFUSAL) > 0 || member.isReachable(2));

            assertThat(member.probe(2, proxy.address()).join()).isFalse();
            assertThat(proxy.receivedBytes()).isZero();
        }
    }

    @Test
    void members_with_plaintext_talk_with_another_user() throws Exception {
        try (TcpTransport one = start(1, PLAINTEXT);
                TcpTransport two = start(2, PLAINTEXT);
                OtherUsersProxy proxy = new OtherUsersProxy(directory, two.port())) {
            assertThat(one.probe(2, proxy.address()).join()).isTrue();
        }
    }

    @Test
    void a_node_of_another_user_does_not_join_and_is_told_why() throws Exception {
        int port = Ports.reserve();
        try (LogLines log = new LogLines("dev.keelraft.host", Level.INFO);
                OtherUsersProxy proxy = new OtherUsersProxy(directory, port);
                var _ = founder(port)) {
            RaftNode.Builder builder = RaftNode.builder(
                            CLUSTER, directory.resolve("joiner"), Ports.reserveAddress(), List.of(proxy.address()))
                    .tcp(PLAINTEXT);
            Thread joiner = Thread.ofPlatform().start(() -> {
                try {
                    builder.start(Diary::new).close();
                } catch (IOException interrupted) {
                    // The test ends the wait.
                }
            });
            try {
                Await.that("a result", () -> log.count("refuses the connection", REFUSAL[0]) > 0 || !joiner.isAlive());
                assertThat(joiner.isAlive()).as("it still waits").isTrue();
            } finally {
                joiner.interrupt();
                joiner.join();
            }
        }
    }

    @Test
    void a_client_and_its_port_talk_with_another_user() throws Exception {
        try (RaftNode<Diary> founder = founder(Ports.reserve());
                ClientPort port = ClientPort.open(founder.host(), "127.0.0.1:0", OWN_USER);
                OtherUsersProxy proxy = new OtherUsersProxy(directory, port.port());
                RaftClient client = RaftClient.connect(CLUSTER, List.of(proxy.address()), OWN_USER)) {
            port.serve(founder.group(), (_, query) -> query);

            assertThat(client.group(RaftNode.GROUP).read(Diary.bytes("echo")).join())
                    .isEqualTo(Diary.bytes("echo"));
        }
    }
}

package dev.keelraft.map;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalIdentityMismatch;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests members with their threads, sockets and files. */
class MemberTest {
    private static final long CLUSTER_ID = 7;
    private static final Packet HEARTBEAT =
            new Packet(new Message(MessageType.HEARTBEAT, 2, 1, 1, new Body.Heartbeat(0, new byte[0])), new byte[0]);

    @TempDir
    private Path directory;

    private final Map<Long, SocketAddress> group = new TreeMap<>();

    @Test
    void two_members_serve_while_the_third_never_starts() throws IOException {
        try (var first = bind(1);
                var second = bind(2);
                var silent = bind(3);
                Member one = start(1, first);
                Member two = start(2, second)) {
            Await.value("a write", () -> answer(one.put("k", "v")).or(() -> answer(two.put("k", "v"))));
            assertThat(Await.value("a read", () -> answer(one.get("k")))).contains("v");
            assertThat(Await.value("a read", () -> answer(two.get("k")))).contains("v");
            assertThat(silent.isOpen()).isTrue();
        }
    }

    @Test
    void garbage_on_the_port_and_invalid_requests_cost_only_themselves() throws IOException {
        try (Member member = start(1, bind(1))) {
            for (byte[] garbage : damagedPackets()) {
                try (Socket socket = new Socket()) {
                    socket.connect(group.get(1L));
                    socket.setSoTimeout(Await.SECONDS * 1000);
                    socket.getOutputStream().write(garbage);
                    socket.shutdownOutput();
                    assertThat(socket.getInputStream().read()).isNegative();
                }
            }
            assertThatThrownBy(() -> member.put("k", "v".repeat(1000)).join()).hasMessageContaining("1001 chars");
            Await.value("a write", () -> answer(member.put("", "€\0")));
            assertThat(Await.value("a read", () -> answer(member.get("")))).contains("€\0");
        }
    }

    @Test
    void a_packet_with_any_damaged_byte_is_refused() throws IOException {
        for (byte[] bytes : damagedPackets()) {
            assertThatThrownBy(() -> Packet.read(new DataInputStream(new ByteArrayInputStream(bytes)), CLUSTER_ID))
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_peer_that_reads_nothing_fills_only_its_own_queue() throws IOException {
        try (var silent = bind(1);
                var port = bind(2);
                Network network = new Network(CLUSTER_ID, port, Map.of(1L, silent.getLocalAddress()), input -> {})) {
            Packet large = new Packet(HEARTBEAT.message(), new byte[Packet.MAX_BYTES]);
            assertThat(Stream.generate(() -> network.offer(large)).limit(2L * Network.MAX_QUEUED_PACKETS))
                    .startsWith(true)
                    .contains(false);
        }
    }

    @Test
    void a_member_that_cannot_open_its_log_refuses_requests_and_frees_its_port() throws IOException {
        start(1, bind(1)).close();
        ServerSocketChannel port = bind(2);
        Member member = new Member(new WalIdentity(CLUSTER_ID, 2), directory.resolve("1"), port, group);
        assertThatThrownBy(member::close).hasCauseInstanceOf(WalIdentityMismatch.class);
        assertThatThrownBy(() -> member.get("k").join()).hasMessageContaining("stopped");
        assertThat(port.isOpen()).isFalse();
    }

    private static List<byte[]> damagedPackets() throws IOException {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        HEARTBEAT.write(new DataOutputStream(whole), CLUSTER_ID);
        List<byte[]> damaged = new ArrayList<>();
        for (int i = 0; i < whole.size(); i++) {
            byte[] bytes = whole.toByteArray();
            damaged.add(Arrays.copyOf(bytes, i));
            bytes[i] = (byte) ~bytes[i];
            damaged.add(bytes);
        }
        return damaged;
    }

    private ServerSocketChannel bind(long id) throws IOException {
        ServerSocketChannel port =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        group.put(id, port.getLocalAddress());
        return port;
    }

    private Member start(long id, ServerSocketChannel port) {
        return new Member(new WalIdentity(CLUSTER_ID, id), directory.resolve(Long.toString(id)), port, group);
    }

    private static <T> Optional<T> answer(CompletableFuture<T> result) {
        return result.thenApply(Optional::of)
                .exceptionally(failure -> Optional.empty())
                .join();
    }
}

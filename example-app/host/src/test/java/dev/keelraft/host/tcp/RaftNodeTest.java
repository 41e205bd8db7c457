package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.GroupMember;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.node.Query;
import dev.keelraft.host.internal.node.Sender;
import dev.keelraft.host.internal.node.Standing;
import dev.keelraft.host.internal.protocol.Greeting;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What a {@link RaftNode} adds to the decisions that {@code NodesTest} simulates: ports, certificates and files. */
@ExtendWith(QuietHosts.class)
class RaftNodeTest {
    private static final long CLUSTER = 5;

    @TempDir
    Path directory;

    private RaftNode.Builder node(String name, String address, String first) {
        return RaftNode.builder(CLUSTER, directory.resolve(name), address, List.of(first));
    }

    private static void awaitVoters(RaftNode<Diary> node, int count) {
        Await.that(
                count + " voters",
                () -> node.group().status().members().stream()
                                .filter(GroupMember::isVoter)
                                .count()
                        == count);
    }

    @Test
    void wrong_addresses_are_named_at_once() {
        assertThatThrownBy(() -> node("a", "db-0", "db-0:7000")).hasMessageContaining("invalid address \"db-0\"");
        assertThatThrownBy(() -> node("a", "db-0:7000", "db-0:7000, DB-0:7000"))
                .hasMessageContaining("each initial member once");
        assertThatThrownBy(() -> node("a", "db-0:7000", " ")).hasMessageContaining("each initial member once");
    }

    @Test
    @LongRun
    void a_member_that_has_left_joins_again_under_a_new_id_and_keeps_its_old_data_aside() throws IOException {
        List<String> addresses = Ports.reserveAddresses(2);
        try (RaftNode<Diary> first =
                node("a", addresses.get(0), addresses.get(0)).start(Diary::new)) {
            long old;
            try (RaftNode<Diary> second =
                    node("b", addresses.get(1), addresses.get(0)).start(Diary::new)) {
                awaitVoters(second, 2);
                old = second.host().member();
                assertThat(second.leave().join()).hasSize(1);
            }
            try (RaftNode<Diary> again =
                    node("b", addresses.get(1), addresses.get(0)).start(Diary::new)) {
                awaitVoters(first, 2);
                assertThat(again.host().member()).isNotEqualTo(old);
                assertThat(Wal.identityIn(directory.resolve("b/former"))).contains(new WalIdentity(CLUSTER, old));
            }
        }
    }

    @Test
    @LongRun
    void a_member_that_a_host_has_begun_continues_as_a_node() throws IOException {
        List<String> addresses = Ports.reserveAddresses(2);
        TcpTransport transport = new TcpTransport(CLUSTER, 42, addresses.get(0), TcpOptions.defaults());
        try (RaftHost host = RaftHost.open(directory.resolve("a"), CLUSTER, 42, transport, HostOptions.defaults())) {
            host.group(RaftNode.GROUP, Diary::new, Map.of(42L, addresses.get(0)))
                    .withTimeout(Await.PATIENCE)
                    .propose(Diary.bytes("early"))
                    .join();
        }
        try (RaftNode<Diary> old = node("a", addresses.get(0), addresses.get(0)).start(Diary::new);
                RaftNode<Diary> added =
                        node("b", addresses.get(1), addresses.get(0)).start(Diary::new)) {
            awaitVoters(added, 2);
            assertThat(old.host().member()).isEqualTo(42);
            assertThat(added.group()
                            .withTimeout(Await.PATIENCE)
                            .read(Diary::lines)
                            .join())
                    .containsExactly("early");
        }
    }

    @Test
    @LongRun
    void with_tls_only_a_process_with_the_certificate_of_its_address_may_ask() throws Exception {
        KeyStore member = Certificates.make(directory, "member", "localhost,ip:127.0.0.1");
        KeyStore stranger = Certificates.make(directory, "stranger", "localhost,ip:127.0.0.1");
        String address = Ports.reserveAddress();
        SSLContext own = Certificates.context(member, member);
        try (RaftNode<Diary> node = node("a", address, address)
                .tcp(TcpOptions.builder().tls(() -> own).build())
                .start(Diary::new)) {
            awaitVoters(node, 1);
            assertThat(ask(address, own, "127.0.0.1:1").exists()).isTrue();
            assertThatThrownBy(() -> ask(address, own, "other.invalid:1"))
                    .hasMessageContaining("the certificate is for");
            assertThatThrownBy(() -> ask(address, Certificates.context(stranger, member), "127.0.0.1:1"))
                    .isInstanceOf(IOException.class);
            assertThatThrownBy(() -> ask(
                            address,
                            TcpOptions.builder()
                                    .tls(() -> own)
                                    .certificateCheck((id, any) -> false)
                                    .build(),
                            "127.0.0.1:1"))
                    .as("the reply of a process whose certificate is refused")
                    .isInstanceOf(RefusedException.class);
        }
    }

    private static Standing ask(String address, SSLContext tls, String claimed) throws IOException {
        return ask(address, TcpOptions.builder().tls(() -> tls).build(), claimed);
    }

    private static Standing ask(String address, TcpOptions options, String claimed) throws IOException {
        Context context = new Context(CLUSTER, 0, options, new Network(options.threads, Buffers.forClients()), true);
        return Queries.ask(
                context,
                Address.ofMember(address).get(0),
                new Query(CLUSTER, 0, claimed, false, new Sender(0, 0, Greeting.NONE)));
    }
}

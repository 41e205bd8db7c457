package dev.keelraft.example.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.net.EndpointResolver;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Needs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Tests members whose addresses change, and members with several URLs. A map of the test resolves names; all addresses
 * are loopback.
 */
@LongRun
class PeerAddressesTest {
    private final Map<String, List<String>> names = new ConcurrentHashMap<>();
    private final Recorder hostA = new Recorder();
    private final Recorder hostB = new Recorder();

    private InetAddress[] lookUp(String host) throws UnknownHostException {
        List<String> found = names.get(host);
        if (found == null) {
            throw new UnknownHostException(host);
        }
        InetAddress[] addresses = new InetAddress[found.size()];
        for (int i = 0; i < addresses.length; i++) {
            addresses[i] = InetAddress.getByName(found.get(i));
        }
        return addresses;
    }

    private static Peer peer(long id, String... urls) {
        return new Peer(
                id, "member-" + id, List.of(urls).stream().map(URI::create).toList());
    }

    private PeerTransport start(TestNet net, Peer self, Peer other, Recorder host, String address, int port)
            throws IOException {
        return net.start(
                new PeerTransport(
                        TestNet.CLUSTER,
                        self,
                        List.of(other),
                        TestNet.CONNECT_TIMEOUT,
                        List.of(new InetSocketAddress(address, port)),
                        Optional.empty(),
                        this::lookUp),
                host);
    }

    @Test
    void a_member_that_starts_again_at_another_address_is_found_though_its_former_address_is_silent() throws Exception {
        Needs.moreLoopbackAddresses();
        try (TestNet net = new TestNet()) {
            int port = TestNet.freePort();
            Peer a = peer(TestNet.B, "http://member_a:" + port);
            Peer b = peer(TestNet.C, "http://member_b:" + port);
            names.put("member_a", List.of("127.0.0.1"));
            names.put("member_b", List.of("127.0.0.2"));
            PeerTransport atA = start(net, a, b, hostA, "127.0.0.1", port);
            PeerTransport atB = start(net, b, a, hostB, "127.0.0.2", port);
            Await.that("reached", () -> atA.isReachable(b.id()));
            atB.close();
            Await.that("missed", () -> !atA.isReachable(b.id()));
            // The operating system accepts connections for this socket, but no program answers.
            try (ServerSocket former = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"))) {
                names.put("member_b", List.of("127.0.0.3"));
                start(net, b, a, hostB, "127.0.0.3", port);
                Await.that("reached at its new address", () -> atA.isReachable(b.id()));
                assertThat(former.isBound()).isTrue();
            }
        }
    }

    @Test
    void the_next_url_is_tried_when_one_refuses_or_is_silent_or_has_no_address() throws Exception {
        Needs.moreLoopbackAddresses();
        try (TestNet net = new TestNet();
                ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            int port = TestNet.freePort();
            Peer a = peer(TestNet.B, "http://127.0.0.1:" + port);
            Peer b = peer(
                    TestNet.C,
                    "http://no-such-name:" + port,
                    "http://127.0.0.3:" + port,
                    "http://127.0.0.1:" + silent.getLocalPort(),
                    "http://127.0.0.2:" + port);
            names.put("127.0.0.1", List.of("127.0.0.1"));
            names.put("127.0.0.2", List.of("127.0.0.2"));
            names.put("127.0.0.3", List.of("127.0.0.3"));
            PeerTransport atA = start(net, a, b, hostA, "127.0.0.1", port);
            // B does not know how to reach A, so A must find B without receiving a call from B.
            start(net, b, peer(TestNet.B, "http://no-such-name:1"), hostB, "127.0.0.2", port);
            Await.that("reached at its last URL", () -> atA.isReachable(b.id()));
            assertThat(net.logged("cannot reach its peer member-12", "the name no-such-name has no address"))
                    .isEqualTo(1);
            assertThat(net.levelOf("cannot reach its peer member-12"))
                    .as("a name may be late")
                    .hasToString("INFO");
        }
    }

    @Test
    void all_addresses_of_a_name_are_tried_though_the_first_is_silent() throws Exception {
        Needs.moreLoopbackAddresses();
        int port = TestNet.freePort();
        try (TestNet net = new TestNet();
                ServerSocket silent = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"))) {
            Peer a = peer(TestNet.B, "http://127.0.0.1:" + port);
            Peer b = peer(TestNet.C, "http://b:" + port);
            names.put("b", List.of("127.0.0.2", "127.0.0.3"));
            PeerTransport atA = start(net, a, b, hostA, "127.0.0.1", port);
            start(net, b, peer(TestNet.B, "http://no-such-name:1"), hostB, "127.0.0.3", port);
            Await.that("reached at its second address", () -> atA.isReachable(b.id()));
            assertThat(silent.isBound()).isTrue();
        }
    }

    @Test
    void name_servers_that_do_not_answer_hold_one_thread_and_do_not_hold_up_the_end() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        CountDownLatch never = new CountDownLatch(1);
        try (TestNet net = new TestNet()) {
            int port = TestNet.freePort();
            EndpointResolver.Lookup silent = host -> {
                lookups.incrementAndGet();
                try {
                    never.await();
                } catch (InterruptedException e) {
                    // Like a lookup by the operating system, this lookup continues when it is interrupted.
                    lookUp("no-such-name");
                }
                return new InetAddress[0];
            };
            Peer a = peer(TestNet.B, "http://127.0.0.1:" + port);
            PeerTransport atA = net.start(
                    new PeerTransport(
                            TestNet.CLUSTER,
                            a,
                            List.of(peer(TestNet.C, "http://b:" + port)),
                            TestNet.CONNECT_TIMEOUT,
                            List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)),
                            Optional.empty(),
                            silent),
                    hostA);
            Await.that("given up", () -> !hostA.unreachable.isEmpty());
            Await.that("a second attempt given up", () -> net.logged("no hello within") >= 1);
            assertThat(lookups).hasValue(1);
            atA.close();
        } finally {
            never.countDown();
        }
    }
}

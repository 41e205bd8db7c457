package dev.keelraft.host.tcp;

import static dev.keelraft.host.tcp.TestHost.CLUSTER;
import static dev.keelraft.host.tcp.TestHost.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.ProposalResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Two processes with the id 2 take turns at the connection of member 1. */
class ConnectionGreetingTest {
    private final TestHost host = new TestHost();

    @AutoClose
    private final TcpTransport own = transport(1);

    @AutoClose
    private final TcpTransport leader = transport(2);

    @AutoClose
    private final TcpTransport stranger = transport(2);

    private static TcpTransport transport(long member) {
        return new TcpTransport(
                CLUSTER, member, "127.0.0.1:0", TcpTransportTest.options().build());
    }

    @BeforeEach
    void start() throws IOException {
        own.start(host);
        startWith(leader, "leader");
        startWith(stranger, "stranger");
        connectTo(leader);
    }

    private static void startWith(TcpTransport transport, String greeting) throws IOException {
        TestHost other = new TestHost();
        other.greeting = greeting;
        other.admitsAll = true;
        transport.start(other);
    }

    private void connectTo(TcpTransport other) {
        own.members(Map.of(2L, "127.0.0.1:" + other.port()));
        Await.that("the connection", () -> own.isReachable(2) && other.isReachable(1));
    }

    private CompletableFuture<Outcome> propose(Predicate<String> isLeader) {
        return own.propose(GROUP, 2, new byte[1], Await.PATIENCE, bytes -> isLeader.test(new String(bytes, UTF_8)))
                .thenApply(ProposalResult::outcome);
    }

    @Test
    void a_message_carries_the_greeting_of_its_connection() {
        leader.send(GROUP, TestHost.heartbeat(2, 1, 1));
        Await.that("the first message", () -> host.received.size() == 1);
        connectTo(stranger);
        stranger.send(GROUP, TestHost.heartbeat(2, 1, 2));
        Await.that("the second message", () -> host.received.size() == 2);

        assertThat(host.senders).containsExactly("leader", "stranger");
    }

    @Test
    void a_proposal_leaves_only_over_the_connection_that_has_passed_the_test() {
        assertThat(propose("leader"::equals).join()).isEqualTo(Outcome.ACCEPTED);

        CompletableFuture<Outcome> stalled = propose(greeting -> {
            connectTo(stranger);
            return greeting.equals("leader");
        });

        assertThat(stalled).isCompletedExceptionally();
        assertThat(propose("leader"::equals).join()).isEqualTo(Outcome.NOT_LEADER);
    }
}

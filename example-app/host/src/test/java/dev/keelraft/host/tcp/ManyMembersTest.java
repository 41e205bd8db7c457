package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Member 1 and the connections to many others, which one thread serves. */
class ManyMembersTest {
    private final CountedThreads threads = new CountedThreads();
    private final TestHost host = new TestHost();
    private final List<TcpTransport> others = new ArrayList<>();

    @AutoClose
    private final TcpTransport transport = new TcpTransport(
            TestHost.CLUSTER, 1, "127.0.0.1:0", options().threads(threads).build());

    private static TcpOptions.Builder options() {
        return TcpTransportTest.options().silenceTimeout(Await.PATIENCE);
    }

    /** Starts the members from 2 on. Member 1 connects to half of them, and the others connect to member 1. */
    private void start(int members, TestHost ofOthers) throws IOException {
        transport.start(host);
        Map<Long, String> addresses = new HashMap<>();
        for (long id = 2; id <= members; id++) {
            TcpTransport other = new TcpTransport(
                    TestHost.CLUSTER, id, "127.0.0.1:0", options().build());
            others.add(other);
            other.start(ofOthers);
            if (id % 2 == 0) {
                addresses.put(id, "127.0.0.1:" + other.port());
            } else {
                other.members(Map.of(1L, "127.0.0.1:" + transport.port()));
            }
        }
        transport.members(addresses);
        Await.that(
                "all are connected",
                () -> LongStream.rangeClosed(2, members).allMatch(transport::isReachable)
                        && others.stream().allMatch(other -> other.isReachable(1)));
    }

    @AfterEach
    void close() {
        others.forEach(TcpTransport::close);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 16, 100})
    @LongRun
    void a_member_has_two_threads_whatever_the_number_of_members(int members) throws IOException {
        TestHost ofOthers = new TestHost();
        start(members, ofOthers);
        for (int id = 2; id <= members; id++) {
            transport.send(TestHost.GROUP, TestHost.heartbeat(1, id, 1));
            others.get(id - 2).send(TestHost.GROUP, TestHost.heartbeat(id, 1, 1));
        }
        Await.that(
                "all messages", () -> host.received.size() == members - 1 && ofOthers.received.size() == members - 1);
        Await.that("two threads", () -> threads.alive() == 2);
    }

    @Test
    void a_handler_that_is_stuck_holds_up_only_its_connection_which_keeps_its_order() throws IOException {
        TestHost ofOthers = new TestHost();
        start(3, ofOthers);
        Semaphore gate = new Semaphore(0);
        host.beforeReceiving = message -> {
            if (message.equals(TestHost.heartbeat(2, 1, 1))) {
                gate.acquireUninterruptibly();
            }
        };
        others.get(0).send(TestHost.GROUP, TestHost.heartbeat(2, 1, 1));
        Await.that("the handler is stuck", gate::hasQueuedThreads);
        try {
            others.get(0).send(TestHost.GROUP, TestHost.heartbeat(2, 1, 2));
            for (int i = 1; i <= 2; i++) {
                Message message = TestHost.heartbeat(3, 1, i);
                others.get(1).send(TestHost.GROUP, message);
                Await.that("member 3 is heard", () -> host.received.contains(message));
            }
            transport.send(TestHost.GROUP, TestHost.heartbeat(1, 2, 1));
            Await.that("member 2 still hears member 1", () -> !ofOthers.received.isEmpty());
            assertThat(host.received).hasSize(2);
        } finally {
            gate.release();
        }
        Await.that("the rest", () -> host.received.size() == 4);
        assertThat(host.received).endsWith(TestHost.heartbeat(2, 1, 1), TestHost.heartbeat(2, 1, 2));
        Await.that("the end of the thread that was stuck", () -> threads.alive() == 2);
    }

    @Test
    void an_interrupt_that_a_handler_leaves_closes_nothing() throws IOException {
        start(2, new TestHost());
        host.beforeReceiving = message -> Thread.currentThread().interrupt();
        for (int i = 1; i <= 3; i++) {
            int count = i;
            others.get(0).send(TestHost.GROUP, TestHost.heartbeat(2, 1, i));
            Await.that("message " + i, () -> host.received.size() == count);
        }
        assertThat(host.unreachable).isEmpty();
        assertThat(others.get(0).probe(1, "127.0.0.1:" + transport.port()).join())
                .as("the port is open")
                .isTrue();
    }

    /* A queue that drops nothing below its own limit would take 3.5 MB, in addition to the buffers of the sockets. */
    @Test
    void the_queues_for_members_that_do_not_read_share_one_limit() throws IOException {
        Semaphore gate = new Semaphore(0);
        TestHost deaf = new TestHost();
        deaf.beforeReceiving = message -> gate.acquireUninterruptibly();
        start(9, deaf);
        Body body = new Body.Heartbeat(1, new byte[64 << 10]);
        TcpCounters counters = transport.counters();
        long offered = 0;
        try {
            for (int round = 0; round < 400; round++) {
                for (long id = 2; id <= 9; id++, offered++) {
                    transport.send(TestHost.GROUP, new Message(MessageType.HEARTBEAT, 1, id, 1, body));
                }
            }
            long waiting = offered - counters.droppedFull() - counters.sent();
            assertThat(waiting * (64 << 10)).isLessThanOrEqualTo(2L * (4 << 20));
        } finally {
            gate.release(Integer.MAX_VALUE / 2);
        }
        long taken = offered - counters.droppedFull();
        Await.that("all messages that were taken", () -> deaf.received.size() == taken);
    }
}

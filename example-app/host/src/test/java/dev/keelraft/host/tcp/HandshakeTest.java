package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.FaultyProxy;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a member says to processes that do not belong to it. */
class HandshakeTest {

    @AutoClose
    private final LogLines log = new LogLines(TcpTransport.class, Level.INFO);

    private final TestHost host = new TestHost();

    @AutoClose
    private final TcpTransport transport = new TcpTransport(
            TestHost.CLUSTER, 1, "127.0.0.1:0", TcpTransportTest.options().build());

    @BeforeEach
    void start() throws IOException {
        transport.members(Map.of(2L, "127.0.0.1:1"));
        transport.start(host);
    }

    /** Connects, writes, and returns all that the transport answers. */
    private String answer(byte[] bytes) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
            socket.getOutputStream().write(bytes);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static byte[] hello(Hello hello) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes("KEEL".getBytes(StandardCharsets.US_ASCII));
        FrameOutput out = new FrameOutput(Channels.newChannel(bytes), Buffers.forMembers());
        hello.write(out);
        out.flush();
        return bytes.toByteArray();
    }

    private void assertRefused(byte[] bytes, String... words) throws IOException {
        for (int attempt = 0; attempt < 3; attempt++) {
            assertThat(answer(bytes)).contains(words);
        }
        Await.that("three refusals", () -> transport.counters().refused() == 3);
        Await.that("a line of the log", () -> log.count(words) > 0);
        assertThat(log.count(words)).as(log.messages.toString()).isEqualTo(1);
    }

    private static Hello hello(int versionMin, int version, long cluster, long from, long to) {
        return new Hello(versionMin, version, Hello.MESSAGES, 5000, cluster, from, to, 123, 1, new byte[0]);
    }

    @Test
    void an_http_client_gets_an_http_answer() throws IOException {
        assertThat(answer("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII)))
                .startsWith("HTTP/1.1 400 ");
        Await.that("a line of the log", () -> log.count("speaks HTTP") == 1);
    }

    @Test
    void a_client_of_something_else_is_refused() throws IOException {
        assertRefused("\nERR".getBytes(StandardCharsets.US_ASCII), "begins with \"?ERR\"");
    }

    @Test
    void stray_text_hides_no_other_refusal() throws IOException {
        for (int i = 0; i < 2 * LogOnce.MAX_TEXTS; i++) {
            answer(Integer.toString(1000 + i).getBytes(StandardCharsets.US_ASCII));
        }
        answer(hello(hello(1, 1, 78, 2, 1)));

        Await.that("a line of the log", () -> log.count("cluster ids differ") == 1);
    }

    @Test
    void a_tls_client_is_refused() throws IOException {
        assertRefused(new byte[] {0x16, 3, 1, 2}, "the other process uses TLS, this one does not");
    }

    @Test
    void another_cluster_is_refused() throws IOException {
        assertRefused(
                hello(hello(1, 1, 78, 2, 1)),
                "cluster ids differ: member 2 belongs to cluster 78, member 1 to cluster 77");
    }

    @Test
    void a_process_that_expects_another_member_is_refused() throws IOException {
        assertRefused(
                hello(hello(1, 1, TestHost.CLUSTER, 2, 3)), "member 2 expects member 3 at the address of member 1");
    }

    @Test
    void a_member_that_was_added_while_this_one_was_away_is_heard() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
            socket.getOutputStream().write(hello(hello(1, 1, TestHost.CLUSTER, 9, 1)));
            Await.that("connected", () -> transport.isReachable(9));
        }
    }

    @Test
    void a_removed_member_is_refused() throws IOException {
        transport.members(Map.of(2L, "127.0.0.1:1", 9L, "127.0.0.1:1"));
        transport.members(Map.of(2L, "127.0.0.1:1"));
        assertRefused(hello(hello(1, 1, TestHost.CLUSTER, 9, 1)), "member 9 is not a member that member 1 knows");
    }

    @Test
    void a_removed_member_that_the_host_admits_is_heard() throws IOException {
        host.admitsAll = true;
        transport.members(Map.of(2L, "127.0.0.1:1", 9L, "127.0.0.1:1"));
        transport.members(Map.of(2L, "127.0.0.1:1"));

        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
            socket.getOutputStream().write(hello(hello(1, 1, TestHost.CLUSTER, 9, 1)));
            Await.that("connected", () -> transport.isReachable(9));
            transport.members(Map.of(3L, "127.0.0.1:1"));

            assertThat(transport.isReachable(9))
                    .as("after other members have changed")
                    .isTrue();
        }
    }

    @Test
    void a_version_without_a_common_one_is_refused() throws IOException {
        assertRefused(hello(hello(2, 3, TestHost.CLUSTER, 2, 1)), "supports 2 to 3, the other one 1 to 1");
    }

    @Test
    void a_later_version_that_supports_this_one_is_welcome_and_may_say_more() throws IOException {
        byte[] first = hello(hello(1, 9, TestHost.CLUSTER, 2, 1));
        ByteBuffer longer = ByteBuffer.allocate(first.length - 4 - FrameOutput.HEADER_BYTES + 20);
        longer.put(first, 4 + FrameOutput.HEADER_BYTES, first.length - 4 - FrameOutput.HEADER_BYTES);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        FrameOutput out = new FrameOutput(Channels.newChannel(bytes), Buffers.forMembers());
        byte[] content = longer.array();
        out.begin(content[0], content.length - 1).put(content, 1, content.length - 1);
        out.end();
        out.flush();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
            socket.getOutputStream().write(first, 0, 4);
            socket.getOutputStream().write(bytes.toByteArray());
            Await.that("connected", () -> transport.isReachable(2));
        }
    }

    @Test
    @LongRun
    void an_address_that_leads_back_is_named() throws IOException {
        transport.members(Map.of(2L, "127.0.0.1:" + transport.port()));
        Await.that("a line of the log", () -> log.count("Member 1 does not reach member 2", "to itself") > 0);
    }

    @Test
    void both_logs_name_the_cause_once() throws IOException {
        TestHost other = new TestHost();
        try (TcpTransport stranger = new TcpTransport(78, 2, "127.0.0.1:0", TcpOptions.defaults())) {
            stranger.members(Map.of(1L, "127.0.0.1:" + transport.port()));
            stranger.start(other);
            Await.that("some attempts", () -> transport.counters().refused() > 3);
        }
        String cause = "member 2 belongs to cluster 78, member 1 to cluster 77";
        assertThat(log.count("Refused a connection from 127.0.0.1", cause)).isEqualTo(1);
        assertThat(log.count("Member 2 does not reach member 1", cause)).isEqualTo(1);
        assertThat(other.unreachable).containsExactly(1L);
    }

    @Test
    void a_server_of_something_else_is_named() throws IOException {
        AtomicInteger clients = new AtomicInteger();
        ServerSocket http = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread server = new Thread(() -> {
            while (!http.isClosed()) {
                try (Socket client = http.accept()) {
                    client.getOutputStream()
                            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                    clients.incrementAndGet();
                    client.getInputStream().readNBytes(10);
                } catch (IOException e) {
                    // The test is over.
                }
            }
        });
        server.start();
        transport.members(Map.of(2L, "127.0.0.1:" + http.getLocalPort()));
        Await.that("some attempts", () -> clients.get() > 3);
        http.close();
        assertThat(log.count("Member 1 does not reach member 2", "speaks HTTP"))
                .as(log.messages.toString())
                .isEqualTo(1);
    }

    /** Connects as member 2, and returns the type of the first frame of the answer. */
    private byte connect(Socket socket, long process, long number) throws IOException {
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), transport.port()));
        socket.getOutputStream()
                .write(hello(
                        new Hello(1, 1, Hello.MESSAGES, 5000, TestHost.CLUSTER, 2, 1, process, number, new byte[0])));
        assertThat(socket.getInputStream().readNBytes(4)).asString().isEqualTo("KEEL");
        return new FrameInput(Channels.newChannel(socket.getInputStream()), Buffers.forMembers())
                .next(Hello.BYTES_MAX)
                .get();
    }

    @Test
    void a_first_frame_from_before_the_present_connection_does_not_replace_it() throws IOException {
        try (Socket present = new Socket();
                Socket late = new Socket();
                Socket next = new Socket();
                Socket restarted = new Socket()) {
            assertThat(connect(present, 123, 5)).isEqualTo(FrameType.HELLO);
            Await.that("connected", () -> transport.isReachable(2));
            assertThat(connect(late, 123, 4)).isEqualTo(FrameType.REFUSED);
            assertThat(transport.isReachable(2)).isTrue();
            assertThat(connect(next, 123, 6))
                    .as("member 2 has lost the connection")
                    .isEqualTo(FrameType.HELLO);
            assertThat(connect(restarted, 124, 1)).as("member 2 has restarted").isEqualTo(FrameType.HELLO);
            Await.that("connected", () -> transport.isReachable(2));
        }
    }

    /** Connects as member 2, closes the connection, and waits until the transport has noticed the end. */
    private void connectAndLeave(long process, long number) throws IOException {
        try (Socket socket = new Socket()) {
            assertThat(connect(socket, process, number)).isEqualTo(FrameType.HELLO);
            Await.that("connected", () -> transport.isReachable(2));
        }
        Await.that("disconnected", () -> !transport.isReachable(2));
    }

    @Test
    void a_late_first_frame_of_a_process_that_has_ended_does_not_make_its_member_reachable() throws IOException {
        connectAndLeave(123, 5);
        try (Socket late = new Socket()) {
            assertThat(connect(late, 123, 4)).isEqualTo(FrameType.REFUSED);
            assertThat(transport.isReachable(2)).isFalse();
        }
    }

    @Test
    void a_late_first_frame_of_a_process_that_has_ended_does_not_disconnect_the_next_process() throws IOException {
        connectAndLeave(123, 5);
        try (Socket restarted = new Socket();
                Socket late = new Socket()) {
            assertThat(connect(restarted, 124, 1)).isEqualTo(FrameType.HELLO);
            Await.that("connected", () -> transport.isReachable(2));
            assertThat(connect(late, 123, 4)).isEqualTo(FrameType.REFUSED);
            assertThat(transport.isReachable(2)).isTrue();
        }
    }

    /** A process counts from 1 again when it has removed a member and adds it again. */
    @Test
    void a_process_that_counts_from_1_again_is_accepted_at_its_second_attempt() throws IOException {
        connectAndLeave(123, 5);
        try (Socket first = new Socket();
                Socket second = new Socket()) {
            assertThat(connect(first, 123, 1)).isEqualTo(FrameType.REFUSED);
            assertThat(connect(second, 123, 2)).isEqualTo(FrameType.HELLO);
        }
    }

    /** A late report would seem to be about the next connection. */
    @Test
    void the_report_of_a_lost_connection_does_not_wait_for_the_logger() throws IOException {
        Await.that("the report of the first attempt", () -> host.unreachable.size() == 1);
        log.warnings.acquireUninterruptibly();
        try (Socket socket = new Socket()) {
            assertThat(connect(socket, 123, 5)).isEqualTo(FrameType.HELLO);
            // A malformed frame, which is worth a warning.
            socket.getOutputStream().write(new byte[FrameOutput.HEADER_BYTES]);
            Await.that("the report of the loss", () -> host.unreachable.size() == 2);
        } finally {
            log.warnings.release();
        }
    }

    @Test
    @LongRun
    void two_members_that_connect_at_once_use_one_connection_and_lose_nothing() throws IOException {
        TestHost other = new TestHost();
        try (TcpTransport second = new TcpTransport(
                        TestHost.CLUSTER,
                        2,
                        "127.0.0.1:0",
                        TcpTransportTest.options().build());
                FaultyProxy toFirst = new FaultyProxy(transport.port())) {
            second.start(other);
            try (FaultyProxy toSecond = new FaultyProxy(second.port())) {
                transport.members(Map.of(2L, "127.0.0.1:" + toSecond.port()));
                second.members(Map.of(1L, "127.0.0.1:" + toFirst.port()));
                for (int round = 1; round <= 30; round++) {
                    int reports = round;
                    Await.that("connected", () -> transport.isReachable(2) && second.isReachable(1));
                    int before = host.received.size();
                    for (int i = 0; i < 20; i++) {
                        transport.send(TestHost.GROUP, TestHost.heartbeat(1, 2, i));
                        second.send(TestHost.GROUP, TestHost.heartbeat(2, 1, i));
                    }
                    int expected = round * 20;
                    Await.that(
                            "all messages",
                            () -> host.received.size() == expected && other.received.size() == expected);
                    assertThat(before).isEqualTo(expected - 20);
                    Await.that("one connection", () -> toFirst.connections() + toSecond.connections() == 1);
                    host.unreachable.clear();
                    other.unreachable.clear();
                    // A second cut could hit the next connection.
                    (toFirst.connections() == 1 ? toFirst : toSecond).cut();
                    Await.that(
                            "both notice the cut " + reports,
                            () -> !host.unreachable.isEmpty() && !other.unreachable.isEmpty());
                }
            }
        }
    }

    @Test
    void a_crowded_port_closes_a_silent_connection_and_none_that_it_works_on() throws IOException {
        Handshakes handshakes = new Handshakes(2, Duration.ofMillis(100));
        try (ServerSocketChannel other =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                Wire busy = new Wire(SocketChannel.open(other.getLocalAddress()));
                Wire silent = new Wire(SocketChannel.open(other.getLocalAddress()))) {
            handshakes.add(busy);
            handshakes.add(silent);
            new Thread(() -> {
                        try {
                            silent.peek();
                        } catch (IOException e) {
                            handshakes.remove(silent);
                        }
                    })
                    .start();

            Await.that("space for another connection", handshakes::makeSpace);
            assertThat(busy.isOpen()).isTrue();
            assertThat(silent.isOpen()).isFalse();
        }
    }
}

package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.proto.MessageCodec;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process that says the right first frame, and then something malformed, harms nothing but its own connection. */
class MalformedInputTest {
    private final TestHost host = new TestHost();

    @AutoClose
    private final TcpTransport transport = new TcpTransport(
            TestHost.CLUSTER, 1, "127.0.0.1:0", TcpTransportTest.options().build());

    private long connections;

    @BeforeEach
    void start() throws IOException {
        transport.members(Map.of(2L, "127.0.0.1:1"));
        transport.start(host);
    }

    /** Connects as member 2, sends these bytes, and waits until the transport has closed the connection. */
    private void send(byte purpose, byte[] bytes) throws IOException {
        connections++;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), transport.port())) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            all.writeBytes("KEEL".getBytes(StandardCharsets.US_ASCII));
            FrameOutput out = new FrameOutput(Channels.newChannel(all), Buffers.forMembers());
            new Hello(1, 1, purpose, 5000, TestHost.CLUSTER, 2, 1, 123, connections, new byte[0]).write(out);
            out.flush();
            all.writeBytes(bytes);
            socket.getOutputStream().write(all.toByteArray());
            socket.shutdownOutput();
            socket.getInputStream().readAllBytes();
        } catch (SocketException e) {
            // Closed with unread bytes.
        }
    }

    private static byte[] frame(int type, byte... content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        FrameOutput out = new FrameOutput(Channels.newChannel(bytes), Buffers.forMembers());
        out.begin((byte) type, content.length).put(content);
        out.end();
        out.flush();
        return bytes.toByteArray();
    }

    private void assertAlive() throws IOException {
        int before = host.received.size();
        byte[] message = MessageCodec.encode(TestHost.heartbeat(2, 1, 1));
        byte[] content = new byte[8 + message.length];
        System.arraycopy(message, 0, content, 8, message.length);
        send(Hello.MESSAGES, frame(FrameType.MESSAGE, content));
        Await.that("a message", () -> host.received.size() == before + 1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void random_bytes(long seed) throws IOException {
        Random random = new Random(seed);
        for (int i = 0; i < 50; i++) {
            byte[] bytes = new byte[random.nextInt(1000)];
            random.nextBytes(bytes);
            send(i % 2 == 0 ? Hello.MESSAGES : Hello.SNAPSHOT, bytes);
        }
        assertAlive();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    @LongRun
    void frames_with_random_content(long seed) throws IOException {
        Random random = new Random(seed);
        for (int i = 0; i < 100; i++) {
            byte[] content = new byte[random.nextInt(100)];
            random.nextBytes(content);
            send(i % 2 == 0 ? Hello.MESSAGES : Hello.SNAPSHOT, frame(random.nextInt(20), content));
        }
        assertAlive();
        assertThat(transport.counters().malformed()).isPositive();
    }

    @Test
    void a_malformed_frame_closes_the_connection_and_is_counted() throws IOException {
        byte[][] malformed = {
            {0x7f, 0, 0, 0, 0, 0, 0, 0}, // a length beyond the limit
            {0, 0, 0, 1, 1, 2, 3, 4, FrameType.ALIVE}, // a wrong checksum
            frame(99),
            frame(FrameType.MESSAGE, new byte[5]),
            frame(FrameType.MESSAGE, new byte[] {0, 0, 0, 0, 0, 0, 0, 1, (byte) 0xff, (byte) 0xff}),
            frame(FrameType.PROPOSE, new byte[5]),
            frame(FrameType.RESULT, new byte[5]),
        };
        for (int i = 0; i < malformed.length; i++) {
            send(Hello.MESSAGES, malformed[i]);
            int expected = i + 1;
            Await.that("number " + i + " is counted", () -> transport.counters().malformed() == expected);
        }
        assertAlive();
    }

    @Test
    void messages_from_or_for_another_member_are_dropped_alone() throws IOException {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        FrameOutput out = new FrameOutput(Channels.newChannel(frames), Buffers.forMembers());
        Frame[] unexpected = {
            new Frame.OfMessage(1, TestHost.heartbeat(3, 1, 1)),
            new Frame.OfMessage(1, TestHost.heartbeat(2, 3, 1)),
            new Frame.OfMessage(1, TestHost.snapshot(2, 1)),
            new Frame.OfMessage(1, TestHost.heartbeat(2, 1, 7))
        };
        for (Frame frame : unexpected) {
            frame.write(out.begin(frame.type(), frame.bytes()));
            out.end();
        }
        out.flush();
        send(Hello.MESSAGES, frames.toByteArray());
        Await.that("the last one", () -> !host.received.isEmpty());
        assertThat(host.received).containsExactly(TestHost.heartbeat(2, 1, 7));
        assertThat(transport.counters().unexpected()).isEqualTo(3);
        assertThat(transport.counters().malformed()).isZero();
    }
}

package dev.keelraft.groups.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedInputStream;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Network;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the bytes of wire 2 that {@code PacketCodecTest}, {@code FramesTest} and {@code WireTest} do not have. */
class WireBytesTest {
    private static final HexFormat HEX = HexFormat.of();

    /** An envelope from process 1 to 2, with the token of founder 1. */
    private static final String TOKENS = """
            8ae44858 00000002 6f42710d4fc13856 0001 0002
            0001 0000000000000001 0102030405060708""";

    /** A length, an envelope that offers the snapshot of group 7 at index 20, and the file "abc". */
    private static final String SNAPSHOT = """
            00000055 43031205 00000002 6f42710d4fc13856 0001 0002
            53 0000000000000007 00000028
            0807 1002 1801 2003 4a1e 0a10 00000000000000000000000000000000 120a 0a04 0801 0802 1014 1802
            0000000000000003 364b3fb7 616263""";

    /** An envelope with a packet that commits the command "d" at index 21, and the token of its sender. */
    private static final String PACKET = """
            225568d2 00000002 6f42710d4fc13856 0001 0002
            01 02 01  01 00 00 00 00  00  01 4d 07 17
            0803 1002 1801 2003 2802 3014 3a07 1003 1815 220164 4015
            0807060504030201""";

    private static byte[] bytes(String digits) {
        return HEX.parseHex(digits.replaceAll("\\s", ""));
    }

    @ParameterizedTest
    @CsvSource({
        "01, WILLING,  00, REPLACE, 00, OPEN",
        "02, SLOW,     01, EMPTY,   01, WRITTEN",
        "03, STOPPING, 02, KEEP,    02, ANSWERED_IN_PART",
        "01, WILLING,  01, EMPTY,   03, ANSWERED",
        "01, WILLING,  01, EMPTY,   04, REVIVED"
    })
    void the_constants_of_a_ping_keep_their_numbers(
            String stanceByte,
            Report.Stance stance,
            String kindByte,
            Order.Kind kind,
            String stageByte,
            Order.Stage stage)
            throws IOException {
        String order = "09 01 04 00 00 00" + kindByte + stageByte + "8108";
        byte[] ping = bytes("02 01 03 04 05 06 07 08" + stanceByte + "00 00 00 00 00 01" + order + "0a 8008 01 00");

        Report report = PacketCodec.decode(CodedInputStream.newInstance(ping)).report();

        assertThat(report.stance()).isEqualTo(stance);
        assertThat(report.counts().get(0).order()).isEqualTo(new Order(9, kind, 1, 4, stage));
        assertThat(report.counts().get(0).fewestVoters()).isEqualTo(Report.UNHEARD);
        assertThat(report.fewestVoters()).isEqualTo(Report.NO_GROUP);
        assertThat(report.isDamaged()).isTrue();
    }

    @Test
    void a_process_takes_a_stored_snapshot_and_a_stored_packet_from_its_network(@TempDir Path directory)
            throws IOException {
        FirstFounder network = new FirstFounder();
        Text text = new Text();
        try (MultiRaft raft = MultiRaft.builder(2, directory.resolve("2"), Map.of(1, "founder", 2, "founder"))
                .network(network)
                .electionTimeout(Duration.ofMillis(100))
                .open(group -> text)) {
            Await.that("the group", () -> raft.create(7).join().kind() == Kind.OK);

            byte[] answer = network.receiver.join().answer(new ByteArrayInputStream(bytes(SNAPSHOT)));
            network.receiver.join().receive(bytes(PACKET));

            // After the head of its envelope: admitted, busy in each second, and arrived.
            assertThat(HEX.formatHex(answer, 20, answer.length)).matches("01(02)*01");
            Await.that("the snapshot and the command", () -> text.value.equals("abcd"));
            assertThat(lastNumberOf(network.firstPacket.join(), ByteOrder.LITTLE_ENDIAN))
                    .as("the token after a packet")
                    .isEqualTo(lastNumberOf(network.firstCall.join(), ByteOrder.BIG_ENDIAN));
        }
    }

    private static long lastNumberOf(byte[] bytes, ByteOrder order) {
        return ByteBuffer.wrap(bytes).order(order).getLong(bytes.length - Long.BYTES);
    }

    @Test
    void a_call_over_tcp_has_its_own_kind_of_greeting(@TempDir Path directory) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket first = new ServerSocket(0, 50, loopback)) {
            String one = "127.0.0.1:" + first.getLocalPort();
            String two = Ports.reserveAddress();
            first.setSoTimeout((int) Await.PATIENCE.toMillis());
            MultiRaft raft = MultiRaft.builder(2, directory.resolve("2"), Map.of(1, one, 2, two))
                    .open(group -> new Text());
            try (raft;
                    Socket call = first.accept()) {
                DataInputStream in = new DataInputStream(call.getInputStream());

                assertThat(in.readNBytes(12)).isEqualTo(bytes("894b45454c470d0a 00000002"));
                assertThat(in.readUTF()).isEqualTo("1=" + one + ",2=" + two);
                assertThat(in.readLong()).isEqualTo(2);
                assertThat(in.readUTF()).isEqualTo(two);
                assertThat(in.readNBytes(9)).isEqualTo(bytes("0000000000000001 43"));
            }
        }
    }

    /** Answers each call with {@link #TOKENS}. */
    private static final class FirstFounder implements Network {
        final CompletableFuture<Receiver> receiver = new CompletableFuture<>();
        final CompletableFuture<byte[]> firstCall = new CompletableFuture<>();
        final CompletableFuture<byte[]> firstPacket = new CompletableFuture<>();

        @Override
        public void start(Receiver started) {
            receiver.complete(started);
        }

        @Override
        public void send(int process, byte[] packet) {
            firstPacket.complete(packet);
        }

        @Override
        public byte[] call(int process, InputStream request) throws IOException {
            firstCall.complete(request.readAllBytes());
            return bytes(TOKENS);
        }
    }

    private static final class Text implements StateMachine {
        volatile String value = "";

        @Override
        public byte[] apply(long index, byte[] command) {
            value = value.concat(new String(command, UTF_8));
            return command;
        }

        @Override
        public byte[] query(byte[] query) {
            return value.getBytes(UTF_8);
        }

        @Override
        public Capture capture() {
            byte[] captured = value.getBytes(UTF_8);
            return out -> out.write(captured);
        }

        @Override
        public Staged stage(InputStream snapshot) throws IOException {
            String staged = new String(snapshot.readAllBytes(), UTF_8);
            return () -> value = staged;
        }
    }
}

package dev.keelraft.multiraft.internal.wire;

import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.keelraft.model.ConfState;
import dev.keelraft.multiraft.MultiRaft;
import dev.keelraft.multiraft.Network;
import dev.keelraft.multiraft.Outcome.Kind;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Mark;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Ports;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the bytes of wire 2 that {@code PacketCodecTest}, {@code FramesTest} and {@code WireTest} do not have. */
class WireBytesTest {
    private static final HexFormat HEX = HexFormat.of();

    /* The contents of envelopes from process 1 to 2: two tokens, of which the second is left out; and a ping without a hello. */
    private static final long TOKEN = 0x0102030405060708L;

    /** A length, an envelope that offers the snapshot of group 7 at index 20, and the file "abc". */
    private static final String SNAPSHOT = """
            00000059 b8c1ffd1 00000002 6f42710d4fc13856 0001 0002
            53 0000000000000007 ffffffd7
            0807 1002 1801 2003 4a1e 0a10 00000000000000000000000000000000 120a 0a04 0801 0802 1014 1802
            0000000000000003 364b3fb7 da48f8f6 616263""";

    /** The items of a packet that commits the command "d" at index 21. */
    private static final String APPEND = "4d 07 17  0803 1002 1801 2003 2802 3014 3a07 1003 1815 220164 4015";

    /** A packet from store 2 to process 1 that has no report, up to its only item. */
    private static final String BEFORE_ITEM = "02 01 03  04 05 06 07 08  00  01";

    private static byte[] bytes(String digits) {
        return HEX.parseHex(digits.replaceAll("\\s", ""));
    }

    private static Packet decode(String digits) throws IOException {
        return PacketCodec.decode(CodedInputStream.newInstance(bytes(digits)));
    }

    private static Packet.Item decodeItem(String digits) throws IOException {
        return decode(BEFORE_ITEM + digits).items().get(0);
    }

    /** Asserts that an item is written as these bytes, and read from them. */
    private static void assertHasBytes(Packet.Item item, String digits) throws IOException {
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(written);
        PacketCodec.encode(new Packet(2, 1, 3, new Packet.Receipt(4, 5, 6, 7, 8), Report.NONE, List.of(item)), out);
        out.flush();

        assertThat(written.toByteArray()).inHexadecimal().isEqualTo(bytes(BEFORE_ITEM + digits));
        assertThat(decodeItem(digits)).usingRecursiveComparison().isEqualTo(item);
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
        assertThat(report.isDamaged()).isTrue();
    }

    @Test
    void a_ping_names_the_stores_and_has_the_flags_of_the_catalog() throws IOException {
        Packet ping = decode("02 01 03 04 05 06 07 08  01 00 00 00 00 00 00 0a 03 00  01  41 ffffffffffffffffff01"
                + "03 03 838010 8490808070");

        assertThat(ping.stores()).isEqualTo(Map.of(4, 2052L));
        assertThat(ping.has(Packet.Flag.KNOWN)).isFalse();
        assertThat(Packet.Flag.values())
                .extracting(flag -> ((Packet.Answer) Packet.trailer(Set.of(flag), Map.of())).refusals()[0])
                .containsExactly(4L, 8L, 16L, 32L);
        assertThat(((Packet.Answer) Packet.trailer(Set.of(), ping.stores())).refusals())
                .containsExactly(0, 4 << 16, 1L << 32 | 2052);
    }

    @Test
    void the_repetition_of_a_ping_keeps_its_bytes() throws IOException {
        assertHasBytes(new Packet.Repeat(300, new Report.Delays(127, -1, 2)), "65 ac02 05  8001 00 03 00");
    }

    @Test
    void a_request_keeps_its_bytes() throws IOException {
        assertHasBytes(
                new Packet.Request((3L << 40) + 9, 1025, 2, 5, 300, "abc".getBytes(UTF_8)),
                "71 898080808060 0a  8108 02 05 ac02 03 616263");
    }

    /** A round trip cannot show what the number of an operation means, so a host serves each one. */
    @Test
    void each_operation_of_a_request_keeps_its_number_and_its_effect() throws IOException {
        // The number, the length, the store and the start of process 1, the operation, the group 7, and the content.
        String inquire = "71 09 05  01 01 00 07 00";
        String create = "71 09 0d  01 01 01 07 08 0000000000000001";
        String remove = "71 09 05  01 01 02 07 00";
        String end = "71 09 05  01 01 03 07 00";
        String locate = "71 09 05  01 01 04 07 00";
        String writeA = "71 09 06  01 01 05 07 01 61";
        String writeB = "71 09 06  01 01 05 07 01 62";
        String read = "71 09 06  01 01 06 07 01 63";
        String setVoters = "71 09 0d  01 01 07 07 08 0000000000000001";
        String start = "71 09 0d  01 01 08 07 08 0000000000000001";
        String ledWithout = "71 09 15  01 01 0a 07 10 0000000000000003 0000000000000001";
        VirtualCluster cluster = new VirtualCluster(0, VirtualCluster.NO_SNAPSHOTS, Text::new, 1);

        assertThat(traceIn(serve(cluster, inquire))).isEqualTo(Holding.Trace.NONE);
        assertThat(serve(cluster, locate).kind()).isEqualTo(Kind.NO_MEMBER);

        assertThat(List.of(serve(cluster, create), serve(cluster, end)))
                .are(ofKind(Kind.INVALID, "unexpected operation"));
        assertThat(serve(cluster, start).kind()).isEqualTo(Kind.OK);
        assertThat(cluster.voters(7)).containsExactly(1);
        assertThat(serve(cluster, locate).result()).isEmpty();

        assertThat(serve(cluster, writeA).result()).asString(UTF_8).isEqualTo("a");
        assertThat(serve(cluster, writeB).result()).asString(UTF_8).isEqualTo("b");
        assertThat(serve(cluster, read).result()).asString(UTF_8).isEqualTo("ab");
        assertThat(serve(cluster, setVoters).result()).asString(UTF_8).isEqualTo("moved");
        assertThat(serve(cluster, ledWithout).result()).isEmpty();
        assertThat(serve(cluster, "71 09 0d  01 01 09 07 08 %016x".formatted(cluster.group(1, 7).member)))
                .is(ofKind(Kind.INVALID, "no majority without it"));

        assertThat(traceIn(serve(cluster, remove))).isEqualTo(Holding.Trace.MEMBER);
        assertThat(traceIn(serve(cluster, inquire))).isEqualTo(Holding.Trace.REMOVAL);
    }

    /** Sends a request with the number 9 from process 2 to process 1, and returns its reply. */
    private static Response serve(VirtualCluster cluster, String request) throws IOException {
        cluster.member(2).outbox.add(1, decodeItem(request));
        cluster.pass(VirtualCluster.TIMEOUT);
        List<Response> responses = cluster.takeItems().stream()
                .filter(item -> item instanceof Packet.Reply reply && reply.number() == 9)
                .map(item -> ((Packet.Reply) item).response())
                .toList();
        assertThat(responses).hasSize(1);
        return responses.get(0);
    }

    private static Holding.Trace traceIn(Response response) {
        return requireNonNull(Holding.in(Map.of(1, response)).get(1), "a holding")
                .trace();
    }

    @ParameterizedTest
    @CsvSource({
        "00, OK",
        "01, NOT_LEADER",
        "02, NO_MEMBER",
        "03, UNAVAILABLE",
        "04, INVALID",
        "05, UNKNOWN",
        "06, INCOMPLETE"
    })
    void each_kind_of_a_reply_keeps_its_number(String kindByte, Kind kind) throws IOException {
        Packet.Reply reply = new Packet.Reply(300, Response.of(kind, "12"));
        assertHasBytes(
                reply, "72 ac02" + (kind == Kind.UNAVAILABLE ? "05 03 02 3132 00" : "04" + kindByte + "02 3132"));
    }

    @ParameterizedTest
    @CsvSource({
        "00, OTHER,          true,  ''",
        "01, OPEN_REQUESTS,  false, 'overloaded: '",
        "02, FULL_LINE,      false, 'overloaded: '",
        "03, REPLICATION,    false, 'overloaded: '",
        "04, BUSY_STATE,     false, 'overloaded: '",
        "05, FAILED_QUERY,   false, 'the query has failed: '",
        "06, NO_LEADER,      true,  ''",
        "07, NO_MAJORITY,    true,  ''",
        "08, LAGGING_MEMBER, true,  ''",
        "09, STOPPED_MEMBER, true,  ''",
        "0a, DISK,           true,  ''",
        "0b, CLOSING,        true,  ''"
    })
    void each_reason_keeps_its_number(String reasonByte, Response.Reason reason, boolean isRepeated, String prefix)
            throws IOException {
        Response refusal = Response.unavailable(reason, "x");

        assertThat(refusal.text()).isEqualTo(prefix + "x");
        assertHasBytes(new Packet.Reply(1, refusal), refusalBytes(prefix + "x", reasonByte));
        assertThat(refusal.isWorthRepeating()).isEqualTo(isRepeated);
        assertThat(refusal.isFailedQuery()).isEqualTo(reason == Response.Reason.FAILED_QUERY);
    }

    private static String refusalBytes(String text, String reasonByte) {
        return "72 01 %02x 03 %02x".formatted(2 + text.length() + reasonByte.length() / 2, text.length())
                + HexFormat.of().formatHex(text.getBytes(UTF_8))
                + reasonByte;
    }

    @Test
    void a_reply_names_the_process_of_the_leader_in_decimal_digits() {
        assertThat(Response.redirect(Ids.member(5, 6, 1024 + 123)).text()).isEqualTo("123");
        assertThat(Response.of(Kind.NOT_LEADER, "123").leader()).isEqualTo(123);
    }

    @Test
    void a_hello_keeps_its_bytes() throws IOException {
        assertHasBytes(
                new Packet.Hello(new Mark(300, 4), 5, new Mark(6, 7), true, Map.of(2L, -3L)),
                "68 ac02 10  04 05 06 07 01  0a 0002 fffffffffffffffd");
    }

    @Test
    void a_backlog_keeps_its_bytes() throws IOException {
        assertHasBytes(new Packet.Backlog(300, 1026, 20_000, 50), "62 ac02 07  8208 a09c01 32 00");
    }

    @ParameterizedTest
    @CsvSource({"00, NONE", "01, CLAIM", "02, MEMBER", "03, FORMER_MEMBER", "04, REMOVAL", "05, END"})
    void a_holding_keeps_its_bytes_with_each_trace(String traceByte, Holding.Trace trace) {
        ConfState members = new ConfState(List.of(2L, 3L), List.of(4L), List.of(5L), List.of(), false);
        Holding holding = new Holding(trace, 2, true, 3, 20, 21, members, false);
        byte[] stored = bytes("00000000000000" + traceByte + """
                0000000000000002 0000000000000001 0000000000000003 0000000000000014 0000000000000015
                0000000000000002 0000000000000002 0000000000000003
                0000000000000001 0000000000000004
                0000000000000001 0000000000000005""");

        assertThat(holding.encode().result()).inHexadecimal().isEqualTo(stored);
        assertThat(Holding.in(Map.of(1, Response.ok(stored)))).isEqualTo(Map.of(1, holding));
    }

    @Test
    void a_full_process_says_so_after_its_holding() {
        byte[] stored = bytes("0000000000000000".repeat(9) + "0000000000000001");

        assertThat(Holding.FULL.encode().result()).isEqualTo(stored);
        assertThat(Holding.in(Map.of(1, Response.ok(stored)))).isEqualTo(Map.of(1, Holding.FULL));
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
            raft.started().join();
            // No catalog serves, so the stored leader's message starts the member.
            Await.that("the group", () -> {
                network.greet();
                network.append();
                return raft.status().join().voters().containsKey(7L);
            });

            byte[] answer = network.receiver.join().answer(new ByteArrayInputStream(bytes(SNAPSHOT)));
            network.append();

            // After the head of its envelope: admitted, busy in each second, and arrived.
            assertThat(HEX.formatHex(answer, 20, answer.length)).matches("01(02)*01");
            Await.that("the snapshot and the command", () -> text.value.equals("abcd"));
            assertThat(lastNumberOf(network.firstPacket.join(), ByteOrder.LITTLE_ENDIAN))
                    .as("the token after a packet")
                    .isEqualTo(lastNumberOf(network.firstCall.join(), ByteOrder.BIG_ENDIAN));
        }
    }

    private static byte[] envelopeOf(String content) {
        byte[] envelope = bytes("00000000 00000002 6f42710d4fc13856 0001 0002" + content);
        CRC32C checksum = new CRC32C();
        checksum.update(envelope, Integer.BYTES, envelope.length - Integer.BYTES);
        return ByteBuffer.wrap(envelope).putInt((int) checksum.getValue()).array();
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

    /** Vouches for each caller, and leads group 7. */
    private static final class FirstFounder implements Network {
        final CompletableFuture<Receiver> receiver = new CompletableFuture<>();
        final CompletableFuture<byte[]> firstCall = new CompletableFuture<>();
        final CompletableFuture<byte[]> firstPacket = new CompletableFuture<>();
        private int packets;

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
            byte[] call = request.readAllBytes();
            firstCall.complete(call);
            StringBuilder pairs = new StringBuilder("0003");
            new Proof(tokens(), true)
                    .encode()
                    .forEach((key, value) -> pairs.append("%016x%016x".formatted(key, value)));
            return envelopeOf(pairs.toString());
        }

        private Map<Long, Long> tokens() {
            return Map.of(1L, TOKEN, 2L, lastNumberOf(firstCall.join(), ByteOrder.BIG_ENDIAN));
        }

        void greet() {
            byte[] its = firstPacket.join();
            try {
                Packet asking = PacketCodec.decode(CodedInputStream.newInstance(its, 20, its.length - 20));
                var hello = new Packet.Hello(
                        new Mark(1, 0), asking.hello().orElseThrow().own().run(), Mark.NONE, false, tokens());
                deliver(HEX.formatHex(PacketCodecTest.encode(Packet.bare(1, 2, 1, List.of(hello)))));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** The last item is a sequence, with the number of the packet. */
        void append() {
            packets++;
            String number = HEX.formatHex(new byte[] {(byte) (packets | 0x80), (byte) (packets >> 7)});
            deliver("01 02 01 %1$s 00 00 00 00  00  02 %2$s  73 %1$s 07 %1$s 00 00 00 00 00".formatted(number, APPEND));
        }

        private void deliver(String packet) {
            receiver.join().receive(envelopeOf(packet + HEX.toHexDigits(Long.reverseBytes(TOKEN))));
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

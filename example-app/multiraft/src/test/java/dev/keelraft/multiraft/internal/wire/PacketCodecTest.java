package dev.keelraft.multiraft.internal.wire;

import static dev.keelraft.multiraft.Outcome.Kind.INVALID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.keelraft.model.Body;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Delay;
import dev.keelraft.testkit.Dice;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the bytes of packets. */
class PacketCodecTest {
    private static final Message MESSAGE =
            new Message(MessageType.HEARTBEAT, 2, 1, 9, new Body.Heartbeat(0, new byte[0]));
    private static final Report REPORT = new Report(
            Report.Stance.SLOW,
            1026,
            List.of(3L, 2052L),
            List.of(3L),
            false,
            new Report.Delays(Delay.UNKNOWN, 2, 7),
            List.of(new Report.Count(new Order(1025, Order.Kind.REPLACE, 1, 4, Order.Stage.WRITTEN), 3, 5, 8)));
    private static final Packet PACKET = new Packet(
            2,
            1,
            3,
            new Packet.Receipt(4, 5, 6, 7, -8),
            REPORT,
            List.of(
                    new Packet.Raft(9, MESSAGE),
                    new Packet.Wake(1),
                    new Packet.Doubt(2, 3, true),
                    new Packet.Gone(4, 5),
                    new Packet.Question(6, new long[] {7, 8, 9}),
                    new Packet.Answer(6, new long[] {0})));

    static byte[] encode(Packet packet) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        PacketCodec.encode(packet, out);
        out.flush();
        return bytes.toByteArray();
    }

    @Test
    void the_bytes_of_version_2_stay_as_they_are() throws IOException {
        assertThat(HexFormat.of().formatHex(encode(PACKET)))
                .isEqualTo("02010304050607f8ffffffffffffffff01"
                        + "02020384100103ffffffffffffffffff010207018108010403050800010082080000"
                        + "064d0908080810011802200957014402030147040551060307080941060100");
    }

    @Test
    void the_numbers_of_voters_in_a_ping_are_skipped() throws IOException {
        byte[] stored = HexFormat.of()
                .parseHex("02010304050607f8ffffffffffffffff01"
                        + "02020384100103ffffffffffffffffff010207018108010403050800010182080100"
                        + "064d0908080810011802200957014402030147040551060307080941060100");

        assertThat(PacketCodec.decode(CodedInputStream.newInstance(stored)).report())
                .isEqualTo(PACKET.report());
    }

    @Test
    void the_items_of_release_0_11_keep_their_bytes_and_later_ones_are_skipped() throws IOException {
        Packet packet = new Packet(
                2,
                1,
                3,
                new Packet.Receipt(4, 5, 6, 7, 8),
                Report.NONE,
                List.of(
                        new Packet.Request(9, 1, 2, 3, 4, new byte[] {5}),
                        new Packet.Reply(9, new Response(INVALID, Response.Reason.OTHER, new byte[] {6})),
                        new Packet.Answer(-1, new long[] {1, 4 << 16 | 3})));
        String head = "020103040506070800";
        String rest = "720903040106" + "41ffffffffffffffffff010201838010";

        assertThat(HexFormat.of().formatHex(encode(packet))).isEqualTo(head + "03" + "710906010203040105" + rest);
        String later = head + "04" + "7a0102ffff" + "710907010203040105ff" + rest;
        assertThat(PacketCodec.decode(
                        CodedInputStream.newInstance(HexFormat.of().parseHex(later))))
                .usingRecursiveComparison()
                .isEqualTo(packet);
    }

    @Test
    void the_question_and_the_answer_for_read_indexes_keep_their_bytes() throws IOException {
        Packet packet = Packet.bare(
                2,
                1,
                3,
                List.of(new Packet.IndexQuestion(5, new long[] {7, 8, 9, 0}), new Packet.IndexAnswer(new long[] {5, 300
                })));
        byte[] stored = HexFormat.of().parseHex("02010300000000000002" + "6905050407080900" + "6a00040205ac02");

        assertThat(encode(packet)).isEqualTo(stored);
        assertThat(PacketCodec.decode(CodedInputStream.newInstance(stored)))
                .usingRecursiveComparison()
                .isEqualTo(packet);
    }

    @Test
    void each_part_survives_and_each_prefix_is_refused() throws IOException {
        byte[] bytes = encode(PACKET);

        assertThat(PacketCodec.decode(CodedInputStream.newInstance(bytes)))
                .usingRecursiveComparison()
                .isEqualTo(PACKET);
        for (int length = 0; length < bytes.length; length++) {
            CodedInputStream in = CodedInputStream.newInstance(bytes, 0, length);
            assertThatThrownBy(() -> PacketCodec.decode(in)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_changed_packet_is_refused_or_ends_no_host() throws IOException {
        VirtualCluster cluster = new VirtualCluster(10);
        Dice dice = new Dice(1);
        int refused = 0;
        for (int i = 0; i < 2000; i++) {
            byte[] bytes = encode(PACKET);
            bytes[dice.between(3, bytes.length - 1)] = (byte) dice.nextInt(256);
            try {
                Packet changed = PacketCodec.decode(CodedInputStream.newInstance(bytes));
                cluster.host(1)
                        .receive(new Packet(
                                2,
                                1,
                                1,
                                changed.receipt(),
                                changed.report(),
                                changed.items().stream()
                                        .filter(item -> !(item instanceof Packet.Raft))
                                        .toList()));
            } catch (IOException malformed) {
                refused++;
            }
            cluster.pass(1);
        }

        assertThat(refused).isBetween(100, 1900);
    }

    @Test
    void a_piece_a_sequence_and_a_trailer_keep_their_bytes() throws IOException {
        Packet packet = new Packet(
                2,
                1,
                3,
                new Packet.Receipt(4, 5, 6, 7, 8),
                Report.NONE,
                List.of(
                        new Packet.Piece(9, 300, 2, new byte[] {5}),
                        new Packet.Sequence(9, 1, 2, 3, -2, true),
                        Packet.trailer(Set.of(Packet.Flag.KNOWN), Map.of(4, 4L))));
        String bytes = "02010304050607080003" + "700905ac02020105" + "730906010203030100"
                + "41ffffffffffffffffff0103048080108480808010";

        assertThat(HexFormat.of().formatHex(encode(packet))).isEqualTo(bytes);
        assertThat(PacketCodec.decode(
                        CodedInputStream.newInstance(HexFormat.of().parseHex(bytes))))
                .usingRecursiveComparison()
                .isEqualTo(packet);
    }
}

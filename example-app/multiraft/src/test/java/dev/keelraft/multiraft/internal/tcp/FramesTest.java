package dev.keelraft.multiraft.internal.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.sun.management.ThreadMXBean;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FramesTest {
    static byte[] frame(String... packets) throws IOException {
        FrameWriter<String> writer = new FrameWriter<>((packet, out) -> out.writeStringNoTag(packet));
        for (String packet : packets) {
            writer.add(packet);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        writer.writeTo(bytes);
        return bytes.toByteArray();
    }

    private static FrameReader<String> reader(byte[] bytes, FrameReader.Decoder<String> decoder) {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        return new FrameReader<>(in, OutputStream.nullOutputStream(), decoder, 1000, () -> false);
    }

    @Test
    void a_greeting_its_answer_and_a_frame_keep_the_bytes_of_version_2() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        new Greeting("c", 1, "a:1", 2, Greeting.PACKETS, new Book(Map.of(3L, "b:2"), Map.of()))
                .write(new DataOutputStream(bytes));
        Greeting.accept(2, new Book(Map.of(), Map.of()), new DataOutputStream(bytes));
        FrameWriter<Integer> frame = new FrameWriter<>((packet, out) -> out.writeUInt32NoTag(packet));
        frame.add(7);
        frame.writeTo(bytes);

        assertThat(HexFormat.of().formatHex(bytes.toByteArray()))
                .isEqualTo(
                        "894b45454c470d0a0000000200016300000000000000010003613a31000000000000000250000100000000000000030003623a32"
                                + "894b45454c470d0a00000000" + "0000000186b737ba07");
    }

    @Test
    void a_frame_has_its_length_and_its_crc32c() throws IOException {
        FrameWriter<String> writer = new FrameWriter<>(
                (digits, out) -> out.writeRawBytes(HexFormat.of().parseHex(digits)));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        writer.add("31323334");
        writer.add("3536373839");
        writer.writeTo(bytes);

        // e3069283 is the published check value of CRC-32C, for "123456789".
        assertThat(HexFormat.of().formatHex(bytes.toByteArray())).isEqualTo("00000009e3069283313233343536373839");
    }

    @Test
    void each_flipped_bit_and_each_cut_is_noticed() throws IOException {
        byte[] frame = frame("one", "two");
        assertThat(reader(frame, CodedInputStream::readString).read()).containsExactly("one", "two");

        for (int bit = 0; bit < 8 * frame.length; bit++) {
            byte[] flipped = frame.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            byte[] cut = Arrays.copyOf(frame, bit / 8);
            assertThatThrownBy(reader(flipped, CodedInputStream::readString)::read)
                    .isInstanceOf(IOException.class);
            assertThatThrownBy(reader(cut, CodedInputStream::readString)::read).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void a_claimed_length_is_not_allocated() {
        byte[] start =
                ByteBuffer.allocate(100_000).putInt(FrameWriter.MAX_FRAME_BYTES).array();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThatThrownBy(reader(start, CodedInputStream::readString)::read).isInstanceOf(EOFException.class);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(FrameWriter.MAX_FRAME_BYTES / 4);
    }

    @Test
    void a_codec_that_reads_nothing_does_not_loop() throws IOException {
        assertThatThrownBy(reader(frame("one"), in -> "")::read).hasMessageContaining("the codec has read no byte");
    }
}

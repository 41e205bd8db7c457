package dev.keelraft.host.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FramesTest {
    private static final int BYTES_MAX = 5 << 20;

    private final ByteArrayOutputStream wire = new ByteArrayOutputStream();

    private static byte[] content(Random random) {
        int[] lengths = {0, 10, 1000, 70_000, 3 << 20};
        byte[] content = new byte[random.nextInt(lengths[random.nextInt(lengths.length)] + 1)];
        random.nextBytes(content);
        return content;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    @LongRun
    void frames_of_all_lengths_arrive_unchanged(long seed) throws IOException {
        PiecemealChannel network = PiecemealChannel.loop(seed, 100_000);
        Buffers buffers = Buffers.forMembers();
        FrameOutput out = new FrameOutput(network, buffers);
        Random random = new Random(seed);
        List<byte[]> sent = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            byte[] content = content(random);
            sent.add(content);
            out.begin((byte) i, content.length).put(content);
            out.end();
            // Like a Writer, the test adds no frame to a full output. A shorter rest may stay unsent.
            while (out.isFull()) {
                out.flush();
            }
            if (random.nextInt(10) == 0) {
                out.flush();
            }
        }
        while (!out.flush()) {
            // The channel takes a part each time.
        }
        network.close();
        FrameInput in = new FrameInput(network, buffers);
        for (int i = 0; i < 200; i++) {
            ByteBuffer body = in.next(BYTES_MAX);
            assertThat(body.get()).isEqualTo((byte) i);
            byte[] content = new byte[body.remaining()];
            body.get(content);
            assertThat(content).isEqualTo(sent.get(i));
            in.release();
        }
        assertThatThrownBy(() -> in.next(BYTES_MAX)).isInstanceOf(EOFException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 50_000})
    void a_frame_is_skipped_however_its_bytes_arrive(int mostBytes) throws IOException {
        PiecemealChannel network = PiecemealChannel.loop(1, mostBytes);
        FrameOutput out = new FrameOutput(network, Buffers.forClients());
        out.begin((byte) 1, 40_008).putLong(42).put(new byte[40_000]);
        out.end();
        out.empty((byte) 2);
        while (!out.flush()) {
            // The channel takes a part each time.
        }
        FrameInput in = new FrameInput(network, Buffers.forClients());
        ByteBuffer start = in.skip(9);
        while (start == null) {
            in.receive();
            start = in.skip(9);
        }
        assertThat(start.getLong(1)).isEqualTo(42);
        assertThat(in.next(1).get()).isEqualTo((byte) 2);
    }

    @Test
    void every_changed_bit_of_a_body_is_noticed() throws IOException {
        FrameOutput out = new FrameOutput(Channels.newChannel(wire), Buffers.forMembers());
        out.begin((byte) 1, 4).putInt(42);
        out.end();
        out.flush();
        for (int bit = 4 * 8; bit < wire.size() * 8; bit++) {
            byte[] bytes = wire.toByteArray();
            bytes[bit / 8] ^= (byte) (1 << bit % 8);
            assertThatThrownBy(() -> new FrameInput(
                                    Channels.newChannel(new ByteArrayInputStream(bytes)), Buffers.forMembers())
                            .next(100))
                    .isInstanceOf(MalformedFrameException.class)
                    .hasMessageContaining("checksum");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1, Integer.MIN_VALUE, Integer.MAX_VALUE, 101})
    void a_length_beyond_the_limit_is_refused_before_the_bytes_are_read(int length) {
        byte[] header = ByteBuffer.allocate(8).putInt(length).array();
        assertThatThrownBy(() -> new FrameInput(
                                Channels.newChannel(new ByteArrayInputStream(header)), Buffers.forMembers())
                        .next(100))
                .isInstanceOf(MalformedFrameException.class)
                .hasMessageContainingAll(Integer.toUnsignedString(length), "1 to 100");
    }

    @Test
    void a_frame_with_too_little_content_is_a_mistake_of_the_caller() throws IOException {
        FrameOutput out = new FrameOutput(Channels.newChannel(wire), Buffers.forMembers());
        out.begin((byte) 1, 4).putShort((short) 1);
        assertThatThrownBy(out::end).isInstanceOf(IllegalStateException.class).hasMessageContaining("lacks 2 bytes");
    }
}

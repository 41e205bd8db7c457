package dev.keelraft.host.internal.disk;

import static dev.keelraft.host.internal.disk.SyncingChannel.PIECE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests when the file of a snapshot is synced. */
class SyncingChannelTest {
    @Test
    void each_piece_is_synced_whatever_the_sizes_of_the_writes_are() throws IOException {
        byte[] bytes = new byte[2 * PIECE_BYTES + 5];
        new Random(1).nextBytes(bytes);
        for (int size : List.of(1000, PIECE_BYTES, bytes.length)) {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            List<Integer> syncedAt = new ArrayList<>();
            try (SyncingChannel channel =
                    new SyncingChannel(Channels.newChannel(file), () -> syncedAt.add(file.size()))) {
                for (int from = 0; from < bytes.length; from += size) {
                    int length = Math.min(size, bytes.length - from);
                    assertThat(channel.write(ByteBuffer.wrap(bytes, from, length)))
                            .isEqualTo(length);
                }
            }
            assertThat(syncedAt).containsExactly(PIECE_BYTES, 2 * PIECE_BYTES);
            assertThat(file.toByteArray()).isEqualTo(bytes);
        }
    }
}

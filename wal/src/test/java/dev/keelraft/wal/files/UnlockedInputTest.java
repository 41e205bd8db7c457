package dev.keelraft.wal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnlockedInputTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 9, 5000, 200_000})
    void bytes_pass_unchanged_in_pieces_of_any_length(int maxPiece) throws IOException {
        Random random = new Random(maxPiece);
        byte[] content = new byte[500_000];
        random.nextBytes(content);

        byte[] read = new byte[content.length];
        InputStream in = new UnlockedInput(new ByteArrayInputStream(content));
        for (int at = 0; at < read.length; ) {
            read[at++] = (byte) in.read();
            at += in.read(read, at, Math.min(random.nextInt(maxPiece), read.length - at));
        }
        assertThat(read).isEqualTo(content);
        assertThat(in.read()).isEqualTo(-1);
        assertThat(in.read(read)).isEqualTo(-1);
    }

    @Test
    void a_closed_input_returns_nothing_from_its_buffer() throws IOException {
        InputStream in = new UnlockedInput(new ByteArrayInputStream(new byte[9]));
        assertThat(in.read()).isZero();
        in.close();

        assertThatIOException().isThrownBy(in::read);
        assertThatIOException().isThrownBy(() -> in.read(new byte[1]));
    }

    @Test
    void fields_within_the_buffer_take_no_lock() throws Exception {
        InputStream in = new UnlockedInput(new ByteArrayInputStream(new byte[9]));
        assertThat(in.read()).isZero();
        FutureTask<Integer> fields = new FutureTask<>(() -> in.read() + new DataInputStream(in).readInt());

        synchronized (in) {
            Thread.ofPlatform().start(fields);
            assertThat(fields.get(1, TimeUnit.MINUTES)).isZero();
        }
    }
}

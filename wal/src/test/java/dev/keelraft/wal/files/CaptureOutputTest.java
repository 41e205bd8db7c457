package dev.keelraft.wal.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CaptureOutputTest {
    private final ByteArrayOutputStream file = new ByteArrayOutputStream();

    @AutoClose
    private final ExecutorService other = Executors.newSingleThreadExecutor();

    @ParameterizedTest
    @ValueSource(ints = {9, 5000, 200_000})
    void bytes_keep_their_order_in_pieces_of_any_length_and_from_threads_that_take_turns(int maxPiece)
            throws Exception {
        Random random = new Random(maxPiece);
        byte[] content = new byte[60 * maxPiece + 20_000];
        random.nextBytes(content);

        try (OutputStream out = new CaptureOutput(file)) {
            for (int next = 0; next < content.length; ) {
                int at = next;
                int length = Math.min(random.nextInt(maxPiece), content.length - at - 1);
                Callable<Integer> piece = () -> {
                    out.write(content[at]);
                    out.write(content, at + 1, length);
                    return at + 1 + length;
                };
                next = random.nextInt(5) == 0 ? other.submit(piece).get() : piece.call();
            }
        }

        assertThat(file.toByteArray()).isEqualTo(content);
    }

    @Test
    void the_owner_and_another_thread_may_write_whole_records_at_once() throws Exception {
        int records = 500_000;
        try (OutputStream out = new CaptureOutput(file)) {
            Future<Boolean> odd = other.submit(() -> writeEveryOther(out, 1, records));
            writeEveryOther(out, 0, records);
            odd.get();
        }

        IntBuffer stored = ByteBuffer.wrap(file.toByteArray()).asIntBuffer();
        int[] next = {0, 1};
        while (stored.hasRemaining()) {
            int record = stored.get();
            next[record & 1] += record == next[record & 1] ? 2 : Integer.MIN_VALUE;
        }
        assertThat(next).containsExactly(records, records + 1);
    }

    private static boolean writeEveryOther(OutputStream out, int first, int end) throws IOException {
        for (int record = first; record < end; record += 2) {
            out.write(ByteBuffer.allocate(Integer.BYTES).putInt(record).array());
        }
        return true;
    }

    @Test
    void the_fields_of_the_owner_take_no_lock() throws Exception {
        OutputStream out = other.submit(() -> new CaptureOutput(file)).get();

        synchronized (out) {
            other.submit(() -> {
                        out.write(1);
                        new DataOutputStream(out).writeInt(2);
                        return true;
                    })
                    .get(1, TimeUnit.MINUTES);
        }
        out.flush();

        assertThat(file.toByteArray()).containsExactly(1, 0, 0, 0, 2);
    }
}

package dev.keelraft.multiraft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.Await;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class CopyBrakeTest {
    private static final byte[] FILE = new byte[4 << 20];

    private final CopyBrake brake = new CopyBrake();
    private final InputStream stream = brake.slow(new ByteArrayInputStream(FILE));

    @Test
    void a_copy_waits_for_the_release_and_then_has_all_bytes() throws Exception {
        brake.set(true);
        FutureTask<byte[]> copy = new FutureTask<>(stream::readAllBytes);
        Thread sender = new Thread(copy);
        sender.start();
        Await.that("the pause", () -> sender.getState() == Thread.State.TIMED_WAITING);

        brake.set(false);

        assertThat(copy.get()).isEqualTo(FILE);
    }

    @Test
    void a_close_ends_the_pause() {
        brake.set(true);
        Thread.currentThread().interrupt();

        assertThatThrownBy(stream::readAllBytes).isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}

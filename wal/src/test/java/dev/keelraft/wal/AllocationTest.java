package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bounds the garbage of a log in its steady state. The log itself allocates nothing; the Ready and its entries belong
 * to the caller. The remaining bytes are the JDK's, and do not grow with the entries.
 *
 * <p>The bounds are the exact bytes that JDK 25 allocates without optimization; with optimization there may be
 * less. The smallest object has 16 bytes, so one more object of any kind fails the test. If a change needs more memory
 * for a good reason, raise the bound and give the reason in the commit message; if a change needs less, lower the
 * bound.
 */
@LongRun
class AllocationTest {
    /** Two writes, of the frames and of MARK, allocate 104 bytes each; the rest is the event for a flight recording. */
    private static final long SYNC = 232;

    @TempDir
    private Path directory = Path.of("");

    @Test
    void one_small_entry_and_a_sync() throws IOException, InterruptedException {
        assertSteady("same", 1, 1, 128);
    }

    @Test
    void a_large_entry_and_a_sync() throws IOException, InterruptedException {
        assertSteady("same", 1, 1, 64 << 10);
    }

    @Test
    void a_hundred_entries_in_one_append() throws IOException, InterruptedException {
        assertSteady("same", 1, 100, 128);
    }

    @Test
    void many_appends_and_one_sync() throws IOException, InterruptedException {
        assertSteady("same", 64, 1, 128);
    }

    @Test
    void one_small_entry_and_a_sync_on_the_thread_of_the_log() throws IOException, InterruptedException {
        assertSteady("own", 1, 1, 128);
    }

    @Test
    void a_hundred_entries_in_one_append_on_the_thread_of_the_log() throws IOException, InterruptedException {
        assertSteady("own", 1, 100, 128);
    }

    @Test
    void many_appends_and_one_sync_on_the_thread_of_the_log() throws IOException, InterruptedException {
        assertSteady("own", 64, 1, 128);
    }

    private void assertSteady(String thread, int appends, int entries, int entryBytes)
            throws IOException, InterruptedException {
        AllocationCount.Bytes bytes = AllocationCount.of(directory, thread, appends, entries, entryBytes);
        assertThat(bytes.append()).as("bytes of an append").isZero();
        // A count of 0 would mean that the measurement does not work.
        assertThat(bytes.sync()).as("bytes of a sync").isPositive().isLessThanOrEqualTo(SYNC);
        assertThat(bytes.catchUp()).as("bytes of a catch-up").isZero();
    }
}

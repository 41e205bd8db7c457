package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers on threads of their own, beside a writer. */
class WalReaderThreadsTest {
    /** Group 0 releases often. Group 1 never does, so the log copies its entries. Each append is overwritten once. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void they_see_only_committed_entries_and_delay_no_release(boolean ownThread, @TempDir Path directory)
            throws IOException {
        WalOptions options = Driver.smallOptions(1).withSegmentBytes(64 << 10);
        AtomicBoolean isWriting = new AtomicBoolean(true);
        AtomicLong entriesRead = new AtomicLong();
        try (Wal wal = Wal.create(directory, Driver.IDENTITY, ownThread ? options.onItsOwnThread() : options)) {
            List<CompletableFuture<Void>> consumers = IntStream.range(0, 4)
                    .mapToObj(i -> CompletableFuture.runAsync(
                            () -> consume(wal.reader(i % 2), new Random(i), isWriting, entriesRead),
                            job -> new Thread(job).start()))
                    .toList();
            try {
                PreparedSnapshot empty = wal.prepare(
                        SnapshotFile.of(Files.write(wal.newSnapshotFile().path(), new byte[0])));
                for (long index = 1; index <= 3000; index++) {
                    appendTwice(wal, 0, index);
                    if (index % 40 == 0) {
                        appendTwice(wal, 1, index / 40);
                        wal.compact(0, new Snapshot(index, 2 * index, Driver.MEMBERS, new byte[0]), empty, index - 30);
                        wal.sync();
                    }
                    List.of(0, 1).forEach(group -> wal.storage(group).catchUp());
                }
                while (entriesRead.get() == 0 && consumers.stream().noneMatch(CompletableFuture::isDone)) {
                    Thread.onSpinWait();
                }
            } finally {
                isWriting.set(false);
            }
            consumers.forEach(CompletableFuture::join);

            assertThat(wal.damage()).isEmpty();
            assertThat(wal.stats().diskBytes()).isLessThan(wal.stats().appendedBytes() / 4);
            assertThat(wal.reader(1).read(1, Long.MAX_VALUE, Long.MAX_VALUE)).hasSize(75);
        }
    }

    private static void appendTwice(Wal wal, long group, long index) {
        for (long term = 2 * index - 1; term <= 2 * index; term++) {
            HardState state = new HardState(term, 0, term / 2);
            wal.append(group, Readys.of(state, Snapshot.NONE, List.of(entry(term, index))));
        }
    }

    private static Entry entry(long term, long index) {
        byte[] data = new byte[200 + (int) (index % 300)];
        Arrays.fill(data, (byte) term);
        return Entry.normal(term, index, data);
    }

    private static void consume(WalReader reader, Random random, AtomicBoolean isWriting, AtomicLong entriesRead) {
        while (isWriting.get()) {
            long next = random.nextLong(reader.firstIndex(), reader.lastIndex() + 2);
            try {
                for (Entry found : reader.read(next, Long.MAX_VALUE, random.nextInt(5000))) {
                    assertThat(found).isEqualTo(entry(2 * next, next++));
                    entriesRead.incrementAndGet();
                }
            } catch (WalReleased overtaken) {
                assertThat(overtaken.firstIndex()).isGreaterThan(next);
            }
        }
    }
}

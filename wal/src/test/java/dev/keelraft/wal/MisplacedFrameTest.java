package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import dev.keelraft.wal.files.OpenFile;
import dev.keelraft.wal.internal.format.Frame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that no read returns a whole frame, with correct checksums, that the disk has put in the place of another. */
class MisplacedFrameTest {
    private static final long GROUP = 7;
    private static final long ALL = Long.MAX_VALUE;

    /** A frame that has the same index and length as that of entry 1. */
    enum Other {
        OF_ANOTHER_GROUP,
        OF_A_REPLACED_ENTRY
    }

    private final MemoryFiles files = new MemoryFiles();
    private final Wal wal = Driver.create(files, Driver.smallOptions(1).withCacheBytes(0));

    @ParameterizedTest
    @EnumSource
    void a_node_gets_no_entry(Other other) {
        misplace(other);
        assertRefused(() -> wal.storage(GROUP).entries(1, 2, ALL));
    }

    @ParameterizedTest
    @EnumSource
    void a_read_in_the_background_brings_no_entry(Other other) {
        misplace(other);
        WalStorage storage = wal.storage(GROUP);
        storage.readInBackground(files, () -> {});
        assertThat(storage.entries(1, 2, ALL)).isEmpty();
        files.runJobs();
        assertRefused(() -> storage.entries(1, 2, ALL));
    }

    @ParameterizedTest
    @EnumSource
    void a_consumer_gets_no_entry(Other other) {
        misplace(other);
        assertRefused(() -> wal.reader(GROUP).read(1, ALL, ALL));
    }

    @ParameterizedTest
    @EnumSource
    void the_log_copies_no_entry(Other other) {
        misplace(other);
        for (int index = 1; index <= 200 && wal.damage().isEmpty(); index++) {
            append(0, new HardState(1, 0, index), Entry.normal(1, index, new byte[3000]));
            Path state = wal.snapshotDirectory().resolve("state-" + index);
            files.put(state, new byte[0]);
            wal.saveSnapshot(
                    new Snapshot(index, 1, Driver.MEMBERS, new byte[0]), new SnapshotFile("state-" + index, 0, 0));
            wal.release(index);
        }
        assertThat(wal.unreadableEntries()).extracting(UnreadableEntries::group).containsExactly(GROUP);
    }

    private void misplace(Other other) {
        long group = other == Other.OF_ANOTHER_GROUP ? GROUP + 1 : GROUP;
        long term = other == Other.OF_ANOTHER_GROUP ? 2 : 1;
        append(GROUP, new HardState(2, 0, 0));
        append(GROUP + 1, new HardState(2, 0, 0));
        append(group, HardState.EMPTY, Entry.normal(term, 1, new byte[] {'x'}));
        append(GROUP, HardState.EMPTY, Entry.normal(2, 1, new byte[] {'y'}));
        append(GROUP, new HardState(2, 0, 1));

        Path segment = new Forger(files).tail();
        byte[] bytes = files.content(segment);
        ByteBuffer words = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        List<Integer> frames = IntStream.range(1, bytes.length / 8)
                .mapToObj(word -> 8 * word)
                .filter(at -> words.getInt(at) == Frame.MAGIC)
                .toList()
                .reversed();
        try (OpenFile file = files.open(segment)) {
            file.write(words.slice(frames.get(2), frames.get(1) - frames.get(2)), frames.get(1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void append(long group, HardState state, Entry... entries) {
        wal.append(group, state, Snapshot.NONE, SnapshotFile.NONE, List.of(entries));
        wal.sync();
    }

    private void assertRefused(ThrowingCallable read) {
        assertThatExceptionOfType(WalCorrupt.class).isThrownBy(read).withMessageContaining("another frame");
        assertThat(wal.unreadableEntries()).extracting(UnreadableEntries::group).containsExactly(GROUP);
    }
}

package dev.keelraft.wal;

import dev.keelraft.Readys;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Keel's log in {@link LogComparison}. Each append has entries, and commits those before them. */
final class KeelWorker extends LogWorker {
    private static final WalIdentity IDENTITY = new WalIdentity(1, 1);

    private final WalOptions options;
    private @Nullable Wal opened;

    private KeelWorker(WalOptions options) {
        this.options = options;
    }

    public static void main(String[] arguments) {
        WalOptions prepared = WalOptions.defaults().withPreparer(Executors.newSingleThreadExecutor());
        WalOptions options = switch (arguments[0]) {
            case "keel" -> WalOptions.defaults();
            case "keel-preparer" -> prepared;
            case "keel-own-thread" -> prepared.onItsOwnThread();
            default -> throw new IllegalArgumentException("unknown log: " + arguments[0]);
        };
        new KeelWorker(options).serve();
    }

    @Override
    long open(Path directory) {
        opened = Wal.exists(directory)
                ? Wal.open(directory, IDENTITY, options)
                : Wal.create(directory, IDENTITY, options);
        return wal().storage().lastIndex();
    }

    @Override
    void appendWithoutSync(int groups, long first, int count) {
        for (int group = 0; group < groups; group++) {
            Entry[] entries = new Entry[count];
            for (int i = 0; i < count; i++) {
                entries[i] = Entry.normal(1, first + i, payload(group, first + i));
            }
            wal().append(group, Readys.of(new HardState(1, 1, first - 1), Snapshot.NONE, List.of(entries)));
        }
    }

    @Override
    void append(int groups, long first, int count) {
        appendWithoutSync(groups, first, count);
        wal().sync();
        for (int group = 0; options.ownThread() && group < groups; group++) {
            wal().storage(group).catchUp();
        }
    }

    @Override
    void release(long index) throws IOException {
        Path file = Files.write(wal().snapshotDirectory().resolve("at-" + index), new byte[1]);
        wal().saveSnapshot(new Snapshot(index, 1, ConfState.of(List.of(1L)), new byte[0]), SnapshotFile.of(file));
        wal().release(index);
    }

    @Override
    List<ByteBuffer> read(long group, long first, int count) {
        return payloadsOf(wal().storage(group).entries(first, first + count, Long.MAX_VALUE));
    }

    @Override
    BiFunction<Long, Integer, List<ByteBuffer>> newConsumer() {
        WalReader reader = wal().reader();
        return (first, count) -> payloadsOf(reader.read(first, first + count, Long.MAX_VALUE));
    }

    private static List<ByteBuffer> payloadsOf(List<Entry> entries) {
        return entries.stream().map(entry -> ByteBuffer.wrap(entry.data())).toList();
    }

    private Wal wal() {
        return Objects.requireNonNull(opened);
    }
}

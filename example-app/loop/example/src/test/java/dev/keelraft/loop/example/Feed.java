package dev.keelraft.loop.example;

import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.model.Entry;
import dev.keelraft.wal.WalReader;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/** The change feed of {@code example-app/loop/docs/feed.md}. */
final class Feed {
    private Feed() {}

    static Compaction retaining(long entries) {
        return new Compaction() {
            @Override
            public long retainFrom(long snapshotIndex) {
                return snapshotIndex - entries + 1;
            }
        };
    }

    static void follow(AsyncLoop loop, WalReader reader, long from, Consumer<Entry> consumer)
            throws InterruptedException, ExecutionException {
        for (long next = from; ; next = deliver(reader, next, consumer)) {
            loop.whenCommitted(next).get();
        }
    }

    /** Passes on the next commands, and returns the index at which to continue. */
    static long deliver(WalReader reader, long next, Consumer<Entry> consumer) {
        List<Entry> entries = reader.read(next, Long.MAX_VALUE, 1 << 20);
        entries.stream().filter(Feed::isCommand).forEach(consumer);
        return next + entries.size();
    }

    static boolean isCommand(Entry entry) {
        return !entry.type().isConfChange() && entry.payloadBytes() > 0;
    }
}

package dev.keelraft.wal;

import dev.keelraft.Storage;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Shows a node the view of a log so that an unreadable entry is pending, because an exception would stop the node. Only the
 * follower or the state machine that needs the entry then waits, while the host heals the log: see {@link
 * Wal#unreadableEntries}. It belongs to the node's thread.
 */
public final class GuardedStorage implements Storage {
    private final WalStorage log;

    /** Null while the node starts: it cannot wait for entries then. */
    private @Nullable Consumer<WalException> whenFailed;

    /** The first index of each read that has failed, and must not be repeated yet. */
    private List<Long> failed = List.of();

    /** Creates the storage for one node. Failed reads still throw until {@link #whenFailed} is called. */
    public GuardedStorage(WalStorage log) {
        this.log = log;
    }

    /**
     * Lets unreadable entries be pending from now on. Call this after the start of the node, and before its first Ready.
     *
     * @param listener gets the exception of each failed read. It runs inside a call of the node, and must not call the node
     */
    public void whenFailed(Consumer<WalException> listener) {
        whenFailed = listener;
    }

    /**
     * Allows the failed reads again. Call this about once in a second, and then {@link dev.keelraft.RawNode#entriesFetched}.
     *
     * @return the highest index at which a read has failed since the last call, or 0. If that stays after the applied index,
     *     the member cannot continue without the entry
     */
    public long takeFailedIndex() {
        long index = failed.stream().reduce(0L, Math::max);
        failed = List.of();
        return index;
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes) {
        try {
            return !failed.isEmpty() && failed.contains(low) ? List.of() : log.entries(low, high, maxBytes);
        } catch (WalCorrupt | WalFailed e) {
            if (whenFailed == null || e.getCause() instanceof Error) {
                throw e;
            }
            failed = Stream.concat(failed.stream(), Stream.of(low)).toList();
            whenFailed.accept(e);
            return List.of();
        }
    }

    @Override
    public HardState hardState() {
        return log.hardState();
    }

    @Override
    public long firstIndex() {
        return log.firstIndex();
    }

    @Override
    public long lastIndex() {
        return log.lastIndex();
    }

    @Override
    public long term(long index) {
        return log.term(index);
    }

    @Override
    public Snapshot snapshot() {
        return log.snapshot();
    }

    @Override
    public Snapshot savedSnapshot() {
        return log.savedSnapshot();
    }

    @Override
    public long syncedReadys() {
        return log.syncedReadys();
    }

    @Override
    public long nextConfChange(long index) {
        return log.nextConfChange(index);
    }

    @Override
    public long newNonce() {
        return log.newNonce();
    }
}
